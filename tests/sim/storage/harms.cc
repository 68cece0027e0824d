#include "tests/sim/storage/harms.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "base/varint.h"
#include "storage/journal/journal_file.h"
#include "storage/segment/segment.h"

namespace catamaran::storage_sim {
namespace {

struct FieldBit {
  const char* field;
  size_t byte;
  int bit;
};
// The fields that Kafka's checksum doesn't cover get both plausible and absurd values.
constexpr FieldBit kBatchBits[] = {{"base offset", 7, 0},
                                   {"base offset", 7, 1},
                                   {"base offset", 3, 0},
                                   {"length", 11, 0},
                                   {"length", 9, 0},
                                   {"epoch", 15, 0},
                                   {"epoch", 15, 1},
                                   {"epoch", 15, 2},
                                   {"epoch", 12, 7},
                                   {"magic", 16, 0},
                                   {"checksum", 20, 0},
                                   {"control bit", 22, 5},
                                   {"transactional bit", 22, 4},
                                   {"last offset delta", 26, 1},
                                   {"base timestamp", 34, 2},
                                   {"max timestamp", 42, 2},
                                   {"producer id", 50, 0},
                                   {"producer epoch", 52, 0},
                                   {"sequence", 56, 0},
                                   {"record count", 60, 1},
                                   {"records", 69, 0}};
// See "Frame" in docs/formats.md.
constexpr FieldBit kFrameBits[] = {
    {"magic", 0, 0}, {"version", 7, 1}, {"length", 11, 2}, {"first field", 19, 1}};
constexpr size_t kJournalIdAt = 12;

bool IsIn(const std::string& directory, const std::string& path) {
  return ParentDirectory(path) == directory;
}

void AimAtSegment(const std::string& path, std::string_view bytes, const History& history,
                  std::vector<Harm>* harms) {
  for (const auto& [batch, from, to] : FindSpans(bytes, history)) {
    for (const auto& [field, byte, bit] : kBatchBits) {
      if (from + byte < to)
        harms->push_back({HarmKind::kWrongBit, path, field, from + byte, 0, bit});
    }
    harms->push_back({HarmKind::kZeros, path, "header", from, from + kBodyAt});
    harms->push_back({HarmKind::kZeros, path, "batch", from, to});
    if (to + kBodyAt < bytes.size()) {
      harms->push_back({HarmKind::kZeros, path, "two batches", to - 8, to + kBodyAt});
      harms->push_back({HarmKind::kZeros, path, "rest", from, bytes.size()});
    }
    harms->push_back({HarmKind::kCut, path, "between batches", from});
    harms->push_back({HarmKind::kCut, path, "header", from + kBodyAt});
    harms->push_back({HarmKind::kCut, path, "last byte", to - 1});
  }
}

void AimAtSmallFile(const std::string& path, size_t size, std::vector<Harm>* harms) {
  for (const auto& [field, byte, bit] : kFrameBits) {
    if (byte < size) harms->push_back({HarmKind::kWrongBit, path, "", byte, 0, bit});
  }
  harms->push_back({HarmKind::kWrongBit, path, "", size - 1});
  for (size_t from : {size_t{0}, size / 2}) {
    harms->push_back({HarmKind::kZeros, path, "", from, size});
    harms->push_back({HarmKind::kCut, path, "", from});
  }
}

// Its last two records. Earlier ones are like the last but one.
void AimAtJournal(const std::string& path, std::string_view bytes, std::vector<Harm>* harms) {
  const auto id = ParseNumber<uint64_t>(Split(path, '.').back());
  std::vector<size_t> records;
  for (size_t at = 0; at + kBatchHeaderBytes < bytes.size(); at += storage::kJournalBlockBytes) {
    if (LoadBigEndian<uint64_t>(bytes.data() + at + kJournalIdAt) == id) records.push_back(at);
  }
  for (size_t i = records.size() - std::min<size_t>(2, records.size()); i < records.size(); ++i) {
    const size_t at = records[i];
    for (const auto& [field, byte, bit] : kFrameBits) {
      harms->push_back({HarmKind::kWrongBit, path, field, at + byte, 0, bit});
    }
    harms->push_back({HarmKind::kWrongBit, path, "entry", at + 40});
    harms->push_back({HarmKind::kZeros, path, "header", at, at + kBatchHeaderBytes});
    harms->push_back({HarmKind::kCut, path, "entry", at + 40});
  }
}

void ListReplacements(const Target& target, HarmKind kind, const Files& others,
                      std::vector<Harm>* harms) {
  bool has_directory = false;
  for (const auto& [path, bytes] : others) {
    const bool is_of_log = IsIn(target.directory, path);
    const auto own = target.files.find(path);
    if (IsJournal(path) || (own != target.files.end() && own->second == bytes)) continue;
    // A segment's file has a counterpart only under the same name.
    const bool is_of_segment = path.starts_with(target.directory + "/0");
    if (kind == HarmKind::kForeign && (!is_of_log || (is_of_segment && own == target.files.end())))
      continue;
    harms->push_back({kind, path});
    has_directory |= is_of_log;
  }
  if (has_directory && kind == HarmKind::kOlder) harms->push_back({kind, target.directory});
}

absl::Status Replace(FileSystem& disk, const std::string& path, const std::string& bytes) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto file, disk.Open(path, OpenMode::kCreate));
  CATAMARAN_RETURN_IF_ERROR(file->Truncate(0));
  CATAMARAN_RETURN_IF_ERROR(file->WriteAt(0, bytes));
  return file->SyncData();
}

}  // namespace

bool IsSegment(std::string_view path) { return path.ends_with(storage::kLogSuffix); }
bool IsJournal(std::string_view path) { return path.starts_with("journal."); }

Files ReadFiles(FileSystem& disk, const std::string& directory) {
  Files files;
  for (const std::string& folder : {std::string(), directory}) {
    for (const FileInfo& file : disk.List(folder).value_or(std::vector<FileInfo>())) {
      if (file.is_directory) continue;
      const std::string path = folder.empty() ? file.name : Cat(folder, "/", file.name);
      auto bytes = ReadWholeFile(disk, path, UINT64_MAX);
      if (bytes.ok()) files[path] = *std::move(bytes);
    }
  }
  return files;
}

std::vector<Span> FindSpans(std::string_view segment, const History& history) {
  std::vector<Span> spans;
  for (size_t at = 0; at + kBatchHeaderBytes <= segment.size();) {
    const char* const header = segment.data() + at;
    const size_t size = LoadBigEndian<uint32_t>(header + 8) + kBatchLengthPrefixBytes;
    const auto known = history.written().find(
        {Offset(LoadBigEndian<int64_t>(header)), LeaderEpoch(LoadBigEndian<int32_t>(header + 12))});
    // The end of a cut header and the beginning of the next batch can look like offset and epoch.
    const bool fits = known != history.written().end() && header[16] != 0 &&
                      size >= kBatchHeaderBytes &&
                      size <= std::min(known->second.bytes.size(), segment.size() - at);
    if (fits) spans.push_back({&known->second, at, at + size});
    at += fits ? size : 1;
  }
  return spans;
}

std::string Harm::Sort() const {
  std::string file = path.substr(path.find('/') + 1);
  if (file.starts_with('0')) file.erase(0, file.rfind('.'));
  if (file.starts_with("t-")) file = "directory";
  if (IsJournal(path)) file = "journal";
  return Cat(file, ": ", kHarmNames[static_cast<int>(kind)], *aim != 0 ? ", " : "", aim);
}

std::string Harm::Describe() const {
  std::string text = Cat(path, ": ", kHarmNames[static_cast<int>(kind)]);
  if (kind == HarmKind::kWrongBit) text += Cat(" ", bit);
  if (kind <= HarmKind::kCut || kind == HarmKind::kBadSector) text += Cat(" at byte ", from);
  if (kind == HarmKind::kZeros) text += Cat(" to ", to);
  return *aim != 0 ? Cat(text, " (", aim, ")") : text;
}

std::vector<Harm> ListHarms(const Target& target) {
  std::vector<Harm> harms = {{HarmKind::kMissing, target.directory}};
  for (const auto& [path, bytes] : target.files) {
    harms.push_back({HarmKind::kMissing, path});
    if (IsJournal(path)) {
      AimAtJournal(path, bytes, &harms);
      continue;
    }
    if (IsSegment(path)) {
      AimAtSegment(path, bytes, target.history, &harms);
    } else if (!bytes.empty()) {
      AimAtSmallFile(path, bytes.size(), &harms);
    }
    for (size_t at = 0; at < bytes.size(); at += sim::kSectorBytes) {
      harms.push_back(
          {HarmKind::kBadSector, path, "", at, std::min(at + sim::kSectorBytes, bytes.size())});
    }
  }
  ListReplacements(target, HarmKind::kOlder, target.older, &harms);
  ListReplacements(target, HarmKind::kForeign, target.foreign, &harms);
  return harms;
}

Files Preview(const Target& target, const Harm& harm) {
  Files after = target.files;
  const auto is_hit = [&](const auto& file) {
    return file.first == harm.path || IsIn(harm.path, file.first);
  };
  if (harm.kind == HarmKind::kWrongBit) {
    after[harm.path][harm.from] ^= static_cast<char>(1 << harm.bit);
  } else if (harm.kind == HarmKind::kZeros || harm.kind == HarmKind::kBadSector) {
    std::fill_n(after[harm.path].data() + harm.from, harm.to - harm.from, '\0');
  } else if (harm.kind == HarmKind::kCut) {
    after[harm.path].resize(harm.from);
  } else {
    std::erase_if(after, is_hit);
    if (harm.kind == HarmKind::kMissing) return after;
    const Files& others = harm.kind == HarmKind::kOlder ? target.older : target.foreign;
    std::copy_if(others.begin(), others.end(), std::inserter(after, after.end()), is_hit);
  }
  return after;
}

void Inflict(const Target& target, const Harm& harm, const Files& after, sim::SimFileSystem& disk) {
  if (harm.kind == HarmKind::kBadSector) {
    disk.BreakSector(harm.path, harm.from);
    return;
  }
  absl::Status status = disk.MakeDirectory(target.directory);
  if (harm.path == target.directory) {
    const auto files = disk.List(harm.path);
    for (const FileInfo& file : *files) status.Update(disk.Remove(Cat(harm.path, "/", file.name)));
    for (const auto& [path, bytes] : after) {
      if (IsIn(harm.path, path)) status.Update(Replace(disk, path, bytes));
    }
  } else if (harm.kind == HarmKind::kMissing) {
    status.Update(disk.Remove(harm.path));
  } else {
    status.Update(Replace(disk, harm.path, after.at(harm.path)));
  }
  status.Update(disk.SyncDirectory(target.directory));
  if (disk.List(target.directory)->empty()) status.Update(disk.RemoveDirectory(target.directory));
  status.Update(disk.SyncDirectory(""));
  CATAMARAN_CHECK(status.ok(), status.ToString());
}

}  // namespace catamaran::storage_sim

#include "storage/journal/journal_file.h"

#include <bit>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/text.h"
#include "base/varint.h"
#include "storage/segment/checkpoint_file.h"
#include "storage/segment/file_window.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {
namespace {

constexpr size_t kJournalIdBytes = 8;
constexpr size_t kJournalEntryHeaderBytes = 2 + 8 + 4;

uint64_t WholeBlocks(uint64_t bytes) {
  return (bytes + kJournalBlockBytes - 1) / kJournalBlockBytes * kJournalBlockBytes;
}

size_t BodyBytes(std::span<const JournalEntry> entries) {
  size_t bytes = kJournalIdBytes;
  for (const JournalEntry& entry : entries) {
    bytes += kJournalEntryHeaderBytes + entry.path->size() + entry.bytes.size();
  }
  return bytes;
}

struct JournalName {
  std::string name;
  uint64_t start = 0;
  uint64_t id = 0;
};

absl::StatusOr<std::vector<JournalName>> ListJournal(FileSystem& fs) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> files, fs.List(""));
  std::vector<JournalName> found;
  for (const FileInfo& file : files) {
    const std::vector<std::string_view> parts = Split(file.name, '.');
    if (file.is_directory || parts.size() != 3) continue;
    const uint64_t start = ParseNumber<uint64_t>(parts[1]).value_or(0);
    const uint64_t id = ParseNumber<uint64_t>(parts[2]).value_or(0);
    if (file.name == JournalFileName(start, id)) found.push_back({file.name, start, id});
  }
  return found;
}

absl::Status JournalIsNewer(const std::string& name) {
  return MakeError(Reason::kDirectoryMismatch,
                   Cat("The file ", name,
                       " is newer than the rest of the data directory. To restore a backup, copy "
                       "it into an empty directory."),
                   {{"file", name}});
}

// The body of the record at the beginning of `bytes`, if it's intact and has this id.
std::optional<std::string_view> JournalRecordAt(std::string_view bytes, uint64_t id) {
  if (bytes.size() < kFrameHeaderBytes + kJournalIdBytes) return std::nullopt;
  if (LoadBigEndian<uint64_t>(bytes.data() + kFrameHeaderBytes) != id) return std::nullopt;
  const size_t length = LoadBigEndian<uint32_t>(bytes.data() + kFrameHeaderBytes - 4);
  const auto body = DecodeFrame(FileKind::kJournalRecord,
                                bytes.substr(0, kFrameHeaderBytes + length + kFrameTrailerBytes));
  if (!body.ok() || body->size() < kJournalIdBytes) return std::nullopt;
  return *body;
}

// Whether a frame would match its checksum with one bit changed. A torn write doesn't do that.
bool HasOneWrongBit(std::string_view frame) {
  constexpr uint32_t kPolynomial = 0x82f63b78;
  const std::string_view covered = frame.substr(0, frame.size() - kFrameTrailerBytes);
  const uint32_t difference = Crc32c(covered) ^ LoadBigEndian<uint32_t>(&frame[covered.size()]);
  uint32_t effect = 1u << 31;  // of each bit on the difference, from the last one back
  for (size_t bit = 0; bit < frame.size() * 8; ++bit) {
    if (effect == difference) return true;
    effect = (effect >> 1) ^ ((effect & 1) != 0 ? kPolynomial : 0);
  }
  return false;
}

struct StoredEntry {
  std::string path;
  uint64_t position = 0;
  std::string_view bytes;
};

// nullopt: `rest` doesn't begin with a whole entry.
std::optional<StoredEntry> TakeEntry(std::string_view* rest) {
  ByteReader reader(*rest);
  const size_t path_bytes = reader.ReadBigEndian<uint16_t>();
  const auto position = reader.ReadBigEndian<uint64_t>();
  const size_t bytes = reader.ReadBigEndian<uint32_t>();
  StoredEntry entry{std::string(reader.ReadBytes(path_bytes)), position, reader.ReadBytes(bytes)};
  if (!reader.ok() || path_bytes == 0) return std::nullopt;
  rest->remove_prefix(rest->size() - reader.remaining());
  return entry;
}

class JournalReplay {
 public:
  explicit JournalReplay(FileSystem& fs) : fs_(fs) {}

  absl::Status ReplayFile(const std::string& name, uint64_t id) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string file,
                               ReadWholeFile(fs_, name, kWideJournalFileBytesMax));
    uint64_t expected = 0;
    for (uint64_t at = 0; at < file.size();) {
      const auto body = JournalRecordAt(std::string_view(file).substr(at), id);
      if (!body.has_value()) {
        // A record is begun only once the one before it is synced. So that one isn't torn.
        const bool has_id = at + kFrameHeaderBytes + kJournalIdBytes <= file.size() &&
                            LoadBigEndian<uint64_t>(&file[at + kFrameHeaderBytes]) == id;
        doubts_all_ |= has_id && at != expected;
        at += kJournalBlockBytes;
        continue;
      }
      if (at != expected) NoteDamage(name, expected);
      if (!WriteEntries(body->substr(kJournalIdBytes))) NoteDamage(name, at);
      at += WholeBlocks(kFrameHeaderBytes + body->size() + kFrameTrailerBytes);
      expected = at;
    }
    if (expected < file.size()) NoteLastRecord(std::string_view(file).substr(expected), id);
    return absl::OkStatus();
  }

  absl::Status Finish() {
    CATAMARAN_RETURN_IF_ERROR(LeaveSigns());
    if (logs_.empty()) return failure_;
    if (fs_.SyncAllIsReliable()) {
      CATAMARAN_RETURN_IF_ERROR(fs_.SyncAll());
    } else {
      for (auto& [path, log] : logs_) CATAMARAN_RETURN_IF_ERROR(log.SyncData());
    }
    return failure_;
  }

 private:
  // False: they are malformed.
  bool WriteEntries(std::string_view rest) {
    while (const std::optional<StoredEntry> entry = TakeEntry(&rest)) {
      const std::string& path = entry->path;
      PooledFile& log = logs_.try_emplace(path, fs_, path).first->second;
      const absl::Status written = OverwriteDamage(log, entry->position, entry->bytes);
      if (absl::IsNotFound(written)) {
        log.MarkRemoved();
      } else if (!written.ok()) {
        NoteFailure(path, written);
      }
    }
    return rest.empty();
  }

  // An invalid last record was torn before any acknowledgment, or damaged after one. So its logs
  // get a sign of loss, as for a torn batch. Idle logs get none after a power failure, since they
  // would wait for an absent replica in vain.
  void NoteLastRecord(std::string_view bytes, uint64_t id) {
    constexpr size_t kEntriesFrom = kFrameHeaderBytes + kJournalIdBytes;
    constexpr int kWrongIdBitsMax = 8;
    if (bytes.size() < kEntriesFrom ||
        std::popcount(LoadBigEndian<uint64_t>(&bytes[kFrameHeaderBytes]) ^ id) > kWrongIdBitsMax) {
      return;
    }
    const size_t end = kFrameHeaderBytes + LoadBigEndian<uint32_t>(&bytes[kFrameHeaderBytes - 4]);
    if (HasOneWrongBit(bytes.substr(0, end + kFrameTrailerBytes))) doubts_all_ = true;
    // Nor does a power failure end a file within a sector. Any number of records can be gone then.
    constexpr size_t kSectorBytes = 512;
    doubts_all_ |= end + kFrameTrailerBytes > bytes.size() && bytes.size() % kSectorBytes != 0;
    bool names_all = false;
    bool is_first = true;
    std::string_view rest = bytes.substr(kEntriesFrom);
    while (const std::optional<StoredEntry> entry = TakeEntry(&rest)) {
      if (!fs_.Stat(entry->path).ok()) {
        // The first name shares its sector with the id, so no power failure has changed it.
        doubts_all_ |= is_first && entry->path.find('\0') == std::string::npos;
        break;
      }
      is_first = false;
      doubted_.insert(ParentDirectory(entry->path));
      names_all |= bytes.size() - rest.size() == end;
    }
    doubts_busy_ |= !names_all;
  }

  absl::Status LeaveSigns() {
    if (doubts_busy_) {
      for (const auto& [path, log] : logs_) doubted_.insert(ParentDirectory(path));
    }
    if (doubts_all_) {
      CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> entries, fs_.List(""));
      for (const FileInfo& entry : entries) doubted_.insert(entry.name);
    }
    const bool syncs_all = fs_.SyncAllIsReliable() && !doubted_.empty();
    for (const std::string& directory : doubted_) {
      if (!fs_.Stat(Cat(directory, "/", kTopicIdFile)).ok()) continue;
      const absl::Status made = fs_.Open(Cat(directory, "/", kCutFile), OpenMode::kCreate).status();
      if (ReasonOf(made) == Reason::kStorageFull) continue;  // it must start, to free space
      CATAMARAN_RETURN_IF_ERROR(made);
      if (!syncs_all) CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(directory));
    }
    return syncs_all ? fs_.SyncAll() : absl::OkStatus();
  }

  void NoteDamage(const std::string& name, uint64_t position) {
    doubts_all_ = true;
    failure_ = MakeError(
        Reason::kCorruptLog,
        Cat("The file ", name, " in the data directory is damaged at byte ", position,
            ". Its other records were replayed. Move the file out of the data directory and start "
            "again, while the other "
            "brokers are running. If the machine has lost power, this broker can lack some of the "
            "last acknowledged records, which it then copies from other replicas."),
        {{"file", name}});
  }

  void NoteFailure(const std::string& path, const absl::Status& status) {
    if (!failure_.ok()) return;
    failure_ = MakeError(
        ReasonOf(status) == Reason::kStorageFull ? Reason::kStorageFull : Reason::kStorageFailed,
        Cat("Records from the journal can't be written to ", path, ": ", status.message(),
            " Correct that and start the broker again. Or start it with an empty data directory, "
            "if other brokers have its partitions."),
        {{"file", path}});
  }

  FileSystem& fs_;
  std::map<std::string, PooledFile> logs_;
  // The logs that might have lost records: these, all with entries, or all.
  std::set<std::string> doubted_;
  bool doubts_busy_ = false;
  bool doubts_all_ = false;
  absl::Status failure_;
};

}  // namespace

std::string JournalFileName(uint64_t start, uint64_t id) { return Cat("journal.", start, ".", id); }

uint64_t JournalRecordBytes(std::span<const JournalEntry> entries) {
  return WholeBlocks(kFrameHeaderBytes + BodyBytes(entries) + kFrameTrailerBytes);
}

// A record can have many megabytes, so its frame is made around it instead of copying it.
std::string EncodeJournalRecord(uint64_t id, std::span<const JournalEntry> entries) {
  const size_t body_bytes = BodyBytes(entries);
  const uint64_t bytes = WholeBlocks(kFrameHeaderBytes + body_bytes + kFrameTrailerBytes);
  std::string record = EncodeFrame(FileKind::kJournalRecord, "");
  record.resize(kFrameHeaderBytes - sizeof(uint32_t));
  record.reserve(bytes);
  AppendBigEndian<uint32_t>(&record, static_cast<uint32_t>(body_bytes));
  AppendBigEndian<uint64_t>(&record, id);
  for (const JournalEntry& entry : entries) {
    AppendBigEndian<uint16_t>(&record, static_cast<uint16_t>(entry.path->size()));
    AppendBigEndian<uint64_t>(&record, entry.position);
    AppendBigEndian<uint32_t>(&record, static_cast<uint32_t>(entry.bytes.size()));
    record.append(*entry.path).append(entry.bytes.view());
    if (entry.head.has_value()) {
      std::copy(entry.head->begin(), entry.head->end(),
                &record[record.size() - entry.bytes.size()]);
    }
  }
  AppendBigEndian<uint32_t>(&record, Crc32c(record));
  record.resize(bytes);
  return record;
}

// In any order: two entries for the same place have the same bytes (J3).
absl::Status ReplayJournal(FileSystem& fs, uint64_t last_start) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<JournalName> files, ListJournal(fs));
  for (const JournalName& file : files) {
    if (file.start > last_start) return JournalIsNewer(file.name);
  }
  JournalReplay replay(fs);
  for (const JournalName& file : files)
    CATAMARAN_RETURN_IF_ERROR(replay.ReplayFile(file.name, file.id));
  CATAMARAN_RETURN_IF_ERROR(replay.Finish());
  for (const JournalName& file : files) CATAMARAN_RETURN_IF_ERROR(fs.Remove(file.name));
  // Also without any: the last process might have died before it synced their removal.
  return fs.SyncDirectory("");
}

}  // namespace catamaran::storage

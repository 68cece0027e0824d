#include "client/cli/backup/manifest.h"

#include <limits>
#include <set>

#include "base/crc32c.h"
#include "base/varint.h"
#include "client/cli/report/document.h"
#include "client/cli/text.h"

namespace catamaran::cli::backup {
namespace {

constexpr int64_t kRunsMax = 100'000'000;  // 190 years with one each minute
constexpr const char* kEndingNames[] = {"current",   "deleted",    "recreated",
                                        "truncated", "tombstones", "damaged"};

// Each list of fields serves both directions. A manifest of 0.5.0 lacks the optional ones.
void FieldsOf(auto& field, SavedPartition& partition) {
  field("start_offset", partition.start);
  field("end_offset", partition.end);
  field("has_begun", partition.has_begun);
  field("records", partition.tally.records);
  field("batch_bytes", partition.tally.bytes);
  field("digest", partition.tally.digest);
  field("oldest_ms", partition.oldest);
  field("files", partition.files);
  field("file_bytes", partition.file_bytes);
  field("checksum", partition.checksum);
  field("missed", partition.missed);
  field("newly_missed", partition.newly_missed);
  field("leader_epoch", partition.epoch);
  field("last_batch", partition.last_batch);
  field("last_digest", partition.last_digest);
  field("tombstones_from", partition.tombstones_from);
  field.Optional("log_start", partition.log_start, Offset(0));
  field.Optional("missed_before", partition.missed_before,
                 partition.missed > 0 ? partition.end : Offset(0));
}

void FieldsOf(auto& field, Keeping& keeping) {
  for (const char* setting : kKeepingSettings) field(setting, keeping.values[setting]);
}

void FieldsOf(auto& field, Copy& copy) {
  field("copy", copy.number);
  field("topic", copy.topic);
  field("topic_id", copy.topic_id);
  field("state", copy.ending);
  field("cluster_file", copy.cluster_file);
  field("effective_settings", copy.keeping);
  field("saved_at_ms", copy.saved_at);
  field("lacks", copy.lacks);
  field.Optional("predates_compaction", copy.predates_compaction, false);
  field("partitions", copy.partitions);
}

void FieldsOf(auto& field, Front& front) {
  field("copy", front.copy);
  field("partition", front.partition);
  field("file", front.file);
  field("start_offset", front.start);
  field("bytes", front.bytes);
  field("checksum", front.checksum);
  field("replaced_checksum", front.replaced_checksum);
  field("replaced_bytes", front.replaced_bytes);
  field("erased_records", front.erased_records);
}

void FieldsOf(auto& field, std::pair<int64_t, FileSum>& file) {
  field("number", file.first);
  field("bytes", file.second.bytes);
  field("checksum", file.second.checksum);
}

void FieldsOf(auto& field, Manifest& manifest) {
  field("backup_id", manifest.backup_id);
  field("cluster_id", manifest.cluster_id);
  field("run", manifest.run);
  field("saved_at_ms", manifest.saved_at);
  field("lacks", manifest.lacks);
  field("cluster_file", manifest.cluster_file);
  std::vector<std::pair<int64_t, FileSum>> files(manifest.file_sums.begin(),
                                                 manifest.file_sums.end());
  field("cluster_files", files);
  manifest.file_sums = {files.begin(), files.end()};
  field("last_copy", manifest.last_copy);
  field("copies", manifest.copies);
  field.Optional("feature_level", manifest.feature_level, int64_t{0});
  field.Optional("first_point", manifest.first_point, manifest.run);
  field.Optional("pruned_before", manifest.pruned_before, int64_t{0});
  field.Optional("forgotten_copies", manifest.forgotten, {});
  std::vector<Front> fronts;
  for (const auto& [place, front] : manifest.fronts) fronts.push_back(front);
  field.Optional("fronts", fronts, {});
  for (const Front& front : fronts) manifest.fronts[{front.copy, front.partition}] = front;
}

struct FieldWriter {
  template <class T>
  static Value Of(T& value) {
    if constexpr (std::is_same_v<T, Uuid>) {
      return value.ToString();
    } else if constexpr (std::is_same_v<T, Ending>) {
      return NameOf(value);
    } else if constexpr (std::is_same_v<T, uint32_t> || std::is_same_v<T, int32_t>) {
      return int64_t{value};
    } else if constexpr (requires { value.emplace_back(); }) {
      Value::Array items;
      for (auto& each : value) items.push_back(Of(each));
      return Value(std::move(items));
    } else if constexpr (std::is_constructible_v<Value, T>) {
      return Value(value);
    } else {
      FieldWriter writer;
      FieldsOf(writer, value);
      return Value(std::move(writer.members));
    }
  }
  void operator()(const char* name, auto& value) { members.emplace_back(name, Of(value)); }
  template <class T>
  void Optional(const char* name, T& value, T) {
    (*this)(name, value);
  }

  Value::Object members;
};

struct FieldReader {
  template <class T>
  static bool Take(const Value& from, T* to) {
    const std::string* const text = from.string();
    if constexpr (std::is_same_v<T, std::string>) {
      return text != nullptr && (*to = *text, true);
    } else if constexpr (std::is_same_v<T, bool>) {
      return from.boolean() != nullptr && (*to = *from.boolean(), true);
    } else if constexpr (std::is_same_v<T, Uuid>) {
      const std::optional<Uuid> id = text ? Uuid::FromString(*text) : std::nullopt;
      return id.has_value() && (*to = *id, true);
    } else if constexpr (std::is_same_v<T, Ending>) {
      if (text == nullptr) return false;
      const auto found = std::find(std::begin(kEndingNames), std::end(kEndingNames), *text);
      *to = static_cast<Ending>(found - std::begin(kEndingNames));
      return found != std::end(kEndingNames);
    } else if constexpr (std::is_integral_v<T>) {
      const int64_t* const number = from.integer();
      return number != nullptr && *number >= 0 && *number <= std::numeric_limits<T>::max() &&
             (*to = static_cast<T>(*number), true);
    } else if constexpr (requires { to->value(); }) {
      if (from.integer() == nullptr) return false;
      *to = T(static_cast<decltype(to->value())>(*from.integer()));
      return to->value() == *from.integer();
    } else if constexpr (requires { to->emplace_back(); }) {
      return from.array() != nullptr &&
             std::all_of(from.array()->begin(), from.array()->end(),
                         [to](const Value& each) { return Take(each, &to->emplace_back()); });
    } else {
      FieldReader reader{from};
      FieldsOf(reader, *to);
      return reader.is_ok;
    }
  }
  void operator()(const char* name, auto& value) {
    const Value* const found = object.Find(name);
    is_ok = is_ok && found != nullptr && Take(*found, &value);
  }
  template <class T>
  void Optional(const char* name, T& value, T otherwise) {
    if (object.Find(name) != nullptr) return (*this)(name, value);
    value = std::move(otherwise);
  }

  const Value& object;
  bool is_ok = true;
};

// A topic's name becomes part of a path.
bool IsSound(const Copy& copy, const Manifest& manifest) {
  const auto is_sound = [](const SavedPartition& each) {
    return each.start >= Offset(0) && each.start <= each.end && each.log_start <= each.end;
  };
  return !copy.topic.empty() && copy.topic.find_first_not_of(kTopicLetters) == std::string::npos &&
         manifest.file_sums.contains(copy.cluster_file) && !copy.partitions.empty() &&
         std::all_of(copy.partitions.begin(), copy.partitions.end(), is_sound);
}

// The first two lines, with the checksum of all that follows them.
std::string HeadOf(std::string_view rest) {
  std::string checksum;
  AppendBigEndian(&checksum, Crc32c(rest));
  return Cat("{\n  \"checksum\": \"", ToHex(checksum), "\",\n");
}

}  // namespace

std::string_view NameOf(Ending ending) { return kEndingNames[static_cast<size_t>(ending)]; }

Tally Copy::Total() const {
  Tally total;
  for (const SavedPartition& each : partitions) {
    total.records += each.tally.records;
    total.bytes += each.tally.bytes;
    total.digest = ExtendCrc32c(
        total.digest, Cat(each.start.value(), " ", each.end.value(), " ", each.tally.digest, " "));
  }
  return total;
}

const Front* Manifest::FrontOf(const Copy& copy, size_t partition) const {
  const auto found = fronts.find({copy.number, static_cast<int32_t>(partition)});
  return found == fronts.end() ? nullptr : &found->second;
}

Offset Manifest::FirstOffsetOf(const Copy& copy, size_t partition) const {
  const Front* const front = FrontOf(copy, partition);
  return front != nullptr ? front->start : copy.partitions[partition].start;
}

int64_t Manifest::RecordsOf(const Copy& copy) const {
  int64_t records = 0;
  for (size_t i = 0; i < copy.partitions.size(); ++i) {
    const Front* const front = FrontOf(copy, i);
    records += copy.partitions[i].tally.records - (front != nullptr ? front->erased_records : 0);
  }
  return records;
}

int64_t Manifest::FileBytesOf(const Copy& copy) const {
  int64_t bytes = 0;
  for (size_t i = 0; i < copy.partitions.size(); ++i) {
    bytes += copy.partitions[i].file_bytes;
    if (const Front* const front = FrontOf(copy, i)) bytes += front->bytes - front->replaced_bytes;
  }
  return bytes;
}

bool Manifest::IsComplete() const {
  return lacks.empty() && std::all_of(copies.begin(), copies.end(), [](const Copy& copy) {
           return copy.ending != Ending::kNone || copy.lacks.empty();
         });
}

void Manifest::DropUnusedFileSums() {
  std::set<int64_t> used = {cluster_file};
  for (const Copy& copy : copies) used.insert(copy.cluster_file);
  std::erase_if(file_sums, [&](const auto& each) { return !used.contains(each.first); });
}

std::string WriteManifest(const Manifest& manifest) {
  Manifest fields = manifest;
  FieldWriter writer{{{"format", manifest.fronts.empty() ? int64_t{1} : kBackupFormat}}};
  FieldsOf(writer, fields);
  const std::string rest = WriteJsonPretty(Value(std::move(writer.members))).substr(2);
  return HeadOf(rest) + rest;
}

absl::StatusOr<Manifest> ReadManifest(std::string_view text) {
  const size_t head = HeadOf("").size();
  if (text.size() < head || text.substr(0, head) != HeadOf(text.substr(head)))
    return absl::DataLossError("was changed: its checksum is wrong");
  std::string why;
  const Value document = ReadJson(text, &why).value_or(Value());
  int64_t format = 0;
  FieldReader reader{document};
  reader("format", format);
  if (format > kBackupFormat)
    return absl::UnimplementedError(
        Cat("has format ", format, ", and this version reads up to format ", kBackupFormat));
  Manifest manifest;
  FieldsOf(reader, manifest);
  for (const Copy& copy : manifest.copies) reader.is_ok &= IsSound(copy, manifest);
  reader.is_ok &= std::max(manifest.first_point, manifest.pruned_before) <= manifest.run &&
                  manifest.run <= kRunsMax;
  if (!reader.is_ok) return absl::DataLossError("isn't a valid manifest");
  return manifest;
}

}  // namespace catamaran::cli::backup

#include "client/cli/backup/manifest.h"

#include <limits>

#include "base/crc32c.h"
#include "base/varint.h"
#include "client/cli/report/document.h"
#include "client/cli/text.h"

namespace catamaran::cli::backup {
namespace {

constexpr const char* kEndingNames[] = {"current",   "deleted",    "recreated",
                                        "truncated", "tombstones", "damaged"};

// Each list of fields serves both directions.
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
  field("partitions", copy.partitions);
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
}

struct FieldWriter {
  template <class T>
  static Value Of(T& value) {
    if constexpr (std::is_same_v<T, Uuid>) {
      return value.ToString();
    } else if constexpr (std::is_same_v<T, Ending>) {
      return NameOf(value);
    } else if constexpr (std::is_same_v<T, uint32_t>) {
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

  const Value& object;
  bool is_ok = true;
};

// A topic's name becomes part of a path.
bool IsSound(const Copy& copy, const Manifest& manifest) {
  constexpr char kLetters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  const auto is_sound = [](const SavedPartition& each) {
    return each.start >= Offset(0) && each.start <= each.end;
  };
  return !copy.topic.empty() && copy.topic.find_first_not_of(kLetters) == std::string::npos &&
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

int64_t Copy::FileBytes() const {
  int64_t bytes = 0;
  for (const SavedPartition& each : partitions) bytes += each.file_bytes;
  return bytes;
}

std::string WriteManifest(const Manifest& manifest) {
  Manifest fields = manifest;
  FieldWriter writer{{{"format", kBackupFormat}}};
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
        Cat("has format ", format, ", and this version reads format ", kBackupFormat));
  Manifest manifest;
  FieldsOf(reader, manifest);
  for (const Copy& copy : manifest.copies) reader.is_ok &= IsSound(copy, manifest);
  if (!reader.is_ok) return absl::DataLossError("isn't a valid manifest");
  return manifest;
}

}  // namespace catamaran::cli::backup

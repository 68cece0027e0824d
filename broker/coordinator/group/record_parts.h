// What the records of consumer groups and those of queues have in common.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/ids.h"
#include "base/varint.h"

namespace catamaran::broker {

inline void AppendName(std::string* out, std::string_view name) {
  CATAMARAN_CHECK(name.size() <= UINT8_MAX, "names were checked where they came in");
  out->push_back(static_cast<char>(name.size()));
  out->append(name);
}

inline std::string ReadName(ByteReader& reader) {
  const size_t size = static_cast<uint8_t>(reader.ReadBigEndian<int8_t>());
  return std::string(reader.ReadBytes(size));
}

inline void AppendPartition(std::string* out, const TopicPartitionId& partition) {
  out->append(partition.topic.uuid.ToBytes());
  AppendBigEndian<int32_t>(out, partition.partition.value());
}

inline TopicPartitionId ReadPartition(ByteReader& reader) {
  constexpr size_t kUuidBytes = 16;
  const TopicId topic{Uuid::FromBytes(reader.ReadBytes(kUuidBytes)).value_or(Uuid())};
  return {topic, PartitionIndex(reader.ReadBigEndian<int32_t>())};
}

inline absl::Status CorruptGroupRecord(const char* what) {
  return MakeError(Reason::kCorruptLog,
                   absl::StrCat("A record of __consumer_offsets can't be read: ", what,
                                ". The partition is damaged, or another program wrote to it."));
}

}  // namespace catamaran::broker

#include "broker/coordinator/group/consumer_protocol.h"

#include <algorithm>
#include <map>

#include "base/varint.h"
#include "metadata/image/commands.h"

namespace catamaran::broker {
namespace {

constexpr int32_t kNoUserData = -1;

// Skips the version, and returns the number of topics.
int32_t ReadTopicCount(ByteReader& in) {
  in.ReadBigEndian<int16_t>();
  return in.ReadBigEndian<int32_t>();
}

std::string ReadTopic(ByteReader& in) {
  return std::string(in.ReadBytes(static_cast<uint16_t>(in.ReadBigEndian<int16_t>())));
}

std::string BeginTopics(size_t count) {
  std::string out;
  AppendBigEndian<int16_t>(&out, 0);
  AppendBigEndian<int32_t>(&out, static_cast<int32_t>(count));
  return out;
}

void AppendTopic(std::string* out, const std::string& name) {
  AppendBigEndian<int16_t>(out, static_cast<int16_t>(name.size()));
  out->append(name);
}

}  // namespace

std::optional<std::vector<std::string>> ParseConsumerTopics(std::string_view metadata) {
  ByteReader in(metadata);
  std::vector<std::string> topics;
  for (int32_t left = ReadTopicCount(in); left > 0 && in.ok(); --left) {
    std::string name = ReadTopic(in);
    if (metadata::ValidateTopicName(name, /*internal=*/true).ok()) {
      topics.push_back(std::move(name));
    }
  }
  if (!in.ok()) return std::nullopt;
  std::sort(topics.begin(), topics.end());
  return topics;
}

PartitionSet ParseConsumerAssignment(std::string_view assignment,
                                     const metadata::MetadataImage& image) {
  ByteReader in(assignment);
  PartitionSet set;
  for (int32_t topics = ReadTopicCount(in); topics > 0 && in.ok(); --topics) {
    const metadata::TopicRef topic = image.FindTopic(ReadTopic(in));
    for (int32_t left = in.ReadBigEndian<int32_t>(); left > 0 && in.ok(); --left) {
      const PartitionIndex index(in.ReadBigEndian<int32_t>());
      if (topic == nullptr || image.FindPartition({topic->id, index}) == nullptr) continue;
      set.push_back({topic->id, index});
    }
  }
  return in.ok() ? AsPartitionSet(std::move(set)) : PartitionSet();
}

std::string EncodeConsumerTopics(const std::vector<std::string>& topics) {
  std::string out = BeginTopics(topics.size());
  for (const std::string& topic : topics) AppendTopic(&out, topic);
  AppendBigEndian<int32_t>(&out, kNoUserData);
  return out;
}

std::string EncodeConsumerAssignment(const PartitionSet& partitions,
                                     const metadata::MetadataImage& image) {
  std::map<std::string, std::vector<int32_t>> topics;
  for (const TopicPartitionId& each : partitions) {
    const metadata::TopicRef topic = image.FindNamedTopic(each.topic);
    if (topic != nullptr) topics[topic->name].push_back(each.partition.value());
  }
  std::string out = BeginTopics(topics.size());
  for (const auto& [name, indexes] : topics) {
    AppendTopic(&out, name);
    AppendBigEndian<int32_t>(&out, static_cast<int32_t>(indexes.size()));
    for (int32_t index : indexes) AppendBigEndian<int32_t>(&out, index);
  }
  AppendBigEndian<int32_t>(&out, kNoUserData);
  return out;
}

}  // namespace catamaran::broker

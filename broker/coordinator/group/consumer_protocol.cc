#include "broker/coordinator/group/consumer_protocol.h"

#include <algorithm>
#include <functional>
#include <map>

#include "base/varint.h"
#include "broker/coordinator/group/reported_partitions.h"
#include "metadata/image/commands.h"

namespace catamaran::broker {
namespace {

constexpr int32_t kNoUserData = -1;

// Kafka Streams has the protocol type of consumers, but needs the user data of its own assignor.
constexpr char kStreamsAssignor[] = "stream";
// The versions of a subscription that added fields.
constexpr int16_t kVersionOfOwned = 1;
constexpr int16_t kVersionOfRack = 3;

// A null string or array of bytes has a negative length, and is read as an empty one.
template <class Length>
std::string_view ReadSized(ByteReader& in) {
  return in.ReadBytes(static_cast<size_t>(std::max<Length>(in.ReadBigEndian<Length>(), 0)));
}

// Calls `visit(topic, indexes)` for each topic in a list of partitions.
template <class Visit>
void ReadPartitionList(ByteReader& in, Visit visit) {
  for (int32_t topics = in.ReadBigEndian<int32_t>(); topics > 0 && in.ok(); --topics) {
    const std::string topic(ReadSized<int16_t>(in));
    std::vector<int32_t> indexes;
    for (int32_t left = in.ReadBigEndian<int32_t>(); left > 0 && in.ok(); --left) {
      indexes.push_back(in.ReadBigEndian<int32_t>());
    }
    if (in.ok()) visit(topic, indexes);
  }
}

void SkipPartitionList(ByteReader& in) {
  ReadPartitionList(in, [](const std::string&, const std::vector<int32_t>&) {});
}

void AppendExistingPartitions(const std::string& name, const std::vector<int32_t>& indexes,
                              const metadata::MetadataImage& image, PartitionSet* set) {
  const metadata::TopicRef topic = image.FindTopic(name);
  if (topic == nullptr) return;
  for (const int32_t index : indexes) {
    const TopicPartitionId partition{topic->id, PartitionIndex(index)};
    if (image.FindPartition(partition) != nullptr) set->push_back(partition);
  }
}

// Reads a subscription up to the partitions that the member owns, and returns its version.
int16_t SkipToOwned(ByteReader& in) {
  const int16_t version = in.ReadBigEndian<int16_t>();
  for (int32_t left = in.ReadBigEndian<int32_t>(); left > 0 && in.ok(); --left) {
    ReadSized<int16_t>(in);
  }
  ReadSized<int32_t>(in);  // user data
  return version;
}

// Empty if the subscription has no rack, or one that can't be stored.
std::string ParseConsumerRack(std::string_view metadata) {
  ByteReader in(metadata);
  if (SkipToOwned(in) < kVersionOfRack) return "";
  SkipPartitionList(in);
  in.ReadBigEndian<int32_t>();  // the generation
  std::string rack(ReadSized<int16_t>(in));
  return IsPrintableName(rack) ? rack : "";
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
  in.ReadBigEndian<int16_t>();  // the version
  for (int32_t left = in.ReadBigEndian<int32_t>(); left > 0 && in.ok(); --left) {
    std::string name(ReadSized<int16_t>(in));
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
  in.ReadBigEndian<int16_t>();  // the version
  ReadPartitionList(in, [&](const std::string& name, const std::vector<int32_t>& indexes) {
    AppendExistingPartitions(name, indexes, image, &set);
  });
  return in.ok() ? AsPartitionSet(std::move(set)) : PartitionSet();
}

bool IsPlainAssignment(std::string_view assignment) {
  if (assignment.empty()) return true;
  ByteReader in(assignment);
  in.ReadBigEndian<int16_t>();  // the version
  SkipPartitionList(in);
  const bool has_user_data = !ReadSized<int32_t>(in).empty();
  return in.ok() && !has_user_data;
}

std::optional<Subscription> ConsumerSubscriptionOf(const ClassicProfile& profile,
                                                   const TopicFilter& may_describe) {
  if (profile.protocols.empty() || profile.protocols.front().name == kStreamsAssignor) {
    return std::nullopt;
  }
  const std::string& metadata = profile.protocols.front().metadata;
  std::optional<std::vector<std::string>> topics = ParseConsumerTopics(metadata);
  if (!topics.has_value()) return std::nullopt;
  topics->erase(std::unique(topics->begin(), topics->end()), topics->end());
  if (may_describe) std::erase_if(*topics, std::not_fn(may_describe));
  return Subscription{
      .topics = *std::move(topics),
      .instance_id = profile.instance_id,
      .rack = ParseConsumerRack(metadata),
      .session_timeout = profile.session_timeout,
      .rebalance_timeout = std::min(profile.rebalance_timeout, kKafkaRebalanceTimeoutMax)};
}

// Some clients report their partitions only in the metadata of their cooperative assignors.
std::map<std::string, std::vector<int32_t>> ReportedPartitions(const ClassicProfile& profile) {
  std::map<std::string, std::vector<int32_t>> reported;
  for (const ClassicProtocol& protocol : profile.protocols) {
    ByteReader in(protocol.metadata);
    if (SkipToOwned(in) < kVersionOfOwned) continue;
    ReadPartitionList(in, [&](const std::string& name, const std::vector<int32_t>& indexes) {
      std::vector<int32_t>& all = reported[name];
      all.insert(all.end(), indexes.begin(), indexes.end());
    });
  }
  return reported;
}

PartitionSet ConsumerOwnedOf(const ClassicProfile& profile, const metadata::MetadataImage& image) {
  PartitionSet owned;
  for (const auto& [name, indexes] : ReportedPartitions(profile)) {
    AppendExistingPartitions(name, indexes, image, &owned);
  }
  return AsPartitionSet(std::move(owned));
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

// Computes the target assignment of each member from subscriptions and topics.
#include <re2/re2.h>

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/coordinator/group/assignor.h"
#include "broker/coordinator/group/consumer_group.h"

namespace catamaran::broker {
namespace {

using metadata::MetadataImage;
using metadata::TopicRef;
using Topics = std::vector<TopicRef>;  // by name

// Maximum memory of a compiled pattern. The API rejects patterns that need more.
constexpr int64_t kPatternMemoryBytes = 1 << 20;

// Only the patterns of Kafka's members match internal topics, as in Kafka.
Topics MatchingTopics(const std::string& pattern, bool is_kafka, const MetadataImage& image) {
  Topics topics;
  re2::RE2::Options options(re2::RE2::Quiet);
  options.set_max_mem(kPatternMemoryBytes);
  const re2::RE2 matcher(pattern, options);
  if (!matcher.ok()) return topics;
  for (const auto& [name, topic] : image.topics()) {
    if ((is_kafka || !topic->internal) && re2::RE2::FullMatch(name, matcher))
      topics.push_back(topic);
  }
  return topics;
}

bool ByName(const TopicRef& a, const TopicRef& b) { return a->name < b->name; }

void SortOnce(Topics& topics) {
  std::sort(topics.begin(), topics.end(), ByName);
  topics.erase(std::unique(topics.begin(), topics.end()), topics.end());
}

// The matches of the member's pattern that it must not know about. `visible`, if not null, gets
// the others.
std::vector<TopicId> HiddenMatches(const ConsumerGroup& group, const GroupMember& member,
                                   Topics* visible) {
  std::vector<TopicId> hidden;
  const auto matches = group.matches.find(member.subscription.topic_pattern);
  if (matches == group.matches.end()) return hidden;
  for (const TopicRef& topic : matches->second) {
    if (member.may_describe && !member.may_describe(topic->name)) {
      hidden.push_back(topic->id);
    } else if (visible != nullptr) {
      visible->push_back(topic);
    }
  }
  return hidden;
}

// The existing topics that each member subscribes to, in the order of members.
std::vector<Topics> SubscribedTopics(ConsumerGroup& group, const MetadataImage& image) {
  std::vector<Topics> result;
  std::map<std::string, Topics> before = std::exchange(group.matches, {});
  for (auto& [id, member] : group.members) {
    Topics& topics = result.emplace_back();
    for (const std::string& name : member.subscription.topics) {
      if (TopicRef topic = image.FindTopic(name); topic != nullptr) topics.push_back(topic);
    }
    const std::string& pattern = member.subscription.topic_pattern;
    if (!pattern.empty()) {
      if (!group.matches.contains(pattern)) {
        const auto known = before.find(pattern);
        group.matches[pattern] = known == before.end()
                                     ? MatchingTopics(pattern, member.is_kafka, image)
                                     : std::move(known->second);
      }
    }
    member.hidden = HiddenMatches(group, member, &topics);
    SortOnce(topics);
  }
  return result;
}

// Numbers racks in the order of their first use.
class RackNumbers {
 public:
  int32_t Of(const std::string& rack) {
    if (rack.empty()) return -1;
    return numbers_.emplace(rack, static_cast<int32_t>(numbers_.size())).first->second;
  }

 private:
  std::map<std::string, int32_t> numbers_;
};

std::vector<std::vector<int32_t>> RacksOf(const metadata::TopicState& topic,
                                          const MetadataImage& image, RackNumbers& racks) {
  std::vector<std::vector<int32_t>> result;
  for (const metadata::PartitionState& partition : topic.partitions) {
    std::vector<int32_t>& here = result.emplace_back();
    for (BrokerId broker : partition.replicas) {
      const auto known = image.brokers().find(broker);
      if (known != image.brokers().end()) here.push_back(racks.Of(known->second.rack));
    }
  }
  return result;
}

struct Problem {
  Topics topics;  // sorted by name; the index is the assignor's topic number
  std::map<TopicId, int32_t> numbers;
  std::vector<AssignorTopic> assignor_topics;
  std::vector<AssignorMember> members;
};

Problem MakeProblem(ConsumerGroup& group, const MetadataImage& image) {
  Problem problem;
  const std::vector<Topics> subscribed = SubscribedTopics(group, image);
  for (const Topics& topics : subscribed) {
    if (problem.topics == topics) continue;  // usually all members have the same topics
    problem.topics.insert(problem.topics.end(), topics.begin(), topics.end());
    SortOnce(problem.topics);
  }
  const bool by_rack =
      std::any_of(group.members.begin(), group.members.end(),
                  [](const auto& entry) { return !entry.second.subscription.rack.empty(); });
  RackNumbers racks;
  for (const TopicRef& topic : problem.topics) {
    problem.numbers[topic->id] = static_cast<int32_t>(problem.assignor_topics.size());
    AssignorTopic& of_assignor = problem.assignor_topics.emplace_back();
    of_assignor.partition_count = static_cast<int32_t>(topic->partitions.size());
    if (by_rack) of_assignor.racks = RacksOf(*topic, image, racks);
  }
  auto topics = subscribed.begin();
  for (const auto& [id, member] : group.members) {
    AssignorMember& of_assignor = problem.members.emplace_back();
    of_assignor.rack = racks.Of(member.subscription.rack);
    for (const TopicRef& topic : *topics++) {
      of_assignor.topics.push_back(problem.numbers.at(topic->id));
    }
    for (const TopicPartitionId& partition : member.target) {
      const auto number = problem.numbers.find(partition.topic);
      if (number == problem.numbers.end()) continue;
      of_assignor.current.push_back({number->second, partition.partition.value()});
    }
  }
  return problem;
}

}  // namespace

bool ConsumerGroup::SetTopicFilter(GroupMember& member, TopicFilter may_describe) {
  member.may_describe = std::move(may_describe);
  if (HiddenMatches(*this, member, nullptr) == member.hidden) return false;
  targets_stale = true;
  return true;
}

void ConsumerGroup::ComputeTargets(const MetadataImage& image) {
  targets_stale = false;
  const Problem problem = MakeProblem(*this, image);
  const TopicSlots slots = Assignor() == AssignorKind::kRange
                               ? AssignRange(problem.assignor_topics, problem.members)
                               : AssignUniform(problem.assignor_topics, problem.members);
  auto next = slots.begin();
  for (auto& [id, member] : members) {
    member.target.clear();
    for (const TopicSlot& slot : *next++) {
      member.target.push_back(
          {problem.topics[static_cast<size_t>(slot.topic)]->id, PartitionIndex(slot.partition)});
    }
    std::sort(member.target.begin(), member.target.end());
  }
}

}  // namespace catamaran::broker

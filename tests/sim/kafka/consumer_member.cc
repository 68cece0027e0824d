// A member that uses the consumer protocol (KIP-848): ConsumerGroupHeartbeat.
#include <utility>

#include "absl/algorithm/container.h"
#include "tests/sim/kafka/member.h"

namespace catamaran::sim {
namespace {

class KafkaConsumerMember final : public KafkaMember {
 public:
  using KafkaMember::KafkaMember;

 private:
  using Request = kafka::ConsumerGroupHeartbeatRequest;
  static constexpr int32_t kRebalanceMs = 10'000;
  static constexpr int32_t kLeaveEpoch = -1;

  // As Java's client: all fields at a join and after a failure, otherwise only what has changed.
  void Beat() override {
    if (leaders_.empty()) return;
    if (member_id_.empty()) member_id_ = random_.NextUuid().ToString();
    if (epoch_ == 0) owned_.clear();
    Request request{.group_id = kGroup, .member_id = member_id_, .member_epoch = epoch_};
    const bool is_full = !std::exchange(answered_, false) || epoch_ == 0;
    if (is_full) {
      request.rebalance_timeout_ms = kRebalanceMs;
      request.subscribed_topic_names = topics_;
    }
    if (std::exchange(owned_changed_, false) || is_full) request.topic_partitions = owned_;
    CallCoordinator(std::move(request), [this](const Request::Response& response) {
      if (response.error_code == kafka::ErrorCode::kNone) OnAnswer(response);
    });
  }

  void OnAnswer(const Request::Response& response) {
    answered_ = true;
    epoch_ = response.member_epoch;
    if (!response.assignment.has_value()) return;
    std::set<Partition> partitions;
    owned_.clear();
    owned_changed_ = true;
    for (const auto& topic : response.assignment->topic_partitions) {
      const auto known = absl::c_find_if(
          leaders_, [&](const auto& each) { return each.second.id.topic.uuid == topic.topic_id; });
      if (known == leaders_.end()) {
        answered_ = false;  // so it gets the assignment again, until the metadata has the topic
        continue;
      }
      owned_.push_back({topic.topic_id, topic.partitions});
      for (const int32_t index : topic.partitions)
        partitions.insert({known->first.topic, PartitionIndex(index)});
    }
    Count("assignment by the consumer protocol");
    Assign(partitions);
  }

  void Leave() override {
    CallCoordinator(
        Request{.group_id = kGroup, .member_id = member_id_, .member_epoch = kLeaveEpoch},
        [](const auto&) {});
  }

  bool OnMembershipError(kafka::ErrorCode error) override {
    using enum kafka::ErrorCode;
    if (error == kStaleMemberEpoch) return true;  // the next heartbeat brings the current one
    if (error != kUnknownMemberId && error != kFencedMemberEpoch) return false;
    Count("member fenced");
    epoch_ = 0;
    Assign({});
    return true;
  }

  std::vector<Request::TopicPartition> owned_;
  bool owned_changed_ = false;
  bool answered_ = false;  // the last heartbeat
};

}  // namespace

std::unique_ptr<KafkaMember> MakeConsumerMember(const ClientWorld& world, std::string name,
                                                CommitHistory* commits) {
  return std::make_unique<KafkaConsumerMember>(world, std::move(name), commits);
}

}  // namespace catamaran::sim

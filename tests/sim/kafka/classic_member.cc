// A member that uses the classic protocol: JoinGroup, SyncGroup, Heartbeat, LeaveGroup. It gives up
// all partitions for each rebalance.
#include <utility>

#include "tests/sim/kafka/member.h"

namespace catamaran::sim {
namespace {

// Version 0 of what consumers exchange through the coordinator. `Entry` is a topic's name in a
// subscription, and an AssignedTopic in an assignment.
template <class Entry>
struct ConsumerBytes {
  int16_t version = 0;
  std::vector<Entry> topics;
  kafka::Bytes user_data;

  void Transfer(kafka::Wire& wire) {
    wire.Field("version", version);
    wire.Field("topics", topics);
    wire.Field("user_data", user_data);
  }
  kafka::Bytes Encode() {
    kafka::WireWriter out(0, /*flexible=*/false);
    Transfer(out);
    return {std::string(JoinParts(out.Finish()).view())};
  }
};

struct AssignedTopic {
  std::string name;
  std::vector<int32_t> partitions;

  void Transfer(kafka::Wire& wire) {
    wire.Field("name", name);
    wire.Field("partitions", partitions);
  }
};

class KafkaClassicMember final : public KafkaMember {
 public:
  using KafkaMember::KafkaMember;

 private:
  static constexpr char kType[] = "consumer";
  static constexpr char kAssignor[] = "roundrobin";
  static constexpr int32_t kRebalanceMs = 10'000;

  void Beat() override {
    const bool has_new_partitions = distributed_.value_or(leaders_.size()) != leaders_.size();
    if (epoch_ == 0 || has_new_partitions) return Join();
    CallCoordinator(kafka::HeartbeatRequest{kGroup, epoch_, member_id_}, [](const auto&) {});
  }

  void Leave() override {
    CallCoordinator(kafka::LeaveGroupRequest{.group_id = kGroup, .members = {{member_id_}}},
                    [](const auto&) {});
  }

  bool OnMembershipError(kafka::ErrorCode error) override {
    using enum kafka::ErrorCode;
    if (error == kUnknownMemberId) {
      Count("member fenced");
      member_id_.clear();
    } else if (error != kRebalanceInProgress && error != kIllegalGeneration &&
               error != kMemberIdRequired) {
      return false;
    }
    epoch_ = 0;
    return true;
  }

  void Join() {
    epoch_ = 0;
    Assign({});
    kafka::JoinGroupRequest request{
        .group_id = kGroup,
        .session_timeout_ms = session_ms_,
        .rebalance_timeout_ms = kRebalanceMs,
        .member_id = member_id_,
        .protocol_type = kType,
        .protocols = {{kAssignor, ConsumerBytes<std::string>{.topics = topics_}.Encode()}}};
    const auto joined = [this](const kafka::JoinGroupResponse& response) {
      if (response.error_code == kafka::ErrorCode::kMemberIdRequired)
        member_id_ = response.member_id;
      if (response.error_code == kafka::ErrorCode::kNone) Sync(response);
    };
    CallCoordinator(std::move(request), joined, std::chrono::milliseconds(kRebalanceMs));
  }

  void Sync(const kafka::JoinGroupResponse& joined) {
    kafka::SyncGroupRequest request{.group_id = kGroup,
                                    .generation_id = joined.generation_id,
                                    .member_id = member_id_,
                                    .protocol_type = kType,
                                    .protocol_name = kAssignor};
    distributed_.reset();
    if (joined.leader == member_id_) request.assignments = Distribute(joined.members);
    const auto synced = [this, generation =
                                   joined.generation_id](const kafka::SyncGroupResponse& response) {
      if (response.error_code != kafka::ErrorCode::kNone) return;
      epoch_ = generation;
      OnAssignment(response.assignment);
    };
    CallCoordinator(std::move(request), synced, std::chrono::milliseconds(kRebalanceMs));
  }

  // Begins at any member, so that partitions move.
  std::vector<kafka::SyncGroupRequest::Assignment> Distribute(
      const std::vector<kafka::JoinGroupResponse::Member>& members) {
    std::vector<ConsumerBytes<AssignedTopic>> shares(members.size());
    size_t turn = random_.Below(members.size());
    for (const auto& [partition, leader] : leaders_) {
      EntryOf(partition.topic, &shares[turn++ % shares.size()].topics)
          .partitions.push_back(partition.partition.value());
    }
    distributed_ = leaders_.size();
    std::vector<kafka::SyncGroupRequest::Assignment> assignments;
    for (size_t i = 0; i < members.size(); ++i)
      assignments.push_back({members[i].member_id, shares[i].Encode()});
    return assignments;
  }

  void OnAssignment(const kafka::Bytes& bytes) {
    ConsumerBytes<AssignedTopic> share;
    kafka::WireReader in(Buffer::FromString(bytes.value), 0, /*flexible=*/false);
    share.Transfer(in);
    if (!in.status().ok()) return Violate("got an assignment that no leader has sent");
    std::set<Partition> partitions;
    for (const AssignedTopic& topic : share.topics) {
      for (const int32_t index : topic.partitions)
        partitions.insert({topic.name, PartitionIndex(index)});
    }
    Count("assignment by the classic protocol");
    Assign(partitions);
  }

  const int32_t session_ms_ = static_cast<int32_t>(random_.Between(2'000, 6'000));
  std::optional<size_t> distributed_;  // of the group's leader: how many partitions it knew
};

}  // namespace

std::unique_ptr<KafkaMember> MakeClassicMember(const ClientWorld& world, std::string name,
                                               CommitHistory* commits) {
  return std::make_unique<KafkaClassicMember>(world, std::move(name), commits);
}

}  // namespace catamaran::sim

// Two clusters of real brokers in one world. Each has its own network, and the target's brokers are
// also clients in the source's.
#pragma once

#include "base/error.h"
#include "base/text.h"
#include "tests/sim/sim_broker.h"

namespace catamaran::sim {

inline constexpr char kMirrorName[] = "old";

// A partition's committed log.
struct LogContent {
  broker::PartitionView view;
  std::map<int64_t, std::string> batches;  // by base offset, from the checksum on; without gaps
  std::map<int64_t, std::string> records;  // "key=value", also of open and aborted transactions
  std::map<int64_t, std::string> visible;  // those that read_committed shows
};

class SimCluster {
 public:
  SimCluster(World* world, Plan the_plan);

  void StartAll();  // those that are down
  void KillAll();
  SimBroker& At(int id) { return *brokers[static_cast<size_t>(id - 1)]; }
  metadata::ImageRef image() const;  // the newest

  // ---- without waiting. No reply comes if the broker dies ----
  broker::BrokerNode* Any();  // that serves, in turns; or null
  broker::BrokerNode* LeaderOf(const std::string& topic, int partition);  // in its own opinion
  bool HasDeposedLeader(const std::string& topic, int partition) const;
  template <class Command>
  void AtLeader(void (broker::ReplicaManager::*serve)(const broker::CatalogTopic&, PartitionIndex,
                                                      Command),
                const std::string& topic, int partition, std::type_identity_t<Command> command) {
    if (broker::BrokerNode* node = LeaderOf(topic, partition))
      (node->replicas().*serve)(**node->context().catalog->FindByName(topic),
                                PartitionIndex(partition), std::move(command));
  }

  // ---- these run the world until the answer comes ----
  template <class Value, class Begin>
  absl::StatusOr<Value> Await(const Begin& begin, Duration limit = std::chrono::seconds(12)) {
    const auto answer = std::make_shared<std::optional<absl::StatusOr<Value>>>();
    if (broker::BrokerNode* node = Any()) {
      begin(*node, [answer](absl::StatusOr<Value> value) { *answer = std::move(value); });
      world_->RunUntil([&] { return answer->has_value(); }, limit);
    }
    return answer->value_or(absl::DeadlineExceededError("no answer"));
  }
  template <class Api, class Request, class Response>
  absl::StatusOr<Response> Call(void (Api::*method)(const broker::CallContext&, Request,
                                                    broker::Reply<Response>),
                                const Request& request) {
    return Await<Response>([&](broker::BrokerNode& node, auto done) {
      (Api(&node.context()).*method)({}, request, done);
    });
  }
  absl::Status Change(metadata::Command command);
  absl::StatusOr<LogContent> Read(const std::string& topic, int partition = 0);
  // What its brokers have set aside of a partition, as LogContent::visible.
  std::multimap<int64_t, std::string> ReadAside(const std::string& topic, int partition = 0);
  // "t-0:5 t-1:7"
  absl::StatusOr<std::string> OffsetsOf(const std::string& group);

  const Plan plan;
  SimNetwork network;
  std::vector<std::unique_ptr<SimBroker>> brokers;

 private:
  World* const world_;
  size_t turn_ = 0;
};

struct TwoClusters {
  TwoClusters(Plan of_source, Plan of_target);

  // The source becomes the follower, from its next start on. The target's plan needs `is_source`.
  void Reverse();

  absl::Status Create(v1::CreateMirrorRequest request = {});  // default: all topics and groups
  absl::StatusOr<v1::DescribeMirrorsResponse> Describe(const std::string& topic = "");
  absl::StatusOr<v1::PromoteMirrorResponse> Promote(v1::PromoteMirrorRequest request = {});
  absl::Status Rewind(const std::string& topic, int64_t revision);

  World world;
  SimCluster source;
  // Can change what the source's file says, or make it unreadable.
  std::function<absl::Status(broker::mirror::Source*)> edit_file = [](auto*) {
    return absl::OkStatus();
  };
  SimCluster target;
  SimCluster* follower = &target;  // which the calls above go to

 private:
  void ConnectTo(SimCluster* followed);
};

}  // namespace catamaran::sim

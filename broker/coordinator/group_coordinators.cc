#include "broker/coordinator/group_coordinators.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kSegmentBytes = 32 << 20;

CoordinatorOptions<GroupCoordinator> ToCoordinatorOptions(GroupCoordinatorsOptions options) {
  CoordinatorOptions<GroupCoordinator> result;
  result.executor = options.executor;
  result.clock = options.clock;
  result.metadata = options.metadata;
  result.catalog = options.catalog;
  result.replicas = options.replicas;
  result.clocks = std::move(options.clocks);
  result.topic.name = kOffsetsTopic;
  result.topic.partition_count = kOffsetsPartitions;
  result.topic.configs = {{"cleanup.policy", "compact"},
                          {"durability", "sync"},
                          {"segment.bytes", absl::StrCat(kSegmentBytes)},
                          {"unclean.leader.election.enable", "false"}};
  result.topic.subject = kGroupSubject;
  result.topic.content = "consumer groups";
  result.make_core = [groups = options.groups] {
    return std::make_unique<GroupCoordinator>(groups);
  };
  result.on_output = [counters = options.counters,
                      warn = options.warn](const GroupCoordinator::Output& output) {
    counters->Add(Counter::kGroupRebalances, output.rebalances);
    if (warn == nullptr) return;
    for (const std::string& removal : output.removals) warn(removal);
  };
  result.warn = std::move(options.warn);
  return result;
}

}  // namespace

absl::Status CoordinatorMoves(const char* why) { return CoordinatorChanges(kGroupSubject, why); }

GroupCoordinators::GroupCoordinators(GroupCoordinatorsOptions options)
    : TopicCoordinators(ToCoordinatorOptions(options), options.more_loops) {}

}  // namespace catamaran::broker

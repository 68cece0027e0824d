// The queues that this broker coordinates: their members, and their administration.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/coordinator/group/queue_commands.h"
#include "broker/queue/commands.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

class GroupCoordinators;

struct InspectedPartition {
  std::string topic;
  TopicPartitionId id;
  absl::StatusOr<QueueReport> report;
};

struct InspectedQueue {
  QueueDescription description;  // without members in a list
  // By topic name and index: of the topics that it has begun to read, and those in share.topics.
  std::vector<InspectedPartition> partitions;
};

struct QueueListing {
  std::vector<InspectedQueue> queues;  // by name
  bool is_whole = true;                // as in GroupListing
};

struct NewQueue {
  std::string name;
  std::vector<std::string> topics;
  metadata::ConfigValues configs;
  bool validate_only = false;
};

struct RedriveRequest {
  std::string queue;
  std::string topic = {};                        // empty: all
  std::optional<PartitionIndex> partition = {};  // absent: all
  std::optional<Offset> offset = {};             // likewise
  bool validate_only = false;
};

// Thread-safe. Its arguments must outlive it and the calls. Each method authorizes, checks the
// feature level and replies once. Changes are audited, and answers leave out the topics that the
// caller can't describe. kLeaderUnknown: another broker coordinates the queue (Groups::Locate).
class QueueAdmin {
 public:
  QueueAdmin(const ServiceContext* context, GroupCoordinators* coordinators)
      : context_(context), coordinators_(coordinators) {}

  // Adds the caller's host to the command.
  void Heartbeat(const CallContext& call, QueueHeartbeatCommand command);
  // Asks only the coordinator.
  void Describe(const CallContext& call, DescribeQueueCommand command);
  // Asks the leaders, too.
  void Inspect(const CallContext& call, std::string queue, Reply<InspectedQueue> reply);
  // The first `count_max` that follow `after`, with the rights of Groups::List. Without `inspects`,
  // they have no partitions.
  void List(const CallContext& call, std::string after, size_t count_max, bool inspects,
            absl::AnyInvocable<void(QueueListing)> reply);

  // Replies with the queue's settings.
  void Create(const CallContext& call, NewQueue queue, Reply<metadata::ConfigValues> reply);
  // These two tell the leaders before they reply. Delete leaves the settings, as Kafka does.
  void Reset(const CallContext& call, ResetQueueCommand command);
  void Delete(const CallContext& call, DeleteQueueCommand command);
  void Redrive(const CallContext& call, RedriveRequest request,
               Reply<std::vector<InspectedPartition>> reply);

 private:
  const ServiceContext* const context_;
  GroupCoordinators* const coordinators_;
};

}  // namespace catamaran::broker

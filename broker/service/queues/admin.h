// The queues that this broker coordinates: their members, and their administration.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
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

// Of all partitions of a queue.
struct QueueTotals {
  QueueCounts counts;              // of those that have answered
  absl::Status error;              // of the first one that hasn't
  absl::Status dead_letter_error;  // of the first one that has any
};
QueueTotals TotalsOf(const InspectedQueue& queue);

// A list that inspects ends with the queue that reaches this number.
inline constexpr size_t kListedPartitionsMax = 20'000;

struct QueueListing {
  std::vector<InspectedQueue> queues;  // by name
  bool is_whole = true;                // as in GroupListing
  bool has_more = false;               // others follow the last one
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
  // Also removes settings that are left of a queue, so it can be repeated after any failure.
  void DeleteWithSettings(const CallContext& call, DeleteQueueCommand command);
  void Redrive(const CallContext& call, RedriveRequest request,
               Reply<std::vector<InspectedPartition>> reply);

 private:
  absl::Status Admit(const Caller& caller, Operation operation, const std::string& queue) const;
  template <class Command>
  void Submit(Command command, bool creates = false);
  // Runs `change` with current metadata. Until it replies, no other request can create the queue.
  template <class Value>
  void ChangeAlone(const std::string& queue, Reply<Value> reply,
                   absl::AnyInvocable<void(Reply<Value>)> change);
  // A reply that creates the queue once it has its settings.
  Reply<metadata::ConfigValues> ThenCreate(const std::string& queue, const std::string& owner,
                                           Reply<metadata::ConfigValues> reply);
  // False: the command has got its reply.
  bool AdmitDeletion(const Caller& caller, DeleteQueueCommand* command) const;
  void DeleteAdmitted(DeleteQueueCommand command);

  const ServiceContext* const context_;
  GroupCoordinators* const coordinators_;
  Mutex mu_;
  std::set<std::string> changing_ ABSL_GUARDED_BY(mu_);  // by ChangeAlone
};

}  // namespace catamaran::broker

// The queues that this broker coordinates: their members, and their administration.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "broker/queue/commands.h"
#include "broker/queue/keeper/commands.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

class GroupCoordinators;

struct InspectedPartition {
  std::string topic;
  TopicPartitionId id;
  absl::StatusOr<QueueReport> report;
  bool is_mirrored = false;  // its workers can be at the mirror's source
};

struct InspectedQueue {
  QueueDescription description;  // List leaves out the members
  // Sorted by topic name and index. Covers the topics that the queue has begun to read, and those
  // in share.topics.
  std::vector<InspectedPartition> partitions;
  // Absent: not known. They are listed only if a single queue was inspected.
  std::optional<QueueWorkers> workers = {};
};

// The totals over all partitions of a queue.
struct QueueTotals {
  QueueCounts counts;              // summed over the partitions that have answered
  absl::Status error;              // from the first partition that hasn't answered
  absl::Status dead_letter_error;  // from the first partition that has such an error
  std::optional<int32_t> workers;  // without Kafka's members
  std::string held_up;             // catamaran.v1.QueueSummary.held_up
  std::string jobs_at_risk;        // likewise: deletions, and the first partition's other causes
};
QueueTotals TotalsOf(const InspectedQueue& queue);

// List with `inspects` stops after the queue that brings the total to this many partitions.
inline constexpr size_t kListedPartitionsMax = 20'000;

struct QueueListing {
  std::vector<InspectedQueue> queues;  // by name
  bool is_whole = true;                // as in GroupListing
  bool has_more = false;               // more queues follow the last one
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
  std::optional<Offset> offset = {};             // absent: all
  bool validate_only = false;
  bool discards = false;  // the dead records become finished instead of waiting
};

// Thread-safe. The constructor's arguments must outlive the object and its calls. Each method
// authorizes and replies once. Changes are audited, and answers leave out the topics that the
// caller can't describe. kLeaderUnknown: another broker coordinates the queue (see Locate).
class QueueAdmin {
 public:
  QueueAdmin(const ServiceContext* context, GroupCoordinators* coordinators)
      : context_(context), coordinators_(coordinators) {}

  // Like Groups::Locate. Until the first group is used, there is no coordinator, and this broker
  // answers.
  void Locate(const CallContext& call, Operation operation, const std::string& queue, bool create,
              Reply<BrokerId> found);
  // Adds the caller's host to the command. A queue that it or Reset creates gets the defaults of a
  // new queue, from metadata::kFeatureLevelOfSafeDefaults on.
  void Heartbeat(const CallContext& call, QueueHeartbeatCommand command);
  // Describes the queue from the coordinator's state alone.
  void Describe(const CallContext& call, DescribeQueueCommand command);
  // Describes the queue, with a report from the leader of each partition.
  void Inspect(const CallContext& call, std::string queue, Reply<InspectedQueue> reply);
  // Lists the first `count_max` queues after `after`, with the rights of Groups::List. Without
  // `inspects`, the queues are listed without partitions.
  void List(const CallContext& call, std::string after, size_t count_max, bool inspects,
            absl::AnyInvocable<void(QueueListing)> reply);

  // Replies with the queue's settings.
  void Create(const CallContext& call, NewQueue queue, Reply<metadata::ConfigValues> reply);
  // Reset and Delete notify the leaders before they reply. Delete leaves the settings, as Kafka
  // does, unless they are just the defaults of a new queue.
  void Reset(const CallContext& call, ResetQueueCommand command);
  void Delete(const CallContext& call, DeleteQueueCommand command);
  // Also removes the settings of a queue that is already deleted, so the call can be repeated after
  // any failure.
  void DeleteWithSettings(const CallContext& call, DeleteQueueCommand command);
  void Redrive(const CallContext& call, RedriveRequest request,
               Reply<std::vector<InspectedPartition>> reply);

 private:
  absl::Status Admit(const Caller& caller, Operation operation, const std::string& queue) const;
  template <class Command>
  void Submit(Command command, bool creates = false);
  // For a command of a Kafka client that creates the queue if it's missing.
  template <class Command>
  void SubmitCreating(const CallContext& call, Command command);
  template <class Command>
  void CreateWithDefaults(const CallContext& call, Command command);
  // Runs `change` with current metadata. Until it replies, no other request can create the queue.
  template <class Value>
  void ChangeAlone(const std::string& queue, Reply<Value> reply,
                   absl::AnyInvocable<void(Reply<Value>)> change);
  // A reply that creates the queue once it has its settings.
  Reply<metadata::ConfigValues> ThenCreate(const std::string& queue, const std::string& owner,
                                           Reply<metadata::ConfigValues> reply);
  // Returns false after it has replied to the command.
  bool AdmitDeletion(const Caller& caller, DeleteQueueCommand* command) const;
  void DeleteAdmitted(DeleteQueueCommand command);

  const ServiceContext* const context_;
  GroupCoordinators* const coordinators_;
  Mutex mu_;
  std::set<std::string> changing_ ABSL_GUARDED_BY(mu_);  // the queues in ChangeAlone
};

}  // namespace catamaran::broker

// The queues of one group coordinator: their members, and the durable state of their partitions.
// The GroupCoordinator owns the keeper, keeps the names of queues and consumer groups apart, and
// sends the answers once the records are stored. README.md has the invariants.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/budget.h"
#include "base/error.h"
#include "base/times.h"
#include "broker/coordinator/group/records.h"
#include "broker/queue/keeper/commands.h"
#include "broker/queue/keeper/records.h"
#include "metadata/image/group_config.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

inline constexpr size_t kQueuesPerCoordinatorMax = 10'000;
inline constexpr size_t kTopicsPerQueueMax = 1'000;
// The memory limit of the members of all queues. It's separate from the limit of the queues, since
// only members can finish records and so free a full coordinator's memory.
inline constexpr int64_t kQueueMemberBytesMax = 128 << 20;
// The limit of the stored size of the states in one answer. An answer's first state can be larger.
inline constexpr int64_t kLoadedBytesMax = 2 << 20;

// The partitions of the member with this rank among a topic's subscribers. Together the members
// have every partition. If the topic has few partitions, each member has all, so nothing ever
// moves.
QueueShare ShareOf(TopicId topic, int32_t partitions, size_t rank, size_t subscribers);

// Errors about names. `reason` is kWrongGroupType or kUnknownGroup.
absl::Status NameIsOfQueue(Reason reason, const std::string& name);
absl::Status NameIsOfConsumerGroup(const std::string& name);
absl::Status UnknownQueue(const std::string& name);

class QueueKeeper {
 public:
  // What a command needs from the coordinator that routes it to the keeper.
  struct Needs {
    bool can_create = false;      // the queue can replace a vacant consumer group of its name
    bool only_validates = false;  // the command changes nothing, so that group must stay
    bool empty_queue = false;     // members whose sessions have ended must be removed first
    bool proof = true;            // even a successful answer needs a record (G4)
  };
  static Needs NeedsOf(const QueueHeartbeatCommand& command) {
    return {.can_create = command.member_epoch == 0 && command.creates,
            .proof = command.member_epoch <= 0};
  }
  static Needs NeedsOf(const CreateQueueCommand& command) {
    return {.can_create = true, .only_validates = command.validate_only};
  }
  static Needs NeedsOf(const ResetQueueCommand& command) {
    return {.can_create = command.creates,
            .only_validates = command.validate_only,
            .empty_queue = true};
  }
  static Needs NeedsOf(const DeleteQueueCommand&) { return {.empty_queue = true}; }
  static Needs NeedsOf(const DescribeQueueCommand&) { return {}; }
  static Needs NeedsOf(const StoreQueueCommand&) { return {}; }

  // The keeper appends the records of its decisions to `records`, which must outlive it.
  QueueKeeper(int64_t bytes_max, std::vector<GroupLogRecord>* records, BudgetBook& budgets)
      : bytes_max_(bytes_max),
        records_(records),
        own_queues_(budgets.Open(BudgetKind::kQueues, kQueuesPerCoordinatorMax)),
        own_bytes_(budgets.Open(BudgetKind::kQueueBytes, bytes_max)),
        own_member_bytes_(budgets.Open(BudgetKind::kQueueMemberBytes, kQueueMemberBytesMax)) {}

  // These three work like the GroupCoordinator's. Replay requires IsQueueRecord(key).
  absl::Status Replay(std::string_view key, std::optional<std::string_view> value);
  void FinishLoading(metadata::ImageRef image, const Times& now);
  void SetTopics(metadata::ImageRef image, const std::vector<TopicId>& removed);

  // Decide applies a command and returns its answer. It doesn't call the command's `reply`.
  absl::StatusOr<QueueHeartbeatAnswer> Decide(const QueueHeartbeatCommand& command,
                                              const Times& now);
  absl::StatusOr<bool> Decide(const CreateQueueCommand& command, const Times& now);
  absl::StatusOr<QueueDescription> Decide(const DescribeQueueCommand& command, const Times& now);
  absl::StatusOr<QueueOutline> Decide(const ResetQueueCommand& command, const Times& now);
  absl::StatusOr<QueueOutline> Decide(const DeleteQueueCommand& command, const Times& now);
  absl::StatusOr<StoreQueueAnswer> Decide(const StoreQueueCommand& command, const Times& now);

  // Both ticks remove the members whose sessions have ended. No heartbeat could arrive during the
  // last `unheard`. The queue doesn't have to exist.
  void Tick(Duration unheard, const Times& now);
  void TickQueue(const std::string& name, Duration unheard, const Times& now);

  bool Has(const std::string& name) const { return queues_.contains(name); }
  // Whether the partition is as a reset to this position leaves it.
  bool StartsAt(const std::string& name, const TopicPartitionId& partition, Offset start,
                const FinishedJobs& finished = {}) const;
  // What a mirror has brought last. Not stored. Null: the partition has no state.
  struct CopiedStart {
    int64_t stamp = 0;  // 0: nothing
    Offset start{0};
    FinishedJobs finished = {};
  };
  CopiedStart* LastCopy(const std::string& name, const TopicPartitionId& partition);
  bool has_members() const { return !live_.empty(); }
  std::vector<QueueOutline> List(const std::string& after, size_t count_max,
                                 absl::FunctionRef<bool(const std::string&)> is_listed) const;
  void CheckInvariants() const;

 private:
  // The leases of one partition. Not stored.
  struct Leases {
    // Returns how long other brokers' leases can still last.
    Duration Grant(BrokerId broker, MonotonicTime now);

    BrokerId latest = kNoBroker;
    MonotonicTime latest_until;
    MonotonicTime others_until;
  };
  struct Page {
    int64_t state_epoch = 0;  // Invariant: that of its head
    Offset end{0};            // of its last run. Invariant: at most that of its head
    std::string value;        // of its record
  };
  struct State {
    QueueHead head;  // Invariant: has a state epoch
    std::map<int64_t, Page> pages;
    Leases leases;
    CopiedStart copied;
  };
  struct Member {
    QueueMemberValue value;
    MonotonicTime heard;
    MonotonicTime session_end;
  };
  // The invariants don't hold before FinishLoading.
  struct Queue {
    std::string name;
    bool has_record = false;  // Invariant: true, after the command that adds it
    QueueValue value;
    std::map<TopicPartitionId, State> states;  // Invariant: `value` has their topics
    std::map<std::string, Member> members;
    // By topic name: keys of `members`, ascending. Invariant: no list is empty.
    std::map<std::string, std::vector<std::string_view>> subscribers;
    size_t subscriptions = 0;  // in all these lists
  };

  // Estimates of memory. A queue's estimate includes its states, but not its members.
  static constexpr int64_t kBytesOfQueue = 1'000;
  static constexpr int64_t kBytesOfTopic = 64;
  static constexpr int64_t kBytesOfState = 200;
  static int64_t BytesOf(const Page& page) { return 100 + static_cast<int64_t>(page.value.size()); }
  static int64_t BytesOf(const State& state);
  static int64_t BytesOf(const Queue& queue);
  static int64_t BytesOf(const QueueMemberValue& member);

  // ---- keeper.cc ----
  absl::StatusOr<Queue*> Find(const std::string& name);
  absl::StatusOr<Queue*> FindEmpty(const std::string& name);
  // Returns an error if all queues, or the owner's queues, are past their memory limit.
  absl::Status CheckMemoryLimit(const std::string& owner) const;
  void Grow(const Queue& queue, int64_t bytes);
  absl::Status CheckRoomForQueue(const std::string& owner) const;
  absl::Status CheckRoomForStates(const Queue& queue, size_t topics, size_t states) const;
  // Adds a queue in memory only. Call WriteQueue afterwards.
  Queue& Add(const std::string& name, const std::string& owner);
  void Remove(Queue& queue);
  void WriteQueue(Queue& queue);
  void AddTopic(Queue& queue, TopicId topic, int32_t partitions);
  // Returns true if the queue didn't have the topic, and has room for it.
  bool MaybeAddTopic(Queue& queue, TopicId topic, int32_t partitions);
  void ForgetTopics(Queue& queue, const std::vector<TopicId>& topics);
  void FollowImage(Queue& queue, const std::vector<TopicId>& removed);
  bool WasRemoved(TopicId topic) const;
  absl::StatusOr<std::map<TopicId, int32_t>> NewTopicsOf(const Queue& queue,
                                                         const ResetQueueCommand& command) const;
  static QueueOutline OutlineOf(const Queue& queue);

  // ---- members.cc ----
  metadata::QueueConfig ConfigOf(const Queue& queue) const;
  // `before` is null for a new member.
  absl::Status CheckRoomForMember(const Queue& queue, const QueueMemberValue* before,
                                  const QueueMemberValue& after) const;
  // Applies an accepted heartbeat, and returns its answer.
  QueueHeartbeatAnswer Hear(Queue& queue, const QueueHeartbeatCommand& command,
                            QueueMemberValue after, const Times& now);
  // `id` must be the key in `queue.members`.
  void Subscribe(Queue& queue, std::string_view id, const QueueMemberValue& member);
  void Unsubscribe(Queue& queue, std::string_view id, const QueueMemberValue& member);
  std::vector<QueueShare> SharesOf(const Queue& queue, std::string_view id,
                                   const std::vector<std::string>& topics) const;
  void RemoveMember(Queue& queue, const std::string& id);

  // ---- states.cc ----
  absl::Status ApplyWrite(Queue& queue, BrokerId broker, const QueueWrite& write, const Times& now);
  absl::Status CheckLoad(const Queue& queue, const QueueLoad& load) const;
  // `loaded_bytes` is the size of the states in the answer so far.
  absl::StatusOr<LoadedQueue> ApplyLoad(Queue& queue, BrokerId broker, const QueueLoad& load,
                                        int64_t* loaded_bytes, const Times& now);
  // Raises the epoch for the states that the current command creates or resets.
  void NextStateEpoch(const Times& now);
  // Returns the partition's state, and adds one if the partition has none.
  State& AddState(Queue& queue, const TopicPartitionId& partition);
  void Restart(Queue& queue, const TopicPartitionId& partition, Offset start,
               const FinishedJobs& finished);
  // Removes the states without a head, and the states of topics that the queue doesn't have.
  void RemoveVoidStates(Queue& queue);
  void WriteHead(const Queue& queue, const TopicPartitionId& partition, const State& state);
  void PutPage(const Queue& queue, const TopicPartitionId& partition, State& state,
               const QueuePage& page);
  // Removes the pages whose state epoch isn't the head's.
  void RemoveVoidPages(const Queue& queue, const TopicPartitionId& partition, State& state);
  // Removes the entries at or past the head's `end`.
  void Trim(const Queue& queue, const TopicPartitionId& partition, State& state);
  static QueuePage Decoded(int64_t index, const Page& page);

  // ---- loading.cc ----
  void FinishStates(Queue& queue, const Times& now);
  void FinishMembers(Queue& queue, const Times& now);
  void ReplayTombstone(const QueueRecordKey& key);

  const int64_t bytes_max_;
  std::vector<GroupLogRecord>* const records_;
  const LedgerRef own_queues_;
  const LedgerRef own_bytes_;
  const LedgerRef own_member_bytes_;
  metadata::ImageRef image_;
  std::map<std::string, Queue> queues_;
  std::set<std::string> live_;  // queues with members
  int64_t bytes_ = 0;           // of all queues
  int64_t member_bytes_ = 0;
  int64_t state_epoch_ = 0;  // the highest that was replayed or given out
};

}  // namespace catamaran::broker

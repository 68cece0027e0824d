// Changes the committed and pending offsets of a coordinator's groups, and writes their records.
// The store enforces the memory limits, and tracks open transactions and the fetches that wait for
// them. It knows no members: its caller decides who can commit. README.md, "Transactions", has its
// rules G13 to G15.
//
// The caller owns each GroupOffsets, and must not destroy one that still has offsets while the
// store is in use. The store keeps no pointer to them. One owner.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/budget.h"
#include "broker/coordinator/group/commands.h"
#include "broker/coordinator/group/group_offsets.h"
#include "broker/coordinator/group/recent_producers.h"
#include "broker/coordinator/group/records.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// A fetch waits for a transaction until the transaction has had pending offsets for this long.
inline constexpr Duration kPendingWaitMax = std::chrono::seconds(3);
// The number of fetches that can wait. Further ones get kTransactionPending at once.
inline constexpr size_t kWaitingFetchesMax = 1'000;

class OffsetStore {
 public:
  // What a marker found in its group.
  enum class Ended : uint8_t {
    kNothing,         // no pending offsets that the marker can end
    kEarlierOffsets,  // those of an earlier transaction of the producer, which were dropped
    kOwnOffsets,      // those of the marker's transaction
  };
  // A fetch that no longer waits.
  struct FinishedWait {
    FetchOffsetsCommand command;
    absl::Status status;  // OK: run the command again. Otherwise the command's answer
  };

  // The store appends its records to `records`, which must outlive it.
  OffsetStore(int64_t bytes_max, std::vector<GroupLogRecord>* records, BudgetBook& budgets)
      : bytes_max_(bytes_max),
        records_(records),
        own_bytes_(budgets.Open(BudgetKind::kOffsetBytes, bytes_max)) {}

  // ---- loading: Replay for each record, then FinishLoading, then LoadGroup for each group ----

  // Returns false if the record isn't about offsets or transactions. `group` can be null for a
  // tombstone and for the end of a transaction.
  bool Replay(GroupOffsets* group, ParsedGroupRecord& record);
  void FinishLoading(metadata::ImageRef image, MonotonicTime now);
  // Counts the group's memory, and removes the offsets of deleted topics and ended transactions.
  void LoadGroup(GroupOffsets& group, MonotonicTime now);
  void SetImage(metadata::ImageRef image) { image_ = std::move(image); }

  // ---- committed offsets. kLimitExceeded: the store or the group's owner has no room ----

  // Stores `offset`, or removes the committed offset if `offset` is negative, and drops the
  // partition's pending offsets. For a member's numbered commit, `held_since` is the epoch at which
  // the member got the partition: offsets that the member sent after this commit then stay.
  absl::Status Commit(GroupOffsets& group, const TopicPartitionId& partition, StoredOffset offset,
                      std::optional<MemberEpoch> held_since);
  // Stores `offset`, and leaves the partition's pending offsets.
  absl::Status Put(GroupOffsets& group, const TopicPartitionId& partition, StoredOffset offset);
  // Checks that Alter has room. `group` is null if the command would create the group.
  absl::Status CheckAlter(const GroupOffsets* group, const AlterOffsetsCommand& command) const;
  // Takes the command's offsets, and applies its removals.
  void Alter(GroupOffsets& group, AlterOffsetsCommand& command, TimestampMs wall);
  // These three remove both committed and pending offsets.
  void Remove(GroupOffsets& group, TopicPartitionId partition);
  void RemoveTopic(GroupOffsets& group, TopicId topic);
  void RemoveAll(GroupOffsets& group);

  // ---- transactions ----

  // Rejects a commit whose transaction has ended, or whose producer has used a newer connection.
  // Connections from before `loaded_at` might have been replaced at another coordinator.
  absl::Status AdmitTransaction(const CommitCommand& command, MonotonicTime loaded_at,
                                MonotonicTime now);
  // Takes the command's offsets as pending ones. `results` has the caller's verdict on each offset,
  // which must be an error if the partition doesn't exist. Returns the outcome of each offset.
  absl::StatusOr<std::vector<absl::Status>> CommitInTransaction(GroupOffsets& group,
                                                                CommitCommand& command,
                                                                std::vector<absl::Status> results,
                                                                MonotonicTime now);
  // Applies a marker. `group` is null if the group doesn't exist.
  Ended EndTransaction(GroupOffsets* group, const EndInGroupCommand& command, TimestampMs wall,
                       MonotonicTime now);
  void ForgetOldProducers(MonotonicTime now) { recent_.ForgetOld(now, records_); }
  std::vector<PendingTransaction> PendingTransactions() const;

  // ---- fetches that wait for transactions ----

  // Keeps the command until the offsets of the partitions `pending` are decided. If too many
  // fetches wait, appends the command's error to `answers` instead.
  void Await(const GroupOffsets& group, FetchOffsetsCommand command, const PartitionSet& pending,
             GroupAnswers* answers);
  // Returns the fetches whose transactions have ended or took too long, in the order of arrival.
  std::vector<FinishedWait> TakeFinishedWaits(MonotonicTime now);
  bool has_waiting_fetches() const { return !waiting_.empty(); }
  // Answers all waiting fetches with `reason`.
  void Close(const absl::Status& reason);

  // `groups` must be all groups.
  void CheckInvariants(const std::vector<const GroupOffsets*>& groups) const;

  int64_t bytes() const { return bytes_; }
  const Ledger& own_bytes() const { return *own_bytes_; }

 private:
  // The pending offsets of one producer in one group.
  struct OpenTransaction {
    ProducerEpoch epoch{0};
    TransactionNumber number{0};  // Invariant: the number of each of these offsets
    MonotonicTime since;
    std::set<TopicPartitionId> partitions;  // Invariant: not empty
  };
  struct WaitingFetch {
    struct Awaited {
      MonotonicTime until;
      TopicPartitionId partition;
      ProducerId producer = kNoProducerId;
      TransactionNumber number{0};
      auto operator<=>(const Awaited&) const = default;
    };
    FetchOffsetsCommand command;
    std::vector<Awaited> awaited;  // the oldest last
  };
  using PendingFilter = absl::FunctionRef<bool(ProducerId, const PendingOffset&)>;

  // ---- offset_store.cc ----
  void Count(const GroupOffsets& group, int64_t bytes);
  // kLimitExceeded if the offsets would need too much memory after this growth.
  absl::Status CheckRoom(const std::string& owner, int64_t growth) const;
  void Store(GroupOffsets& group, const TopicPartitionId& partition, StoredOffset offset);
  void Forget(GroupOffsets& group, const TopicPartitionId& partition);
  void ForgetUnknownTopics(GroupOffsets& group);

  // ---- offset_store_transactions.cc ----
  void StorePending(GroupOffsets& group, const TopicPartitionId& partition,
                    const CommitTransaction& transaction, StoredOffset offset, MonotonicTime now);
  void NotePending(const ProducerInGroup& who, const TopicPartitionId& partition,
                   const PendingOffset& pending, MonotonicTime now);
  // Call these three after storing what replaces the pending offsets: if only the first records
  // were stored, a committed transaction would otherwise lose its offsets.
  void DropPending(GroupOffsets& group, TopicPartitionId partition, PendingFilter is_dropped);
  void DropPending(GroupOffsets& group, TopicPartitionId partition);
  void DropTransaction(GroupOffsets& group, ProducerId producer);
  void LoadPending(GroupOffsets& group, MonotonicTime now);
  bool HasEnded(const ProducerInGroup& who, TransactionNumber number) const;
  // Checks that every offset of a call of Transact can be stored.
  absl::Status CheckAllOffsets(const GroupOffsets& group, const CommitCommand& command,
                               const std::vector<absl::Status>& verdicts) const;
  void CommitPending(GroupOffsets& group, const TopicPartitionId& partition, ProducerId producer,
                     TimestampMs wall);

  const int64_t bytes_max_;
  std::vector<GroupLogRecord>* const records_;
  const LedgerRef own_bytes_;
  metadata::ImageRef image_;
  int64_t bytes_ = 0;                                // of all loaded groups' offsets
  std::map<ProducerInGroup, OpenTransaction> open_;  // Invariant: lists every pending offset
  RecentProducers recent_;
  std::vector<WaitingFetch> waiting_;
};

}  // namespace catamaran::broker

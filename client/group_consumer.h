// GroupConsumer reads as a member of a consumer group. The members share the partitions of their
// topics, and the group stores a committed offset for each partition. The manual explains
// how to process records at most once, at least once and exactly once.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/consumer.h"
#include "client/group.h"
#include "client/transaction.h"

namespace catamaran::client {

struct GroupConsumerOptions {
  std::string group;  // 1 to 249 letters, digits, '.', '_' and '-'
  GroupSubscription subscription;
  // Where a group starts in a topic in which it has no committed offsets yet. If a group has
  // committed offsets in a topic, it reads partitions that are added later from their first record,
  // regardless of this setting. If the records at a committed offset were deleted, the group
  // resumes at the first record that exists, and Poll reports a ReadGap. With kError, Poll returns
  // kOffsetOutOfRange, and the partition waits for Seek.
  OffsetReset offset_reset = OffsetReset::kEarliest;
  // How often offsets are committed automatically, 0 to 1 h. The records of a Poll count as
  // processed when the next Poll starts (at-least-once delivery). Their offsets are also committed
  // before a partition is revoked. 0: only Commit commits offsets.
  Duration commit_interval = std::chrono::seconds(5);
  // Time limit for committing an offset, including retries. 100 ms to 5 min.
  Duration commit_timeout = std::chrono::seconds(30);
  // A member that doesn't call Poll for this long loses its partitions until it calls Poll again.
  // From 1 s to 24 h, or kForever for no limit.
  Duration poll_interval_max = std::chrono::minutes(5);

  // Called from Poll and Close, on their thread and without a lock, so they can call the consumer.
  using Listener = std::function<void(const std::vector<TopicPartition>&)>;
  Listener on_assigned;  // before the first record; can call Seek
  Listener on_revoked;  // the partitions still belong to this member: last chance to commit offsets
  Listener on_lost;  // another member might already have them: offsets can't be committed anymore
  // A gap counts as processed like the records of its Poll, also if it was returned as an error.
  GapHandler on_gap;

  ConsumerOptions reading;  // its auto_reset and on_gap aren't used
};

// Thread-safe, but only one thread should poll. Owns one executor thread and one network thread.
class GroupConsumer {
 public:
  // Joins in the background. Errors: kInvalidArgument.
  static absl::StatusOr<std::unique_ptr<GroupConsumer>> Create(const ClientOptions& client_options,
                                                               const GroupConsumerOptions& options);
  // Leaves the group like Close, within a second, and calls no listener.
  ~GroupConsumer();
  GroupConsumer(const GroupConsumer&) = delete;
  GroupConsumer& operator=(const GroupConsumer&) = delete;

  // Changes the subscription. Partitions that stay assigned are read without interruption.
  absl::Status Subscribe(GroupSubscription subscription);

  // Like Consumer::Poll. It also returns errors of the group: kInvalidArgument (an invalid pattern,
  // or an instance id that another member uses) and kLimitExceeded. The member then doesn't retry
  // until Subscribe is called.
  absl::StatusOr<PolledRecords> Poll(Duration timeout, int32_t max_records = kPollRecordsDefault);
  // Makes the current Poll, or else the next one, return immediately. Can be called from any
  // thread.
  void Wakeup();

  using Positions = std::vector<std::pair<TopicPartition, GroupPosition>>;
  using CommitCallback = std::function<void(const std::vector<PositionResult>&)>;
  // Commits the offsets of all records that Poll has returned, or the given offsets, and waits for
  // the result. If one commit fails, it returns that error, with "topic" and "partition" in its
  // metadata. kFencedMemberEpoch: the partition is no longer assigned to this member.
  // kOutcomeUnknown: the offset might have been committed.
  absl::Status Commit();
  absl::Status Commit(const Positions& positions);
  // Like Commit, but without waiting. The callback runs on the consumer's own thread and must not
  // block.
  void CommitAsync(CommitCallback callback = nullptr);
  void CommitAsync(const Positions& positions, CommitCallback callback = nullptr);
  // The last known committed offset, without a request to a broker. Absent: none. kInvalidArgument:
  // the partition isn't assigned to this member.
  absl::StatusOr<std::optional<GroupPosition>> Committed(const TopicPartition& partition) const;
  // For Writer::Transact: the offsets after these records, which the last Poll has returned.
  // kFencedMemberEpoch: the member has lost one of their partitions since then.
  absl::StatusOr<TransactionProgress> ProgressAfter(std::span<const ConsumedRecord> records) const;

  // Like the methods of Consumer, for partitions of this member. Their effects end when the member
  // loses the partition.
  absl::Status Seek(const TopicPartition& partition, StartPosition position);
  absl::Status Pause(const TopicPartition& partition);
  absl::Status Resume(const TopicPartition& partition);
  absl::StatusOr<PartitionProgress> Progress(const TopicPartition& partition) const;
  std::vector<PartitionProgress> ProgressOfAll() const;

  // Leaves the group. The records of the last Poll don't count as processed, even if on_revoked
  // calls Commit(): commit before Close, or the group reads them again. Those of earlier Polls are
  // committed (unless commit_interval is 0). The listener is called, and other members get the
  // partitions immediately. Returns after `timeout` at the latest (at least 100 ms). If no broker
  // could be reached until then, or if the member has an instance id, the partitions stay assigned
  // until the session times out. Afterwards, Poll returns nothing.
  void Close(Duration timeout = std::chrono::seconds(10));

  // Topics of the subscription that don't exist, or on which this client has no right: it can't
  // tell which. The group reads them as soon as they are created or allowed.
  // Empty in about the first second (ClientOptions::unknown_topic_wait).
  std::vector<std::string> missing_topics() const;

  const std::string& member_id() const;
  // The problem that the consumer is currently waiting for, as text for a person. OK if there is
  // none.
  absl::Status trouble() const;

 private:
  class Impl;
  explicit GroupConsumer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace catamaran::client

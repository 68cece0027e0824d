// The consumer without threads, clock or network. The driver reports events by calling methods.
// After every event, it calls `Output out = core.Advance(now)`, executes `out`, and calls Advance
// again at out.wake_at or at the next event.
//
// A partition's start offset is looked up first, unless it is given. Then the core fetches the
// partition from its leader repeatedly, ahead of Poll, while less than prefetch_bytes_max is
// buffered. One owner.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "client/consumer.h"
#include "client/core/messages.h"
#include "client/core/metadata_core.h"
#include "client/core/partition_reader.h"
#include "client/core/patience.h"

namespace catamaran::client::core {

// Maximum number of fetches in flight to one broker. With only one, an idle long poll would delay
// other partitions.
inline constexpr int kFetchesPerBrokerMax = 4;
// Maximum time for which the last of these waits for records.
inline constexpr Duration kLastFetchWait = std::chrono::milliseconds(50);
inline constexpr size_t kPartitionsPerFetchMax = 1'000;  // BatchService's limit
// After a failure of a near replica, the consumer fetches from the leader for this long.
inline constexpr Duration kNearAgainAfter = std::chrono::seconds(10);
// An empty fetch that was answered sooner than this isn't repeated immediately.
inline constexpr Duration kEmptyFetchPause = std::chrono::milliseconds(5);

struct ConsumerCoreOptions {
  ConsumerOptions consumer;
  MetadataOptions metadata;
  Duration request_timeout = kRequestTimeoutDefault;
  BackoffOptions backoff;
  // For consumers in a group, the reset policy only sets the first position. If records at a later
  // position were deleted, the consumer resumes at the first record that exists.
  bool in_group = false;
};

class ConsumerCore {
 public:
  struct Output {
    std::vector<SendMetadata> metadata;
    std::vector<SendWatch> watches;  // at most one
    std::vector<SendListOffsets> list_offsets;
    std::vector<SendFetch> fetches;
    MonotonicTime wake_at = kNever;
  };

  ConsumerCore(ConsumerCoreOptions options, Random random);
  ConsumerCore(const ConsumerCore&) = delete;
  ConsumerCore& operator=(const ConsumerCore&) = delete;

  // Like the methods of Consumer with these names.
  absl::Status Assign(const std::vector<Consumer::Assignment>& assignments, MonotonicTime now);
  absl::Status AddAssignment(const Consumer::Assignment& assignment, MonotonicTime now);
  void RemoveAssignment(const TopicPartition& partition);
  absl::Status FollowNewPartitions(const std::string& topic, int32_t known, MonotonicTime now);
  absl::Status Seek(const TopicPartition& partition, const StartPosition& position,
                    MonotonicTime now);
  absl::Status SetPaused(const TopicPartition& partition, bool paused);
  absl::StatusOr<PartitionProgress> Progress(const TopicPartition& partition) const;
  std::vector<PartitionProgress> ProgressOfAll() const;
  absl::Status trouble() const;

  // Whether Poll would return a record or an error. Rarely wrong: a buffered batch can have no
  // records.
  bool ready() const;
  // Never waits. Returns an error of a partition once, after all of its buffered records. Without
  // on_gap, a gap is such an error, and is also in `batches`. The driver calls on_gap.
  absl::Status Poll(size_t records_max, std::vector<ConsumedRecord>* records,
                    PolledBatches* batches);

  Output Advance(MonotonicTime now);
  void OnMetadata(CorrelationId correlation, absl::StatusOr<MetadataAnswer> answer,
                  MonotonicTime now);
  void OnWatch(CorrelationId correlation, absl::StatusOr<WatchUpdate> update, MonotonicTime now) {
    metadata_.OnWatch(correlation, update, now);
  }
  void OnFetch(CorrelationId correlation, FetchAnswer answer, MonotonicTime now);
  void OnListOffsets(CorrelationId correlation, ListOffsetsAnswer answer, MonotonicTime now);

  // ---- for members of groups ----
  // Reads the partition only from the topic with this id, not from a recreated one.
  void PinTopic(const TopicPartition& partition, const TopicId& id);
  // Keeps the metadata of these topics up to date, even if they aren't read. It also contains the
  // brokers' addresses.
  void KeepTopics(const std::vector<std::string>& topics, MonotonicTime now);
  // Returns those of `topics` that don't exist, according to the brokers.
  std::vector<std::string> MissingOf(const std::vector<std::string>& topics) const;
  // The address of this broker, or of any broker while it's fenced or isn't known.
  std::string AddressOf(BrokerId broker) const;
  bool IsFenced(const std::string& address) const { return metadata_.IsFenced(address); }
  void AddressFailed() { metadata_.AddressFailed(); }

  // Excludes paused partitions, which must not use up the limit of the others.
  size_t buffered_bytes() const;
  // Whether partitions that have buffered records are fetched, too.
  bool wants_more() const { return buffered_bytes() < options_.consumer.prefetch_bytes_max / 2; }

  void CheckInvariants() const;

 private:
  struct Partition {
    explicit Partition(const PartitionReader::Options& options, const TopicPartition& name)
        : reader(options, name) {}

    PartitionReader reader;
    std::optional<TopicId> topic_id;     // pinned when the topic is first seen
    std::optional<StartPosition> start;  // to be looked up before fetching continues
    // If `start` is a time: the log end offset from before its lookup. If no record is that new,
    // reading starts there.
    std::optional<Offset> end_before;
    Offset fetch_offset{0};
    LeaderEpoch epoch = kNoLeaderEpoch;          // of the record before fetch_offset
    LeaderEpoch asked_epoch = kNoLeaderEpoch;    // the latest one known at the last fetch
    std::optional<MonotonicTime> doubted_since;  // the broker didn't have that record
    BrokerId near = kNoBroker;               // a near replica to fetch from, chosen by the leader
    MonotonicTime near_again_at;             // the near replica isn't used before
    CorrelationId request = kNoCorrelation;  // the current one; answers to others are ignored
    uint64_t last_request = 0;               // number of the last one, for taking turns
    bool jump = false;     // the lookup is a reset: buffered records are returned before the gap
    Offset not_before{0};  // for a reset: doesn't go back before it, so no record is read again
    std::optional<MonotonicTime> missing_since;  // the topic's metadata lacks the partition
    bool paused = false;
    bool error_reported = false;
    absl::Status error;    // stops the partition until Seek
    absl::Status trouble;  // temporary: the core retries
    int failures = 0;
    MonotonicTime retry_at;
    std::optional<LeaderEpoch> failed_epoch;  // leader epoch whose error caused the wait
    Offset log_start_offset{-1};
    Offset high_watermark{-1};
    Offset last_stable_offset{-1};
    std::optional<Offset> tombstones_from;  // the last one reported
  };
  // A topic whose new partitions are assigned automatically.
  struct Followed {
    int32_t known = 0;          // partitions below it aren't new
    std::optional<TopicId> id;  // pinned when the topic is first seen
  };
  struct Request {
    BrokerId broker = kNoBroker;
    bool is_fetch = false;
    MonotonicTime sent_at;
    MonotonicTime deadline;
    Patience patience;
    std::vector<TopicPartition> partitions;
  };
  using Targets = std::map<BrokerId, std::vector<std::pair<const TopicPartition*, Partition*>>>;

  void Begin(Partition* partition, const StartPosition& position);
  void AddNewPartitions(MonotonicTime now);
  void ForgetUnread(const std::string& topic);
  absl::StatusOr<Partition*> FindAssigned(const TopicPartition& name);
  PartitionProgress ProgressOf(const TopicPartition& name, const Partition& partition) const;
  // Pins the topic id and returns the leader, from the metadata. kNoBroker: there is none.
  BrokerId LeaderOf(const TopicPartition& name, Partition* partition, MonotonicTime now);
  LeaderEpoch EpochOf(const TopicPartition& name) const;
  StartPosition LookupOf(const Partition& partition) const;
  void SendLookups(const Targets& targets, IsolationLevel isolation, MonotonicTime now,
                   Output* output);
  void SendFetches(Targets targets, MonotonicTime now, Output* output);
  // `wait_max`: how long the broker is asked to wait for records.
  CorrelationId NewRequest(Request request, Duration wait_max, MonotonicTime now);
  std::optional<Request> TakeRequest(CorrelationId correlation);
  // Returns the partition if this is its current request.
  Partition* Claim(const TopicPartition& name, CorrelationId correlation);
  void GiveUpRequests(MonotonicTime now);
  void LeaveSilentBrokers(MonotonicTime now);
  static void LeaveNear(Partition* partition, MonotonicTime now);
  // `asked` is the broker that answered.
  void AcceptFetch(const TopicPartition& name, Partition* partition, BrokerId asked,
                   FetchResult result, MonotonicTime now);
  void AcceptLookup(const TopicPartition& name, Partition* partition, BrokerId asked,
                    const OffsetFound& found, MonotonicTime now);
  void HandleError(const TopicPartition& name, Partition* partition, BrokerId asked,
                   const absl::Status& status, Duration retry_delay, MonotonicTime now);
  static bool MayBeDeposed(Partition* partition, const absl::Status& status, MonotonicTime now);
  void HandleOutOfRange(const TopicPartition& name, Partition* partition,
                        const absl::Status& status);
  static void ResumeWhereParted(const TopicPartition& name, Partition* partition, Offset parted,
                                LeaderEpoch epoch);
  static void TellOfTombstones(const TopicPartition& name, Partition* partition, Offset from);
  static void Stop(Partition* partition, const absl::Status& status);
  void BackOff(Partition* partition, Duration asked, MonotonicTime now);
  int FetchesTo(BrokerId broker) const;

  const ConsumerCoreOptions options_;
  Random random_;
  MetadataCore metadata_;
  std::map<TopicPartition, Partition> partitions_;
  std::set<std::string> kept_topics_;
  std::map<std::string, Followed> followed_;
  uint64_t followed_version_ = 0;  // metadata version of the last search for new partitions
  std::map<CorrelationId, Request> requests_;
  CorrelationId last_correlation_{0};
  uint64_t next_poll_ = 0;  // partitions take turns in Poll
};

}  // namespace catamaran::client::core

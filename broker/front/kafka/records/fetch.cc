// Fetch. README.md says how it waits.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <utility>

#include "base/error.h"
#include "broker/front/kafka/conversation.h"
#include "broker/front/kafka/records/records.h"
#include "broker/front/kafka/translate.h"
#include "broker/replica/driver/read_window.h"
#include "broker/security/quotas.h"
#include "broker/service/read.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int16_t kFetchByTopicIdFrom = 13;
constexpr int16_t kFetchStorageErrorFrom = 6;
// The replica id of a tool that compares replicas, such as kafka-replica-verification.sh.
constexpr int32_t kInspectingReplica = -2;
// A session with more partitions that don't exist isn't kept, so that it takes no more memory than
// the cluster's partitions justify.
constexpr size_t kUnknownPartitionsKeptMax = 100;

constexpr Duration kFetchAgainAfter = std::chrono::milliseconds(100);

using Entries = FetchSession::Entries;
using Reads = absl::StatusOr<std::vector<PartitionRead>>;

// A consumer must not be sent to a broker that its listener doesn't know.
bool CanReachRack(const Call& call, const std::string& rack) {
  const metadata::ImageRef image = call.context->metadata->image();
  const std::string endpoint = EndpointOf(call.caller.listener);
  return std::none_of(image->brokers().begin(), image->brokers().end(), [&](const auto& each) {
    return each.second.rack == rack && !each.second.endpoints.contains(endpoint);
  });
}

// Without partitions, and without waiting.
ReadRequest ToRead(const Call& call, const FetchRequest& request) {
  ReadRequest read;
  read.partitions_max = kPartitionsMax;
  read.needs_records = true;
  read.follows_redirects = true;
  read.bytes_max = FetchedBytesMax(call, request.max_bytes);
  read.bytes_min = std::clamp<int64_t>(request.min_bytes, 0, read.bytes_max);
  read.read_committed = request.isolation_level == 1;
  read.from_this_broker = request.replica_id == kInspectingReplica ||
                          request.replica_state.replica_id == kInspectingReplica;
  if (!request.rack_id.empty() && CanReachRack(call, request.rack_id)) read.rack = request.rack_id;
  return read;
}

PartitionAddress AddressOfEntry(const Call& call, const FetchSession::Entry& entry) {
  const FetchKey& key = entry.first;
  return {call.version >= kFetchByTopicIdFrom ? TopicId{key.topic_id}
                                              : IdOfTopic(call, Operation::kRead, key.topic),
          PartitionIndex(key.partition), LeaderEpoch(entry.second.asked.current_leader_epoch)};
}

int64_t BytesRead(const FetchSession::Entry* entry) {
  return static_cast<int64_t>(entry->second.read.outcome.data.bytes);
}

ErrorCode CodeOfFetch(const absl::Status& status, int16_t version) {
  if (version >= kFetchByTopicIdFrom && ReasonOf(status) == Reason::kUnknownTopic) {
    return ErrorCode::kUnknownTopicId;
  }
  const ErrorCode code = CodeForReader(status);
  const bool unknown = code == ErrorCode::kKafkaStorageError && version < kFetchStorageErrorFrom;
  return unknown ? ErrorCode::kNotLeaderOrFollower : code;
}

// Takes the batches of `read`.
FetchResponse::Partition ToFetched(int32_t index, PartitionRead& read, int16_t version) {
  FetchResponse::Partition out{.partition_index = index, .high_watermark = -1};
  out.aborted_transactions.emplace();
  out.records = Records();
  if (!read.status.ok()) {
    out.diverging_epoch = {static_cast<int32_t>(NumberIn(read.status, "diverged_epoch")),
                           NumberIn(read.status, "diverged_at")};
    if (out.diverging_epoch.epoch < 0) {
      out.error_code = CodeOfFetch(read.status, version);
      return out;
    }
  }
  const PartitionView& view = read.outcome.view;
  out.high_watermark = view.high_watermark.value();
  out.last_stable_offset = view.last_stable.value();
  out.log_start_offset = view.log_start.value();
  out.preferred_read_replica = read.preferred.value();
  if (read.preferred != kNoBroker) return out;
  out.records->parts = ReadWindow::TakeRuns(&read.outcome.data);
  for (const storage::AbortedTransaction& aborted : read.outcome.data.aborted) {
    out.aborted_transactions->push_back({aborted.producer.value(), aborted.first_offset.value()});
  }
  return out;
}

FetchResponse ToFetchResponse(const Call& call) {
  FetchSession& session = call.conversation->fetch_session;
  FetchResponse response;
  size_t unknown = 0;
  for (FetchSession::Entry* entry : session.EndFetch()) {
    const FetchKey& key = entry->first;
    PartitionRead& read = entry->second.read;
    if (absl::IsNotFound(read.status) || absl::IsPermissionDenied(read.status)) ++unknown;
    FetchResponse::Partition result = ToFetched(key.partition, read, call.version);
    read.outcome.data = {.next_offset = read.outcome.data.next_offset};
    if (!session.Tell(entry, result)) continue;
    auto& topics = response.responses;
    if (topics.empty() || topics.back().topic != key.topic ||
        topics.back().topic_id != key.topic_id) {
      topics.push_back({key.topic, key.topic_id});
    }
    topics.back().partitions.push_back(std::move(result));
  }
  if (unknown > kUnknownPartitionsKeptMax) session.Close();
  response.session_id = session.id();
  return response;
}

// Without memory for the records, the consumer gets none after a pause, and asks again.
void AnswerFetch(const Call& call, size_t bytes, Respond<FetchResponse> respond) {
  if (call.turn->Reserve(bytes)) {
    Charge(call, QuotaKind::kConsumedBytes, bytes);
    return respond(ToFetchResponse(call));
  }
  for (FetchSession::Entry* entry : call.conversation->fetch_session.read_entries()) {
    entry->second.read.outcome.data = {.next_offset = Offset(entry->second.asked.fetch_offset)};
  }
  call.executor->PostAt(call.context->service->clock->Now() + kFetchAgainAfter,
                        [response = ToFetchResponse(call), respond = std::move(respond)]() mutable {
                          respond(std::move(response));
                        });
}

// One fetch, which has its session to itself. One step runs at a time, each on any thread. Its
// reads own it, or its timer while it sleeps.
class RunningFetch final : public FetchBell::Sleeper,
                           public std::enable_shared_from_this<RunningFetch> {
 public:
  RunningFetch(const Call& call, const FetchRequest& request, Respond<FetchResponse> respond)
      : service_(*call.context->service),
        session_(call.conversation->fetch_session),
        bell_(session_.bell()),
        terms_(ToRead(call, request)),
        call_(call),
        respond_(std::move(respond)) {}

  void Start(Duration wait_max) {
    const MonotonicTime now = service_.clock->Now();
    deadline_ = now + wait_max;
    session_.Review(call_.context->metadata->image()->revision().value(), now,
                    [this](const FetchSession::Entry& entry) { return IsStillServed(entry); });
    if (const auto of_client = std::exchange(call_.cancellation, of_reads_)) {
      of_client->OnCancel([weak = weak_from_this()] {
        if (const auto self = weak.lock()) {
          self->of_reads_->Cancel();
          self->EndWait();
        }
      });
    }
    if (!MaybeRead()) Continue();
  }

 private:
  absl::StatusOr<FoundPartition> Find(const FetchSession::Entry& entry) const {
    return FindPartitionFor(service_, call_.caller, AddressOfEntry(call_, entry), terms_);
  }

  bool IsStillServed(const FetchSession::Entry& entry) const {
    const absl::StatusOr<FoundPartition> found = Find(entry);
    return found.ok() && found->topic->topic->id == entry.second.topic &&
           found->preferred == kNoBroker;
  }

  // True: the reads have the next step, which might run already.
  bool MaybeRead() {
    Entries entries = session_.TakeDue();
    // What has its share of this answer stays due for the next one.
    std::erase_if(entries, [](const FetchSession::Entry* entry) {
      return BytesRead(entry) >= std::max(entry->second.asked.partition_max_bytes, 1);
    });
    if (entries.empty()) return false;
    ReadRequest read = terms_;
    read.partitions.reserve(entries.size());
    for (FetchSession::Entry* entry : entries) {
      FetchSession::Wanted& wanted = entry->second;
      PartitionAddress address = AddressOfEntry(call_, *entry);
      bytes_ -= BytesRead(entry);
      session_.BeginRead(entry, address.topic.value_or(TopicId()));
      read.partitions.push_back({std::move(address), Offset(wanted.asked.fetch_offset),
                                 std::max(wanted.asked.partition_max_bytes, 1),
                                 LeaderEpoch(wanted.asked.last_fetched_epoch), wanted.watch,
                                 BytesRead(entry) > 0 ? &wanted.read : nullptr});
    }
    read.bytes_elsewhere = bytes_;
    Read(service_, call_, std::move(read),
         [self = shared_from_this(), entries = std::move(entries)](Reads reads) {
           self->OnRead(entries, std::move(reads));
         });
    return true;
  }

  void OnRead(const Entries& entries, Reads reads) {
    for (size_t i = 0; i < entries.size(); ++i) {
      PartitionRead& read = entries[i]->second.read;
      read = reads.ok() ? std::move((*reads)[i]) : PartitionRead{reads.status()};
      bytes_ += BytesRead(entries[i]);
      if (EndsWait(read)) waits_ = false;
    }
    Continue();
  }

  // Batches from a disk count in their shard's read window until the answer is made. A partition
  // that is behind and has no batches found no room.
  bool EndsWait(const PartitionRead& read) const {
    if (!read.status.ok() || read.preferred != kNoBroker) return true;
    return read.outcome.data.bytes > 0 ? read.outcome.data.from_disk : session_.IsBehind(read);
  }

  void Continue() {
    while (waits_ && bytes_ < terms_.bytes_max && service_.clock->Now() < deadline_) {
      const bool has_enough = bytes_ >= terms_.bytes_min;
      // The event that woke it has often changed more partitions than the first.
      if (has_enough && !std::exchange(was_woken_, false)) break;
      if (MaybeRead()) return;
      if (has_enough) break;
      if (Sleep()) return;
    }
    if (has_slept_with_records_) CheckReadsAgain();
    Answer();
  }

  // The right to the records might have ended since they were read.
  void CheckReadsAgain() {
    for (FetchSession::Entry* entry : session_.read_entries()) {
      absl::Status& status = entry->second.read.status;
      if (status.ok() && BytesRead(entry) > 0) status = Find(*entry).status();
    }
  }

  // True: Wake() has the next step, which might run already.
  bool Sleep() {
    if (timer_ == kNoTimer) {
      timer_ = call_.executor->PostAt(deadline_, [self = shared_from_this()] { self->EndWait(); });
    }
    has_slept_with_records_ |= bytes_ > 0;
    CountWaiting(1);
    if (bell_->Sleep(weak_from_this())) return true;
    CountWaiting(-1);
    return false;
  }

  void Wake() override {
    CountWaiting(-1);
    was_woken_ = true;
    Continue();
  }

  void CountWaiting(int64_t sign) {
    service_.counters->Change(Gauge::kParkedFetches, sign * static_cast<int64_t>(session_.size()));
  }

  // At any time, on any thread.
  void EndWait() {
    waits_ = false;
    bell_->Ring();
  }

  // Gives the call away, since a timer that can't be canceled any more must not keep it.
  void Answer() {
    const std::shared_ptr<Executor> shard = call_.executor;
    auto answer = [call = std::move(call_), respond = std::move(respond_), timer = timer_,
                   bytes = static_cast<size_t>(bytes_)]() mutable {
      if (timer != kNoTimer) call.executor->Cancel(timer);
      AnswerFetch(call, bytes, std::move(respond));
    };
    shard->IsCurrent() ? answer() : shard->Post(std::move(answer));
  }

  const ServiceContext& service_;
  FetchSession& session_;  // `call_` keeps it
  const std::shared_ptr<FetchBell> bell_;
  const std::shared_ptr<CallCancellation> of_reads_ = std::make_shared<CallCancellation>();
  const ReadRequest terms_;
  std::atomic<bool> waits_{true};

  Call call_;
  Respond<FetchResponse> respond_;
  MonotonicTime deadline_;
  TimerId timer_ = kNoTimer;
  int64_t bytes_ = 0;  // of the session's partitions that no read has at the moment
  bool was_woken_ = false;
  bool has_slept_with_records_ = false;
};

}  // namespace

void ServeFetch(const Call& call, FetchRequest request, Respond<FetchResponse> respond) {
  FetchSession& session = call.conversation->fetch_session;
  const ErrorCode error = session.Update(request, call.version >= kFetchByTopicIdFrom);
  if (session.size() == 0) return respond({.error_code = error, .session_id = session.id()});
  std::make_shared<RunningFetch>(call, request, std::move(respond))
      ->Start(std::chrono::milliseconds(std::clamp(request.max_wait_ms, 0, kFetchWaitMsMax)));
}

}  // namespace catamaran::broker::kafka

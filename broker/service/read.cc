// A long poll over partitions that different shards own.
#include "broker/service/read.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/service/cold_offset.h"

namespace catamaran::broker {

absl::StatusOr<FoundPartition> FindInSyncPartition(const ServiceContext& context,
                                                   const Caller& caller,
                                                   const PartitionAddress& address) {
  CATAMARAN_RETURN_IF_ERROR(address.topic.status());
  FoundPartition found{.partition = address.partition, .expected_epoch = address.leader_epoch};
  CATAMARAN_ASSIGN_OR_RETURN(found.topic,
                             FindTopic(context, caller, Operation::kRead, *address.topic));
  const absl::Status leads = context.catalog->CheckLeader(*found.topic, found.partition);
  if (leads.ok()) return found;
  if (ReasonOf(leads) != Reason::kNotLeader) return leads;
  const metadata::PartitionState& state =
      found.topic->topic->partitions[static_cast<size_t>(found.partition.value())];
  if (!metadata::Holds(state.in_sync_replicas, context.catalog->self())) return leads;
  found.follows = true;
  return found;
}

absl::StatusOr<FoundPartition> FindPartitionFor(const ServiceContext& context, const Caller& caller,
                                                const PartitionAddress& address,
                                                const ReadRequest& request) {
  return request.from_this_broker ? FindInSyncPartition(context, caller, address)
                                  : FindReadablePartition(context, caller, address, request.rack);
}

void CountRead(Counters& counters, const absl::Status& status, size_t bytes) {
  counters.Add(Counter::kFetchRequests);
  if (!status.ok()) counters.Add(Counter::kFetchErrors);
  counters.Add(Counter::kFetchBytes, static_cast<int64_t>(bytes));
}

int64_t AnswerBytesMax(const ServiceContext& context, int64_t bytes_max) {
  // The answer must fit into a message, with room for everything but the batches.
  const int64_t limit = std::min(kFetchBatchesBytesDefault,
                                 static_cast<int64_t>(context.limits.request_bytes_max * 15 / 16));
  return bytes_max == 0 ? limit : std::min(bytes_max, limit);
}

namespace {

// What one read takes while it looks for a record. It also gets one larger batch.
constexpr int64_t kSearchBytes = 64 << 10;
// What an aborted transaction adds to an answer, at most.
constexpr int64_t kAbortedEntryBytes = 24;
// A Kafka fetch reads only the partitions that are behind. New records of others wait this long.
constexpr Duration kKafkaColdWait = std::chrono::milliseconds(50);

// Appends a later read of the same partition. A transaction can overlap both.
void JoinReads(storage::ReadResult later, storage::ReadResult* all) {
  if (later.bytes == 0) return;
  for (Buffer& run : later.batches_runs) all->batches_runs.push_back(std::move(run));
  all->from_disk |= later.from_disk;
  all->bytes += later.bytes;
  std::vector<storage::AbortedTransaction>& aborted = all->aborted;
  aborted.insert(aborted.end(), later.aborted.begin(), later.aborted.end());
  std::sort(aborted.begin(), aborted.end(),
            [](const auto& a, const auto& b) { return a.first_offset < b.first_offset; });
  aborted.erase(std::unique(aborted.begin(), aborted.end()), aborted.end());
}

// One request. Every partition has one read outstanding, which waits at its replica. When enough
// bytes have come, or an error, the reads that still wait are cancelled, and the last answer makes
// the reply.
class ReadOperation : public std::enable_shared_from_this<ReadOperation> {
 public:
  ReadOperation(const ServiceContext* context, ReadRequest request,
                Reply<std::vector<PartitionRead>> reply)
      : context_(context), request_(std::move(request)), reply_(std::move(reply)) {}

  void Start(const CallContext& call) {
    caller_ = std::make_shared<const Caller>(call.caller);
    bytes_max_ = AnswerBytesMax(*context_, request_.bytes_max);
    bytes_ = request_.bytes_elsewhere;
    if (MayWait()) deadline_ = std::min(context_->clock->Now() + request_.wait_max, call.deadline);
    const size_t count = request_.partitions.size();
    parts_ = std::vector<Part>(count);
    outstanding_ = count;
    // An error answers at once, so partitions that can't be read are found before any read waits.
    for (size_t i = 0; i < count; ++i) {
      Part& part = parts_[i];
      absl::StatusOr<FoundPartition> target =
          FindPartitionFor(*context_, call.caller, request_.partitions[i].partition, request_);
      part.next = request_.partitions[i].offset;
      part.last_epoch = request_.partitions[i].last_read_epoch;
      if (target.ok()) {
        part.target = *std::move(target);
        part.token = context_->replicas->NextReadToken();
        if (PartitionRead* earlier = request_.partitions[i].earlier) TakeOver(earlier, &part);
        const bool checks_last = part.last_epoch.value() >= 0 && part.next > Offset(0);
        if (IsCold(part.target, checks_last ? part.next - 1 : part.next))
          part.target.preferred = kNoBroker;
        if (request_.follows_redirects && part.target.preferred != kNoBroker) Complete();
      } else {
        part.status = target.status();
        Complete();
      }
    }
    budget_ = std::make_shared<ReadBudget>(bytes_max_ - bytes_, /*is_of_request=*/true);
    if (call.cancellation != nullptr) {
      call.cancellation->OnCancel([weak = weak_from_this()] {
        if (auto self = weak.lock()) self->Complete();
      });
    }
    std::vector<ReplicaManager::PartitionCommand> reads;
    reads.reserve(count);
    for (size_t i = 0; i < count; ++i) {
      const Part& part = parts_[i];
      if (part.status.ok()) {
        reads.push_back({part.target.topic.get(), part.target.partition, CommandFor(i)});
      } else {
        OnRead(i, part.status, {}, /*counted=*/false);
      }
    }
    context_->replicas->Read(std::move(reads),
                             [self = shared_from_this()] { self->MaybeCancelReads(); });
  }

 private:
  struct Part {
    absl::Status status;
    FoundPartition target;
    uint64_t token = 0;
    Offset next;
    std::atomic<bool> is_done{false};  // no read is outstanding, and none follows
    int64_t bytes = 0;
    ReadOutcome outcome;      // of the last read, with the data of all
    bool has_record = false;  // surely; known only with `needs_records`
    LeaderEpoch last_epoch = kNoLeaderEpoch;
  };

  bool MayWait() const { return request_.bytes_min > 0 && request_.wait_max > Duration(0); }
  Offset ReadableEnd(const PartitionView& view) const {
    return request_.read_committed ? view.last_stable : view.high_watermark;
  }

  void TakeOver(PartitionRead* earlier, Part* part) {
    // The log of another leader might not continue these batches.
    part->target.expected_epoch = earlier->outcome.view.leader_epoch;
    part->outcome.data = std::exchange(earlier->outcome.data, {});
    part->next = part->outcome.data.next_offset;
    part->bytes = static_cast<int64_t>(part->outcome.data.bytes);
    part->has_record = earlier->has_record;
    part->last_epoch = earlier->last_epoch;
    bytes_ += part->bytes;
  }

  int64_t PartitionBytesMax(size_t i) const {
    const int64_t bytes = request_.partitions[i].bytes_max;
    return bytes <= 0 ? kFetchPartitionBytesDefault : bytes;
  }

  // `searches`: for the first record, whatever the limits in bytes are.
  ReadCommand CommandFor(size_t i, bool searches = false) {
    const Part& part = parts_[i];
    ReadCommand command;
    command.offset = part.next;
    command.bytes_max = static_cast<size_t>(
        searches ? kSearchBytes : std::min(PartitionBytesMax(i) - part.bytes, bytes_max_));
    command.read_committed = request_.read_committed;
    command.expected_epoch = part.target.expected_epoch;
    // A later read of the same request follows batches of this leader.
    const ReadRequest::Partition& asked = request_.partitions[i];
    if (part.next == asked.offset) command.last_read_epoch = asked.last_read_epoch;
    command.from_follower = part.target.follows;
    command.deadline = full_.load(std::memory_order_relaxed) ? MonotonicTime{} : deadline_;
    if (request_.needs_records && !MayWait() && IsCold(part.target, part.next)) {
      command.deadline = context_->clock->Now() + kKafkaColdWait;
    }
    command.token = part.token;
    command.watch = asked.watch;
    if (!searches) command.budget = budget_;
    command.reply =
        CheckedReply(*context_, caller_, part.target.topic, part.target.partition,
                     [self = shared_from_this(), i](absl::Status status, ReadOutcome outcome) {
                       self->OnRead(i, std::move(status), std::move(outcome), /*counted=*/true);
                     });
    return command;
  }

  void ReadMore(size_t i, bool searches) {
    const Part& part = parts_[i];
    context_->replicas->Read(*part.target.topic, part.target.partition, CommandFor(i, searches));
    if (full_.load()) CancelRead(part);  // an earlier cancel might have overtaken this read
  }

  void CancelRead(const Part& part) {
    context_->replicas->CancelReads(*part.target.topic, part.target.partition, part.token);
  }

  // Removes the batches without records from `data`, and those that don't fit after the first with
  // one. Returns true if a record is still missing, and one might follow.
  bool KeepRecords(size_t i, const PartitionView& view, storage::ReadResult* data) {
    Part& part = parts_[i];
    const Offset end = ReadableEnd(view);
    std::vector<Buffer> kept;
    int64_t bytes = 0;
    bool is_cut = false;
    for (Buffer& run : data->batches_runs) {
      size_t begin = 0;  // of the batches that are kept together
      size_t at = 0;
      while (at < run.size() && !is_cut) {
        const BatchHeader batch = *ParseBatchHeader(run.view().substr(at));
        const auto size = static_cast<int64_t>(batch.size_bytes());
        is_cut = part.has_record && part.bytes + bytes + size > PartitionBytesMax(i);
        if (is_cut) {
          data->next_offset = batch.base_offset;
          break;
        }
        part.last_epoch = batch.leader_epoch;
        const bool leads_to_end = !part.has_record && batch.next_offset() >= end;
        if (batch.record_count == 0 && !leads_to_end) {
          if (at > begin) kept.push_back(run.Sub(begin, at - begin));
          begin = at + batch.size_bytes();
        } else {
          bytes += size;
          // Compaction might have removed all of its records from the offset on.
          const int64_t before = request_.partitions[i].offset - batch.base_offset;
          part.has_record |= batch.record_count > std::max<int64_t>(before, 0);
        }
        at += batch.size_bytes();
      }
      if (at > begin) kept.push_back(at - begin == run.size() ? run : run.Sub(begin, at - begin));
    }
    const bool has_read = data->bytes > 0;
    data->batches_runs = std::move(kept);
    data->bytes = static_cast<size_t>(bytes);
    return has_read && !part.has_record && data->next_offset < end;
  }

  // On any thread, once for each outstanding read; a part belongs to its outstanding read.
  void OnRead(size_t i, absl::Status status, ReadOutcome outcome, bool counted) {
    Part& part = parts_[i];
    const bool searches =
        request_.needs_records && status.ok() && KeepRecords(i, outcome.view, &outcome.data);
    const int64_t bytes = static_cast<int64_t>(outcome.data.bytes);
    // What came from a disk counts in its shard's window until the answer is made, so that mustn't
    // wait for more from there. Nothing new is waited for anyway.
    const bool holds_window = outcome.data.from_disk && bytes > 0;
    if (counted) CountRead(*context_->counters, status, outcome.data.bytes);
    part.status = std::move(status);
    if (part.status.ok()) part.next = outcome.data.next_offset;
    storage::ReadResult data = std::exchange(outcome.data, std::move(part.outcome.data));
    part.outcome = std::move(outcome);
    JoinReads(std::move(data), &part.outcome.data);
    part.bytes += bytes;
    part.outcome.data.next_offset = part.next;
    const int64_t total = bytes_.fetch_add(bytes) + bytes;
    const bool ends_wait =
        !part.status.ok() || holds_window || total >= request_.bytes_min || total >= bytes_max_;
    // Not enough yet, and this partition might give more.
    const bool wants_more = !ends_wait && bytes > 0 && !full_.load() &&
                            part.bytes < PartitionBytesMax(i) &&
                            (MayWait() || part.next < ReadableEnd(part.outcome.view));
    part.is_done = !searches && !wants_more;
    if (ends_wait) Complete();
    if (searches || wants_more) return ReadMore(i, searches);
    if (outstanding_.fetch_sub(1, std::memory_order_acq_rel) == 1) Answer();
  }

  void Complete() {
    if (!full_.exchange(true)) MaybeCancelReads();
  }

  // Called when the wait ends, and when all reads have started. The later call cancels, so that a
  // read which is answered at once costs no second task.
  void MaybeCancelReads() {
    if (!may_cancel_.exchange(true)) return;
    for (const Part& part : parts_) {
      if (!part.is_done.load()) CancelRead(part);
    }
  }

  void Answer() {
    std::vector<PartitionRead> answer(parts_.size());
    int64_t sent = request_.bytes_elsewhere;
    bool has_large = false;
    for (size_t i = 0; i < parts_.size(); ++i) {
      Part& part = parts_[i];
      // Several first batches larger than the limit don't fit together: the later ones are read
      // next time.
      const int64_t bytes = part.bytes + kAbortedEntryBytes * std::ssize(part.outcome.data.aborted);
      // One large batch comes on top. Otherwise it would be read in vain while others have records.
      const bool is_large =
          part.bytes > std::max(kUsualBatchBytesMax, std::min(PartitionBytesMax(i), bytes_max_));
      if (is_large && !std::exchange(has_large, true)) {
        sent = std::max<int64_t>(sent, 1);
      } else if (sent > 0 && sent + bytes > bytes_max_) {
        part.outcome.data = {};
        part.outcome.data.next_offset = request_.partitions[i].offset;
      } else {
        sent += bytes;
      }
      answer[i] = {std::move(part.status), std::move(part.outcome), part.target.preferred,
                   part.has_record, part.last_epoch};
    }
    reply_(std::move(answer));
  }

  const ServiceContext* const context_;
  const ReadRequest request_;
  Reply<std::vector<PartitionRead>> reply_;
  std::shared_ptr<const Caller> caller_;
  int64_t bytes_max_ = 0;
  MonotonicTime deadline_;
  std::shared_ptr<ReadBudget> budget_;
  std::vector<Part> parts_;
  std::atomic<size_t> outstanding_{0};
  std::atomic<int64_t> bytes_{0};
  std::atomic<bool> full_{false};  // enough, or an error: nothing waits any more
  std::atomic<bool> may_cancel_{false};
};

absl::Status CheckShape(const ReadRequest& request) {
  auto out_of_range = [](const char* field, int64_t value, int64_t limit) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat("`", field, "` is ", value, ". Use 0 to ", limit, "."),
                     {{"field", field}, {"limit", absl::StrCat(limit)}});
  };
  if (request.partitions.empty() || request.partitions.size() > request.partitions_max) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat("The request has ", request.partitions.size(),
                                  " partitions. Use 1 to ", request.partitions_max, "."),
                     {{"field", "partitions"}, {"limit", absl::StrCat(request.partitions_max)}});
  }
  const int64_t wait_ms = request.wait_max / std::chrono::milliseconds(1);
  if (wait_ms < 0 || wait_ms > kFetchWaitMsMax) {
    return out_of_range("max_wait_ms", wait_ms, kFetchWaitMsMax);
  }
  if (request.bytes_min < 0) return out_of_range("min_bytes", request.bytes_min, INT32_MAX);
  if (request.bytes_max < 0) return out_of_range("max_bytes", request.bytes_max, INT64_MAX);
  std::set<std::pair<TopicId, PartitionIndex>> seen;
  for (const ReadRequest::Partition& partition : request.partitions) {
    const PartitionAddress& address = partition.partition;
    if (address.topic.ok() && !seen.emplace(*address.topic, address.partition).second) {
      return MakeError(
          Reason::kInvalidArgument,
          absl::StrCat("Partition ", address.partition.value(),
                       " appears twice in the request. Request it once, with a higher byte limit."),
          {{"field", "partitions"}, {"partition", absl::StrCat(address.partition.value())}});
    }
    if (partition.bytes_max < 0) {
      return out_of_range("partitions.max_bytes", partition.bytes_max, INT64_MAX);
    }
  }
  return absl::OkStatus();
}

}  // namespace

void Read(const ServiceContext& context, const CallContext& call, ReadRequest request,
          Reply<std::vector<PartitionRead>> reply) {
  if (absl::Status status = CheckShape(request); !status.ok()) return reply(status);
  std::make_shared<ReadOperation>(&context, std::move(request), std::move(reply))->Start(call);
}

}  // namespace catamaran::broker

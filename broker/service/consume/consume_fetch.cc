#include "broker/service/consume/consume_fetch.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <memory>
#include <utility>
#include <vector>

#include "base/error.h"
#include "broker/replica/driver/read_window.h"
#include "broker/routing/router.h"
#include "broker/service/access.h"
#include "broker/service/read.h"
#include "broker/service/record_walk.h"

namespace catamaran::broker {
namespace {

// One step runs at a time, each on any thread.
class ConsumeFetchCall : public std::enable_shared_from_this<ConsumeFetchCall> {
 public:
  ConsumeFetchCall(const ServiceContext* context, const CallContext& call, ConsumeFetch fetch,
                   Reply<ConsumeFetched> reply)
      : context_(context), call_(call), fetch_(std::move(fetch)), reply_(std::move(reply)) {}

  void Start() {
    absl::StatusOr<CatalogTopicRef> topic = FindTopic(*context_, call_.caller, Operation::kRead,
                                                      fetch_.topic, fetch_.topic_id.uuid.ToBytes());
    if (!topic.ok()) return reply_(topic.status());
    topic_ = *std::move(topic);
    const absl::StatusOr<BrokerId> leader =
        context_->router.FindLeader(call_, *topic_, fetch_.partition);
    if (!leader.ok()) return reply_(leader.status());
    leader_ = *leader;
    if (leader_ == context_->self) return ReadAsLeader();
    // Replicas compact on their own, and only the leader reports removed tombstones.
    const bool follows =
        fetch_.bytes_max > 0 && !fetch_.only_leader && !topic_->config.compact && IsInSync();
    follows ? ReadAsFollower() : AskLeader();
  }

 private:
  bool IsInSync() const {
    const auto& state = topic_->topic->partitions[static_cast<size_t>(fetch_.partition.value())];
    return metadata::Holds(state.in_sync_replicas, context_->self);
  }
  // A read always returns one batch.
  int64_t ReadBytesMax() const { return std::max<int64_t>(fetch_.bytes_max, 1); }

  void Read(ReadCommand command) {
    command.offset = fetch_.offset;
    command.last_read_epoch = fetch_.last_read_epoch;
    command.bytes_max = static_cast<size_t>(ReadBytesMax());
    command.read_committed = fetch_.read_committed;
    ReadPartition(*context_, std::make_shared<const Caller>(call_.caller), topic_, fetch_.partition,
                  std::move(command));
  }

  void ReadAsLeader() {
    ReadCommand command;
    if (fetch_.wait_max > Duration(0)) command.deadline = context_->clock->Now() + fetch_.wait_max;
    const uint64_t token = command.token = context_->replicas->NextReadToken();
    command.reply = [self = shared_from_this()](absl::Status status, ReadOutcome outcome) {
      self->OnRead(status, std::move(outcome));
    };
    Read(std::move(command));
    OnCancel([replicas = context_->replicas, topic = topic_, partition = fetch_.partition, token] {
      replicas->CancelReads(*topic, partition, token);
    });
  }

  // Doesn't wait, since a follower learns the high watermark later than its leader.
  void ReadAsFollower() {
    ReadCommand command;
    command.from_follower = true;
    command.reply = [self = shared_from_this()](absl::Status status, ReadOutcome outcome) {
      if (!status.ok() || outcome.data.bytes == 0) return self->AskLeader();
      self->OnRead(status, std::move(outcome));
    };
    Read(std::move(command));
  }

  void OnRead(const absl::Status& status, ReadOutcome outcome) {
    CountRead(*context_->counters, status, outcome.data.bytes);
    if (!status.ok()) return reply_(status);
    Prepare({std::move(outcome.data), outcome.view.log_start, outcome.view.high_watermark,
             outcome.view.last_stable, outcome.view.tombstones_from});
  }

  void AskLeader() {
    LeaderQuestion question = {
        .leader = leader_,
        .partition = {fetch_.topic_id, fetch_.partition},
        .offset = fetch_.offset,
        .last_read_epoch = fetch_.last_read_epoch,
        .bytes_max = ReadBytesMax(),
        .wait_until = context_->clock->Now() + fetch_.wait_max,
        .cancellation = call_.cancellation,
        .reply = std::bind_front(&ConsumeFetchCall::OnAnswer, shared_from_this())};
    if (fetch_.ask_leader != nullptr) return fetch_.ask_leader(std::move(question));
    std::vector<LeaderQuestion> alone;
    alone.push_back(std::move(question));
    OnCancel(FetchFromLeader(*context_, {call_.caller, fetch_.read_committed}, alone,
                             [self = shared_from_this()](LeaderAnswers answers) {
                               self->OnAnswer(std::move(answers.front()));
                             }));
  }

  void OnAnswer(absl::StatusOr<FetchedBatches> answer) {
    answer.ok() ? Prepare(*std::move(answer)) : reply_(answer.status());
  }

  void Prepare(FetchedBatches answer) {
    storage::ReadResult read = std::exchange(answer.batches, {});
    ConsumeFetched fetched = {std::move(answer)};
    if (fetch_.bytes_max == 0) return reply_(std::move(fetched));
    if (const absl::Status loss = CheckNotGivenUp(read, fetch_.offset); !loss.ok())
      return reply_(loss);
    if (fetch_.as_batches) {
      std::vector<Buffer> runs = ReadWindow::TakeRuns(&read);
      fetched.batches = std::move(read);
      fetched.batches.batches_runs = std::move(runs);
      return reply_(std::move(fetched));
    }
    // A large batch keeps its room in the shard's window until it's decoded.
    std::vector<Buffer> large;
    if (std::cmp_greater(read.bytes, kUsualBatchBytesMax)) large = read.batches_runs;
    absl::StatusOr<ReadyRecords> ready =
        ReadyRecords::TakePassing(&read, fetch_.offset, fetch_.passing);
    if (!ready.ok()) return reply_(ready.status());
    fetched.records = *std::move(ready);
    const bool needs_pool = NeedsPool(read.batches_runs);
    auto decode = [self = shared_from_this(), read = std::move(read), large = std::move(large),
                   fetched = std::move(fetched)]() mutable {
      const absl::Status decoded = self->Decode(std::exchange(read, {}), &fetched.records);
      large.clear();
      decoded.ok() ? self->reply_(std::move(fetched)) : self->reply_(decoded);
    };
    needs_pool ? context_->RunOnPool(std::move(decode)) : decode();
  }

  absl::Status Decode(const storage::ReadResult& read, ReadyRecords* records) const {
    // A few bytes can decompress to many, so skip the work if it's no longer wanted.
    if (call_.cancellation != nullptr && call_.cancellation->cancelled()) {
      return MakeError(Reason::kCancelled, "The stream no longer reads this partition.");
    }
    return records->Decode(
        read, {.from = fetch_.offset,
               .records_max = std::numeric_limits<int32_t>::max(),
               .bytes_max = 2 * fetch_.bytes_max,
               .decompressed_bytes_max = context_->limits.stored_decompressed_bytes_max()});
  }

  void OnCancel(Task cancel) const {
    if (call_.cancellation != nullptr) call_.cancellation->OnCancel(std::move(cancel));
  }

  const ServiceContext* const context_;
  const CallContext call_;
  ConsumeFetch fetch_;
  Reply<ConsumeFetched> reply_;
  CatalogTopicRef topic_;
  BrokerId leader_ = kNoBroker;
};

}  // namespace

void FetchForConsume(const ServiceContext* context, const CallContext& call, ConsumeFetch fetch,
                     Reply<ConsumeFetched> reply) {
  std::make_shared<ConsumeFetchCall>(context, call, std::move(fetch), std::move(reply))->Start();
}

}  // namespace catamaran::broker

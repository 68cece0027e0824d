#include "broker/coordinator/coordinator_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/coordinator/coordinated_topic.h"

namespace catamaran::broker {
namespace {

// Well below the default of max.message.bytes.
constexpr size_t kBatchBytes = 512 << 10;
// How long an append is tried, and the pause after it was rejected temporarily.
constexpr Duration kAppendTimeout = std::chrono::seconds(10);
constexpr Duration kAppendRetryPause = std::chrono::milliseconds(100);
constexpr Duration kMarkTimeout = std::chrono::seconds(5);
constexpr size_t kReadBytes = 1 << 20;
// A new leader might have to wait until its followers have the end of its log.
constexpr Duration kReadWait = std::chrono::seconds(1);
constexpr size_t kDecompressedBytesMax = 64 << 20;

absl::Status ReplayRecords(const storage::ReadResult& data,
                           const CoordinatorLog::LoadSteps& steps) {
  for (const Buffer& run : data.batches_runs) {
    std::string_view rest = run.view();
    while (!rest.empty()) {
      CATAMARAN_ASSIGN_OR_RETURN(BatchHeader header, ParseBatchHeader(rest));
      const std::string_view batch = rest.substr(0, header.size_bytes());
      rest.remove_prefix(batch.size());
      if (header.is_control()) continue;
      CATAMARAN_ASSIGN_OR_RETURN(BatchRecords records,
                                 BatchRecords::Open(batch, kDecompressedBytesMax));
      RecordIterator iterator = records.begin_reading();
      Record record;
      while (iterator.NextWithoutHeaders(&record)) {
        CATAMARAN_RETURN_IF_ERROR(
            steps.replay(record.key.value_or(std::string_view()), record.value));
      }
      CATAMARAN_RETURN_IF_ERROR(iterator.status());
    }
  }
  return absl::OkStatus();
}

}  // namespace

void LogBatches::Add(std::string_view key, std::optional<std::string_view> value) {
  if (builder_.record_count() > 0 && builder_.SizeAfter(key, value) > kBatchBytes) EndBatch();
  builder_.Add(now_, key, value);
}

std::deque<std::string> LogBatches::Finish() {
  EndBatch();
  return std::move(batches_);
}

void LogBatches::EndBatch() {
  absl::StatusOr<std::string> batch = builder_.Build();
  CATAMARAN_CHECK(batch.ok(), "records of a coordinator fit into a batch");
  batches_.push_back(*std::move(batch));
}

void CoordinatorLog::Produce(std::string batch, Acks acks, MonotonicTime deadline, Done done) {
  ProduceCommand command;
  command.batch = std::move(batch);
  command.acks = acks;
  command.deadline = deadline;
  command.expected_epoch = options_.epoch;
  command.reply = [executor = options_.executor,
                   done = std::move(done)](const absl::StatusOr<ProduceOutcome>& outcome) mutable {
    executor->Post([done = std::move(done), status = outcome.status()]() mutable { done(status); });
  };
  options_.replicas->Produce(*options_.topic, options_.partition, std::move(command));
}

// ---- appending ----

void CoordinatorLog::Append(std::deque<std::string> batches, Done done) {
  CATAMARAN_CHECK(!appending_, "one append at a time");
  appending_ = true;
  auto appending = std::make_shared<Appending>();
  appending->batches = std::move(batches);
  appending->done = std::move(done);
  appending->deadline = options_.clock->Now() + kAppendTimeout;
  AppendNext(std::move(appending));
}

void CoordinatorLog::AppendNext(std::shared_ptr<Appending> appending) {
  // A copy of the batch, since it's sent again if it's rejected.
  std::string batch = appending->batches.front();
  const MonotonicTime deadline = appending->deadline;
  Produce(std::move(batch), Acks::kAll, deadline,
          [self = shared_from_this(), appending = std::move(appending)](
              const absl::Status& status) { self->OnAppended(appending, status); });
}

void CoordinatorLog::OnAppended(std::shared_ptr<Appending> appending, const absl::Status& status) {
  if (status.ok()) {
    appending->batches.pop_front();
    appending->appended_some = true;
    appending->deadline = options_.clock->Now() + kAppendTimeout;  // for each batch
    if (appending->batches.empty()) return EndAppend(*appending, status);
    return AppendNext(std::move(appending));
  }
  const Reason reason = ReasonOf(status);
  const bool is_rejected = OutcomeOf(status) == Outcome::kRejected;
  const bool moved = reason == Reason::kNotLeader || reason == Reason::kFencedEpoch || closed_;
  const MonotonicTime retry_at = options_.clock->Now() + kAppendRetryPause;
  if (!moved && IsRetriable(reason) && is_rejected && retry_at < appending->deadline) {
    options_.executor->PostAt(
        retry_at, [self = shared_from_this(), appending] { self->AppendNext(appending); });
    return;
  }
  if (appending->appended_some) {
    return EndAppend(*appending,
                     MakeError(Reason::kOutcomeUnknown,
                               absl::StrCat("Only a part of the change was stored. Check the ",
                                            options_.subject, " before you repeat the request.")));
  }
  EndAppend(*appending,
            moved && is_rejected
                ? CoordinatorChanges(options_.subject, "this broker is no longer the coordinator")
                : status);
}

void CoordinatorLog::EndAppend(Appending& appending, const absl::Status& status) {
  appending_ = false;
  // Also if it was rejected, since a mark costs only one record.
  if (!status.ok()) has_lost_write_ = true;
  appending.done(status);
}

// ---- loading ----

void CoordinatorLog::Load(std::string mark, LoadSteps steps) {
  auto loading = std::make_shared<Loading>();
  loading->steps = std::move(steps);
  if (!has_lost_write_) return FindBounds(std::move(loading));
  // Only the mark's place in the log matters, so the leader's copy is enough.
  Produce(std::move(mark), Acks::kLeader, options_.clock->Now() + kMarkTimeout,
          [self = shared_from_this(), loading](const absl::Status& status) {
            if (self->closed_) return;
            if (!status.ok()) return loading->steps.done(status);
            self->has_lost_write_ = false;
            self->FindBounds(loading);
          });
}

void CoordinatorLog::FindBounds(std::shared_ptr<Loading> loading) {
  OffsetCommand command;
  command.expected_epoch = options_.epoch;
  command.reply = [self = shared_from_this(),
                   loading = std::move(loading)](const absl::StatusOr<OffsetAnswer>& answer) {
    self->options_.executor->Post([self, loading, answer] {
      if (self->closed_) return;
      if (!answer.ok()) return loading->steps.done(answer.status());
      loading->next = answer->view.log_start;
      loading->end = answer->view.log_end;
      self->ReadNext(loading);
    });
  };
  options_.replicas->ListOffset(*options_.topic, options_.partition, std::move(command));
}

void CoordinatorLog::ReadNext(std::shared_ptr<Loading> loading) {
  if (loading->next >= loading->end) return loading->steps.done(absl::OkStatus());
  ReadCommand command;
  command.offset = loading->next;
  command.bytes_max = kReadBytes;
  command.read_committed = false;
  command.expected_epoch = options_.epoch;
  command.deadline = options_.clock->Now() + kReadWait;
  command.reply = [self = shared_from_this(), loading = std::move(loading)](
                      const absl::Status& status, ReadOutcome outcome) {
    self->options_.executor->Post([self, loading, status, outcome = std::move(outcome)] {
      self->OnRead(loading, status, outcome);
    });
  };
  options_.replicas->Read(*options_.topic, options_.partition, std::move(command));
}

void CoordinatorLog::OnRead(std::shared_ptr<Loading> loading, const absl::Status& status,
                            const ReadOutcome& outcome) {
  if (closed_) return;
  absl::Status replayed = status;
  if (replayed.ok()) replayed = ReplayRecords(outcome.data, loading->steps);
  if (!replayed.ok()) return loading->steps.done(replayed);
  loading->next = std::max(loading->next, outcome.data.next_offset);
  loading->steps.on_progress();
  ReadNext(std::move(loading));
}

}  // namespace catamaran::broker

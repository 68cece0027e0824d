#include "tests/sim/transactions/writer.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace catamaran::sim {
namespace {

constexpr Duration kWriterRetryPauseMax = std::chrono::milliseconds(400);

bool IsUnknownToWriter(const absl::Status& status) {
  return !GetErrorDetail(status).has_value() || OutcomeOf(status) == Outcome::kUnknown;
}

}  // namespace

SimWriter::SimWriter(Stage* stage, const std::string& writer, bool is_rival)
    : SimClient(stage->world, is_rival ? writer + "-rival" : writer, {}),
      stage_(stage),
      ledger_(stage->ledger),
      writer_(writer),
      is_rival_(is_rival) {
  NextAfter(kWriterRetryPauseMax);
}

bool SimWriter::WantsMore() const {
  if (stage_->act == Stage::Act::kFaults) return true;
  return stage_->act == Stage::Act::kLast && !is_rival_ && !has_committed_last_;
}

Duration SimWriter::AnyTimeout() {
  return std::chrono::milliseconds(random_.Between(200, random_.OneIn(2) ? 1'000 : 8'000));
}

void SimWriter::NextAfter(Duration pause_max) {
  is_busy_ = false;
  executor_->PostAt(Now() + Duration(random_.Between(0, pause_max.count())), [this] { Next(); });
}

void SimWriter::Next() {
  if (!WantsMore() || !ledger_.has_accounts()) return NextAfter(kWriterRetryPauseMax);
  is_busy_ = true;
  return sequence_.has_value() ? Begin() : Open();
}

void SimWriter::Open() {
  v1::GetWriterRequest request;
  request.set_writer(writer_);
  carrier_->Call<v1::GetWriterResponse>(
      AnyBroker(), Method::kGetWriter, request, AnyTimeout(),
      [this, asked_at = ledger_.Now()](absl::StatusOr<v1::GetWriterResponse> response) {
        if (response.ok()) {
          ledger_.OnWriterState(writer_, response->sequence(), response->state(), asked_at);
          sequence_ = response->sequence();
          return Next();
        }
        if (!IsUnknownToWriter(response.status()) && !IsRetriable(ReasonOf(response.status()))) {
          ledger_.Violate(name_ + " can't be opened: " + response.status().ToString());
        }
        NextAfter(kWriterRetryPauseMax);
      });
}

void SimWriter::Begin() {
  transaction_ = ledger_.Begin(writer_, "Transact", &random_);
  transaction_->sequence = *sequence_ + 1;
  is_in_doubt_ = false;
  request_.Clear();
  request_.set_writer(writer_);
  request_.set_sequence(transaction_->sequence);
  request_.set_state(absl::StrCat(transaction_->id));
  for (const Ledger::Write& write : transaction_->writes) {
    v1::TransactRequest::Write* record = request_.add_records();
    record->set_topic(write.partition->topic->name);
    record->set_partition(write.partition->index());
    record->mutable_record()->set_key(write.key);
    record->mutable_record()->set_value(write.value);
  }
  // All writers compete for the same records. Partition 0 is left to Kafka's producers.
  const std::string group = kLedgerGroups[random_.Below(std::size(kLedgerGroups))];
  for (int32_t partition = 1; partition < kAccountPartitions; ++partition) {
    if (!random_.OneIn(3)) continue;
    const int64_t first = positions_[{group, partition}];
    transaction_->offsets.push_back({{group, partition}, first, first + random_.Between(1, 3)});
    request_.mutable_progress()->set_group(group);
    v1::TransactRequest::Processed* processed = request_.mutable_progress()->add_partitions();
    processed->set_first_offset(first);
    processed->mutable_next()->set_topic(kAccounts);
    processed->mutable_next()->set_partition(partition);
    processed->mutable_next()->set_offset(transaction_->offsets.back().next);
    processed->mutable_next()->set_metadata(request_.state());
  }
  ledger_.OnCommitSent(transaction_);
  Send();
}

void SimWriter::Send() {
  const std::string broker = AnyBroker();
  world_.world->Trace(absl::StrCat("! ", name_, " sends ", ToString(*transaction_), " as ",
                                   transaction_->sequence, " to ", broker));
  stage_->MaybeHold("Transact");
  carrier_->Call<v1::TransactResponse>(broker, Method::kTransact, request_, AnyTimeout(),
                                       [this](absl::StatusOr<v1::TransactResponse> response) {
                                         if (response.ok()) return OnCommitted(*response);
                                         OnFailed(response.status());
                                       });
}

void SimWriter::OnCommitted(const v1::TransactResponse& response) {
  ledger_.OnCommitted(transaction_, "Transact has succeeded");
  if (response.duplicate()) ledger_.Count("Transact answered as a duplicate");
  for (Ledger::Write& write : transaction_->writes) {
    const auto written = absl::c_find_if(response.partitions(), [&](const auto& each) {
      return each.topic() == write.partition->topic->name &&
             each.partition() == write.partition->index();
    });
    if (written == response.partitions().end()) {
      return ledger_.Blame(transaction_, "got no offsets of " + write.partition->name());
    }
    write.offset_min = written->first_offset();
    write.offset_max = written->last_offset();
  }
  for (const Ledger::Progress& progress : transaction_->offsets) {
    positions_[progress.cursor] = progress.next;
  }
  sequence_ = transaction_->sequence;
  has_committed_last_ = stage_->act == Stage::Act::kLast;
  NextAfter(random_.OneIn(3) ? Duration(0) : world_.plan->transactions.pause_max);
}

void SimWriter::OnFailed(const absl::Status& status) {
  world_.world->Trace(absl::StrCat("! ", name_, " gets: ", std::string(status.message())));
  const bool is_unknown = IsUnknownToWriter(status);
  is_in_doubt_ |= is_unknown;
  if (!is_unknown && !IsRetriable(ReasonOf(status))) return OnRefused(status);
  if (random_.OneIn(8)) {
    ledger_.Count("writer crashed");
    if (!is_in_doubt_) ledger_.OnAborted(transaction_, "all its attempts were rejected");
    sequence_.reset();
    return NextAfter(kWriterRetryPauseMax);
  }
  executor_->PostAt(Now() + Duration(random_.Between(0, kWriterRetryPauseMax.count())),
                    [this] { Send(); });
}

void SimWriter::OnRefused(const absl::Status& status) {
  const int64_t last = NumberIn(status, "last_sequence");
  const int64_t committed = NumberIn(status, "committed_offset");
  if (!is_in_doubt_ || last == transaction_->sequence) {
    ledger_.OnAborted(transaction_, "Transact was refused");
  }
  const Reason reason = ReasonOf(status);
  const auto is_gone = [](const Ledger::Write& write) { return write.partition->is_deleted; };
  if (reason == Reason::kVersionMismatch && last >= transaction_->sequence) {
    ledger_.Count("writer stopped by another instance");
    sequence_.reset();
    return NextAfter(is_rival_ ? world_.plan->safety / 4 : kWriterRetryPauseMax);
  }
  if (reason == Reason::kVersionMismatch && committed >= 0) {
    ledger_.Count("offsets refused");
    const auto partition = static_cast<int32_t>(NumberIn(status, "partition"));
    positions_[{request_.progress().group(), partition}] = committed;
  } else if (reason == Reason::kUnknownTopic) {
    // A broker that lags doesn't know a new topic.
    if (absl::c_any_of(transaction_->writes, is_gone)) ledger_.Count("Transact met a deletion");
  } else {
    ledger_.Blame(transaction_, "was refused without a cause: " + status.ToString());
  }
  if (is_in_doubt_) sequence_.reset();
  NextAfter(kWriterRetryPauseMax);
}

}  // namespace catamaran::sim

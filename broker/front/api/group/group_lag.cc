#include "broker/front/api/group/group_lag.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "broker/front/api/handlers.h"

namespace catamaran::broker {
namespace {

constexpr size_t kAskedAtATime = 16;
constexpr Duration kOffsetsPatience = std::chrono::seconds(3);
constexpr int64_t kOffsetPastEveryEnd = int64_t{1} << 62;

}  // namespace

void LagProbe::Start(const ServiceContext* context, std::vector<ReadPosition> positions,
                     Done done) {
  if (positions.empty()) return done({});
  const size_t at_first = std::min(positions.size(), kAskedAtATime);
  auto probe = std::make_shared<LagProbe>(context, std::move(positions), std::move(done));
  for (size_t i = 0; i < at_first; ++i) probe->AskNext();
}

// Posted, since an answer can come synchronously, and thousands in a row would nest on the stack.
void LagProbe::AskNextSoon() {
  context_->executor->Post([self = shared_from_this()] { self->AskNext(); });
}

void LagProbe::AskNext() {
  size_t index = 0;
  {
    MutexLock lock(&mu_);
    if (asked_ == positions_.size()) return;
    index = asked_++;
  }
  Ask(index, std::max<int64_t>(positions_[index].offset, 0), Step::kAtPosition);
}

void LagProbe::Ask(size_t index, int64_t from, Step step) {
  const ReadPosition& position = positions_[index];
  v1::FetchRequest request;
  request.set_topic(position.topic);
  request.set_topic_id(position.topic_id);
  request.set_partition(position.partition);
  request.set_offset(from);
  request.set_max_records(1);
  request.set_max_bytes(1);
  if (step == Step::kUnstable) request.set_isolation_level(v1::ISOLATION_LEVEL_READ_UNCOMMITTED);
  CallContext call;
  call.caller = BrokerItself();
  call.deadline = context_->clock->Now() + kOffsetsPatience;
  FetchApi(context_).Fetch(call, std::move(request),
                           [self = shared_from_this(), index, from, step](const auto& response) {
                             self->OnAnswer(index, from, step, response);
                           });
}

void LagProbe::OnAnswer(size_t index, int64_t from, Step step,
                        const absl::StatusOr<v1::FetchResponse>& response) {
  const int64_t log_start = NumberIn(response.status(), "log_start");
  if (step < Step::kAtLogStart && log_start > from) {
    {
      MutexLock lock(&mu_);
      lags_[index].log_start = log_start;
    }
    return Ask(index, log_start, Step::kAtLogStart);
  }
  if (step < Step::kUnstable && response.ok() && response->records().empty() &&
      response->has_open_transaction() &&
      response->next_offset() >= response->last_stable_offset()) {
    return Ask(index, response->next_offset(), Step::kUnstable);
  }
  if (step < Step::kPastEnd && ReasonOf(response.status()) == Reason::kCorruptLog) {
    return Ask(index, kOffsetPastEveryEnd, Step::kPastEnd);
  }
  PartitionLag lag = LagOf(positions_[index], response);
  std::vector<PartitionLag> all;
  {
    MutexLock lock(&mu_);
    lag.log_start = lags_[index].log_start;
    lags_[index] = lag;
    if (++answered_ == positions_.size()) all = std::move(lags_);
  }
  if (!all.empty()) return done_(std::move(all));
  AskNextSoon();
}

PartitionLag LagProbe::LagOf(const ReadPosition& position,
                             const absl::StatusOr<v1::FetchResponse>& response) const {
  PartitionLag lag;
  int64_t first = 0;  // no unread record is before it
  if (!response.ok()) {
    lag.log_end = NumberIn(response.status(), "log_end");
    first = std::max(position.offset, NumberIn(response.status(), "log_start"));
  } else if (response->last_stable_offset() >= 0) {
    lag.log_end = response->high_watermark();
    first = response->records().empty() ? response->next_offset() : response->records(0).offset();
    if (response->has_open_transaction()) lag.open_transaction = response->open_transaction();
  }
  if (position.offset < 0 || lag.log_end < 0) return lag;
  lag.records = std::max<int64_t>(lag.log_end - first, 0);
  if (lag.records == 0) {
    lag.ms = 0;
  } else if (response.ok() && response->records_size() > 0 &&
             response->records(0).timestamp_ms() != kNoTimestamp.value()) {
    const int64_t now = context_->clock->WallNow().value();
    lag.ms = std::max<int64_t>(now - response->records(0).timestamp_ms(), 0);
  }
  return lag;
}

}  // namespace catamaran::broker

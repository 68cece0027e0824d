#include "broker/front/api/group_lag.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "broker/front/api/api_error.h"

namespace catamaran::broker {
namespace {

constexpr size_t kAskedAtATime = 16;
constexpr Duration kOffsetsPatience = std::chrono::seconds(3);

}  // namespace

void LagProbe::Start(const ApiContext* context, FetchApi* fetch,
                     std::vector<ReadPosition> positions, Done done) {
  if (positions.empty()) return done({});
  const size_t at_first = std::min(positions.size(), kAskedAtATime);
  auto probe = std::make_shared<LagProbe>(context, fetch, std::move(positions), std::move(done));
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
  Ask(index, std::max<int64_t>(positions_[index].offset, 0), /*again=*/false);
}

// `again`: retention has deleted the first unread record, so the oldest remaining one gives a lower
// bound of the lag.
void LagProbe::Ask(size_t index, int64_t from, bool again) {
  const ReadPosition& position = positions_[index];
  v1::FetchRequest request;
  request.set_topic(position.topic);
  request.set_topic_id(position.topic_id);
  request.set_partition(position.partition);
  request.set_offset(from);
  request.set_max_records(1);
  request.set_max_bytes(1);
  CallContext call;
  call.caller = BrokerItself();
  call.deadline = context_->clock->Now() + kOffsetsPatience;
  fetch_->Fetch(call, std::move(request),
                [self = shared_from_this(), index, from,
                 again](const absl::StatusOr<v1::FetchResponse>& response) {
                  const int64_t log_start = NumberIn(response.status(), "log_start");
                  if (!again && log_start > from) {
                    return self->Ask(index, log_start, /*again=*/true);
                  }
                  const PartitionLag lag = self->LagOf(self->positions_[index], response);
                  std::vector<PartitionLag> all;
                  {
                    MutexLock lock(&self->mu_);
                    self->lags_[index] = lag;
                    if (++self->answered_ == self->positions_.size()) all = std::move(self->lags_);
                  }
                  if (!all.empty()) return self->done_(std::move(all));
                  self->AskNextSoon();
                });
}

PartitionLag LagProbe::LagOf(const ReadPosition& position,
                             const absl::StatusOr<v1::FetchResponse>& response) const {
  PartitionLag lag;
  lag.log_end =
      response.ok() ? response->last_stable_offset() : NumberIn(response.status(), "log_end");
  if (position.offset < 0 || lag.log_end < 0) return lag;
  const int64_t log_start =
      response.ok() ? response->log_start_offset() : NumberIn(response.status(), "log_start");
  lag.records = std::max<int64_t>(lag.log_end - std::max(position.offset, log_start), 0);
  if (lag.records == 0) {
    lag.ms = 0;
  } else if (response.ok() && response->records_size() > 0) {
    const int64_t now = context_->clock->WallNow().value();
    lag.ms = std::max<int64_t>(now - response->records(0).timestamp_ms(), 0);
  }
  return lag;
}

}  // namespace catamaran::broker

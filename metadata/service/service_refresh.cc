// MetadataService::Impl: asks the controller whether this node's image is up to date.
#include <chrono>
#include <utility>

#include "metadata/service/service_core.h"

namespace catamaran::metadata {
namespace {

// A client waits for the answer, and can ask another broker instead.
constexpr Duration kRefreshPatience = std::chrono::seconds(1);

}  // namespace

void MetadataService::Impl::Refresh(Refreshed done) {
  refreshes_.push_back(std::move(done));
  if (refreshing_.empty()) AskIfCurrent();
}

void MetadataService::Impl::AskIfCurrent() {
  if (refreshes_.empty()) return;
  refreshing_ = std::exchange(refreshes_, {});
  const uint64_t question = ++refresh_question_;
  if (node_ == nullptr || !leadership_.leader.has_value()) return FinishRefresh(question, false);
  const auto finish = [weak = weak_from_this(), question](bool current) {
    if (auto self = weak.lock()) self->FinishRefresh(question, current);
  };
  refresh_timer_ = executor()->PostAt(Now() + kRefreshPatience, [finish] { finish(false); });
  node_->ReadIndex([finish](const absl::StatusOr<raft::LogIndex>& index) { finish(index.ok()); });
}

void MetadataService::Impl::FinishRefresh(uint64_t question, bool current) {
  if (question != refresh_question_ || refreshing_.empty()) return;
  if (refresh_timer_ != kNoTimer) executor()->Cancel(std::exchange(refresh_timer_, kNoTimer));
  for (Refreshed& done : std::exchange(refreshing_, {})) done(current);
  if (refreshing_.empty()) AskIfCurrent();
}

}  // namespace catamaran::metadata

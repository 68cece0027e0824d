// How the controller empties the trash (metadata/controller/trash.h).
#include <algorithm>
#include <utility>

#include "metadata/controller/trash.h"
#include "metadata/service/service_core.h"

namespace catamaran::metadata {
namespace {

constexpr Duration kTrashLookInterval = std::chrono::seconds(1);
// After a purge, for a broker to delete the files, measure its disk, and report that.
constexpr Duration kRoomAfterPurge = std::chrono::seconds(5);

}  // namespace

void MetadataService::Impl::UpdateTimeAndDisks() {
  limits_.now = options_.quorum.clock->WallNow();
  limits_.is_now_confirmed = !options_.is_time_confirmed || options_.is_time_confirmed(limits_.now);
  limits_.awaits_sizes = options_.measure != nullptr;
  limits_.filling.clear();
  limits_.log_bytes.clear();
  for (const auto& [broker, report] : sessions_.DiskReports()) {
    limits_.log_bytes[broker] = report.log_bytes;
    if (report.is_filling) limits_.filling.push_back(broker);
  }
}

// While a disk stays nearly full, each round purges twice as many topics as the one before. So one
// topic is enough if it's large, and thousands of small ones take about a minute.
void MetadataService::Impl::MaybeTendTrash() {
  const MetadataImage& now = *machine_.image();
  if (tending_trash_ || Now() < tend_trash_at_) return;
  const size_t before = std::exchange(purged_for_room_, 0);
  if (now.trash().empty()) return;
  tend_trash_at_ = Now() + kTrashLookInterval;
  UpdateTimeAndDisks();
  const TendTrashCommand command{
      limits_.filling.empty() ? 0 : std::clamp<size_t>(2 * before, 1, kTrashTopicsMax)};
  if (!TrashNeedsTending(command, now, limits_)) return;
  purged_for_room_ = command.for_room;
  tending_trash_ = true;
  PendingCommand pending;
  pending.command = command;
  pending.of_member = true;  // the next leader does this on its own, too
  pending.reply = [weak = weak_from_this()](const absl::StatusOr<Answer>&) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->tending_trash_ = false;
    if (self->purged_for_room_ > 0) self->tend_trash_at_ = self->Now() + kRoomAfterPurge;
  };
  ++pending_count;
  Submit(std::move(pending));
}

}  // namespace catamaran::metadata

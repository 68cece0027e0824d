#include "broker/replica/core/hole_walk.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"

namespace catamaran::broker {
namespace {

LogMark EndMarkOf(const storage::PartitionLog& log) { return {log.last_epoch(), log.end()}; }

}  // namespace

bool HoleWalk::MustReload() const {
  return walk_->must_reload || walk_->deleted_before > replica_.log->log_start();
}

bool HoleWalk::Advance() {
  const storage::PartitionLog& log = *replica_.log;
  if (!log.health().ok() || (!replica_.leading() && !replica_.following())) return false;
  if (walk_ == nullptr) walk_ = std::make_unique<Walk>(Walk{Repair(replica_, role_, known_)});
  // A log that has lost a deletion takes the deleted segments for missing ones.
  const Offset deleted = std::min(replica_.DeletedBefore(), log.end());
  if (deleted > holes().front().from)
    walk_->deleted_before = std::max(walk_->deleted_before, deleted);
  while (replica_.now.mono >= walk_->again) {
    if (MustReload() || walk_->next == holes().size()) return true;
    if (replica_.maintaining()) return false;
    if (walk_->repair.is_idle()) walk_->repair.BeginAtHole(walk_->next);
    switch (walk_->repair.Advance()) {
      case Repair::State::kRepaired:
        break;
      case Repair::State::kDeleted:
        walk_->deleted_before = walk_->repair.deleted_before();
        break;
      case Repair::State::kLost:
        ++walk_->next;
        break;
      case Repair::State::kFailed:
        walk_->again = replica_.now.mono + kRepairAgainAfter;
        break;
      default:
        return false;
    }
  }
  replica_.WakeBy(walk_->again);
  return false;
}

void HoleWalk::Finish() {
  if (MustReload() || walk_->has_filled) return Reload(std::nullopt);
  replica_.log->damage().AcceptHoles();
  walk_ = nullptr;
}

void HoleWalk::Reload(std::optional<Offset> end) {
  walk_->repair.Cancel();
  walk_->cut = end;
  walk_->end_before_reload = EndMarkOf(*replica_.log);
  replica_.StartJob(JobKind::kTruncation,
                    replica_.log->damage().Reload(walk_->deleted_before, replica_.now.wall, end));
}

void HoleWalk::OnFilled(const absl::Status& status) {
  walk_->repair.OnWritten(status);
  walk_->has_filled |= status.ok();
  walk_->must_reload |=
      absl::c_any_of(holes(), [](const storage::LogHole& hole) { return hole.from == hole.to; });
}

// A reload can find new damage at the log's end. The replica has acknowledged those batches, and
// can be elected for them, also as a follower that is still in the in-sync set.
void HoleWalk::OnReloaded(const absl::Status& status) {
  if (walk_ == nullptr) return;
  const LogMark end = EndMarkOf(*replica_.log);
  if (end < walk_->end_before_reload && walk_->cut != end.end)
    shortened_from_ = std::max(shortened_from_, walk_->end_before_reload);
  walk_->again = replica_.now.mono + kRepairAgainAfter;
  if (status.ok()) walk_ = nullptr;
}

void HoleWalk::BeforeLeading() {
  const bool is_shorter = EndMarkOf(*replica_.log) < std::exchange(shortened_from_, {});
  replica_.must_be_compared |= is_shorter && !replica_.leads_uncleanly();
}

// What a replica has refused to another role says nothing any more. The next role begins with a
// state that includes the batches so far.
void HoleWalk::OnNewEpoch() {
  if (walk_ == nullptr) return;
  walk_->repair.Cancel();
  walk_->next = 0;
  walk_->deleted_before = Offset(0);
  walk_->must_reload = walk_->has_filled;
}

std::optional<Unreadable> HoleWalk::unreadable() const {
  if (walk_ == nullptr || !walk_->repair.has_waited()) return std::nullopt;
  if (!replica_.leading() || !replica_.serving()) return std::nullopt;
  const storage::LogHole& hole = holes().at(walk_->next);
  return Unreadable{storage::DamagedRange{hole.from, hole.to}, absl::OkStatus(),
                    walk_->repair.inquiry().Awaited()};
}

}  // namespace catamaran::broker

#include "broker/replica/driver/losses.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "storage/log/partition_log.h"

namespace catamaran::broker {
namespace {

// A damaged log is set aside before anybody knows whether the partition has all of its records. If
// it has, Compare() leaves no offset to keep.
bool IsNeedless(const Losses::Kept& kept) {
  return kept.log.damage.ok() && kept.log.start == kept.log.end;
}

}  // namespace

Losses::View Losses::view() const {
  MutexLock lock(&mu_);
  return view_;
}

bool Losses::has_missing() const {
  MutexLock lock(&mu_);
  return view_.has_metadata_aside || absl::c_any_of(view_.aside, [](const auto& each) {
           return each.second.might_be_missing();
         });
}

void Losses::SetUnreadable(TopicPartitionId partition, const std::optional<Unreadable>& what) {
  MutexLock lock(&mu_);
  view_.unreadable.erase(partition);
  if (what.has_value()) view_.unreadable.emplace(partition, *what);
}

void Losses::LookAtAside(FileSystem& fs) {
  for (const auto& [partition, kept] : has_aside_ ? view().aside : View().aside) {
    if (!IsNeedless(kept)) continue;
    storage::DestroyLogDirectory(fs, kept.log.directory, storage::Cause::kElsewhere)
        .IgnoreError();  // its rest is compared again
    NoteAside();
  }
  const bool is_gone = has_aside_ && absl::IsNotFound(fs.Stat(storage::kAsideDirectory).status());
  if (!is_stale_.exchange(false) && !is_gone) return;
  absl::StatusOr<storage::Aside> aside = storage::ListAside(fs);
  if (!aside.ok()) return NoteAside();
  MutexLock lock(&mu_);
  has_aside_ = !aside->empty();
  view_.has_metadata_aside = aside->has_metadata;
  view_.aside.clear();
  for (const storage::AsideLog& log : aside->logs) view_.aside.insert({log.partition, {log, {}}});
}

void Losses::Compare(const storage::PartitionLog& log, bool had_second_copy) {
  if (!has_aside_) return;
  MutexLock lock(&mu_);
  for (auto [it, end] = view_.aside.equal_range(log.identity().partition); it != end; ++it) {
    Kept& kept = it->second;
    const bool can_tell = kept.log.damage.ok() || (kept.log.is_rejected && had_second_copy);
    if (kept.missing_from.has_value() || !can_tell) continue;
    kept.missing_from = storage::FirstMissing(kept.log, log);
    // Logs that share a record share all before it, unless their metadata had other epochs.
    const bool has_last = kept.missing_from == kept.log.end && log.log_start() < kept.log.end;
    if (has_last && !view_.has_metadata_aside && log.damage().holes().empty())
      kept.log.start = kept.log.end;
  }
}

}  // namespace catamaran::broker

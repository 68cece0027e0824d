#include "broker/replica/driver/losses.h"

#include <utility>

namespace catamaran::broker {

Losses::View Losses::view() const {
  MutexLock lock(&mu_);
  return view_;
}

void Losses::SetUnreadable(TopicPartitionId partition, const std::optional<Unreadable>& what) {
  MutexLock lock(&mu_);
  view_.unreadable.erase(partition);
  if (what.has_value()) view_.unreadable.emplace(partition, *what);
}

void Losses::LookAtAside(FileSystem& fs) {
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

void Losses::Compare(const storage::PartitionLog& log) {
  if (!has_aside_) return;
  MutexLock lock(&mu_);
  for (auto [it, end] = view_.aside.equal_range(log.identity().partition); it != end; ++it) {
    Kept& kept = it->second;
    if (!kept.missing_from.has_value()) kept.missing_from = storage::FirstMissing(kept.log, log);
  }
}

}  // namespace catamaran::broker

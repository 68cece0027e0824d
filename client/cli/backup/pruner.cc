#include "client/cli/backup/pruner.h"

#include <algorithm>

#include "client/cli/backup/record_files.h"
#include "client/cli/backup/workers.h"

namespace catamaran::cli::backup {
namespace {

// Earlier versions can't read a folder with fronts, and can't run beside such a cluster.
constexpr int64_t kFeatureLevelOfFronts = 25;

}  // namespace

absl::Status Pruner::Prepare(size_t removed) {
  const std::vector<int64_t>& all = points_.numbers();
  removed = std::min(removed, all.size() - 1);
  const size_t count = SpareCompletePoint(removed);
  plan_.keeps_more = count < removed;
  plan_.removed_points.assign(all.begin(), all.begin() + static_cast<ptrdiff_t>(count));
  plan_.kept_points.assign(all.begin() + static_cast<ptrdiff_t>(count), all.end());
  const auto progress = folder_.FindProgress();
  plan_.has_progress = progress.ok() && progress->has_value() && (*progress)->run > manifest_.run;

  TimestampMs first_kept = manifest_.saved_at;
  for (const int64_t number : plan_.kept_points) {
    CATAMARAN_ASSIGN_OR_RETURN(Manifest point, points_.Load(number));
    if (number == manifest_.run) point.forgotten.clear();  // only earlier points name those
    first_kept = std::min(first_kept, point.saved_at);
    Note(std::move(point));
  }
  PlanCopies(first_kept);
  PlanTrims();
  return absl::OkStatus();
}

size_t Pruner::SpareCompletePoint(size_t removed) const {
  for (size_t index = points_.numbers().size(); removed > 0 && index-- > 0;) {
    const absl::StatusOr<Manifest> point = points_.Load(points_.numbers()[index]);
    if (point.ok() && point->IsComplete()) return std::min(index, removed);
  }
  return removed;
}

// An old copy can be from before the first point, or from an interrupted run. It then goes with the
// points of its time.
void Pruner::PlanCopies(TimestampMs first_kept) {
  std::erase_if(needed_, [&](const auto& each) {
    return !each.second.was_current && !plan_.removed_points.empty() &&
           each.second.copy.saved_at < first_kept;
  });
  for (auto& [number, needed] : needed_) cluster_files_.merge(needed.cluster_files);
  plan_.erased_copies = folder_.ListCopies();
  std::erase_if(plan_.erased_copies, [this](const auto& each) {
    return needed_.contains(each.first) || each.first > manifest_.last_copy;
  });
}

void Pruner::Note(Manifest point) {
  named_copies_.insert(point.forgotten.begin(), point.forgotten.end());
  cluster_files_.insert(point.cluster_file);
  for (Copy& copy : point.copies) {
    named_copies_.insert(copy.number);
    Needed& needed = needed_[copy.number];
    needed.was_current |= copy.ending == Ending::kNone;
    needed.cluster_files.insert(copy.cluster_file);
    needed.starts.resize(std::max(needed.starts.size(), copy.partitions.size()), Offset(INT64_MAX));
    for (size_t i = 0; i < copy.partitions.size(); ++i) {
      needed.starts[i] = std::min(needed.starts[i], copy.partitions[i].log_start);
    }
    needed.copy = std::move(copy);
  }
}

void Pruner::PlanTrims() {
  for (const auto& [number, needed] : needed_) {
    for (size_t i = 0; i < needed.copy.partitions.size(); ++i) {
      if (needed.starts[i] > manifest_.FirstOffsetOf(needed.copy, i))
        trims_.push_back({&needed.copy, i, needed.starts[i]});
    }
  }
  plan_.awaits_upgrade = !trims_.empty() && manifest_.feature_level < kFeatureLevelOfFronts;
  if (plan_.awaits_upgrade) trims_.clear();
  plan_.trimmed_partitions = std::ssize(trims_);
}

absl::StatusOr<std::vector<absl::Status>> Pruner::Run(Console* console) {
  if (plan_.is_empty() && plan_.has_progress) return std::vector<absl::Status>();
  // An interrupted run would continue from a manifest that names what is erased now.
  CATAMARAN_RETURN_IF_ERROR(folder_.RemoveProgress());
  std::vector<absl::Status> failures = WriteFronts(console);
  ForgetCopies();
  manifest_.pruned_before = plan_.kept_points.front();
  manifest_.first_point = std::max(manifest_.first_point, manifest_.pruned_before);
  CATAMARAN_RETURN_IF_ERROR(folder_.ReplaceManifest(manifest_));
  CATAMARAN_RETURN_IF_ERROR(folder_.RemovePointsBefore(manifest_.pruned_before));

  std::set<int64_t> copies;
  for (const auto& [number, needed] : needed_) {
    copies.insert(number);
    CATAMARAN_RETURN_IF_ERROR(RemoveReplacedFiles(folder_, manifest_, needed.copy));
  }
  CATAMARAN_RETURN_IF_ERROR(folder_.RemoveAllBut(copies, cluster_files_));
  return failures;
}

std::vector<absl::Status> Pruner::WriteFronts(Console* console) {
  std::vector<absl::StatusOr<Front>> fronts(trims_.size(), absl::CancelledError());
  Activity activity;
  const auto job = [&](size_t i) {
    const auto& [copy, index, before] = trims_[i];
    fronts[i] =
        WriteFront(FileSet::Of(folder_, manifest_, *copy, index), copy->partitions[index], before);
  };
  RunWork(console, &activity, {.doing = "Erasing", .partitions = trims_.size(), .job = job});
  std::vector<absl::Status> failures;
  for (const absl::StatusOr<Front>& front : fronts) {
    if (front.ok()) manifest_.fronts[{front->copy, front->partition}] = *front;
    if (!front.ok()) failures.push_back(front.status());
  }
  return failures;
}

void Pruner::ForgetCopies() {
  const auto is_erased = [this](int64_t copy) { return !needed_.contains(copy); };
  manifest_.forgotten.clear();
  std::copy_if(named_copies_.begin(), named_copies_.end(), std::back_inserter(manifest_.forgotten),
               is_erased);
  std::erase_if(manifest_.copies, [&](const Copy& copy) { return is_erased(copy.number); });
  std::erase_if(manifest_.fronts, [&](const auto& each) { return is_erased(each.second.copy); });
  manifest_.DropUnusedFileSums();
}

}  // namespace catamaran::cli::backup

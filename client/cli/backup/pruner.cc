#include "client/cli/backup/pruner.h"

#include <algorithm>

#include "client/cli/backup/record_files.h"
#include "client/cli/backup/workers.h"

namespace catamaran::cli::backup {
namespace {

// Earlier versions can't read a folder with fronts, and can't run beside such a cluster.
constexpr int64_t kFeatureLevelOfFronts = 25;

}  // namespace

Pruner::Pruner(const Folder& folder, const Points& points, size_t removed)
    : folder_(folder), points_(points), manifest_(points.last()) {
  const std::vector<int64_t>& all = points.numbers();
  const auto first = all.begin() + static_cast<ptrdiff_t>(std::min(removed, all.size() - 1));
  removed_.assign(all.begin(), first);
  kept_.assign(first, all.end());
}

absl::Status Pruner::Prepare() {
  for (const int64_t number : kept_) {
    CATAMARAN_ASSIGN_OR_RETURN(Manifest point, points_.Load(number));
    if (number == manifest_.run) point.forgotten.clear();  // only earlier points name those
    Note(std::move(point));
  }
  std::erase_if(needed_, [](const auto& each) { return !each.second.was_current; });
  for (auto& [number, needed] : needed_) cluster_files_.merge(needed.cluster_files);
  for (const Copy& copy : points_.last().copies) {
    if (!needed_.contains(copy.number)) erased_.push_back(&copy);
  }
  PlanTrims();
  return absl::OkStatus();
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
  awaits_upgrade_ = !trims_.empty() && manifest_.feature_level < kFeatureLevelOfFronts;
  if (awaits_upgrade_) trims_.clear();
}

absl::StatusOr<std::vector<absl::Status>> Pruner::Run(Console* console) {
  // An interrupted run would continue from a manifest that names what is erased now.
  CATAMARAN_RETURN_IF_ERROR(folder_.RemoveProgress());
  manifest_.first_point = std::max(manifest_.first_point, kept_.front());
  CATAMARAN_RETURN_IF_ERROR(folder_.ReplaceManifest(manifest_));
  CATAMARAN_RETURN_IF_ERROR(folder_.RemovePoints(removed_));
  std::vector<absl::Status> failures = WriteFronts(console);
  ForgetCopies();
  CATAMARAN_RETURN_IF_ERROR(folder_.ReplaceManifest(manifest_));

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

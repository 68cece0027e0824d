// One `backup prune`: it removes the oldest points, and erases what only they had.
#pragma once

#include <set>

#include "client/cli/backup/points.h"
#include "client/cli/console.h"

namespace catamaran::cli::backup {

// On the command's thread. All methods block. Its arguments must outlive it, and the folder must be
// open for a change.
//
// Invariant (K10): wherever it's interrupted, each point that the folder lists is whole. So one
// manifest says all that is erased, and only then do files go. A repetition removes the rest.
class Pruner {
 public:
  struct Plan {
    bool is_empty() const {
      return removed_points.empty() && erased_copies.empty() && trimmed_partitions == 0;
    }

    std::vector<int64_t> removed_points;
    std::vector<int64_t> kept_points;
    std::map<int64_t, std::string> erased_copies;  // their topics, by number
    int64_t trimmed_partitions = 0;  // they have records below the log start of each kept point
    bool awaits_upgrade =
        false;                  // such records stay, so that the previous release reads the folder
    bool keeps_more = false;    // no point would be complete otherwise
    bool has_progress = false;  // of an interrupted run, which only an empty plan keeps
  };

  Pruner(const Folder& folder, const Points& points)
      : folder_(folder), points_(points), manifest_(points.last()) {}

  // Plans to remove at most the first `removed` points. The last one stays, and so does the last
  // complete one. Changes nothing.
  absl::Status Prepare(size_t removed);
  const Plan& plan() const { return plan_; }
  // After Prepare. Returns the damaged files that have kept it from erasing deleted records.
  absl::StatusOr<std::vector<absl::Status>> Run(Console* console);

 private:
  struct Needed {
    Copy copy;                   // as of the last point that has it
    std::vector<Offset> starts;  // by partition: the lowest log start of any point
    std::set<int64_t> cluster_files;
    bool was_current = false;
  };
  struct Trim {
    const Copy* copy = nullptr;
    size_t partition = 0;
    Offset before{0};
  };

  size_t SpareCompletePoint(size_t removed) const;
  void Note(Manifest point);
  void PlanCopies(TimestampMs first_kept);
  void PlanTrims();
  std::vector<absl::Status> WriteFronts(Console* console);
  void ForgetCopies();

  const Folder& folder_;
  const Points& points_;
  Manifest manifest_;  // the last point, as it's stored next
  Plan plan_;
  std::vector<Trim> trims_;
  // Of the points that stay.
  std::map<int64_t, Needed> needed_;  // by number. After Prepare, only copies that stay
  std::set<int64_t> named_copies_;    // also old and forgotten ones
  std::set<int64_t> cluster_files_;
};

}  // namespace catamaran::cli::backup

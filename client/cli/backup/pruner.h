// One `backup prune`: it removes the oldest points, and erases what only they had.
#pragma once

#include <set>

#include "client/cli/backup/points.h"
#include "client/cli/console.h"

namespace catamaran::cli::backup {

// On the command's thread. All methods block. Its arguments must outlive it, and the folder must be
// open for a change.
//
// Invariant (K10): wherever it's interrupted, each point that the folder lists is whole. So points
// go first, then the manifest says what is erased, and only then do files go. A repetition ends it.
class Pruner {
 public:
  // It keeps all points but the first `removed` ones, and at least the last.
  Pruner(const Folder& folder, const Points& points, size_t removed);

  // Reads the points that stay. Changes nothing.
  absl::Status Prepare();
  // After Prepare. Returns the damaged files that have kept it from erasing deleted records.
  absl::StatusOr<std::vector<absl::Status>> Run(Console* console);

  const std::vector<int64_t>& removed_points() const { return removed_; }
  const std::vector<int64_t>& kept_points() const { return kept_; }
  // Of the last point's old copies, those that no remaining point has as its topic.
  const std::vector<const Copy*>& erased_copies() const { return erased_; }
  // The partitions that have records below the log start of each remaining point.
  size_t trimmed_partitions() const { return trims_.size(); }
  // There are such records, but they stay, so that the previous release can read the folder.
  bool awaits_upgrade() const { return awaits_upgrade_; }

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

  void Note(Manifest point);
  void PlanTrims();
  std::vector<absl::Status> WriteFronts(Console* console);
  void ForgetCopies();

  const Folder& folder_;
  const Points& points_;
  Manifest manifest_;  // the last point, as it's stored next
  std::vector<int64_t> removed_;
  std::vector<int64_t> kept_;
  // Of the points that stay.
  std::map<int64_t, Needed> needed_;  // by number. After Prepare, only copies that were current
  std::set<int64_t> named_copies_;    // also old and forgotten ones
  std::set<int64_t> cluster_files_;

  std::vector<const Copy*> erased_;
  std::vector<Trim> trims_;
  bool awaits_upgrade_ = false;
};

}  // namespace catamaran::cli::backup

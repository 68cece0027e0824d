// The state machine of the metadata quorum: turns committed entries into records, and records into
// the next image.
#pragma once

#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "metadata/image/lineage.h"
#include "metadata/image/replay.h"
#include "metadata/image/stored_levels.h"
#include "raft/driver/state_machine.h"

namespace catamaran::metadata {

// Owner: a MetadataService, on its executor.
class ReplicatedImage : public raft::StateMachine {
 public:
  using OnChange = absl::AnyInvocable<void(const ImageBuilder::Built&)>;

  // `on_change` is called with each new image and its delta from the previous one. `on_applied` is
  // called after entries were applied, even if they changed nothing, and after on_change.
  ReplicatedImage(OnChange on_change, absl::AnyInvocable<void()> on_applied);

  const ImageRef& image() const { return image_; }
  // Whether a batch has begun whose end isn't applied yet. image() has none of its changes.
  bool in_batch() const { return builder_.in_batch(); }
  // Of the last applied record, also within a batch.
  MetadataRevision revision() const { return builder_.revision(); }
  // The term of the last applied entry. If it is the current term, all committed entries of earlier
  // terms are applied, and there will be no more of them.
  raft::Term applied_term() const { return applied_term_; }
  // For the next entries of a controller with this reign. The other nodes of an older cluster might
  // know no reigns, and their next entry would then look like another history.
  Author AuthorFor(uint64_t reign) const {
    return {image_->feature_level() >= kStoredLevelOfReigns ? reign : 0, lineage_.last()};
  }

  // ---- raft::StateMachine: all in memory, so it starts empty ----
  raft::LogIndex applied() const override { return raft::kNoIndex; }
  // On kCorruptLog and kUnsupportedVersion, the node stops.
  void Apply(std::vector<raft::Entry> entries,
             absl::AnyInvocable<void(absl::Status)> done) override;
  // Must not be called within a batch.
  void TakeSnapshot(absl::AnyInvocable<void(absl::StatusOr<raft::SnapshotParts>)> done) override;
  void Restore(const raft::SnapshotMeta& meta, raft::SnapshotParts parts,
               absl::AnyInvocable<void(absl::Status)> done) override;
  bool IsFork(const raft::SnapshotParts& parts, const raft::Entry* unapplied) const override;

 private:
  absl::Status ApplyAll(const std::vector<raft::Entry>& entries);
  absl::Status ApplyEntry(const raft::Entry& entry);
  absl::Status Publish();

  OnChange on_change_;
  absl::AnyInvocable<void()> on_applied_;
  ImageRef image_ = std::make_shared<const MetadataImage>();
  ImageBuilder builder_{image_};  // image_ and the records applied after it
  Lineage lineage_;
  raft::Term applied_term_;
};

}  // namespace catamaran::metadata

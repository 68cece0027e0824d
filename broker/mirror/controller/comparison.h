// Compares a snapshot of the source with this cluster. Pure.
#pragma once

#include "broker/mirror/rules/acls.h"
#include "broker/mirror/service/mirrors.h"
#include "broker/mirror/source/survey.h"

namespace catamaran::broker::mirror {

// Group offsets that were read at the source, and the records that must be here before they are
// stored (N4 in docs/invariants.md). A group's results can be in any topic, so its offsets wait for
// all partitions, except those that can't catch up without a person.
struct OffsetSet {
  // Takes out the partitions that have stopped or lost their right by now, with their offsets.
  void DropStopped(const MirrorReport& report, const metadata::MetadataImage& image);
  // The end of a sentence that says what is missing. Empty: nothing.
  std::string Awaits(const MirrorReport& report, const metadata::MetadataImage& image) const;
  // Whether a later look shows that the source has lost or deleted something that this set waits
  // for. The set would then wait forever.
  bool IsUndoneBy(const OffsetSet& later) const;

  std::map<TopicPartitionId, metadata::SourceEpoch> ends;  // each with its leader's epoch
  // Partitions here that the source hasn't listed. The set waits until their feeds have noticed a
  // deletion, too, since the listing might have been old.
  std::set<TopicPartitionId> unlisted;
  std::set<std::string> stopped;      // the topics with a partition for which it doesn't wait
  std::vector<CopiedOffset> offsets;  // by group. Invariant: their partitions are in `ends`
  int32_t groups = 0;
};

// What it means for the groups that their offsets haven't waited for these topics.
std::string ExplainStoppedTopics(const std::set<std::string>& stopped);

// What SourceSnapshot::might_hide means.
inline constexpr char kMightHide[] =
    "The source might hide topics or groups from the mirror's patterns. That isn't checked, since "
    "the mirror's user can't read the ACLs, which needs Describe on that cluster.";

// The selection, and the topics that are mirrored already.
SurveyScope ScopeOf(const metadata::Mirror& mirror, const metadata::MetadataImage& image);

// One snapshot of the source beside one image of this cluster. A short-lived view for the rounds,
// `verify` and promotions: what it refers to must outlive it, and it changes nothing.
struct Comparison {
  // The topic here that follows this one of the source, or null.
  metadata::TopicRef CopyOf(const std::string& name) const;
  // Whether the topic here with this name of the source is yet to be adopted.
  bool AwaitsAdoption(const std::string& name) const;
  // The command that brings it up to date. nullopt: none is needed.
  absl::StatusOr<std::optional<metadata::MirrorTopicCommand>> PlanTopic(
      const std::string& name) const;
  // The settings to change of a group that is a queue of a topic that follows.
  absl::StatusOr<metadata::ConfigValues> PlanQueue(const std::string& name) const;
  // Whether a topic of the source that lacks partitions here gets them only after a person acts.
  bool NeedsPerson(const std::string& name) const;
  // nullopt, with a remark: some end isn't known, or its partition is yet to be created here. An
  // offset past the end of its partition becomes that end, and such FinishedJobs are left out.
  std::optional<OffsetSet> Offsets(Remarks* remarks) const;
  // For the topics that follow, and their groups. `foresees`: also for topics that aren't here yet,
  // and as if there were no ACLs. With open names, a topic gets its ACLs before it's created, and a
  // mirror that copies no ACLs adds placeholders.
  AclPlan Acls(bool foresees = false) const;
  // The placeholders for what the source guards, and what is open to everybody here, other than
  // the source's topics themselves.
  AclSet OpenedNames() const;
  // Whether the mirror leaves one of those to a person: it copies no ACLs, or the placeholder could
  // lock out applications that use this cluster's open names already.
  bool LeavesToPerson(const metadata::Acl& placeholder) const;
  // Records that were written to the source after a promotion, or lost by it.
  void FindStrays(Remarks* remarks) const;
  // The selected groups that the source hides, and such topics: all, or those among `only`.
  void FindDenied(Remarks* remarks, const std::set<std::string>& only = {}) const;
  // Groups with an offset past the end of a partition. Their clients would start over at the
  // source, but not here.
  void FindOffsetsPastEnds(Remarks* remarks) const;

  const SourceSnapshot& source;
  const metadata::Mirror& mirror;
  const metadata::ImageRef image;
  const std::set<std::string>* const rejected_topics = nullptr;  // see ControllerContext
};

}  // namespace catamaran::broker::mirror

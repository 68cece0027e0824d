// Compares a snapshot of the source with this cluster. Pure.
#pragma once

#include "broker/mirror/rules/acls.h"
#include "broker/mirror/service/mirrors.h"
#include "broker/mirror/source/survey.h"

namespace catamaran::broker::mirror {

// Group offsets, and what has to be here before they are stored (N4).
struct OffsetSet {
  // What is missing. Empty: nothing.
  std::string Awaits(const MirrorReport& report, const metadata::MetadataImage& image) const;
  // Whether the source might never get to its ends again.
  bool IsUndoneBy(const OffsetSet& later) const;

  std::map<TopicPartitionId, metadata::SourceEpoch> ends;  // each with its leader's epoch
  std::set<TopicPartitionId> unlisted;  // deleted at the source, or its listing was old
  std::vector<CopiedOffset> offsets;
  int32_t groups = 0;
};

// The selection, and the topics that are mirrored already.
SurveyScope ScopeOf(const metadata::Mirror& mirror, const metadata::MetadataImage& image);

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
  // nullopt, with a remark: some end isn't known, or has no partition here.
  std::optional<OffsetSet> Offsets(Remarks* remarks) const;
  // For the topics that follow, and their groups. `foresees`: also for topics that aren't here yet,
  // and as if there were no ACLs.
  AclPlan Acls(bool foresees = false) const;
  // Records that were written to the source after a promotion, or lost by it.
  void FindStrays(Remarks* remarks) const;

  const SourceSnapshot& source;
  const metadata::Mirror& mirror;
  const metadata::ImageRef image;
};

}  // namespace catamaran::broker::mirror

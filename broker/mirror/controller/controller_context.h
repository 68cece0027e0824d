// What the rounds and the promotions of a mirror share.
#pragma once

#include "broker/mirror/controller/comparison.h"
#include "broker/mirror/schemas/copier.h"

namespace catamaran::broker::mirror {

// What the rounds, promotions, comparisons and returns of one mirror share during one term of this
// broker as the controller: the connections to the source, the copier of schemas, and what the
// rounds have found out. The MirrorController owns it, and destroys it after all of those. Use it
// on the executor of the mirrors.
struct ControllerContext {
  SurveyScope Scope() const { return ScopeOf(mirror, *context.metadata->image()); }
  Comparison Compare(const SourceSnapshot& snapshot) const {
    return {snapshot, mirror, context.metadata->image(), &rejected_topics};
  }
  // The stamp of the group offsets that are read next. A later one is higher, also on a later
  // controller, so a coordinator can refuse old offsets that arrive late.
  int64_t NextStamp() { return (term.value() << 32) + ++surveys; }
  bool Leads() const {
    const raft::Leadership now = context.metadata->leadership();
    return now.leads && now.term == term;
  }
  // Takes the parts of `all` to their coordinators. A failure is among the problems.
  void CopyOffsets(OffsetCopies all, const Lifeline& life, std::function<void(CopiedGroups)> done);

  const ServiceContext& context;
  GroupCoordinators& groups;
  const metadata::Mirror& mirror;
  const raft::Term term;  // in which this broker is the controller
  SourceClient client;
  SchemaCopier schemas;
  int64_t surveys = 0;
  // Written by the rounds.
  std::set<std::string> rejected_topics;       // the metadata refuses to create or extend them
  TimestampMs offsets_read_at = kNoTimestamp;  // of the group offsets that were stored last
  std::set<std::string> stopped_topics;        // for which those offsets haven't waited
  Remarks cautions;  // for a promotion by force: what the last search has found about rights
};

}  // namespace catamaran::broker::mirror

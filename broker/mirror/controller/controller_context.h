// What the rounds and the promotions of a mirror share.
#pragma once

#include "broker/mirror/controller/comparison.h"
#include "broker/mirror/schemas/copier.h"

namespace catamaran::broker::mirror {

struct ControllerContext {
  SurveyScope Scope() const { return ScopeOf(mirror, *context.metadata->image()); }
  Comparison Compare(const SourceSnapshot& snapshot) const {
    return {snapshot, mirror, context.metadata->image()};
  }
  // Rises over all controllers. Take it before the offsets are read.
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
};

}  // namespace catamaran::broker::mirror

// What the controller asks of the source in a return. Each failure becomes an obstacle.
#pragma once

#include "broker/mirror/return/pace.h"
#include "broker/mirror/service/returns.h"
#include "broker/mirror/source/survey.h"

namespace catamaran::broker::mirror {

// The requests of one attempt, which owns this struct and all that it refers to. It runs on that
// attempt's executor, and a cut of `life` ends its calls. The arguments must outlive each call.
// `source` has at least one topic.
struct ReturnRequests {
  // These two change nothing.
  void TryRights(const LocalGroups& groups, TurnEnd done) const;
  void NoteLockouts(const LocalGroups& groups, Remarks* notes, TurnEnd done) const;
  void Commit(const LocalGroups& groups, TurnEnd done) const;

  SourceClient& client;
  const Lifeline& life;
  const Clock& clock;
  const SourceSnapshot& source;
  Remarks& obstacles;

 private:
  using Group = const LocalGroups::value_type*;

  int32_t AnyBroker() const { return source.topics.begin()->second.partitions.front().leader; }
  std::string AllowCommand() const;
  void TryWrites(TurnEnd done) const;
  void CommitGroup(Retries retries, Group group, TurnEnd done) const;
  void CommitAt(int32_t coordinator, Group group, std::function<void(absl::Status)> done) const;
};

}  // namespace catamaran::broker::mirror

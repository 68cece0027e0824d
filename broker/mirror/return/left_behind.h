// Finds the groups that still read a promoted topic at the source.
#pragma once

#include "broker/mirror/controller/controller_context.h"

namespace catamaran::broker::mirror {

// Every 30 s, it compares the source's offsets in the promoted topics with those here. A group that
// is ahead at the source hasn't moved, and would get records twice if it moved now. Queues, and
// topics with writes=off such as returned ones, are left out. It changes nothing, and finds nothing
// while a side doesn't answer.
//
// The mirror's Rounds own it, and report its problem. It runs on their executor, and the destructor
// ends it.
class GroupsLeftBehind {
 public:
  GroupsLeftBehind(ControllerContext* controller, const Lifeline& life);

  const std::vector<std::string>& problems() const { return problems_; }  // at most one

 private:
  void Look();
  void OnSnapshot(const SourceSnapshot& source);
  void End(const std::vector<std::string>& groups);

  ControllerContext& controller_;
  Lifeline life_;
  std::optional<Survey> survey_;
  std::vector<std::string> problems_;
};

}  // namespace catamaran::broker::mirror

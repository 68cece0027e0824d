// Why a clean promotion could lose or repeat something (N3). Pure.
#pragma once

#include "broker/mirror/controller/comparison.h"

namespace catamaran::broker::mirror {

// Adds a sentence to `found` for each reason why `topics` can't be promoted cleanly now. A
// short-lived view, like its Comparison. OfChanges and OfCopies need that OfSource has found
// nothing.
struct Obstacles {
  // Whether the source is at rest, and all its topics are here.
  void OfSource(const PromotionRequest& request) const;
  // Whether it has stayed so since `before`.
  void OfChanges(const SourceSnapshot& before) const;
  // Whether the ACLs have followed. `notes` gets those that are never copied.
  void OfAcls(Remarks* notes) const;
  // Whether the copies end where the source does.
  void OfCopies(const MirrorReport& report) const;

  const Comparison now;  // with a thorough snapshot
  const std::set<std::string>& topics;
  Remarks* const found;

 private:
  void OfTopic(const std::string& name) const;
  void OfHiddenNames(bool is_whole) const;
  void OfFences() const;
  void OfGroups() const;
};

}  // namespace catamaran::broker::mirror

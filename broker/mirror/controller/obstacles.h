// Why a clean promotion could lose or repeat something (N3). Pure.
#pragma once

#include "broker/mirror/controller/comparison.h"

namespace catamaran::broker::mirror {

struct Obstacles {
  // Whether the source is at rest, and all its topics are here.
  void OfSource(const PromotionRequest& request) const;
  // Whether it has stayed so since `before`.
  void OfChanges(const SourceSnapshot& before) const;
  void OfAcls(Remarks* notes) const;
  // Whether the copies end where the source does.
  void OfCopies(const MirrorReport& report) const;

  const Comparison now;  // with a thorough snapshot
  const std::set<std::string>& topics;
  Remarks* const found;

 private:
  void OfTopic(const std::string& name) const;
  void OfFences() const;
  void OfGroups() const;
};

}  // namespace catamaran::broker::mirror

// Names what the source has, and this cluster doesn't get by design or by a person's choice (N8 in
// docs/invariants.md). Pure.
#pragma once

#include "broker/mirror/controller/comparison.h"

namespace catamaran::broker::mirror {

// Adds a sentence to `notes` for each kind of omission. None is an obstacle or a difference. A
// short-lived view, like its Comparison, whose survey had `finds_omissions`.
struct Omissions {
  // Topics, groups and ACLs that aren't copied. True: some of them are selected, or might be.
  bool OfSelection() const;
  // The copies of offsets that the source has deleted. `here` is the coordinators' answer.
  void OfDeletedGroups(const CopiedGroups& here) const;

  // These three are for a promotion. `verify` compares records and settings itself.
  void OfRecords(const MirrorReport& report) const;
  void OfClients() const;
  void OfSettings() const;

  // The part of OfSettings() that is no difference for `verify`.
  void OfOtherEffects() const;

  const Comparison now;
  const std::set<std::string>& topics;  // that follow
  Remarks* const notes;

 private:
  void OfAcls() const;
  void Add(std::string_view start, const std::set<std::string>& names,
           std::string_view end = "") const;
};

}  // namespace catamaran::broker::mirror

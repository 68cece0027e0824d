// Finds what this cluster has for the mirrored topics, and the source doesn't. Pure.
#pragma once

#include "broker/mirror/controller/comparison.h"

namespace catamaran::broker::mirror {

// A mirror removes nothing that it hasn't added. So the offsets of a test run stay, and so does
// what a person has removed from the other cluster during a failover. Clients would notice either
// after a promotion, so those are *conflicts*: differences for `verify`, and obstacles for a
// promotion. What a person has probably added on purpose is only a note.
//
// A short-lived view, like its Comparison, whose snapshot has all topics.
struct OwnState {
  // Returns the groups with a conflict. `here` is the coordinators' answer about `topics`.
  std::set<std::string> OfGroups(const CopiedGroups& here) const;
  // Who can do what: ACLs, open names and, after an adoption, users.
  void OfRights() const;
  // Topics that were prepared for an adoption, and that the source doesn't have.
  void OfTopics() const;

  const Comparison now;
  const std::set<std::string>& topics;  // that follow
  Remarks* const conflicts;             // null: a person has accepted them, so they are notes
  Remarks* const notes;
  const std::string_view accepted_by = "--keep-own";

 private:
  void OfAcls() const;
  void OfOpenNames() const;
  void OfUsers() const;
  bool IsAdopted(const std::string& topic) const;
  void AddConflict(const std::string& fact, std::string_view cure) const;
};

}  // namespace catamaran::broker::mirror

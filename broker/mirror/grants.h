// To whom a source's ACLs give rights on its topics and groups. Pure.
#pragma once

#include <set>
#include <string>

#include "broker/kafka_wire/admin.h"
#include "broker/mirror/selection.h"
#include "metadata/image/security.h"

namespace catamaran::broker::mirror {

// Asks for all ACLs.
kafka::DescribeAclsRequest AllAcls();
// All of an answer, also those that aren't valid here.
metadata::SecurityState::Acls AclsIn(const kafka::DescribeAclsResponse& listing);

// An index of one listing of ACLs, as a value. It finds the names that are open to applications
// only because no ACL covers them, as with allow.everyone.if.no.acl.found. A copy of the ACLs gives
// no right on such a name, and an ACL for the mirror's user closes it to all others.
class Grants {
 public:
  // `own_user` is the mirror's, or empty if its name isn't known.
  Grants(const kafka::DescribeAclsResponse& listing, const std::string& own_user);

  // Whether an ACL allows another principal than the mirror's user to read or write it.
  bool ToApplications(SourceResource resource, const std::string& name) const {
    return Covers(others_, resource, name);
  }
  // Whether an ACL allows the mirror's user anything on it, by that user's name.
  bool ToMirror(SourceResource resource, const std::string& name) const {
    return Covers(own_, resource, name);
  }

 private:
  // The resource, whether the text is a prefix, and the text. "*" is the empty prefix.
  using Patterns = std::set<std::tuple<SourceResource, bool, std::string>>;

  static bool Covers(const Patterns& patterns, SourceResource resource, const std::string& name);

  Patterns others_;
  Patterns own_;
};

}  // namespace catamaran::broker::mirror

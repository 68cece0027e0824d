// Which names are open to everybody with the cluster's setting allow.everyone.if.no.acl.found. The
// brokers decide that (metadata/image/open_names.h). The command line uses the same rule to warn
// and refuse before it changes something. Pure.
#pragma once

#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "client/security.h"

namespace catamaran::cli {

inline constexpr char kOpenNamesSetting[] = "allow.everyone.if.no.acl.found";

// The names that some ACLs cover, as a value.
class CoveredNames {
 public:
  void Add(const client::Acl& acl);
  void AddAll(const auto& acls) {
    for (const client::Acl& acl : acls) Add(acl);
  }

  bool HasTopic(const std::string& name) const;
  // Whether it has each name that `acl` covers, other than those that are never open.
  bool HasAllOf(const client::Acl& acl) const;

 private:
  // The resource, whether the text is a prefix, and the text. "*" is the empty prefix.
  using Pattern = std::tuple<client::AclResource, bool, std::string>;
  static Pattern PatternOf(const client::Acl& acl);

  std::set<Pattern> patterns_;
};

// Names what the removal leaves open. Empty: nothing. `is_known`: the setting is on. Otherwise the
// caller can't read it.
std::string WarningOfLastAcls(const std::vector<client::Acl>& removed, const CoveredNames& left,
                              bool is_known);
// Names what new ACLs close while the setting is on. Empty: nothing.
std::string WarningOfFirstAcls(const std::vector<client::Acl>& added, const CoveredNames& before);

}  // namespace catamaran::cli

#include "client/cli/open_names.h"

#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr size_t kOpenedNamesShown = 10;

bool IsNeverOpen(const client::Acl& acl) {
  if (acl.resource != client::AclResource::kTopic)
    return acl.resource == client::AclResource::kCluster;
  return acl.name.starts_with("__catamaran") ||
         (acl.pattern != client::AclPattern::kPrefixed &&
          (acl.name == "__consumer_offsets" || acl.name == "__transaction_state"));
}

// "topic orders-*"
std::string NamesCoveredBy(const client::Acl& acl) {
  const char* const kind = acl.resource == client::AclResource::kTopic   ? "topic "
                           : acl.resource == client::AclResource::kGroup ? "group "
                                                                         : "transactional id ";
  return Cat(kind, Printable(acl.name), acl.pattern == client::AclPattern::kPrefixed ? "*" : "");
}

// What `acls` cover and `others` don't. Empty: nothing.
std::string NamesOnlyIn(const std::vector<client::Acl>& acls, const CoveredNames& others) {
  std::set<std::string> names;
  for (const client::Acl& acl : acls) {
    if (!others.HasAllOf(acl)) names.insert(NamesCoveredBy(acl));
  }
  std::vector<std::string> shown(names.begin(), names.end());
  if (names.size() > kOpenedNamesShown) {
    shown.resize(kOpenedNamesShown);
    shown.push_back(Cat("and ", names.size() - kOpenedNamesShown, " more"));
  }
  return Join(shown, ", ");
}

}  // namespace

CoveredNames::Pattern CoveredNames::PatternOf(const client::Acl& acl) {
  const bool is_prefix = acl.pattern == client::AclPattern::kPrefixed;
  if (!is_prefix && acl.name == "*") return {acl.resource, true, ""};
  return {acl.resource, is_prefix, acl.name};
}

void CoveredNames::Add(const client::Acl& acl) { patterns_.insert(PatternOf(acl)); }

bool CoveredNames::HasTopic(const std::string& name) const {
  return HasAllOf({.resource = client::AclResource::kTopic,
                   .name = name,
                   .pattern = client::AclPattern::kLiteral});
}

bool CoveredNames::HasAllOf(const client::Acl& acl) const {
  const Pattern pattern = PatternOf(acl);
  if (IsNeverOpen(acl) || patterns_.contains(pattern)) return true;
  const std::string& text = std::get<std::string>(pattern);
  for (size_t size = 0; size <= text.size(); ++size) {
    if (patterns_.contains({acl.resource, true, text.substr(0, size)})) return true;
  }
  return false;
}

std::string WarningOfLastAcls(const std::vector<client::Acl>& removed, const CoveredNames& left,
                              bool is_known) {
  const std::string opened = NamesOnlyIn(removed, left);
  if (opened.empty()) return "";
  return Cat("This removes the last ACL on ", opened, ". ", is_known ? "Since " : "If ",
             kOpenNamesSetting,
             " is on, everybody can then use and delete what no ACL covers. To keep a name closed, "
             "add another ACL on it.");
}

std::string WarningOfFirstAcls(const std::vector<client::Acl>& added, const CoveredNames& before) {
  const std::string closed = NamesOnlyIn(added, before);
  if (closed.empty()) return "";
  return Cat("This is the first ACL on ", closed, ", which ", kOpenNamesSetting,
             " has opened to everybody so far. From now on, each of its users needs an ACL that "
             "allows it.");
}

}  // namespace catamaran::cli

#include "metadata/image/open_names.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/commands.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/security_rules.h"

namespace catamaran::metadata {
namespace {

bool HasLiteralAcl(const SecurityState::Acls& acls, AclResource resource, std::string_view name) {
  if (name.size() > kSecurityNameBytesMax) return false;
  const auto first = acls.lower_bound({resource, AclPattern::kLiteral, std::string(name)});
  return first != acls.end() && first->resource == resource &&
         first->pattern == AclPattern::kLiteral && first->name == name;
}

// The longest prefix of `rest` sorts right before it, unless an ACL that shares only a shorter part
// is in between. Then the search continues with that part.
bool HasAclOnPrefixOf(const SecurityState::Acls& acls, AclResource resource,
                      std::string_view name) {
  for (std::string_view rest = name.substr(0, kSecurityNameBytesMax);;) {
    const auto after =
        acls.lower_bound({resource, AclPattern::kPrefixed, std::string(rest) + '\0'});
    if (after == acls.begin()) return false;
    const Acl& before = *std::prev(after);
    if (before.resource != resource || before.pattern != AclPattern::kPrefixed) return false;
    if (rest.starts_with(before.name)) return true;
    const auto differs =
        std::mismatch(rest.begin(), rest.end(), before.name.begin(), before.name.end()).first;
    rest = rest.substr(0, static_cast<size_t>(differs - rest.begin()));
  }
}

bool IsNameOfInternalTopic(std::string_view name) {
  return !ValidateTopicName(name, /*internal=*/false).ok() &&
         ValidateTopicName(name, /*internal=*/true).ok();
}

}  // namespace

bool HasOpenNames(const MetadataImage& image) {
  return DynamicValue(image.configs(), kNoBroker, kOpenNamesName) == "true";
}

bool IsOpenTopic(const MetadataImage& image, std::string_view name) {
  return HasOpenNames(image) && IsOpenName(*image.security()->acls, AclResource::kTopic, name);
}

bool IsOpenName(const SecurityState::Acls& acls, AclResource resource, std::string_view name) {
  if (name == kWildcard || (resource == AclResource::kTopic && IsNameOfInternalTopic(name)))
    return false;
  return !HasLiteralAcl(acls, resource, name) && IsOpenPrefix(acls, resource, name);
}

bool IsOpenPrefix(const SecurityState::Acls& acls, AclResource resource, std::string_view prefix) {
  return resource != AclResource::kCluster && !HasLiteralAcl(acls, resource, kWildcard) &&
         !HasAclOnPrefixOf(acls, resource, prefix);
}

bool LeavesOpen(const Acl& removed, const SecurityState::Acls& left) {
  if (removed.pattern == AclPattern::kPrefixed)
    return IsOpenPrefix(left, removed.resource, removed.name);
  return removed.name == kWildcard ? IsOpenPrefix(left, removed.resource, "")
                                   : IsOpenName(left, removed.resource, removed.name);
}

Acl PlaceholderOf(const Acl& acl) {
  return {.resource = acl.resource,
          .pattern = acl.pattern,
          .name = acl.name,
          .principal = std::string(kEverybody),
          .host = std::string(kWildcard),
          .operation = AclOperation::kClusterAction,
          .effect = AclEffect::kDeny};
}

absl::Status OpenTopicError(std::string_view name, std::string_view why) {
  const std::string shown = Shown(name.substr(0, kTopicNameBytesMax));
  return MakeError(Reason::kInvalidArgument,
                   Cat("No ACL covers topic '", shown, "', so everybody could read it (",
                       kOpenNamesName, "). ", why, " First add an ACL on '", shown,
                       "' with 'catamaran acl allow'. It can allow everybody."),
                   {{"topic", shown}});
}

}  // namespace catamaran::metadata

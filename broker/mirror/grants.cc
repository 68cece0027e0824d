#include "broker/mirror/grants.h"

namespace catamaran::broker::mirror {

kafka::DescribeAclsRequest AllAcls() {
  return {.resource_type_filter = static_cast<int8_t>(metadata::AclResource::kAny),
          .pattern_type_filter = static_cast<int8_t>(metadata::AclPattern::kAny),
          .operation = static_cast<int8_t>(metadata::AclOperation::kAny),
          .permission_type = static_cast<int8_t>(metadata::AclEffect::kAny)};
}

metadata::SecurityState::Acls AclsIn(const kafka::DescribeAclsResponse& listing) {
  metadata::SecurityState::Acls all;
  for (const auto& resource : listing.resources) {
    for (const auto& acl : resource.acls)
      all.insert({metadata::AclResource(resource.resource_type),
                  metadata::AclPattern(resource.pattern_type),
                  resource.resource_name.substr(0, 2 * kSelectedNameBytesMax), acl.principal,
                  acl.host, metadata::AclOperation(acl.operation),
                  metadata::AclEffect(acl.permission_type)});
  }
  return all;
}

Grants::Grants(const kafka::DescribeAclsResponse& listing, const std::string& own_user) {
  using enum metadata::AclOperation;
  for (const auto& covered : listing.resources) {
    const auto resource = static_cast<SourceResource>(covered.resource_type);
    const bool is_prefix =
        static_cast<metadata::AclPattern>(covered.pattern_type) == metadata::AclPattern::kPrefixed;
    const bool is_all = !is_prefix && covered.resource_name == "*";
    const Patterns::value_type pattern(resource, is_prefix || is_all,
                                       is_all ? "" : covered.resource_name);
    for (const auto& acl : covered.acls) {
      if (static_cast<metadata::AclEffect>(acl.permission_type) != metadata::AclEffect::kAllow)
        continue;
      const auto operation = static_cast<metadata::AclOperation>(acl.operation);
      if (acl.principal == "User:" + own_user) {
        own_.insert(pattern);
      } else if (operation == kAll || operation == kRead || operation == kWrite) {
        others_.insert(pattern);
      }
    }
  }
}

bool Grants::Covers(const Patterns& patterns, SourceResource resource, const std::string& name) {
  if (patterns.contains({resource, false, name})) return true;
  // The longest prefix of `rest` sorts right before it, unless an entry that shares only a shorter
  // part is in between. Then the search continues with that part.
  for (std::string rest = name;;) {
    const auto after = patterns.upper_bound({resource, true, rest});
    if (after == patterns.begin()) return false;
    const auto& [kind, is_prefix, text] = *std::prev(after);
    if (kind != resource || !is_prefix) return false;
    if (rest.starts_with(text)) return true;
    rest.erase(std::mismatch(rest.begin(), rest.end(), text.begin(), text.end()).first, rest.end());
  }
}

}  // namespace catamaran::broker::mirror

#include "client/cli/acl_check.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "client/cli/text.h"

namespace catamaran::cli {

bool HasOnlyTopicCharacters(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-';
  });
}

std::string WhyAclCantMatch(const client::Acl& acl) {
  const std::string who = acl.principal.substr(acl.principal.find(':') + 1);
  if (absl::StartsWithIgnoreCase(who, "user:") || absl::StartsWithIgnoreCase(who, "group:")) {
    return "Write a principal as User:NAME or Group:NAME, with the capital and with one such word.";
  }
  if (who.starts_with(' ') || who.ends_with(' ')) {
    return "The principal's name begins or ends with a space. Write it as in User:ada.";
  }
  if (EndsInStar(who)) return "A principal can't be a prefix. Use a group of users instead.";
  const std::string name = Cat("\"", PrintableCut(acl.name, 255), "\"");
  const bool is_prefix = acl.pattern == client::AclPattern::kPrefixed;
  if (is_prefix && acl.name == "*") {
    return "As a prefix, * is only a character. For every name, use the literal name *.";
  }
  if (EndsInStar(acl.name)) {
    return Cat("In the ", is_prefix ? "prefix " : "literal name ", name,
               ", the * is only a character. Use the prefix \"",
               PrintableCut(acl.name.substr(0, acl.name.size() - 1), 255), "\".");
  }
  if (acl.resource == client::AclResource::kTopic && acl.name != "*" &&
      !HasOnlyTopicCharacters(acl.name)) {
    return Cat("No topic can have the name ", name,
               ". Name each topic by itself. A * can only be at the end.");
  }
  return "";
}

}  // namespace catamaran::cli

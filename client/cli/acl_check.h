// Finds ACLs that don't mean what they seem to. One check serves flags, cluster files, lists and
// the doctor, since a denial that can't match looks like a protection. Pure.
#pragma once

#include <string>
#include <string_view>

#include "client/security.h"

namespace catamaran::cli {

// Whether the name is written like a prefix, as "orders-*" is. "*" alone means every name.
inline bool EndsInStar(std::string_view name) { return name.size() > 1 && name.ends_with('*'); }

// Whether the text has only characters that a topic's name can have.
bool HasOnlyTopicCharacters(std::string_view text);

// Sentences for a person. Empty: the ACL can match. A user, a group or a transactional id could
// have a * at the end of its name, but such a name in an ACL counts as a mistake.
std::string WhyAclCantMatch(const client::Acl& acl);

}  // namespace catamaran::cli

// A source leaves out of its listings what the user can't describe, and only says so when it's
// asked for that very name. An ACL that denies hides a name. With allow.everyone.if.no.acl.found,
// so does an ACL for another user. So the source's ACLs tell which names to ask for. Pure.
#pragma once

#include <map>
#include <optional>

#include "broker/mirror/selection.h"
#include "metadata/image/security.h"

namespace catamaran::broker::mirror {

// A name that an ACL covers and a pattern of `choice` selects. For a prefix, it's an invented one.
std::optional<std::string> SelectedNameUnder(const std::string& acl_name, bool is_prefix,
                                             const NameChoice& choice);

// The names to ask for: one for each pattern, and one for each ACL within a pattern. Each has the
// text that it stands for: itself, the pattern, or the prefix with a *.
std::map<std::string, std::string> NamesThatMightBeHidden(
    SourceResource resource, const NameChoice& choice, const metadata::SecurityState::Acls& acls);

}  // namespace catamaran::broker::mirror

// The cluster's setting allow.everyone.if.no.acl.found. While it's on, a name is *open* unless an
// ACL covers it, and everybody can do everything with an open name. As in Kafka, any ACL covers:
// its principal, host, operation and effect don't matter. All other names are *guarded*.
//
// The rules are A5 to A7 in broker/security/README.md. Thread-safe (pure).
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

inline constexpr char kOpenNamesName[] = "allow.everyone.if.no.acl.found";

// Whether the setting is on.
bool HasOpenNames(const MetadataImage& image);
// False while the setting is off.
bool IsOpenTopic(const MetadataImage& image, std::string_view name);

// The next three say what holds while the setting is on. Each takes a few lookups.

// The cluster, internal topics and "*", which asks about all names, are never open.
bool IsOpenName(const SecurityState::Acls& acls, AclResource resource, std::string_view name);
// Whether names that begin with `prefix` are open, other than those that have ACLs of their own.
bool IsOpenPrefix(const SecurityState::Acls& acls, AclResource resource, std::string_view prefix);
// Whether a name that `removed` has covered is open with the ACLs that are `left`.
bool LeavesOpen(const Acl& removed, const SecurityState::Acls& left);

// An ACL that guards the names which `acl` covers, and changes nobody's rights otherwise: it denies
// an operation that no call needs.
Acl PlaceholderOf(const Acl& acl);

// kInvalidArgument, for records that must not get to the open topic `name`. `why`: a sentence about
// where they come from.
absl::Status OpenTopicError(std::string_view name, std::string_view why);

}  // namespace catamaran::metadata

// Rights on subjects, which have no ACLs of their own. TOPIC-key and TOPIC-value have the rights of
// their topic. Any other subject has those of a topic with its name, and those of the cluster.
#pragma once

#include <string_view>

#include "broker/service/authorizer.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// `operation`: kDescribe, kWrite or kAlter. The empty subject is the registry itself.
absl::Status AuthorizeSubject(const Authorizer& authorizer, const metadata::MetadataImage& image,
                              const Caller& caller, Operation operation, std::string_view subject);
// For lists: a denial isn't counted or audited.
bool MayReadSubject(const Authorizer& authorizer, const metadata::MetadataImage& image,
                    const Caller& caller, std::string_view subject);

// Whether the caller can read a subject that has this schema, or a schema that depends on it.
// Without the latter, no consumer could decode a record whose schema has references.
bool MayReadSchema(const Authorizer& authorizer, const metadata::MetadataImage& image,
                   const Caller& caller, int32_t id);

}  // namespace catamaran::broker

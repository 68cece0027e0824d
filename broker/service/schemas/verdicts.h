// Whether a schema is compatible with a subject. This can take long, so don't call it on a shard.
// It checks no rights on the subject.
#pragma once

#include <vector>

#include "broker/service/schemas/schema_cache.h"
#include "broker/service/service_context.h"
#include "metadata/image/schemas.h"

namespace catamaran::broker {

struct SchemaVerdict {
  metadata::Compatibility rule = metadata::Compatibility::kUnset;
  int32_t version = 0;                            // the newest incompatible version. 0: none
  std::vector<schema::Incompatibility> backward;  // why the new schema can't read that version
  std::vector<schema::Incompatibility> forward;
};

// kInvalidSchema if the subject's topic would refuse every record, since it can't validate it.
absl::Status CheckForStrictTopic(const ServiceContext& context, const Caller& caller,
                                 std::string_view subject, const schema::Schema& fresh);
// Compares `fresh` with `version`, or for 0 with the versions that `rule` names. kUnset means the
// subject's rule.
absl::StatusOr<SchemaVerdict> JudgeSchema(const ServiceContext& context,
                                          const metadata::SchemaState& state,
                                          const std::string& subject, const schema::Schema& fresh,
                                          int32_t version = 0, metadata::Compatibility rule = {});
// OK or kIncompatibleSchema.
absl::Status ErrorOfVerdict(const std::string& subject, const SchemaVerdict& verdict);

}  // namespace catamaran::broker

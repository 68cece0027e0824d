// From a schema as somebody has sent it to the command that registers it. This can take long, so no
// shard calls it. It asks for no rights.
#pragma once

#include <vector>

#include "broker/service/schemas/schema_cache.h"
#include "broker/service/service_context.h"
#include "metadata/image/schemas.h"

namespace catamaran::broker {

// A command without the ids of its references, its fingerprints and its basis.
using SchemaDraft = metadata::RegisterSchemaCommand;

// Adds these, and prints the text unless it's imported. kInvalidSchema.
absl::StatusOr<ParsedSchema> CompleteDraft(const metadata::SchemaState& state, bool with_deleted,
                                           SchemaDraft* draft);

struct SchemaVerdict {
  metadata::Compatibility rule = metadata::Compatibility::kUnset;
  int32_t version = 0;                            // the newest that doesn't fit. 0: all do
  std::vector<schema::Incompatibility> backward;  // why the new schema can't read it
  std::vector<schema::Incompatibility> forward;
};

// Compares with `version`, or for 0 with those that the rule names. kUnset: the subject's rule.
absl::StatusOr<SchemaVerdict> JudgeSchema(const ServiceContext& context,
                                          const metadata::SchemaState& state,
                                          const std::string& subject, const schema::Schema& fresh,
                                          int32_t version = 0, metadata::Compatibility rule = {});
// OK or kIncompatibleSchema.
absl::Status ErrorOfVerdict(const std::string& subject, const SchemaVerdict& verdict);

}  // namespace catamaran::broker

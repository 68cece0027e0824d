// Stored schemas, parsed. An id keeps its meaning. Its text can be replaced once, by a longer one
// (RegisterSchemaCommand::replaces_text).
#pragma once

#include <map>
#include <memory>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "metadata/image/schemas.h"
#include "schema/schema.h"

namespace catamaran::broker {

using ParsedSchema = std::shared_ptr<const schema::Schema>;

// Returns the schema's text with the texts of all schemas that it refers to. If one name stands for
// several, the nearest wins. Stops collecting at the limits of schema::Parse.
schema::Source SourceOf(const metadata::SchemaState& state, const metadata::StoredSchema& stored);

// Thread-safe.
class SchemaCache {
 public:
  // Parsing can take tens of milliseconds, so no shard calls this.
  absl::StatusOr<ParsedSchema> Get(const metadata::SchemaState& state,
                                   const metadata::StoredSchema& stored);
  ParsedSchema Peek(int32_t id);  // null unless it was used lately

 private:
  struct Entry {
    absl::StatusOr<ParsedSchema> parsed;
    size_t weight = 0;
    size_t text_bytes = 0;
  };
  void Keep(int32_t id, const Entry& entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  Mutex mu_;
  // When `recent_` is full, it replaces `older_`.
  std::map<int32_t, Entry> recent_ ABSL_GUARDED_BY(mu_);
  std::map<int32_t, Entry> older_ ABSL_GUARDED_BY(mu_);
  size_t recent_weight_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace catamaran::broker

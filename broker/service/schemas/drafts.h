// Turns a client's schema into the command that registers it. These functions can take long, so
// don't call them on a shard. They check no rights.
#pragma once

#include "broker/service/schemas/schema_cache.h"
#include "broker/service/service_context.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// A command without the ids of its references, its fingerprints and its basis.
using SchemaDraft = metadata::RegisterSchemaCommand;

struct ParsedDraft {
  ParsedSchema schema;  // as it was sent
  // Why it can't become a version, although a subject might have it. kInvalidSchema.
  absl::Status as_new;
  // Its sender leaves the entries of Protobuf's maps out of message indexes, as Java does when it
  // normalizes.
  bool skips_map_entries = false;
};

// Fills in what the draft lacks, and reformats its text unless it's imported. Error:
// kInvalidSchema.
absl::StatusOr<ParsedDraft> CompleteDraft(const metadata::MetadataImage& image, bool with_deleted,
                                          SchemaDraft* draft);

struct Search {
  bool with_deleted = false;
  // A look-up can't add the sender's spelling of Protobuf's maps, so it can take another one.
  bool takes_other_map_entries = false;
};

// The newest version that is the completed draft. Else the newest that only adds metadata or rules,
// or that refers to the Avro types which the draft defines. Null: there is none.
const metadata::SubjectVersion* FindDraft(const ServiceContext& context,
                                          const metadata::SchemaState& state,
                                          const SchemaDraft& draft, const ParsedDraft& parsed,
                                          Search search);

}  // namespace catamaran::broker

// What an import must do so that this registry has all that the source has. Pure.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "client/cli/registry/source_reader.h"

namespace catamaran::cli {

// A version of the source, and its state here.
struct ImportStep {
  enum class Here : uint8_t { kMissing, kLive, kDeleted };
  client::VersionedSchema source;
  Here here = Here::kMissing;

  bool is_done() const {
    return here == Here::kDeleted || (here == Here::kLive && !source.version.deleted);
  }
};

// Each step comes after those that it refers to. Adds to `left_out` the versions that can't be
// copied. kSchemaConflict: an id or a version is taken by another schema.
absl::StatusOr<std::vector<ImportStep>> PlanImport(std::vector<client::VersionedSchema> source,
                                                   const std::vector<client::VersionedSchema>& here,
                                                   std::vector<LeftOut>* left_out);

// The versions that are deleted only in the source, referrers first. One that a missing or a live
// version refers to stays.
std::vector<client::SchemaVersion> PlanDeletions(const std::vector<ImportStep>& steps);

// What the source sets wins, and the mode IMPORT ends.
client::SchemaSettings SettingsAfterImport(client::SchemaSettings here,
                                           const client::SchemaSettings& source);

}  // namespace catamaran::cli

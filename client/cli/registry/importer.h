// Writes what another registry has into this one. Only the subjects that change are in the mode
// IMPORT, so the others stay in use. A repetition does only what is left. One thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/cli/console.h"
#include "client/cli/registry/import_plan.h"

namespace catamaran::cli {

class Importer {
 public:
  Importer(client::SchemaRegistry* registry, Console* console, bool dry_run)
      : registry_(registry), console_(console), dry_run_(dry_run) {}

  // Changes nothing. kSchemaConflict.
  absl::Status Plan(SourceContent source);
  // First reserves the source's ids. Stops early at Ctrl-C. Ends the mode IMPORT, also after a
  // failure.
  absl::Status Run();

  Report MakeReport() const;
  const std::vector<LeftOut>& left_out() const { return left_out_; }
  bool has_copied() const { return copied_ > 0; }

 private:
  enum class Ids : uint8_t { kNone, kFree, kReserved };  // those up to last_id_

  absl::Status ReserveIds();
  absl::Status BeginImportMode();
  absl::Status CopyVersions();
  absl::Status Copy(const client::VersionedSchema& source);
  absl::Status Rehearse(const client::Schema& schema) const;
  absl::Status DeleteVersions();
  absl::Status EndImportMode();
  absl::Status Alter(const std::string& subject, const client::SchemaSettingsChange& change);

  client::SchemaRegistry* const registry_;
  Console* const console_;
  const bool dry_run_;
  std::vector<ImportStep> steps_;
  std::map<std::pair<std::string, int32_t>, size_t> step_of_;  // by subject and version
  std::vector<LeftOut> left_out_;
  std::map<std::string, client::SchemaSettings> changed_subjects_;  // with their final settings
  std::optional<client::SchemaSettings> changed_registry_;
  std::vector<std::string> importing_;  // subjects that might be in the mode IMPORT
  Ids ids_ = Ids::kNone;
  int32_t last_id_ = 0;  // of the source
  int64_t subjects_ = 0;
  int64_t present_ = 0;
  int64_t copied_ = 0;
  int64_t deleted_ = 0;
};

}  // namespace catamaran::cli

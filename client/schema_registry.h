// SchemaRegistry reads and changes the cluster's schemas. Each method is a blocking call to any
// broker. schema_service.proto in proto/catamaran/v1 explains the values and the permissions.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "client/admin.h"

namespace catamaran::client {

inline constexpr int32_t kLatestVersion = -1;

// These three have the numbers of the API.
enum class SchemaFormat : uint8_t { kAvro = 1, kProtobuf, kJson };
enum class SchemaCompatibility : uint8_t {
  kUnset,
  kNone,
  kBackward,
  kBackwardTransitive,
  kForward,
  kForwardTransitive,
  kFull,
  kFullTransitive,
};
enum class SchemaMode : uint8_t { kUnset, kReadWrite, kReadOnly, kReadOnlyOverride, kImport };

struct SchemaReference {
  std::string name;  // as the text names it
  std::string subject;
  int32_t version = kLatestVersion;

  bool operator==(const SchemaReference&) const = default;
};

struct Schema {
  int32_t id = 0;    // a request sets it only in the mode kImport
  std::string guid;  // likewise
  SchemaFormat format = SchemaFormat::kAvro;
  std::string text;
  std::vector<SchemaReference> references;
  std::string metadata_json;
  std::string rule_set_json;
};

struct SchemaVersion {
  std::string subject;
  int32_t version = 0;
  int32_t id = 0;
  bool deleted = false;  // but not permanently
};

struct VersionedSchema {
  SchemaVersion version;
  Schema schema;
};

// What a subject doesn't set comes from the registry.
struct SchemaSettings {
  SchemaCompatibility compatibility = SchemaCompatibility::kUnset;
  SchemaMode mode = SchemaMode::kUnset;
  std::optional<bool> normalize;
  std::optional<bool> lenient;
  std::optional<bool> validate_new = {};
  int32_t last_reserved_id = 0;  // only of the registry

  bool operator==(const SchemaSettings&) const = default;
};

struct SchemaSettingsDescription {
  SchemaSettings own;
  SchemaSettings effective;  // every field is set
};

struct SchemaSettingsChange {
  SchemaSettings set;                // a field that isn't set stays as it is
  bool reset_compatibility = false;  // first removes all but the mode and the reserved ids
  bool reset_mode = false;           // first removes the mode
  bool force = false;                // allows kImport although there are versions
};

struct SubjectSummary {
  SchemaVersion latest;
  SchemaFormat format = SchemaFormat::kAvro;
  int32_t version_count = 0;  // without deleted ones
  SchemaCompatibility compatibility = SchemaCompatibility::kUnset;
};

struct SubjectDescription {
  std::vector<SchemaVersion> versions;  // oldest first
  SchemaSettings settings;              // in effect
};

// The first of `guid`, `id` and `subject` that is set chooses the schema.
struct SchemaQuery {
  std::string guid;
  int32_t id = 0;
  std::string subject;
  int32_t version = kLatestVersion;
  bool include_deleted = false;
  bool with_dependencies = false;
  bool with_uses = false;
};

struct SchemaDescription {
  Schema schema;
  std::optional<SchemaVersion> version;  // for an id or a GUID: only if the subject has it
  // The name and the text of all that it refers to. Each comes after those that it refers to.
  std::vector<std::pair<std::string, std::string>> dependencies;
  std::vector<SchemaVersion> uses = {};  // that the caller can read; at most 10,000
};

struct SchemaIncompatibility {
  int32_t version = 0;    // that the schema was compared with
  bool backward = false;  // the new schema can't read that version's data; false: the other way
  std::string path;
  std::string rule;
  std::string problem;
  std::string advice;
};

struct SchemaVerdict {
  std::vector<SchemaIncompatibility> incompatibilities;             // empty: it's compatible
  SchemaCompatibility compatibility = SchemaCompatibility::kUnset;  // the rule that was applied
};

struct Registration {
  VersionedSchema stored;
  bool created = false;  // false: the subject had it before
};

// Thread-safe. Calls are retried like those of Admin, and have its errors. Also kUnknownSchema.
class SchemaRegistry {
 public:
  static absl::StatusOr<std::unique_ptr<SchemaRegistry>> Create(const ClientOptions& options);

  // Sorted by name.
  absl::StatusOr<std::vector<SubjectSummary>> ListSubjects(const std::string& prefix = "",
                                                           bool include_deleted = false);
  absl::StatusOr<SubjectDescription> DescribeSubject(const std::string& subject,
                                                     bool include_deleted = false);
  // All versions, sorted by subject and version.
  absl::StatusOr<std::vector<VersionedSchema>> ListSchemas(bool include_deleted = false);
  absl::StatusOr<SchemaDescription> GetSchema(const SchemaQuery& query);
  // `version` 0: compares with the versions that the rule names. kUnset: the subject's rule.
  // kInvalidSchema.
  absl::StatusOr<SchemaVerdict> CheckSchema(
      const std::string& subject, const Schema& schema, int32_t version = 0,
      SchemaCompatibility compatibility = SchemaCompatibility::kUnset);
  // Adds a version, unless the subject has the schema. `version` 0: the next. kInvalidSchema,
  // kIncompatibleSchema, kSchemaConflict.
  absl::StatusOr<Registration> RegisterSchema(const std::string& subject, const Schema& schema,
                                              bool normalize = false, int32_t version = 0);
  // Returns the deleted versions. `version` 0: all. kSchemaConflict.
  absl::StatusOr<std::vector<int32_t>> DeleteSchemas(const std::string& subject, int32_t version,
                                                     bool permanent = false);
  // An empty `subject` means the registry.
  absl::StatusOr<SchemaSettingsDescription> DescribeSettings(const std::string& subject);
  absl::StatusOr<SchemaSettingsDescription> AlterSettings(const std::string& subject,
                                                          const SchemaSettingsChange& change);

 private:
  explicit SchemaRegistry(std::unique_ptr<Admin> admin) : admin_(std::move(admin)) {}

  const std::unique_ptr<Admin> admin_;  // for its connections and retries
};

}  // namespace catamaran::client

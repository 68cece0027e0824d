// Questions about the schema registry, and its errors, for the controller and the brokers. Pure.
// Pointers lead into the state.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "metadata/image/schemas.h"

namespace catamaran::metadata {

// Confluent's numbers, which its clients know. The first three digits are an HTTP status.
enum class SchemaCode : int32_t {
  kNoSubject = 40401,
  kNoVersion = 40402,
  kNoSchema = 40403,
  kSubjectDeleted = 40404,
  kSubjectNotDeleted = 40405,
  kVersionDeleted = 40406,
  kVersionNotDeleted = 40407,
  kNoCompatibility = 40408,
  kNoMode = 40409,
  kIncompatible = 40901,
  kBadSchema = 42201,
  kBadVersion = 42202,
  kBadCompatibility = 42203,
  kBadMode = 42204,
  kNotPermitted = 42205,
  kReferenced = 42206,
  kOtherId = 42207,
  kBadSubject = 42208,
  kTooLarge = 42209,
};
inline constexpr char kSchemaCodeKey[] = "error_code";
// With the reason that fits the code, and the code as metadata.
absl::Status SchemaError(SchemaCode code, std::string_view message);

// "subject 'cars-value'", or "the registry" for the empty name.
std::string SubjectInWords(std::string_view subject);
inline constexpr const char* kCompatibilityNames[] = {
    "",     "NONE",           "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE",
    "FULL", "FULL_TRANSITIVE"};
inline constexpr const char* kSchemaModeNames[] = {"", "READWRITE", "READONLY", "READONLY_OVERRIDE",
                                                   "IMPORT"};

// These check the form of what comes from outside.
absl::Status CheckSubject(std::string_view subject);
absl::Status CheckSchemaSettings(const SchemaSettings& settings);
absl::Status CheckSchemaSizes(const StoredSchema& schema);  // also the names in its references
absl::Status CheckStoredSchema(const StoredSchema& schema);

using VersionList = std::vector<const SubjectVersion*>;
// Oldest first.
VersionList VersionsOf(const SchemaState& state, std::string_view subject, bool with_deleted);
// The same, but an error instead of none.
absl::StatusOr<VersionList> FindVersions(const SchemaState& state, std::string_view subject,
                                         bool with_deleted);
// `version` can be kLatestVersion.
absl::StatusOr<const SubjectVersion*> FindVersion(const SchemaState& state,
                                                  std::string_view subject, int32_t version,
                                                  bool with_deleted);
// Null also for a schema that was removed.
SchemaRef SchemaWithId(const SchemaState& state, int32_t id);
SchemaRef SchemaWithGuid(const SchemaState& state, std::string_view guid);
// The one with the lowest id, also if it was removed. Null: there is none.
SchemaRef SchemaWithFingerprint(const SchemaState& state, std::string_view fingerprint);
// The versions that have a schema, also deleted ones.
VersionList UsesOf(const SchemaState& state, int32_t id);
bool SubjectHasId(const SchemaState& state, std::string_view subject, int32_t id);
// The ids of the schemas that refer to a version.
std::vector<int32_t> ReferrersOf(const SchemaState& state, const SubjectVersion& version);

// The highest id that was given out or reserved.
int32_t LastSchemaId(const SchemaState& state);

SchemaSettings OwnSettings(const SchemaState& state, std::string_view subject);
// Every field is set, and `last_reserved_id` only for the registry.
SchemaSettings EffectiveSettings(const SchemaState& state, std::string_view subject);

// The newest version that is what `command` asks for. Null: there is none.
const SubjectVersion* FindRegistered(const SchemaState& state, const RegisterSchemaCommand& command,
                                     bool with_deleted);
// Whether the mode allows this registration.
absl::Status CheckSchemaMode(const SchemaState& state, const RegisterSchemaCommand& command);
absl::Status CheckSubjectWritable(const SchemaState& state, std::string_view subject);
// A hash of all that the compatibility of a new version depends on.
uint64_t BasisOf(const SchemaState& state, std::string_view subject);

}  // namespace catamaran::metadata

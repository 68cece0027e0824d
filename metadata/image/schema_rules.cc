#include "metadata/image/schema_rules.h"

#include <algorithm>

#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "metadata/image/hash.h"
#include "metadata/image/image.h"
#include "schema/schema.h"
#include "schema/wire.h"

namespace catamaran::metadata {
namespace {

Reason ReasonOfSchemaCode(SchemaCode code) {
  using enum SchemaCode;
  if (code == kSubjectNotDeleted || code == kVersionNotDeleted || code == kNotPermitted ||
      code == kReferenced || code == kOtherId) {
    return Reason::kSchemaConflict;
  }
  if (code < kIncompatible) return Reason::kUnknownSchema;
  if (code == kIncompatible) return Reason::kIncompatibleSchema;
  return code == kBadSchema || code == kTooLarge ? Reason::kInvalidSchema
                                                 : Reason::kInvalidArgument;
}

bool IsPlainName(std::string_view name, size_t bytes_max) {
  const auto is_control = [](char c) { return static_cast<uint8_t>(c) < ' ' || c == 127; };
  return !name.empty() && name.size() <= bytes_max && IsUtf8(name) &&
         std::none_of(name.begin(), name.end(), is_control);
}

SchemaRef UnlessRemoved(SchemaRef schema) {
  return schema != nullptr && !schema->text.empty() ? schema : nullptr;
}

}  // namespace

absl::Status SchemaError(SchemaCode code, std::string_view message) {
  return MakeError(ReasonOfSchemaCode(code), message,
                   {{kSchemaCodeKey, Cat(static_cast<int32_t>(code))}});
}

std::string SubjectInWords(std::string_view subject) {
  if (subject.empty()) return "the registry";
  const bool is_plain = IsPlainName(subject, kSubjectBytesMax);
  return Cat("subject '", is_plain ? std::string(subject) : Shown(subject.substr(0, 100)), "'");
}

absl::Status CheckSubject(std::string_view subject) {
  if (!IsPlainName(subject, kSubjectBytesMax)) {
    return SchemaError(SchemaCode::kBadSubject,
                       Cat("A subject's name needs 1 to ", kSubjectBytesMax,
                           " bytes of UTF-8, without control characters."));
  }
  if (!subject.starts_with(":.")) return absl::OkStatus();
  return SchemaError(SchemaCode::kBadSubject,
                     Cat("The name of ", SubjectInWords(subject),
                         " starts with a context. This registry has only the default context."));
}

absl::Status CheckSchemaSettings(const SchemaSettings& settings) {
  if (settings.compatibility > Compatibility::kFullTransitive) {
    return SchemaError(SchemaCode::kBadCompatibility,
                       "The compatibility must be NONE, BACKWARD, FORWARD or FULL, or one of the "
                       "last three with _TRANSITIVE.");
  }
  if (settings.mode > SchemaMode::kImport) {
    return SchemaError(SchemaCode::kBadMode,
                       "The mode must be READWRITE, READONLY, READONLY_OVERRIDE or IMPORT.");
  }
  if (settings.last_reserved_id < 0 ||
      (settings.last_reserved_id > 0 && !settings.subject.empty())) {
    return MakeError(Reason::kInvalidArgument,
                     "Ids belong to all subjects. Reserve them in the registry's own settings, "
                     "with a number from 1.");
  }
  return settings.subject.empty() ? absl::OkStatus() : CheckSubject(settings.subject);
}

absl::Status CheckSchemaSizes(const StoredSchema& stored) {
  if (stored.text.size() > schema::kTextBytesMax ||
      stored.metadata.size() + stored.rule_set.size() > kSchemaExtrasBytesMax ||
      stored.references.size() > schema::kReferencesMax) {
    return SchemaError(
        SchemaCode::kTooLarge,
        Cat("A schema can have ", schema::kTextBytesMax, " bytes of text, ", schema::kReferencesMax,
            " references, and ", kSchemaExtrasBytesMax,
            " bytes of metadata and rules. Move some types into schemas that it refers to."));
  }
  for (const SchemaReference& reference : stored.references) {
    CATAMARAN_RETURN_IF_ERROR(CheckSubject(reference.subject));
    if (IsPlainName(reference.name, kReferenceNameBytesMax)) continue;
    return SchemaError(SchemaCode::kBadSchema,
                       Cat("A reference's name needs 1 to ", kReferenceNameBytesMax,
                           " bytes of UTF-8, without control characters."));
  }
  return absl::OkStatus();
}

absl::Status CheckStoredSchema(const StoredSchema& stored) {
  CATAMARAN_RETURN_IF_ERROR(CheckSchemaSizes(stored));
  const bool is_sound = stored.id >= 0 && stored.guid.size() == schema::kGuidBytes &&
                        stored.fingerprint.size() == kSchemaFingerprintBytes &&
                        stored.normalized_fingerprint.size() == kSchemaFingerprintBytes &&
                        stored.format >= schema::Format::kAvro &&
                        stored.format <= schema::Format::kJson;
  if (is_sound) return absl::OkStatus();
  return SchemaError(SchemaCode::kBadSchema, "The schema's id, GUID or format isn't valid.");
}

VersionList VersionsOf(const SchemaState& state, std::string_view subject, bool with_deleted) {
  VersionList versions;
  for (auto it = state.versions.lower_bound({subject, 0});
       it != state.versions.end() && it->first.subject == subject; ++it) {
    if (with_deleted || !it->first.deleted) versions.push_back(&it->first);
  }
  return versions;
}

absl::StatusOr<VersionList> FindVersions(const SchemaState& state, std::string_view subject,
                                         bool with_deleted) {
  VersionList versions = VersionsOf(state, subject, with_deleted);
  if (!versions.empty()) return versions;
  if (!with_deleted && !VersionsOf(state, subject, /*with_deleted=*/true).empty()) {
    return SchemaError(SchemaCode::kNoSubject,
                       Cat("All versions of ", SubjectInWords(subject),
                           " are deleted. To bring one back, register its schema again."));
  }
  return SchemaError(SchemaCode::kNoSubject,
                     Cat("There is no ", SubjectInWords(subject),
                         ". List the subjects with 'catamaran schema list'."));
}

absl::StatusOr<const SubjectVersion*> FindVersion(const SchemaState& state,
                                                  std::string_view subject, int32_t version,
                                                  bool with_deleted) {
  if (version < 1 && version != kLatestVersion) {
    return SchemaError(SchemaCode::kBadVersion,
                       "A version is a number from 1 to 2147483647, or -1 for the latest.");
  }
  const auto exact = state.versions.Get({subject, version});
  if (exact != nullptr && (with_deleted || !exact->deleted)) return exact.get();
  CATAMARAN_ASSIGN_OR_RETURN(const VersionList all, FindVersions(state, subject, with_deleted));
  if (version == kLatestVersion) return all.back();
  return SchemaError(SchemaCode::kNoVersion,
                     Cat("There is no version ", version, " of ", SubjectInWords(subject),
                         ". Its latest version is ", all.back()->version, "."));
}

SchemaRef SchemaWithId(const SchemaState& state, int32_t id) {
  return UnlessRemoved(state.schemas.Get(id));
}

SchemaRef SchemaWithGuid(const SchemaState& state, std::string_view guid) {
  return UnlessRemoved(state.by_guid.Get(guid));
}

SchemaRef SchemaWithFingerprint(const SchemaState& state, std::string_view fingerprint) {
  const auto it = state.by_fingerprint.lower_bound({fingerprint, 0});
  if (it == state.by_fingerprint.end() || it->first.fingerprint != fingerprint) return nullptr;
  return it->second;
}

VersionList UsesOf(const SchemaState& state, int32_t id) {
  VersionList uses;
  for (auto it = state.uses.lower_bound({id, "", 0}); it != state.uses.end() && it->first.id == id;
       ++it) {
    uses.push_back(&it->first);
  }
  return uses;
}

bool SubjectHasId(const SchemaState& state, std::string_view subject, int32_t id) {
  const auto it = state.uses.lower_bound({id, subject, 0});
  return it != state.uses.end() && it->first.id == id && it->first.subject == subject;
}

std::vector<int32_t> ReferrersOf(const SchemaState& state, const SubjectVersion& version) {
  std::vector<int32_t> ids;
  for (auto it = state.referrers.lower_bound({version.subject, version.version, 0});
       it != state.referrers.end() && it->first.version == version.version &&
       it->first.subject == version.subject;
       ++it) {
    ids.push_back(it->first.id);
  }
  return ids;
}

int32_t LastSchemaId(const SchemaState& state) {
  return std::max(state.id_max, OwnSettings(state, "").last_reserved_id);
}

SchemaSettings OwnSettings(const SchemaState& state, std::string_view subject) {
  const auto own = state.settings.Get(subject);
  return own != nullptr ? *own : SchemaSettings{std::string(subject)};
}

SchemaSettings EffectiveSettings(const SchemaState& state, std::string_view subject) {
  SchemaSettings result = {std::string(subject), Compatibility::kBackward, SchemaMode::kReadWrite,
                           false, false};
  result.validate_new = true;
  for (const SchemaSettings& own : {OwnSettings(state, ""), OwnSettings(state, subject)}) {
    if (own.compatibility != Compatibility::kUnset) result.compatibility = own.compatibility;
    if (own.mode != SchemaMode::kUnset && result.mode != SchemaMode::kReadOnlyOverride) {
      result.mode = own.mode;
    }
    if (own.normalize.has_value()) result.normalize = own.normalize;
    if (own.lenient.has_value()) result.lenient = own.lenient;
    if (own.validate_new.has_value()) result.validate_new = own.validate_new;
    result.last_reserved_id = own.last_reserved_id;
  }
  return result;
}

const SubjectVersion* FindRegistered(const SchemaState& state, const RegisterSchemaCommand& command,
                                     bool with_deleted) {
  const StoredSchema& wanted = command.schema;
  const bool is_copy = wanted.id != 0 && command.version != 0;
  const VersionList versions = VersionsOf(state, command.subject, with_deleted || is_copy);
  const auto found = std::find_if(versions.rbegin(), versions.rend(), [&](const auto* version) {
    if (wanted.id != 0 && version->id != wanted.id) return false;
    if (command.version != 0 && version->version != command.version) return false;
    const SchemaRef has = state.schemas.Get(version->id);
    return command.normalize ? has->normalized_fingerprint == wanted.normalized_fingerprint
                             : has->fingerprint == wanted.fingerprint;
  });
  return found == versions.rend() ? nullptr : *found;
}

absl::Status CheckSubjectWritable(const SchemaState& state, std::string_view subject) {
  const SchemaMode mode = EffectiveSettings(state, subject).mode;
  if (mode == SchemaMode::kReadWrite || mode == SchemaMode::kImport) return absl::OkStatus();
  return SchemaError(SchemaCode::kNotPermitted,
                     Cat("The mode of ", SubjectInWords(subject), " is ",
                         kSchemaModeNames[static_cast<size_t>(mode)],
                         ". Change it with 'catamaran schema settings'."));
}

absl::Status CheckSchemaMode(const SchemaState& state, const RegisterSchemaCommand& command) {
  CATAMARAN_RETURN_IF_ERROR(CheckSubjectWritable(state, command.subject));
  if (command.schema.id != 0 && command.is_restored) return absl::OkStatus();
  const bool imports = EffectiveSettings(state, command.subject).mode == SchemaMode::kImport;
  if (imports == (command.schema.id != 0)) return absl::OkStatus();
  return SchemaError(
      SchemaCode::kNotPermitted,
      Cat("The mode of ", SubjectInWords(command.subject),
          imports ? " is IMPORT, so a schema must bring its id. Wait until the import has ended."
                  : " isn't IMPORT, so the registry chooses the id. Leave the id out."));
}

uint64_t BasisOf(const SchemaState& state, std::string_view subject) {
  const SchemaSettings settings = EffectiveSettings(state, subject);
  StableHash hash;
  hash.Add(static_cast<uint64_t>(settings.compatibility));
  hash.Add(*settings.lenient);
  if (settings.compatibility == Compatibility::kNone) return hash.value();
  for (const SubjectVersion* version : VersionsOf(state, subject, /*with_deleted=*/false)) {
    hash.AddSigned(version->id);
  }
  return hash.value();
}

}  // namespace catamaran::metadata

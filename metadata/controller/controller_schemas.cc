// The commands of the schema registry. They look only at one subject and at what refers to it.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "metadata/controller/controller_decide.h"
#include "metadata/image/budgets.h"
#include "metadata/image/schema_records.h"
#include "metadata/image/schema_rules.h"
#include "schema/wire.h"

namespace catamaran::metadata {
namespace {

absl::Status CheckRegistryRoom(size_t count, size_t max, std::string_view what) {
  if (count <= max) return absl::OkStatus();
  return MakeError(Reason::kLimitExceeded,
                   Cat("The schema registry's limit of ", max, " ", what,
                       " is reached. Nothing was changed. Delete versions permanently."),
                   {{"max", Cat(max)}});
}

// V3: the broker's check holds only for the state that it saw.
absl::Status CheckBasis(const SchemaState& state, const RegisterSchemaCommand& command) {
  const auto is_there = [&state](const SchemaReference& reference) {
    const auto version = state.versions.Get({reference.subject, reference.version});
    return version != nullptr && version->id == reference.id;
  };
  const std::vector<SchemaReference>& references = command.schema.references;
  const bool is_imported = command.schema.id != 0;
  if ((is_imported || command.basis == BasisOf(state, command.subject)) &&
      std::all_of(references.begin(), references.end(), is_there)) {
    return absl::OkStatus();
  }
  return MakeError(Reason::kVersionMismatch,
                   Cat("The schema wasn't registered, since ", SubjectInWords(command.subject),
                       " changed while it was checked. Send it again."));
}

absl::StatusOr<int32_t> ChooseVersion(const SchemaState& state,
                                      const RegisterSchemaCommand& command) {
  const VersionList all = VersionsOf(state, command.subject, /*with_deleted=*/true);
  CATAMARAN_RETURN_IF_ERROR(
      CheckRegistryRoom(all.size() + 1, kVersionsPerSubjectMax, "versions of one subject"));
  const int64_t next = int64_t{all.empty() ? 0 : all.back()->version} + 1;
  const int64_t version = command.version == 0 ? next : command.version;
  const bool is_imported = command.schema.id != 0;
  if (version < 1 || version > INT32_MAX || (!is_imported && version != next)) {
    return SchemaError(SchemaCode::kBadVersion,
                       Cat("The next version of ", SubjectInWords(command.subject), " can't be ",
                           version, ". Leave the version out."));
  }
  if (state.versions.count({command.subject, command.version}) == 0) {
    return static_cast<int32_t>(version);
  }
  return SchemaError(
      SchemaCode::kNotPermitted,
      Cat("Version ", version, " of ", SubjectInWords(command.subject),
          " is another schema. If no record needs that one, delete it permanently first."));
}

// V1, V2: the schema as it's stored after the command.
absl::StatusOr<StoredSchema> Identified(const SchemaState& state, StoredSchema wanted) {
  const SchemaRef known = wanted.id == 0 ? SchemaWithFingerprint(state, wanted.fingerprint)
                                         : state.schemas.Get(wanted.id);
  if (known != nullptr) {
    if (known->fingerprint != wanted.fingerprint) {
      return SchemaError(
          SchemaCode::kNotPermitted,
          Cat("The id ", wanted.id, " belongs to another schema, and an id is never ",
              "given twice. Import into a registry that hasn't used it."));
    }
    if (!known->text.empty()) return *known;
    wanted.id = known->id;
    wanted.guid = known->guid;
    return wanted;
  }
  const int32_t last_id = LastSchemaId(state);
  if (state.schemas.size() >= kSchemaEntriesMax || (wanted.id == 0 && last_id == INT32_MAX)) {
    return MakeError(Reason::kLimitExceeded,
                     Cat("The schema registry has no further id. It gives out ", kSchemaEntriesMax,
                         " in its life, up to the number 2147483647."));
  }
  if (wanted.id == 0) wanted.id = last_id + 1;
  // Confluent's GUID leaves out the format, and what a reference's version stands for.
  for (uint64_t salt = 0; state.by_guid.count(std::string_view(wanted.guid)) > 0; ++salt) {
    wanted.guid = wanted.fingerprint.substr(0, schema::kGuidBytes - sizeof(salt));
    AppendBigEndian(&wanted.guid, salt + (static_cast<uint64_t>(wanted.id) << 32));
  }
  return wanted;
}

// See RegisterSchemaCommand::replaces_text.
void ReplaceText(const MetadataImage& image, const RegisterSchemaCommand& command, int32_t id,
                 std::vector<Record>* records) {
  if (!command.replaces_text) return;
  StoredSchema stored = *image.schemas().schemas.Get(id);
  if (stored.fingerprint != command.schema.fingerprint || stored.text == command.schema.text)
    return;
  stored.text = command.schema.text;
  WriteSchema(stored, records->emplace_back().mutable_schema());
}

// Only an import finds a deleted version, and brings it back.
absl::StatusOr<Decision> RegisterAgain(const MetadataImage& image,
                                       const RegisterSchemaCommand& command, SubjectVersion has) {
  Decision decision;
  decision.answer = SchemaAnswer{has.version, has.id, /*created=*/has.deleted};
  const absl::Status allowed = CheckSchemaMode(image.schemas(), command);
  if (allowed.ok()) ReplaceText(image, command, has.id, &decision.records);
  if (!std::exchange(has.deleted, false)) return decision;
  CATAMARAN_RETURN_IF_ERROR(allowed);
  WriteSchemaVersion(has, decision.records.emplace_back().mutable_schema_version());
  return decision;
}

// For a schema whose text the registry doesn't have.
absl::Status CheckSchemaBudgets(const MetadataImage& image, const std::string& subject,
                                const StoredSchema& added) {
  if (added.owner.empty()) return absl::OkStatus();
  const SchemaState& state = image.schemas();
  const SchemaRef known = state.schemas.Get(added.id);
  const bool has_id = known != nullptr && known->owner == added.owner;
  CATAMARAN_RETURN_IF_ERROR(CheckBudget(image, added.owner, BudgetKind::kSchemaIds, !has_id));
  size_t bytes = added.bytes();
  CATAMARAN_RETURN_IF_ERROR(
      CheckBudget(image, added.owner, BudgetKind::kSchemaBytes, static_cast<int64_t>(bytes)));
  for (const SubjectVersion* version : VersionsOf(state, subject, /*with_deleted=*/true)) {
    bytes += state.schemas.Get(version->id)->bytes();
  }
  return CheckRegistryRoom(bytes, kSchemaBytesPerSubjectMax, "bytes for one subject");
}

// V4. A deleted version needs what it refers to until it's removed, but only by id.
absl::Status CheckNotReferenced(const SchemaState& state, const DeleteSchemasCommand& command,
                                const SubjectVersion& version, std::set<int32_t>* cleared) {
  for (const int32_t referrer : ReferrersOf(state, version)) {
    if (!cleared->insert(referrer).second) continue;
    for (const SubjectVersion* use : UsesOf(state, referrer)) {
      const bool goes_too =
          use->subject == command.subject &&
          std::binary_search(command.versions.begin(), command.versions.end(), use->version);
      if (goes_too || (use->deleted && !command.permanent)) continue;
      // Not by its subject, which the caller might not be allowed to see.
      return SchemaError(
          SchemaCode::kReferenced,
          Cat("The schema with the id ", referrer, " refers to version ", version.version, " of ",
              SubjectInWords(version.subject), ". Delete its versions",
              command.permanent ? " permanently" : "", " first. The console and GET /schemas/ids/",
              referrer, "/versions list them."));
    }
  }
  return absl::OkStatus();
}

// `removed`: by schema, how many of its versions go.
void DropUnusedTexts(const SchemaState& state, const std::map<int32_t, size_t>& removed,
                     std::vector<Record>* records) {
  for (const auto& [id, count] : removed) {
    if (UsesOf(state, id).size() > count) continue;
    const SchemaRef was = state.schemas.Get(id);
    StoredSchema left = {id, was->guid, was->fingerprint, was->normalized_fingerprint, was->format};
    left.owner = was->owner;
    WriteSchema(left, records->emplace_back().mutable_schema());
  }
}

absl::Status CheckNoVersions(const SchemaState& state, std::string_view subject) {
  const auto is_live = [](const auto& entry) { return !entry.first.deleted; };
  const bool has_any = subject.empty()
                           ? std::any_of(state.versions.begin(), state.versions.end(), is_live)
                           : !VersionsOf(state, subject, /*with_deleted=*/false).empty();
  if (!has_any) return absl::OkStatus();
  return SchemaError(SchemaCode::kNotPermitted,
                     Cat("There are schemas in ", SubjectInWords(subject),
                         ". To import more, set the mode IMPORT with force."));
}

}  // namespace

absl::StatusOr<Decision> Decide(const RegisterSchemaCommand& command, const MetadataImage& image,
                                const ControllerLimits&, Random&) {
  CATAMARAN_RETURN_IF_ERROR(CheckSubject(command.subject));
  CATAMARAN_RETURN_IF_ERROR(CheckStoredSchema(command.schema));
  if (const StoredSchema& sent = command.schema;
      sent.text.empty() || !IsUtf8(sent.text) || !IsUtf8(sent.metadata) || !IsUtf8(sent.rule_set)) {
    return SchemaError(SchemaCode::kBadSchema, "A schema needs a text, in UTF-8.");
  }
  const SchemaState& state = image.schemas();
  if (const SubjectVersion* has = FindRegistered(state, command, /*with_deleted=*/false)) {
    return RegisterAgain(image, command, *has);
  }
  CATAMARAN_RETURN_IF_ERROR(CheckSchemaMode(state, command));
  CATAMARAN_RETURN_IF_ERROR(CheckBasis(state, command));
  CATAMARAN_ASSIGN_OR_RETURN(const int32_t version, ChooseVersion(state, command));
  CATAMARAN_ASSIGN_OR_RETURN(const StoredSchema stored, Identified(state, command.schema));
  CATAMARAN_RETURN_IF_ERROR(
      CheckRegistryRoom(state.versions.size() + 1, kSchemaEntriesMax, "versions"));
  const std::string& owner = command.schema.owner;
  CATAMARAN_RETURN_IF_ERROR(CheckBudget(image, owner, BudgetKind::kSchemaVersions, 1));
  Decision decision;
  if (SchemaWithId(state, stored.id) != nullptr) {
    ReplaceText(image, command, stored.id, &decision.records);
  } else {
    CATAMARAN_RETURN_IF_ERROR(CheckSchemaBudgets(image, command.subject, stored));
    CATAMARAN_RETURN_IF_ERROR(
        CheckRegistryRoom(state.bytes + stored.bytes(), kSchemaBytesMax, "bytes"));
    WriteSchema(stored, decision.records.emplace_back().mutable_schema());
  }
  WriteSchemaVersion(
      {command.subject, version, stored.id, /*deleted=*/false, owner, command.registered_at_ms},
      decision.records.emplace_back().mutable_schema_version());
  decision.answer = SchemaAnswer{version, stored.id, /*created=*/true};
  return decision;
}

absl::StatusOr<Decision> Decide(const DeleteSchemasCommand& command, const MetadataImage& image,
                                const ControllerLimits&, Random&) {
  CATAMARAN_RETURN_IF_ERROR(CheckSubject(command.subject));
  const SchemaState& state = image.schemas();
  CATAMARAN_RETURN_IF_ERROR(CheckSubjectWritable(state, command.subject));
  Decision decision;
  decision.answer = SchemaAnswer{};
  std::map<int32_t, size_t> removed;
  std::set<int32_t> cleared;
  int32_t previous = 0;
  for (const int32_t number : command.versions) {
    if (number <= std::exchange(previous, number)) {
      return SchemaError(SchemaCode::kBadVersion, "The versions to delete must rise from 1.");
    }
    CATAMARAN_ASSIGN_OR_RETURN(const SubjectVersion* version,
                               FindVersion(state, command.subject, number, /*with_deleted=*/true));
    if (command.permanent && !version->deleted) {
      return SchemaError(SchemaCode::kVersionNotDeleted,
                         Cat("Version ", number, " of ", SubjectInWords(command.subject),
                             " must be deleted before it can be deleted permanently."));
    }
    CATAMARAN_RETURN_IF_ERROR(CheckNotReferenced(state, command, *version, &cleared));
    auto* const record = decision.records.emplace_back().mutable_schema_version();
    WriteSchemaVersion(*version, record);
    record->set_deleted(true);
    record->set_removed(command.permanent);
    if (command.permanent) ++removed[version->id];
  }
  DropUnusedTexts(state, removed, &decision.records);
  if (!removed.empty() && !OwnSettings(state, command.subject).empty() &&
      VersionsOf(state, command.subject, /*with_deleted=*/true).size() == command.versions.size()) {
    WriteSchemaSettings({command.subject},
                        decision.records.emplace_back().mutable_schema_settings());
  }
  return decision;
}

absl::StatusOr<Decision> Decide(const UpdateSchemaSettingsCommand& command,
                                const MetadataImage& image, const ControllerLimits&, Random&) {
  const SchemaSettings& set = command.set;
  CATAMARAN_RETURN_IF_ERROR(CheckSchemaSettings(set));
  const SchemaState& state = image.schemas();
  const SchemaSettings before = OwnSettings(state, set.subject);
  SchemaSettings after = before;
  if (command.reset_compatibility) after = {.subject = set.subject, .mode = before.mode};
  if (set.compatibility != Compatibility::kUnset) after.compatibility = set.compatibility;
  if (set.normalize.has_value()) after.normalize = set.normalize;
  if (set.lenient.has_value()) after.lenient = set.lenient;
  if (set.validate_new.has_value()) after.validate_new = set.validate_new;
  after.last_reserved_id = std::max(before.last_reserved_id, set.last_reserved_id);
  const bool only_reserves =
      set.last_reserved_id != 0 && !command.reset_compatibility &&
      set == SchemaSettings{.owner = set.owner, .last_reserved_id = set.last_reserved_id};
  if (command.reset_mode || set.mode != SchemaMode::kUnset) {
    after.mode = set.mode;
  } else if (!only_reserves) {
    CATAMARAN_RETURN_IF_ERROR(CheckSubjectWritable(state, set.subject));
  }
  if (after.mode == SchemaMode::kImport && before.mode != after.mode && !command.force) {
    CATAMARAN_RETURN_IF_ERROR(CheckNoVersions(state, set.subject));
  }
  Decision decision;
  decision.answer = SchemaAnswer{};
  after.owner = before.owner;
  if (after == before) return decision;
  if (before.empty()) after.owner = set.owner;
  CATAMARAN_RETURN_IF_ERROR(
      CheckBudget(image, after.owner, BudgetKind::kSchemaSettings, before.empty()));
  CATAMARAN_RETURN_IF_ERROR(CheckRegistryRoom(state.settings.size() + before.empty(),
                                              kSchemaEntriesMax, "subjects with settings"));
  WriteSchemaSettings(after, decision.records.emplace_back().mutable_schema_settings());
  return decision;
}

}  // namespace catamaran::metadata

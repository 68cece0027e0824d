#include "metadata/image/schema_records.h"

#include <algorithm>
#include <utility>

#include "metadata/image/schema_rules.h"
#include "metadata/image/security_records.h"

namespace catamaran::metadata {

void WriteSchema(const StoredSchema& stored, internal::v1::SchemaRecord* record) {
  record->set_id(stored.id);
  record->set_guid(stored.guid);
  record->set_fingerprint(stored.fingerprint);
  record->set_normalized_fingerprint(stored.normalized_fingerprint);
  record->set_format(static_cast<int32_t>(stored.format));
  record->set_text(stored.text);
  for (const SchemaReference& reference : stored.references) {
    internal::v1::SchemaReferenceRecord* const out = record->add_references();
    out->set_name(reference.name);
    out->set_subject(reference.subject);
    out->set_version(reference.version);
    out->set_id(reference.id);
  }
  record->set_metadata(stored.metadata);
  record->set_rule_set(stored.rule_set);
  record->set_owner(stored.owner);
}

StoredSchema ReadSchema(const internal::v1::SchemaRecord& record) {
  StoredSchema stored = {.id = record.id(),
                         .guid = record.guid(),
                         .fingerprint = record.fingerprint(),
                         .normalized_fingerprint = record.normalized_fingerprint(),
                         .format = EnumFrom<schema::Format>(record.format()),
                         .text = record.text(),
                         .metadata = record.metadata(),
                         .rule_set = record.rule_set(),
                         .owner = record.owner()};
  for (const internal::v1::SchemaReferenceRecord& in : record.references()) {
    stored.references.push_back({in.name(), in.subject(), in.version(), in.id()});
  }
  return stored;
}

void WriteSchemaVersion(const SubjectVersion& version, internal::v1::SchemaVersionRecord* record) {
  record->set_subject(version.subject);
  record->set_version(version.version);
  record->set_id(version.id);
  record->set_deleted(version.deleted);
  record->set_owner(version.owner);
  record->set_registered_at_ms(version.registered_at_ms);
}

void WriteSchemaSettings(const SchemaSettings& settings,
                         internal::v1::SchemaSettingsRecord* record) {
  record->set_subject(settings.subject);
  record->set_compatibility(static_cast<int32_t>(settings.compatibility));
  record->set_mode(static_cast<int32_t>(settings.mode));
  if (settings.normalize.has_value()) record->set_normalize(*settings.normalize);
  if (settings.lenient.has_value()) record->set_lenient(*settings.lenient);
  record->set_owner(settings.owner);
  if (settings.validate_new.has_value()) record->set_validate_new(*settings.validate_new);
  record->set_last_reserved_id(settings.last_reserved_id);
}

SchemaSettings ReadSchemaSettings(const internal::v1::SchemaSettingsRecord& record) {
  SchemaSettings settings = {record.subject(), EnumFrom<Compatibility>(record.compatibility()),
                             EnumFrom<SchemaMode>(record.mode())};
  if (record.has_normalize()) settings.normalize = record.normalize();
  if (record.has_lenient()) settings.lenient = record.lenient();
  settings.owner = record.owner();
  if (record.has_validate_new()) settings.validate_new = record.validate_new();
  settings.last_reserved_id = record.last_reserved_id();
  return settings;
}

SchemaEdit::SchemaEdit(std::shared_ptr<const SchemaState>* state)
    : state_(std::make_shared<SchemaState>(**state)) {
  *state = state_;
}

bool SchemaEdit::Replay(const internal::v1::MetadataRecord& record) {
  if (record.has_schema()) return ReplaySchema(record.schema());
  if (record.has_schema_version()) return ReplayVersion(record.schema_version());
  return ReplaySettings(record.schema_settings());
}

void SchemaEdit::Count(const std::string& owner, BudgetKind kind, int64_t change) {
  if (!owner.empty() && (state_->used[{owner, kind}] += change) == 0)
    state_->used.erase({owner, kind});
}

bool SchemaEdit::ReplaySchema(const internal::v1::SchemaRecord& record) {
  const auto after = std::make_shared<const StoredSchema>(ReadSchema(record));
  if (!record.context().empty() || after->id == 0 || !CheckStoredSchema(*after).ok()) return false;
  const SchemaRef before = state_->schemas.Get(after->id);
  if (after->text.empty() && !UsesOf(*state_, after->id).empty()) return false;
  if (before != nullptr) {
    if (before->fingerprint != after->fingerprint || before->guid != after->guid) return false;
    state_->bytes -= before->bytes();
    Count(before->owner, BudgetKind::kSchemaIds, -1);
    Count(before->owner, BudgetKind::kSchemaBytes, -static_cast<int64_t>(before->bytes()));
    for (const SchemaReference& reference : before->references) {
      referrers_.Erase({reference.subject, reference.version, before->id});
    }
  }
  state_->bytes += after->bytes();
  Count(after->owner, BudgetKind::kSchemaIds, 1);
  Count(after->owner, BudgetKind::kSchemaBytes, static_cast<int64_t>(after->bytes()));
  state_->id_max = std::max(state_->id_max, after->id);
  for (const SchemaReference& reference : after->references) {
    referrers_.Set(std::make_shared<const SubjectVersion>(
        SubjectVersion{reference.subject, reference.version, after->id}));
  }
  schemas_.Set(after);
  by_guid_.Set(after);
  by_fingerprint_.Set(after);
  return state_->by_guid.size() == state_->schemas.size();  // no other schema had the GUID
}

bool SchemaEdit::ReplayVersion(const internal::v1::SchemaVersionRecord& record) {
  const auto after = std::make_shared<const SubjectVersion>(
      SubjectVersion{record.subject(), record.version(), record.id(), record.deleted(),
                     record.owner(), record.registered_at_ms()});
  const auto before = state_->versions.Get({after->subject, after->version});
  if (!record.context().empty() || after->version < 1 || !CheckSubject(after->subject).ok() ||
      SchemaWithId(*state_, after->id) == nullptr || (before && before->id != after->id)) {
    return false;
  }
  if (before != nullptr) Count(before->owner, BudgetKind::kSchemaVersions, -1);
  if (record.removed()) {
    versions_.Erase({after->subject, after->version});
    uses_.Erase({after->id, after->subject, after->version});
    return before != nullptr;
  }
  Count(after->owner, BudgetKind::kSchemaVersions, 1);
  versions_.Set(after);
  uses_.Set(after);
  return true;
}

bool SchemaEdit::ReplaySettings(const internal::v1::SchemaSettingsRecord& record) {
  const auto after = std::make_shared<const SchemaSettings>(ReadSchemaSettings(record));
  if (!record.context().empty() || !CheckSchemaSettings(*after).ok()) return false;
  if (const auto before = state_->settings.Get(std::string_view(after->subject))) {
    Count(before->owner, BudgetKind::kSchemaSettings, -1);
  }
  if (after->empty()) {
    settings_.Erase(std::string_view(after->subject));
  } else {
    Count(after->owner, BudgetKind::kSchemaSettings, 1);
    settings_.Set(after);
  }
  return true;
}

void HashSchemaSettings(const SchemaSettings& settings, StableHash& hash) {
  hash.AddString(settings.subject);
  hash.Add(static_cast<uint64_t>(settings.compatibility));
  hash.Add(static_cast<uint64_t>(settings.mode));
  for (const std::optional<bool>& flag : {settings.normalize, settings.lenient}) {
    hash.Add(flag.has_value() ? 1 + *flag : 0);
  }
  // These add nothing unless they are set, so that brokers of lower feature levels agree.
  if (settings.validate_new.has_value()) hash.Add(*settings.validate_new);
  if (settings.last_reserved_id != 0) hash.AddSigned(-int64_t{settings.last_reserved_id});
}

// The fingerprint stands for the content, which can have 64 MiB.
void HashSchemas(const SchemaState& state, StableHash& hash) {
  for (const auto& [stored, ref] : state.schemas) {
    hash.AddSigned(stored.id);
    hash.AddString(stored.guid);
    hash.AddString(stored.fingerprint);
    hash.Add(stored.bytes());
  }
  for (const auto& [version, ref] : state.versions) {
    hash.AddString(version.subject);
    hash.AddSigned(version.version);
    hash.AddSigned(version.id);
    hash.Add(version.deleted);
    if (version.registered_at_ms != 0) hash.AddSigned(version.registered_at_ms);
  }
  for (const auto& [settings, ref] : state.settings) HashSchemaSettings(settings, hash);
  for (const auto& [key, count] : state.used) {
    hash.AddString(key.first);
    hash.AddSigned(count);
  }
}

}  // namespace catamaran::metadata

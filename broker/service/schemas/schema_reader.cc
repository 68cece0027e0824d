#include "broker/service/schemas/schema_reader.h"

#include <algorithm>

#include "base/error.h"
#include "base/text.h"
#include "broker/service/rights.h"
#include "broker/service/schemas/subject_rights.h"
#include "schema/wire.h"

namespace catamaran::broker {

absl::Status SchemaReader::AuthorizeRead(std::string_view subject) const {
  CATAMARAN_RETURN_IF_ERROR(metadata::CheckSubject(subject));
  return AuthorizeSubject(*context_.authorizer, *image_, caller_, Operation::kDescribe, subject);
}

// A client fetches each reference of a schema by its subject and version.
absl::Status SchemaReader::AuthorizeRead(std::string_view subject, int32_t version) const {
  if (!MayReadSubject(*context_.authorizer, *image_, caller_, subject)) {
    for (const int32_t id : metadata::ReferrersOf(state(), {std::string(subject), version})) {
      if (MayReadSchema(*context_.authorizer, *image_, caller_, id)) return absl::OkStatus();
    }
  }
  return AuthorizeRead(subject);
}

absl::StatusOr<metadata::SchemaRef> SchemaReader::Readable(metadata::SchemaRef stored,
                                                           const std::string& name) const {
  const Authorizer& authorizer = *context_.authorizer;
  CATAMARAN_RETURN_IF_ERROR(CheckAdmitted(authorizer, caller_));
  if (stored != nullptr && MayReadSchema(authorizer, *image_, caller_, stored->id)) return stored;
  if (stored == nullptr || is_trial_) {
    return SchemaError(metadata::SchemaCode::kNoSchema,
                       Cat("There is no schema with the ", name, " in this registry."));
  }
  // The denial is counted and audited, but mustn't tell the subject.
  if (AuthorizeRead(metadata::UsesOf(state(), stored->id).front()->subject).ok()) return stored;
  return MakeError(Reason::kPermissionDenied,
                   Cat(caller_.principal, " isn't allowed to read the schema with the ", name,
                       ". That needs the right to describe a topic whose subject has it."));
}

absl::StatusOr<metadata::SchemaRef> SchemaReader::ById(int32_t id) const {
  return Readable(SchemaWithId(state(), id), Cat("id ", id));
}

absl::StatusOr<metadata::SchemaRef> SchemaReader::ByGuid(std::string_view guid) const {
  return Readable(SchemaWithGuid(state(), guid), Cat("GUID ", schema::GuidText(guid)));
}

absl::StatusOr<const SchemaReader::Version*> SchemaReader::VersionOf(std::string_view subject,
                                                                     int32_t version,
                                                                     bool with_deleted) const {
  CATAMARAN_RETURN_IF_ERROR(AuthorizeRead(subject, version));
  return FindVersion(state(), subject, version, with_deleted);
}

absl::StatusOr<metadata::VersionList> SchemaReader::Versions(std::string_view subject,
                                                             bool with_deleted) const {
  CATAMARAN_RETURN_IF_ERROR(AuthorizeRead(subject));
  return FindVersions(state(), subject, with_deleted);
}

absl::StatusOr<ParsedDraft> SchemaReader::Complete(SchemaDraft* draft, bool with_deleted) const {
  CATAMARAN_RETURN_IF_ERROR(CheckSchemaSizes(draft->schema));
  for (const metadata::SchemaReference& reference : draft->schema.references) {
    CATAMARAN_RETURN_IF_ERROR(AuthorizeRead(reference.subject, reference.version));
  }
  return CompleteDraft(*image_, with_deleted, draft);
}

absl::StatusOr<const SchemaReader::Version*> SchemaReader::Find(SchemaDraft draft,
                                                                bool with_deleted) const {
  const auto is_same = [&](const Version* version) {
    return SchemaOf(*version)->fingerprint == draft.schema.fingerprint;
  };
  // Clients look up what a readable schema refers to, too.
  if (!MayReadSubject(*context_.authorizer, *image_, caller_, draft.subject) &&
      Complete(&draft, with_deleted).ok()) {
    const metadata::VersionList all = VersionsOf(state(), draft.subject, with_deleted);
    const auto same = std::find_if(all.rbegin(), all.rend(), is_same);
    if (same != all.rend()) return VersionOf(draft.subject, (*same)->version, with_deleted);
  }
  CATAMARAN_RETURN_IF_ERROR(Versions(draft.subject, with_deleted).status());
  CATAMARAN_ASSIGN_OR_RETURN(const ParsedDraft parsed, Complete(&draft, /*with_deleted=*/true));
  const Search search = {.with_deleted = with_deleted, .takes_other_map_entries = true};
  if (const Version* found = FindDraft(context_, state(), draft, parsed, search)) return found;
  return SchemaError(metadata::SchemaCode::kNoSchema,
                     Cat("No version of ", metadata::SubjectInWords(draft.subject),
                         " is this schema. Register it first."));
}

absl::StatusOr<SchemaVerdict> SchemaReader::Check(SchemaDraft draft, int32_t version,
                                                  metadata::Compatibility rule) const {
  CATAMARAN_RETURN_IF_ERROR(AuthorizeRead(draft.subject));
  CATAMARAN_ASSIGN_OR_RETURN(const ParsedDraft fresh, Complete(&draft, /*with_deleted=*/false));
  CATAMARAN_RETURN_IF_ERROR(fresh.as_new);
  CATAMARAN_RETURN_IF_ERROR(CheckForStrictTopic(context_, caller_, draft.subject, *fresh.schema));
  return JudgeSchema(context_, state(), draft.subject, *fresh.schema, version, rule);
}

absl::StatusOr<std::pair<metadata::SchemaSettings, metadata::SchemaSettings>>
SchemaReader::Settings(std::string_view subject) const {
  CATAMARAN_RETURN_IF_ERROR(subject.empty() ? CheckAdmitted(*context_.authorizer, caller_)
                                            : AuthorizeRead(subject));
  return std::pair(OwnSettings(state(), subject), EffectiveSettings(state(), subject));
}

absl::Status SchemaReader::ForEachSubject(
    std::string_view prefix, std::string_view first, bool with_deleted,
    absl::FunctionRef<bool(const metadata::VersionList&)> visit) const {
  CATAMARAN_RETURN_IF_ERROR(CheckAdmitted(*context_.authorizer, caller_));
  const auto& all = state().versions;
  metadata::VersionList versions;
  for (auto it = all.lower_bound({std::max(prefix, first), 0});
       it != all.end() && it->first.subject.starts_with(prefix);) {
    const std::string& subject = it->first.subject;
    for (versions.clear(); it != all.end() && it->first.subject == subject; ++it) {
      if (with_deleted || !it->first.deleted) versions.push_back(&it->first);
    }
    if (versions.empty() || !MayReadSubject(*context_.authorizer, *image_, caller_, subject))
      continue;
    if (!visit(versions)) break;
  }
  return absl::OkStatus();
}

metadata::SchemaRef SchemaReader::SchemaOf(const Version& version) const {
  return SchemaWithId(state(), version.id);
}

metadata::Compatibility SchemaReader::RuleOf(const Version& version) const {
  return EffectiveSettings(state(), version.subject).compatibility;
}

metadata::VersionList SchemaReader::UsesOf(const metadata::StoredSchema& stored,
                                           bool with_deleted) const {
  metadata::VersionList uses = metadata::UsesOf(state(), stored.id);
  std::erase_if(uses, [&](const Version* use) {
    return (use->deleted && !with_deleted) ||
           !MayReadSubject(*context_.authorizer, *image_, caller_, use->subject);
  });
  return uses;
}

const SchemaReader::Version* SchemaReader::UseIn(std::string_view subject,
                                                 const metadata::StoredSchema& stored,
                                                 bool with_deleted) const {
  const Version* latest = nullptr;
  for (auto it = state().uses.lower_bound({stored.id, subject, 0});
       it != state().uses.end() && it->first.id == stored.id && it->first.subject == subject;
       ++it) {
    if (with_deleted || !it->first.deleted) latest = &it->first;
  }
  return latest && MayReadSubject(*context_.authorizer, *image_, caller_, subject) ? latest
                                                                                   : nullptr;
}

std::vector<int32_t> SchemaReader::ReferrersOf(const Version& version, bool with_deleted) const {
  std::vector<int32_t> ids = metadata::ReferrersOf(state(), version);
  std::erase_if(ids, [&](int32_t id) {
    const metadata::VersionList uses = metadata::UsesOf(state(), id);
    return std::none_of(uses.begin(), uses.end(),
                        [&](const Version* use) { return with_deleted || !use->deleted; });
  });
  return ids;
}

std::vector<schema::Dependency> SchemaReader::DependenciesOf(
    const metadata::StoredSchema& stored) const {
  return SourceOf(state(), stored).dependencies;
}

absl::StatusOr<ParsedSchema> SchemaReader::Parsed(const metadata::StoredSchema& stored) const {
  return context_.schemas->Get(state(), stored);
}

int32_t SchemaReader::IdOf(const schema::Framed& framed) const {
  const metadata::SchemaRef stored =
      framed.guid.empty() ? SchemaWithId(state(), framed.id) : SchemaWithGuid(state(), framed.guid);
  return stored == nullptr ? 0 : stored->id;
}

ParsedSchema SchemaReader::ParsedIfReadable(int32_t id) const {
  if (!MayReadSchema(*context_.authorizer, *image_, caller_, id)) return nullptr;
  return Parsed(*SchemaWithId(state(), id)).value_or(nullptr);
}

}  // namespace catamaran::broker

// SchemaApi: the schema registry.
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/pages.h"
#include "broker/front/api/proto_convert.h"
#include "broker/service/invalid_field.h"
#include "broker/service/schemas/registry.h"
#include "schema/wire.h"

namespace catamaran::broker {
namespace {

using metadata::SubjectVersion;
using metadata::VersionList;

constexpr int32_t kSubjectsPerPageMax = 10'000;
constexpr int32_t kSchemasPerPageMax = 1'000;
constexpr size_t kSchemaPageBytesMax = 2 << 20;
constexpr size_t kListedUsesMax = 10'000;

// A number that doesn't fit becomes one that every check refuses.
template <class Enum>
Enum SchemaEnumOf(int number) {
  return static_cast<Enum>(number >= 0 && number < UINT8_MAX ? number : UINT8_MAX);
}

// `imports`: whether the id and the GUID count.
absl::StatusOr<SchemaDraft> DraftOf(const std::string& subject, const v1::Schema& in,
                                    bool imports = false) {
  SchemaDraft draft = {subject};
  metadata::StoredSchema& out = draft.schema;
  if (in.format() != v1::SCHEMA_FORMAT_UNSPECIFIED) {
    out.format = SchemaEnumOf<schema::Format>(in.format());
  }
  out.text = in.text();
  out.metadata = in.metadata_json();
  out.rule_set = in.rule_set_json();
  for (const v1::SchemaReference& reference : in.references()) {
    out.references.push_back({reference.name(), reference.subject(), reference.version()});
  }
  if (!imports) return draft;
  const std::optional<std::string> guid = schema::GuidBytes(in.guid());
  if (in.id() < 0) return InvalidField("id", "can't be negative.");
  if (!guid.has_value() && !in.guid().empty()) return InvalidField("guid", "must be a UUID.");
  out.id = in.id();
  out.guid = guid.value_or("");
  return draft;
}

void SchemaToProto(const metadata::StoredSchema& stored, v1::Schema* out) {
  out->set_id(stored.id);
  out->set_guid(schema::GuidText(stored.guid));
  out->set_format(static_cast<v1::SchemaFormat>(stored.format));
  out->set_text(stored.text);
  for (const metadata::SchemaReference& reference : stored.references) {
    v1::SchemaReference* const added = out->add_references();
    added->set_name(reference.name);
    added->set_subject(reference.subject);
    added->set_version(reference.version);
  }
  out->set_metadata_json(stored.metadata);
  out->set_rule_set_json(stored.rule_set);
}

// In the form that the request asks for.
template <class Request>
absl::Status SchemaToProto(const SchemaReader& reader, const metadata::StoredSchema& stored,
                           const Request& request, v1::Schema* out) {
  SchemaToProto(stored, out);
  const bool serializes = request.serialized() && stored.format == schema::Format::kProtobuf;
  const bool resolves = request.resolved() && stored.format == schema::Format::kAvro;
  if (!serializes && !resolves) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(const ParsedSchema parsed, reader.Parsed(stored));
  out->set_text(serializes ? parsed->Serialized() : parsed->ResolvedText(/*normalized=*/false));
  return absl::OkStatus();
}

void VersionToProto(const SubjectVersion& version, v1::SchemaVersion* out) {
  out->set_subject(version.subject);
  out->set_version(version.version);
  out->set_id(version.id);
  out->set_deleted(version.deleted);
  out->set_registered_at_ms(version.registered_at_ms);
}

void SchemaSettingsToProto(const metadata::SchemaSettings& settings, v1::SchemaSettings* out) {
  out->set_compatibility(static_cast<v1::SchemaCompatibility>(settings.compatibility));
  out->set_mode(static_cast<v1::SchemaMode>(settings.mode));
  if (settings.normalize.has_value()) out->set_normalize(*settings.normalize);
  if (settings.lenient.has_value()) out->set_lenient(*settings.lenient);
  if (settings.validate_new.has_value()) out->set_validate_new(*settings.validate_new);
  out->set_last_reserved_id(settings.last_reserved_id);
}

using BothSchemaSettings = std::pair<metadata::SchemaSettings, metadata::SchemaSettings>;
template <class Response>
void BothSettingsToProto(const BothSchemaSettings& both, Response* out) {
  SchemaSettingsToProto(both.first, out->mutable_own());
  SchemaSettingsToProto(both.second, out->mutable_effective());
}

// The latest that isn't deleted, or else the last.
const SubjectVersion& LatestOf(const VersionList& versions) {
  const auto live = std::find_if(versions.rbegin(), versions.rend(),
                                 [](const SubjectVersion* version) { return !version->deleted; });
  return live == versions.rend() ? *versions.back() : **live;
}

// ---- reads ----

absl::Status AnswerFrom(const SchemaReader& reader, const v1::ListSubjectsRequest& request,
                        v1::ListSubjectsResponse* out) {
  CATAMARAN_ASSIGN_OR_RETURN(
      const int32_t size,
      PageSizeOf(request.page_size(), kSubjectsPerPageMax, kSubjectsPerPageMax));
  const std::string part = absl::AsciiStrToLower(request.contains());
  return reader.ForEachSubject(
      request.prefix(), request.page_token(), request.include_deleted(),
      [&](const VersionList& versions) {
        const SubjectVersion& latest = LatestOf(versions);
        if (absl::AsciiStrToLower(latest.subject).find(part) == std::string::npos) return true;
        if (out->subjects_size() == size) {
          out->set_next_page_token(latest.subject);
          return false;
        }
        v1::SubjectSummary* const summary = out->add_subjects();
        VersionToProto(latest, summary->mutable_latest());
        summary->set_format(static_cast<v1::SchemaFormat>(reader.SchemaOf(latest)->format));
        summary->set_version_count(static_cast<int32_t>(std::count_if(
            versions.begin(), versions.end(), [](const auto* each) { return !each->deleted; })));
        summary->set_compatibility(static_cast<v1::SchemaCompatibility>(reader.RuleOf(latest)));
        return true;
      });
}

absl::Status AnswerFrom(const SchemaReader& reader, const v1::GetSubjectRequest& request,
                        v1::GetSubjectResponse* out) {
  CATAMARAN_ASSIGN_OR_RETURN(const VersionList versions,
                             reader.Versions(request.subject(), request.include_deleted()));
  for (const SubjectVersion* version : versions) VersionToProto(*version, out->add_versions());
  CATAMARAN_ASSIGN_OR_RETURN(const BothSchemaSettings both, reader.Settings(request.subject()));
  SchemaSettingsToProto(both.second, out->mutable_settings());
  return absl::OkStatus();
}

// The token is "VERSION:SUBJECT", of the page's first entry.
absl::Status AnswerFrom(const SchemaReader& reader, const v1::ListSchemasRequest& request,
                        v1::ListSchemasResponse* out) {
  CATAMARAN_ASSIGN_OR_RETURN(
      const int32_t size, PageSizeOf(request.page_size(), kSchemasPerPageMax, kSchemasPerPageMax));
  const std::string token = request.page_token().empty() ? "0:" : request.page_token();
  const size_t colon = token.find(':');
  const std::optional<int32_t> first_version = ParseNumber<int32_t>(token.substr(0, colon));
  if (colon == std::string::npos || !first_version.has_value()) return InvalidPageToken();
  const std::string first_subject = token.substr(colon + 1);
  size_t bytes = 0;
  const auto add = [&](const SubjectVersion* version) {
    if (version->subject == first_subject && version->version < *first_version) return true;
    if (out->schemas_size() == size || bytes > kSchemaPageBytesMax) {
      out->set_next_page_token(Cat(version->version, ":", version->subject));
      return false;
    }
    v1::VersionedSchema* const entry = out->add_schemas();
    VersionToProto(*version, entry->mutable_version());
    SchemaToProto(*reader.SchemaOf(*version), entry->mutable_schema());
    bytes += entry->ByteSizeLong();
    return true;
  };
  return reader.ForEachSubject(
      request.prefix(), first_subject, request.include_deleted(), [&](const VersionList& versions) {
        return request.latest_only() ? add(&LatestOf(versions))
                                     : std::all_of(versions.begin(), versions.end(), add);
      });
}

absl::StatusOr<metadata::SchemaRef> SchemaAskedFor(const SchemaReader& reader,
                                                   const v1::GetSchemaRequest& request,
                                                   v1::GetSchemaResponse* out) {
  if (!request.guid().empty()) {
    const std::optional<std::string> guid = schema::GuidBytes(request.guid());
    return guid.has_value() ? reader.ByGuid(*guid) : InvalidField("guid", "must be a UUID.");
  }
  if (request.id() != 0 || request.subject().empty()) return reader.ById(request.id());
  const int32_t number = request.version() == 0 ? metadata::kLatestVersion : request.version();
  CATAMARAN_ASSIGN_OR_RETURN(
      const SubjectVersion* version,
      reader.VersionOf(request.subject(), number, request.include_deleted()));
  VersionToProto(*version, out->mutable_version());
  if (request.with_uses()) {
    const std::vector<int32_t> ids = reader.ReferrersOf(*version, request.include_deleted());
    out->mutable_referenced_by()->Add(ids.begin(), ids.end());
  }
  return reader.SchemaOf(*version);
}

absl::Status AnswerFrom(const SchemaReader& reader, const v1::GetSchemaRequest& request,
                        v1::GetSchemaResponse* out) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto stored, SchemaAskedFor(reader, request, out));
  out->set_last_id(metadata::LastSchemaId(reader.image().schemas()));
  if (const SubjectVersion* use = out->has_version() ? nullptr
                                                     : reader.UseIn(request.subject(), *stored,
                                                                    request.include_deleted())) {
    VersionToProto(*use, out->mutable_version());
  }
  if (request.with_dependencies()) {
    for (schema::Dependency& dependency : reader.DependenciesOf(*stored)) {
      v1::SchemaDependency* const added = out->add_dependencies();
      added->set_name(std::move(dependency.name));
      added->set_text(std::move(dependency.text));
    }
  }
  if (request.with_uses()) {
    VersionList uses = reader.UsesOf(*stored, request.include_deleted());
    uses.resize(std::min(uses.size(), kListedUsesMax));
    for (const SubjectVersion* use : uses) VersionToProto(*use, out->add_uses());
  }
  return SchemaToProto(reader, *stored, request, out->mutable_schema());
}

absl::Status AnswerFrom(const SchemaReader& reader, const v1::FindSchemaRequest& request,
                        v1::FindSchemaResponse* out) {
  SchemaDraft draft = *DraftOf(request.subject(), request.schema());
  draft.normalize = request.normalize();
  CATAMARAN_ASSIGN_OR_RETURN(const SubjectVersion* version,
                             reader.Find(std::move(draft), request.include_deleted()));
  VersionToProto(*version, out->mutable_version());
  return SchemaToProto(reader, *reader.SchemaOf(*version), request, out->mutable_schema());
}

absl::Status AnswerFrom(const SchemaReader& reader, const v1::CheckSchemaRequest& request,
                        v1::CheckSchemaResponse* out) {
  CATAMARAN_ASSIGN_OR_RETURN(
      const SchemaVerdict verdict,
      reader.Check(*DraftOf(request.subject(), request.schema()), request.version(),
                   SchemaEnumOf<metadata::Compatibility>(request.compatibility())));
  out->set_compatibility(static_cast<v1::SchemaCompatibility>(verdict.rule));
  for (const bool backward : {true, false}) {
    for (const schema::Incompatibility& each : backward ? verdict.backward : verdict.forward) {
      v1::SchemaIncompatibility* const added = out->add_incompatibilities();
      added->set_version(verdict.version);
      added->set_backward(backward);
      added->set_path(each.path);
      added->set_rule(each.rule);
      added->set_problem(each.problem);
      added->set_advice(each.advice);
    }
  }
  return absl::OkStatus();
}

absl::Status AnswerFrom(const SchemaReader& reader, const v1::GetSchemaSettingsRequest& request,
                        v1::GetSchemaSettingsResponse* out) {
  CATAMARAN_ASSIGN_OR_RETURN(const BothSchemaSettings both, reader.Settings(request.subject()));
  BothSettingsToProto(both, out);
  return absl::OkStatus();
}

template <class Request, class Response>
void ServeSchemaRead(const ServiceContext& context, const CallContext& call, Request request,
                     Reply<Response> reply, bool is_immutable = false) {
  const auto response = std::make_shared<Response>();
  ReadSchemas(
      context, call.caller, is_immutable,
      [response, request = std::move(request)](const SchemaReader& reader) {
        response->Clear();
        return AnswerFrom(reader, request, response.get());
      },
      [response, reply = std::move(reply)](const absl::Status& status) mutable {
        status.ok() ? reply(std::move(*response)) : reply(status);
      });
}

}  // namespace

void SchemaApi::ListSubjects(const CallContext& call, v1::ListSubjectsRequest request,
                             Reply<v1::ListSubjectsResponse> reply) {
  ServeSchemaRead(*context_, call, std::move(request), std::move(reply));
}

void SchemaApi::GetSubject(const CallContext& call, v1::GetSubjectRequest request,
                           Reply<v1::GetSubjectResponse> reply) {
  ServeSchemaRead(*context_, call, std::move(request), std::move(reply));
}

void SchemaApi::ListSchemas(const CallContext& call, v1::ListSchemasRequest request,
                            Reply<v1::ListSchemasResponse> reply) {
  ServeSchemaRead(*context_, call, std::move(request), std::move(reply));
}

void SchemaApi::FindSchema(const CallContext& call, v1::FindSchemaRequest request,
                           Reply<v1::FindSchemaResponse> reply) {
  ServeSchemaRead(*context_, call, std::move(request), std::move(reply));
}

void SchemaApi::CheckSchema(const CallContext& call, v1::CheckSchemaRequest request,
                            Reply<v1::CheckSchemaResponse> reply) {
  ServeSchemaRead(*context_, call, std::move(request), std::move(reply));
}

void SchemaApi::GetSchemaSettings(const CallContext& call, v1::GetSchemaSettingsRequest request,
                                  Reply<v1::GetSchemaSettingsResponse> reply) {
  ServeSchemaRead(*context_, call, std::move(request), std::move(reply));
}

void SchemaApi::GetSchema(const CallContext& call, v1::GetSchemaRequest request,
                          Reply<v1::GetSchemaResponse> reply) {
  const bool is_immutable = (request.id() != 0 || !request.guid().empty()) && !request.with_uses();
  ServeSchemaRead(*context_, call, std::move(request), std::move(reply), is_immutable);
}

// ---- changes ----

void SchemaApi::RegisterSchema(const CallContext& call, v1::RegisterSchemaRequest request,
                               Reply<v1::RegisterSchemaResponse> reply) {
  absl::StatusOr<SchemaDraft> draft = DraftOf(request.subject(), request.schema(), true);
  if (!draft.ok()) return reply(draft.status());
  draft->normalize = request.normalize();
  draft->version = request.version();
  const auto fill = [](const RegisteredSchema& registered, v1::RegisterSchemaResponse* out) {
    VersionToProto(registered.version, out->mutable_version());
    SchemaToProto(*registered.schema, out->mutable_schema());
    out->set_created(registered.created);
  };
  broker::RegisterSchema(*context_, call, *std::move(draft),
                         Translating<RegisteredSchema>(std::move(reply), fill));
}

void SchemaApi::DeleteSchemas(const CallContext& call, v1::DeleteSchemasRequest request,
                              Reply<v1::DeleteSchemasResponse> reply) {
  const auto fill = [](const std::vector<int32_t>& versions, v1::DeleteSchemasResponse* out) {
    out->mutable_versions()->Add(versions.begin(), versions.end());
  };
  broker::DeleteSchemas(*context_, call, request.subject(), request.version(), request.permanent(),
                        Translating<std::vector<int32_t>>(std::move(reply), fill));
}

void SchemaApi::UpdateSchemaSettings(const CallContext& call,
                                     v1::UpdateSchemaSettingsRequest request,
                                     Reply<v1::UpdateSchemaSettingsResponse> reply) {
  const v1::SchemaSettings& in = request.set();
  metadata::SchemaSettings set = {request.subject(),
                                  SchemaEnumOf<metadata::Compatibility>(in.compatibility()),
                                  SchemaEnumOf<metadata::SchemaMode>(in.mode())};
  if (in.has_normalize()) set.normalize = in.normalize();
  if (in.has_lenient()) set.lenient = in.lenient();
  if (in.has_validate_new()) set.validate_new = in.validate_new();
  set.last_reserved_id = in.last_reserved_id();
  broker::UpdateSchemaSettings(
      *context_, call, {set, request.reset_compatibility(), request.reset_mode(), request.force()},
      Translating<BothSchemaSettings>(std::move(reply),
                                      &BothSettingsToProto<v1::UpdateSchemaSettingsResponse>));
}

}  // namespace catamaran::broker

#include "client/schema_registry.h"

#include "base/error.h"
#include "catamaran/v1/schema_service.pb.h"
#include "client/admin.h"

namespace catamaran::client {
namespace {

SchemaFormat SchemaFormatOf(v1::SchemaFormat format) {
  return static_cast<SchemaFormat>(std::max(format, v1::SCHEMA_FORMAT_AVRO));
}

void FillSchema(const Schema& schema, v1::Schema* out) {
  out->set_id(schema.id);
  out->set_guid(schema.guid);
  out->set_format(static_cast<v1::SchemaFormat>(schema.format));
  out->set_text(schema.text);
  for (const SchemaReference& reference : schema.references) {
    v1::SchemaReference* added = out->add_references();
    added->set_name(reference.name);
    added->set_subject(reference.subject);
    added->set_version(reference.version);
  }
  out->set_metadata_json(schema.metadata_json);
  out->set_rule_set_json(schema.rule_set_json);
}

Schema SchemaOf(const v1::Schema& schema) {
  Schema out{.id = schema.id(),
             .guid = schema.guid(),
             .format = SchemaFormatOf(schema.format()),
             .text = schema.text(),
             .metadata_json = schema.metadata_json(),
             .rule_set_json = schema.rule_set_json()};
  for (const v1::SchemaReference& reference : schema.references()) {
    out.references.push_back({reference.name(), reference.subject(), reference.version()});
  }
  return out;
}

SchemaVersion SchemaVersionOf(const v1::SchemaVersion& version) {
  return {version.subject(), version.version(), version.id(), version.deleted()};
}

SchemaSettings SchemaSettingsOf(const v1::SchemaSettings& settings) {
  SchemaSettings out{static_cast<SchemaCompatibility>(settings.compatibility()),
                     static_cast<SchemaMode>(settings.mode())};
  if (settings.has_normalize()) out.normalize = settings.normalize();
  if (settings.has_lenient()) out.lenient = settings.lenient();
  if (settings.has_validate_new()) out.validate_new = settings.validate_new();
  out.last_reserved_id = settings.last_reserved_id();
  return out;
}

}  // namespace

absl::StatusOr<std::unique_ptr<SchemaRegistry>> SchemaRegistry::Create(
    const ClientOptions& options) {
  CATAMARAN_ASSIGN_OR_RETURN(std::unique_ptr<Admin> admin, Admin::Create(options));
  return std::unique_ptr<SchemaRegistry>(new SchemaRegistry(std::move(admin)));
}

absl::StatusOr<std::vector<SubjectSummary>> SchemaRegistry::ListSubjects(const std::string& prefix,
                                                                         bool include_deleted) {
  std::vector<SubjectSummary> subjects;
  v1::ListSubjectsRequest request;
  request.set_prefix(prefix);
  request.set_include_deleted(include_deleted);
  do {
    CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                               admin_->Call<v1::ListSubjectsResponse>(request));
    for (const v1::SubjectSummary& subject : response.subjects()) {
      subjects.push_back({SchemaVersionOf(subject.latest()), SchemaFormatOf(subject.format()),
                          subject.version_count(),
                          static_cast<SchemaCompatibility>(subject.compatibility())});
    }
    request.set_page_token(response.next_page_token());
  } while (!request.page_token().empty());
  return subjects;
}

absl::StatusOr<SubjectDescription> SchemaRegistry::DescribeSubject(const std::string& subject,
                                                                   bool include_deleted) {
  v1::GetSubjectRequest request;
  request.set_subject(subject);
  request.set_include_deleted(include_deleted);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin_->Call<v1::GetSubjectResponse>(request));
  SubjectDescription description{.settings = SchemaSettingsOf(response.settings())};
  for (const v1::SchemaVersion& version : response.versions()) {
    description.versions.push_back(SchemaVersionOf(version));
  }
  return description;
}

absl::StatusOr<std::vector<VersionedSchema>> SchemaRegistry::ListSchemas(bool include_deleted) {
  std::vector<VersionedSchema> schemas;
  v1::ListSchemasRequest request;
  request.set_include_deleted(include_deleted);
  do {
    CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin_->Call<v1::ListSchemasResponse>(request));
    for (const v1::VersionedSchema& each : response.schemas()) {
      schemas.push_back({SchemaVersionOf(each.version()), SchemaOf(each.schema())});
    }
    request.set_page_token(response.next_page_token());
  } while (!request.page_token().empty());
  return schemas;
}

absl::StatusOr<SchemaDescription> SchemaRegistry::GetSchema(const SchemaQuery& query) {
  v1::GetSchemaRequest request;
  request.set_guid(query.guid);
  request.set_id(query.id);
  request.set_subject(query.subject);
  request.set_version(query.version);
  request.set_include_deleted(query.include_deleted);
  request.set_with_dependencies(query.with_dependencies);
  request.set_with_uses(query.with_uses);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin_->Call<v1::GetSchemaResponse>(request));
  SchemaDescription description{SchemaOf(response.schema())};
  if (response.has_version()) description.version = SchemaVersionOf(response.version());
  for (const v1::SchemaDependency& dependency : response.dependencies()) {
    description.dependencies.emplace_back(dependency.name(), dependency.text());
  }
  for (const v1::SchemaVersion& use : response.uses()) {
    description.uses.push_back(SchemaVersionOf(use));
  }
  return description;
}

absl::StatusOr<SchemaVerdict> SchemaRegistry::CheckSchema(const std::string& subject,
                                                          const Schema& schema, int32_t version,
                                                          SchemaCompatibility compatibility) {
  v1::CheckSchemaRequest request;
  request.set_subject(subject);
  FillSchema(schema, request.mutable_schema());
  request.set_version(version);
  request.set_compatibility(static_cast<v1::SchemaCompatibility>(compatibility));
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin_->Call<v1::CheckSchemaResponse>(request));
  SchemaVerdict verdict{.compatibility =
                            static_cast<SchemaCompatibility>(response.compatibility())};
  for (const v1::SchemaIncompatibility& each : response.incompatibilities()) {
    verdict.incompatibilities.push_back(
        {each.version(), each.backward(), each.path(), each.rule(), each.problem(), each.advice()});
  }
  return verdict;
}

absl::StatusOr<Registration> SchemaRegistry::RegisterSchema(const std::string& subject,
                                                            const Schema& schema, bool normalize,
                                                            int32_t version) {
  v1::RegisterSchemaRequest request;
  request.set_subject(subject);
  FillSchema(schema, request.mutable_schema());
  request.set_normalize(normalize);
  request.set_version(version);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                             admin_->Call<v1::RegisterSchemaResponse>(request));
  return Registration{{SchemaVersionOf(response.version()), SchemaOf(response.schema())},
                      response.created()};
}

absl::StatusOr<std::vector<int32_t>> SchemaRegistry::DeleteSchemas(const std::string& subject,
                                                                   int32_t version,
                                                                   bool permanent) {
  v1::DeleteSchemasRequest request;
  request.set_subject(subject);
  request.set_version(version);
  request.set_permanent(permanent);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin_->Call<v1::DeleteSchemasResponse>(request));
  return std::vector<int32_t>(response.versions().begin(), response.versions().end());
}

absl::StatusOr<SchemaSettingsDescription> SchemaRegistry::DescribeSettings(
    const std::string& subject) {
  v1::GetSchemaSettingsRequest request;
  request.set_subject(subject);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                             admin_->Call<v1::GetSchemaSettingsResponse>(request));
  return SchemaSettingsDescription{SchemaSettingsOf(response.own()),
                                   SchemaSettingsOf(response.effective())};
}

absl::StatusOr<SchemaSettingsDescription> SchemaRegistry::AlterSettings(
    const std::string& subject, const SchemaSettingsChange& change) {
  v1::UpdateSchemaSettingsRequest request;
  request.set_subject(subject);
  v1::SchemaSettings* set = request.mutable_set();
  set->set_compatibility(static_cast<v1::SchemaCompatibility>(change.set.compatibility));
  set->set_mode(static_cast<v1::SchemaMode>(change.set.mode));
  if (change.set.normalize.has_value()) set->set_normalize(*change.set.normalize);
  if (change.set.lenient.has_value()) set->set_lenient(*change.set.lenient);
  if (change.set.validate_new.has_value()) set->set_validate_new(*change.set.validate_new);
  set->set_last_reserved_id(change.set.last_reserved_id);
  request.set_reset_compatibility(change.reset_compatibility);
  request.set_reset_mode(change.reset_mode);
  request.set_force(change.force);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                             admin_->Call<v1::UpdateSchemaSettingsResponse>(request));
  return SchemaSettingsDescription{SchemaSettingsOf(response.own()),
                                   SchemaSettingsOf(response.effective())};
}

}  // namespace catamaran::client

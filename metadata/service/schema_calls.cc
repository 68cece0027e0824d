#include "metadata/service/schema_calls.h"

#include "metadata/image/schema_records.h"

namespace catamaran::metadata {

void Write(const RegisterSchemaCommand& command, internal::v1::MetadataCall* call) {
  auto* out = call->mutable_register_schema();
  out->set_subject(command.subject);
  out->set_version(command.version);
  WriteSchema(command.schema, out->mutable_schema());
  out->set_normalize(command.normalize);
  out->set_basis(command.basis);
}

void Write(const DeleteSchemasCommand& command, internal::v1::MetadataCall* call) {
  auto* out = call->mutable_delete_schemas();
  out->set_subject(command.subject);
  out->mutable_versions()->Add(command.versions.begin(), command.versions.end());
  out->set_permanent(command.permanent);
}

void Write(const UpdateSchemaSettingsCommand& command, internal::v1::MetadataCall* call) {
  auto* out = call->mutable_update_schema_settings();
  WriteSchemaSettings(command.set, out->mutable_set());
  out->set_reset_compatibility(command.reset_compatibility);
  out->set_reset_mode(command.reset_mode);
  out->set_force(command.force);
}

void Write(const SchemaAnswer& answer, internal::v1::MetadataReply* reply) {
  reply->mutable_schema()->set_version(answer.version);
  reply->mutable_schema()->set_id(answer.id);
  reply->mutable_schema()->set_created(answer.created);
}

RegisterSchemaCommand ReadSchemaCall(const internal::v1::RegisterSchemaCall& in) {
  return {in.subject(), in.version(), ReadSchema(in.schema()), in.normalize(), in.basis()};
}

DeleteSchemasCommand ReadSchemaCall(const internal::v1::DeleteSchemasCall& in) {
  return {in.subject(), {in.versions().begin(), in.versions().end()}, in.permanent()};
}

UpdateSchemaSettingsCommand ReadSchemaCall(const internal::v1::UpdateSchemaSettingsCall& in) {
  return {ReadSchemaSettings(in.set()), in.reset_compatibility(), in.reset_mode(), in.force()};
}

}  // namespace catamaran::metadata

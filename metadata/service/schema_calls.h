// The part of call_codec.h for the schema registry. The controller checks what is read here.
#pragma once

#include "catamaran/internal/v1/metadata_calls.pb.h"
#include "metadata/image/schemas.h"

namespace catamaran::metadata {

void Write(const RegisterSchemaCommand& command, internal::v1::MetadataCall* call);
void Write(const DeleteSchemasCommand& command, internal::v1::MetadataCall* call);
void Write(const UpdateSchemaSettingsCommand& command, internal::v1::MetadataCall* call);
void Write(const SchemaAnswer& answer, internal::v1::MetadataReply* reply);

RegisterSchemaCommand ReadSchemaCall(const internal::v1::RegisterSchemaCall& in);
DeleteSchemasCommand ReadSchemaCall(const internal::v1::DeleteSchemasCall& in);
UpdateSchemaSettingsCommand ReadSchemaCall(const internal::v1::UpdateSchemaSettingsCall& in);

}  // namespace catamaran::metadata

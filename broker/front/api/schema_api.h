// SchemaService without gRPC: the schema registry.
#pragma once

#include "broker/front/api/api_context.h"
#include "catamaran/v1/schema_service.pb.h"

namespace catamaran::broker {

// Thread-safe. `context` must outlive it and the calls.
class SchemaApi {
 public:
  explicit SchemaApi(const ApiContext* context) : context_(context) {}

  void ListSubjects(const CallContext& call, v1::ListSubjectsRequest request,
                    Reply<v1::ListSubjectsResponse> reply);
  void GetSubject(const CallContext& call, v1::GetSubjectRequest request,
                  Reply<v1::GetSubjectResponse> reply);
  void ListSchemas(const CallContext& call, v1::ListSchemasRequest request,
                   Reply<v1::ListSchemasResponse> reply);
  void GetSchema(const CallContext& call, v1::GetSchemaRequest request,
                 Reply<v1::GetSchemaResponse> reply);
  void FindSchema(const CallContext& call, v1::FindSchemaRequest request,
                  Reply<v1::FindSchemaResponse> reply);
  void CheckSchema(const CallContext& call, v1::CheckSchemaRequest request,
                   Reply<v1::CheckSchemaResponse> reply);
  void RegisterSchema(const CallContext& call, v1::RegisterSchemaRequest request,
                      Reply<v1::RegisterSchemaResponse> reply);
  void DeleteSchemas(const CallContext& call, v1::DeleteSchemasRequest request,
                     Reply<v1::DeleteSchemasResponse> reply);
  void GetSchemaSettings(const CallContext& call, v1::GetSchemaSettingsRequest request,
                         Reply<v1::GetSchemaSettingsResponse> reply);
  void UpdateSchemaSettings(const CallContext& call, v1::UpdateSchemaSettingsRequest request,
                            Reply<v1::UpdateSchemaSettingsResponse> reply);

 private:
  const ApiContext* const context_;
};

}  // namespace catamaran::broker

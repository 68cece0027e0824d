// The bodies of Confluent's REST API for schemas (docs/develop/schemas.md). Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "broker/front/http/http_message.h"
#include "catamaran/v1/schema_service.pb.h"

namespace catamaran::broker {

// Returns the subject without the name of the default context, ":.:".
std::string_view InDefaultContext(std::string_view subject);

// Fills in every field but the subject.
absl::StatusOr<v1::RegisterSchemaRequest> ParseSchemaBody(std::string_view body);

struct SettingsBody {
  v1::SchemaSettings set;
  // The members that are null, which removes a setting. Only presence counts, not the values.
  v1::SchemaSettings cleared;
  // JSON members that switch off a check which this registry never makes.
  std::vector<std::string> unchanged;
};
// Parse the bodies of PUT /config and PUT /mode.
absl::StatusOr<SettingsBody> ParseConfigBody(std::string_view body);
absl::StatusOr<SettingsBody> ParseModeBody(std::string_view body);
// Calls `visit` with the name of each member that isn't null, and isn't in `known`. Spaces separate
// the names there.
void ForEachUnknownMember(std::string_view body, std::string_view known,
                          absl::FunctionRef<void(const std::string&)> visit);

// Returns `own` after the change. It has no mode.
v1::SchemaSettings ChangedConfig(v1::SchemaSettings own, const SettingsBody& change);

bool HasRuleOfType(const v1::Schema& schema, std::string_view type);

std::string QuotedJson(std::string_view text);
// Returns the members "subject" and "version".
std::string RegistryJsonOf(const v1::SchemaVersion& version);
// These return an object. `version` can be null, and a `max_id` of 0 is left out.
std::string RegistryJsonOf(const v1::Schema& schema, const v1::SchemaVersion* version,
                           int32_t max_id = 0);
std::string RegistryJsonOf(const v1::RegisterSchemaResponse& registered);
std::string RegistryJsonOf(const v1::CheckSchemaResponse& verdict, bool verbose);
// Returns `members` and the settings that are set, without the mode. Requests and answers have
// different names for the level.
std::string ConfigJsonOf(const v1::SchemaSettings& settings, std::string_view level_name,
                         std::vector<std::string> members = {});
std::string ModeJsonOf(const v1::SchemaSettings& settings);

HttpResponse RegistryResponse(std::string json);
HttpResponse RegistryError(const absl::Status& error);

}  // namespace catamaran::broker

#include "broker/front/registry/registry_json.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/text.h"
#include "base/text_file.h"
#include "broker/routing/wire_error.h"
#include "metadata/image/schema_rules.h"
#include "schema/json_text.h"
#include "schema/wire.h"

namespace catamaran::broker {
namespace {

using metadata::SchemaCode;
using metadata::SchemaError;

// By the numbers of their enums.
constexpr const char* kSchemaTypeNames[] = {"", "AVRO", "PROTOBUF", "JSON"};

// -1: it's no string with one of the names, in any case.
template <size_t kCount>
int IndexOfName(const char* const (&names)[kCount], std::string_view value) {
  const std::string name = absl::AsciiStrToUpper(JsonStringOf(value).value_or(""));
  const auto* const found = std::find(names + 1, names + kCount, name);
  return found == names + kCount ? -1 : static_cast<int>(found - names);
}

// Calls `read(name, value)` for each member.
template <class Read>
absl::Status ReadRegistryBody(std::string_view body, const Read& read) {
  body = WithoutByteOrderMark(body);
  const std::string_view object = IsJson(body) ? TakeJsonValue(&body) : "";
  if (!object.starts_with('{')) {
    return MakeError(Reason::kInvalidArgument, "The body must be one JSON object, in UTF-8.");
  }
  for (JsonParts part(object); part.Next();) {
    CATAMARAN_RETURN_IF_ERROR(read(part.name(), part.value()));
  }
  return absl::OkStatus();
}

absl::Status ReadReferences(std::string_view list, v1::Schema* out) {
  bool is_sound = list.starts_with('[');
  for (JsonParts element(list); is_sound && element.Next();) {
    if (static_cast<size_t>(out->references_size()) > schema::kReferencesMax) break;  // refused
    v1::SchemaReference* const reference = out->add_references();
    reference->set_name(JsonTextOf(element.value(), "name"));
    reference->set_subject(std::string(InDefaultContext(JsonTextOf(element.value(), "subject"))));
    const auto version = ParseNumber<int32_t>(JsonPartOf(element.value(), "version").value_or(""));
    reference->set_version(version.value_or(0));
    is_sound = version.has_value() && !reference->subject().empty();
  }
  if (is_sound) return absl::OkStatus();
  return SchemaError(SchemaCode::kBadSchema,
                     R"("references" must be an array of {"name", "subject", "version"}.)");
}

absl::Status ReadSchemaMember(const std::string& name, std::string_view value,
                              v1::RegisterSchemaRequest* request) {
  v1::Schema& out = *request->mutable_schema();
  if (value == "null") return absl::OkStatus();
  if (((name == "schemaTagsToAdd" || name == "schemaTagsToRemove") && JsonParts(value).Next()) ||
      (name == "propagateSchemaTags" && value == "true")) {
    return SchemaError(SchemaCode::kNotPermitted,
                       Cat("This registry doesn't edit tags, so it doesn't support \"", name,
                           "\". Write the tags into the schema's text."));
  }
  if (name == "references") return ReadReferences(value, &out);
  if (name == "schema") out.set_text(JsonStringOf(value).value_or(""));
  if (name == "guid") out.set_guid(JsonStringOf(value).value_or("?"));
  if (name == "metadata") out.set_metadata_json(std::string(value));
  if (name == "ruleSet") out.set_rule_set_json(std::string(value));
  if (name == "schemaType" && value != R"("")") {
    const int format = IndexOfName(kSchemaTypeNames, value);
    if (format < 0) {
      return SchemaError(SchemaCode::kBadSchema, R"("schemaType" must be AVRO, PROTOBUF or JSON.)");
    }
    out.set_format(static_cast<v1::SchemaFormat>(format));
  }
  if (name != "id" && name != "version") return absl::OkStatus();
  const std::optional<int32_t> number = ParseNumber<int32_t>(value);
  if (!number.has_value()) {
    return MakeError(Reason::kInvalidArgument, Cat("\"", name, "\" must be a number of 32 bits."));
  }
  // Clients send -1 for "none".
  name == "id" ? out.set_id(std::max(*number, 0)) : request->set_version(std::max(*number, 0));
  return absl::OkStatus();
}

absl::Status ReadConfigMember(const std::string& name, std::string_view value, SettingsBody* body) {
  constexpr const char* kPolicyNames[] = {"", "STRICT", "LENIENT"};
  const bool is_null = value == "null";
  const bool is_flag = is_null || value == "true" || value == "false";
  v1::SchemaSettings& out = is_null ? body->cleared : body->set;
  if (name == "compatibility" || name == "compatibilityLevel") {
    const int level = IndexOfName(metadata::kCompatibilityNames, value);
    out.set_compatibility(static_cast<v1::SchemaCompatibility>(level));  // -1 can't be set
  } else if (name == "normalize" && is_flag) {
    out.set_normalize(value == "true");
  } else if (name == "validateNewSchemas" && is_flag) {
    out.set_validate_new(value == "true");
  } else if (name == "compatibilityPolicy" && (is_null || IndexOfName(kPolicyNames, value) > 0)) {
    out.set_lenient(IndexOfName(kPolicyNames, value) == 2);
  } else if ((name == "validateFields" || name == "validateRules") && value == "false") {
    const std::string member = Cat("\"", name, "\":false");
    std::erase(body->unchanged, member);
    body->unchanged.push_back(member);
  } else if (!is_null && value != R"("")" && (value != "false" || name == "compatibilityPolicy")) {
    return SchemaError(
        SchemaCode::kBadCompatibility,
        Cat("This registry doesn't support \"", Shown(name.substr(0, 50)),
            "\": ", Shown(value.substr(0, 50)),
            R"(. It has "compatibility", "normalize" and "validateNewSchemas" (true or false),)"
            R"( and "compatibilityPolicy" (STRICT or LENIENT).)"));
  }
  return absl::OkStatus();
}

std::string TimeMemberOf(const v1::SchemaVersion& version) {
  return version.registered_at_ms() == 0 ? "" : Cat(",\"ts\":", version.registered_at_ms());
}

// Of an error that has no number of its own.
int32_t RegistryCodeOf(const absl::Status& error) {
  if (const int64_t own = NumberIn(error, metadata::kSchemaCodeKey); own > 0) {
    return static_cast<int32_t>(own);
  }
  switch (ReasonOf(error)) {
    case Reason::kInvalidSchema:
      return static_cast<int32_t>(SchemaCode::kBadSchema);
    case Reason::kLimitExceeded:
    case Reason::kRequestTooLarge:
      return static_cast<int32_t>(SchemaCode::kTooLarge);
    case Reason::kUnsupportedVersion:
      return static_cast<int32_t>(SchemaCode::kNotPermitted);
    case Reason::kNotSupported:
      return 404;
    case Reason::kQuotaExceeded:
      return 42901;
    case Reason::kOutcomeUnknown:
      return 50002;
    default:
      break;
  }
  if (absl::IsInvalidArgument(error)) return 400;
  if (absl::IsUnauthenticated(error)) return 40101;
  if (absl::IsPermissionDenied(error)) return 40301;
  return IsRetriable(ReasonOf(error)) || absl::IsAborted(error) ? 50301 : 50001;
}

std::string_view StatusOfRegistryCode(int32_t code) {
  const std::string digits = Cat(code).substr(0, 3);
  for (const std::string_view status :
       {"400 Bad Request", "401 Unauthorized", "403 Forbidden", "404 Not Found", "409 Conflict",
        "422 Unprocessable Content", "429 Too Many Requests", "503 Service Unavailable"}) {
    if (status.starts_with(digits)) return status;
  }
  return "500 Internal Server Error";
}

}  // namespace

std::string_view InDefaultContext(std::string_view subject) {
  return subject.starts_with(":.:") ? subject.substr(3) : subject;
}

absl::StatusOr<v1::RegisterSchemaRequest> ParseSchemaBody(std::string_view body) {
  v1::RegisterSchemaRequest request;
  CATAMARAN_RETURN_IF_ERROR(
      ReadRegistryBody(body, [&request](const std::string& name, std::string_view value) {
        return ReadSchemaMember(name, value, &request);
      }));
  if (!request.schema().text().empty()) return request;
  return SchemaError(SchemaCode::kBadSchema,
                     R"(The body needs "schema", with the schema's text as a JSON string.)");
}

absl::StatusOr<SettingsBody> ParseConfigBody(std::string_view body) {
  SettingsBody parsed;
  CATAMARAN_RETURN_IF_ERROR(
      ReadRegistryBody(body, [&parsed](const std::string& name, std::string_view value) {
        return ReadConfigMember(name, value, &parsed);
      }));
  return parsed;
}

absl::StatusOr<SettingsBody> ParseModeBody(std::string_view body) {
  std::string_view mode;  // without it, the request is refused
  CATAMARAN_RETURN_IF_ERROR(
      ReadRegistryBody(body, [&mode](const std::string& name, std::string_view value) {
        if (name == "mode") mode = value;
        return absl::OkStatus();
      }));
  SettingsBody parsed;
  (mode == "null" ? parsed.cleared : parsed.set)
      .set_mode(static_cast<v1::SchemaMode>(IndexOfName(metadata::kSchemaModeNames, mode)));
  return parsed;
}

void ForEachUnknownMember(std::string_view body, std::string_view known,
                          absl::FunctionRef<void(const std::string&)> visit) {
  const std::vector<std::string_view> names = Split(known, ' ');
  ReadRegistryBody(body, [&](const std::string& name, std::string_view value) {
    if (value != "null" && std::count(names.begin(), names.end(), name) == 0) visit(name);
    return absl::OkStatus();
  }).IgnoreError();
}

v1::SchemaSettings ChangedConfig(v1::SchemaSettings own, const SettingsBody& change) {
  own.clear_mode();
  own.clear_last_reserved_id();
  if (change.cleared.compatibility() != 0) own.clear_compatibility();
  if (change.cleared.has_normalize()) own.clear_normalize();
  if (change.cleared.has_lenient()) own.clear_lenient();
  if (change.cleared.has_validate_new()) own.clear_validate_new();
  own.MergeFrom(change.set);
  return own;
}

bool HasRuleOfType(const v1::Schema& schema, std::string_view type) {
  for (JsonParts rules(schema.rule_set_json()); rules.Next();) {
    for (JsonParts rule(rules.value()); rule.Next();) {
      if (JsonTextOf(rule.value(), "type") == type) return true;
    }
  }
  return false;
}

std::string QuotedJson(std::string_view text) {
  std::string json;
  AppendJsonString(&json, text);
  return json;
}

std::string RegistryJsonOf(const v1::SchemaVersion& version) {
  return Cat("\"subject\":", QuotedJson(version.subject()), ",\"version\":", version.version());
}

std::string RegistryJsonOf(const v1::Schema& schema, const v1::SchemaVersion* version,
                           int32_t max_id) {
  std::string json = "{";
  if (version != nullptr) {
    json += Cat(RegistryJsonOf(*version), TimeMemberOf(*version),
                version->deleted() ? ",\"deleted\":true," : ",");
  }
  json += Cat("\"id\":", schema.id(), ",\"guid\":\"", schema.guid(), "\",\"schemaType\":\"",
              kSchemaTypeNames[schema.format()], "\",");
  if (max_id != 0) json += Cat("\"maxId\":", max_id, ",");
  std::vector<std::string> references;
  for (const v1::SchemaReference& each : schema.references()) {
    references.push_back(Cat("{\"name\":", QuotedJson(each.name()), ",\"subject\":",
                             QuotedJson(each.subject()), ",\"version\":", each.version(), "}"));
  }
  if (!references.empty()) json += Cat("\"references\":[", absl::StrJoin(references, ","), "],");
  if (!schema.metadata_json().empty()) json += Cat("\"metadata\":", schema.metadata_json(), ",");
  if (!schema.rule_set_json().empty()) json += Cat("\"ruleSet\":", schema.rule_set_json(), ",");
  return json + Cat("\"schema\":", QuotedJson(schema.text()), "}");
}

// Without the text: a client would cache that instead of the form that it has sent.
std::string RegistryJsonOf(const v1::RegisterSchemaResponse& registered) {
  return Cat("{\"id\":", registered.schema().id(), ",\"guid\":\"", registered.schema().guid(),
             "\",", RegistryJsonOf(registered.version()), TimeMemberOf(registered.version()), "}");
}

std::string RegistryJsonOf(const v1::CheckSchemaResponse& verdict, bool verbose) {
  std::vector<std::string> messages;
  for (const v1::SchemaIncompatibility& each : verdict.incompatibilities()) {
    messages.push_back(QuotedJson(Cat(each.rule(), each.path().empty() ? "" : " at ", each.path(),
                                      ", against version ", each.version(), ": ", each.problem(),
                                      " ", each.advice())));
  }
  return Cat("{\"is_compatible\":", messages.empty() ? "true" : "false",
             verbose ? Cat(",\"messages\":[", absl::StrJoin(messages, ","), "]") : "", "}");
}

std::string ConfigJsonOf(const v1::SchemaSettings& settings, std::string_view level_name,
                         std::vector<std::string> members) {
  if (settings.compatibility() != v1::SCHEMA_COMPATIBILITY_UNSPECIFIED) {
    members.push_back(Cat("\"", level_name, "\":\"",
                          metadata::kCompatibilityNames[settings.compatibility()], "\""));
  }
  if (settings.has_normalize()) {
    members.push_back(Cat("\"normalize\":", settings.normalize() ? "true" : "false"));
  }
  if (settings.has_validate_new()) {
    members.push_back(Cat("\"validateNewSchemas\":", settings.validate_new() ? "true" : "false"));
  }
  if (settings.has_lenient()) {
    members.push_back(
        Cat("\"compatibilityPolicy\":\"", settings.lenient() ? "LENIENT" : "STRICT", "\""));
  }
  return Cat("{", absl::StrJoin(members, ","), "}");
}

std::string ModeJsonOf(const v1::SchemaSettings& settings) {
  if (settings.mode() == v1::SCHEMA_MODE_UNSPECIFIED) return R"({"mode":null})";
  return Cat("{\"mode\":\"", metadata::kSchemaModeNames[settings.mode()], "\"}");
}

HttpResponse RegistryResponse(std::string json) {
  return {.body = std::move(json),
          .content_type = "application/vnd.schemaregistry.v1+json",
          .headers = {{"Cache-Control", "no-store"}}};
}

HttpResponse RegistryError(const absl::Status& error) {
  const int32_t code = RegistryCodeOf(error);
  HttpResponse response = RegistryResponse(
      Cat("{\"error_code\":", code, ",\"message\":", QuotedJson(FromAbsl(error.message())), "}"));
  response.status = StatusOfRegistryCode(code);
  if (absl::IsUnauthenticated(error)) {
    response.headers.emplace_back("WWW-Authenticate", R"(Basic realm="catamaran schemas")");
  }
  if (const int64_t delay_ms = RetryDelayMs(error); delay_ms > 0) {
    response.headers.emplace_back("Retry-After", Cat((delay_ms + 999) / 1'000));
  }
  return response;
}

}  // namespace catamaran::broker

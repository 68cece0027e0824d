#include "broker/front/registry/registry_query.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/front/registry/registry_json.h"
#include "broker/front/web/url_text.h"
#include "metadata/image/schema_rules.h"

namespace catamaran::broker {
namespace {

constexpr size_t kIgnoredNamesMax = 10;

absl::Status UnsupportedParameter(std::string_view message) {
  return metadata::SchemaError(metadata::SchemaCode::kNotPermitted, message);
}

}  // namespace

absl::StatusOr<RegistryQuery> RegistryQuery::Parse(std::string_view query) {
  RegistryQuery parsed;
  for (const std::string_view pair : Split(query, '&')) {
    if (pair.empty()) continue;
    const size_t equals = std::min(pair.find('='), pair.size());
    std::string name = UrlDecoded(pair.substr(0, equals));
    // As confluent-kafka for Python spells them.
    if (name == "deleted_only") name = "deletedOnly";
    if (name == "reference_format") name = "referenceFormat";
    if (parsed.contains(name) && name != "key" && name != "value" && name != "findTags") {
      return MakeError(Reason::kInvalidArgument, Cat("The parameter `", Shown(name.substr(0, 50)),
                                                     "` is repeated. Give it once."));
    }
    parsed.values_[name].push_back(UrlDecoded(pair.substr(std::min(equals + 1, pair.size()))));
    parsed.unread_.insert(name);
  }
  return parsed;
}

std::vector<std::string> RegistryQuery::List(const std::string& name) {
  if (!contains(name)) return {};
  unread_.erase(name);
  return values_[name];
}

std::string RegistryQuery::Text(const std::string& name) {
  return contains(name) ? List(name).front() : "";
}

bool RegistryQuery::Flag(const std::string& name) {
  const std::string value = absl::AsciiStrToLower(Text(name));
  if (contains(name) && value != "true" && value != "false") unread_.insert(name);
  return value == "true";
}

std::string RegistryQuery::Subject(const std::string& name) {
  const std::string subject = Text(name);
  return subject.starts_with(":*:") ? subject.substr(3) : std::string(InDefaultContext(subject));
}

absl::StatusOr<RegistryList> RegistryQuery::Page() {
  const auto offset = ParseNumber<int32_t>(contains("offset") ? Text("offset") : "0");
  const auto limit = ParseNumber<int32_t>(contains("limit") ? Text("limit") : "0");
  if (offset.has_value() && limit.has_value()) return RegistryList(*offset, *limit);
  return MakeError(Reason::kInvalidArgument, "`offset` and `limit` must be numbers.");
}

absl::Status RegistryQuery::ReadFormat() {
  format_ = absl::AsciiStrToLower(Text("format"));
  if (format_ == "logical") {
    return UnsupportedParameter("This registry doesn't support format=logical. Leave it out.");
  }
  if (!format_.empty() && format_ != "default" && format_ != "resolved" &&
      format_ != "serialized" && format_ != "ignore_extensions") {
    Ignore("format");
  }
  return absl::OkStatus();
}

absl::Status RegistryQuery::CheckCanShow(const v1::Schema& schema) {
  const bool is_protobuf = schema.format() == v1::SCHEMA_FORMAT_PROTOBUF;
  if (is_protobuf && format_ == "ignore_extensions") {
    return UnsupportedParameter(
        "This registry doesn't support format=ignore_extensions. Leave it out.");
  }
  if (absl::StrJoin(List("findTags"), "").empty()) return absl::OkStatus();
  const bool might_have_tags =
      schema.text().find(is_protobuf ? "_meta" : "confluent:tags") != std::string::npos ||
      (is_protobuf && format_ == "serialized");
  if (!might_have_tags) return absl::OkStatus();
  return UnsupportedParameter(
      "This registry doesn't support `findTags` for a schema that might have "
      "tags. Leave it out, and read the tags in the schema's text.");
}

void RegistryQuery::Ignore(const std::string& name) {
  if (contains(name) || unread_.size() < values_.size() + kIgnoredNamesMax) unread_.insert(name);
}

std::string RegistryQuery::Warning() const {
  std::vector<std::string> names;
  for (const std::string& name : unread_) {
    if (names.size() < kIgnoredNamesMax) names.push_back(UrlEncoded(name.substr(0, 50)));
  }
  if (names.empty()) return "";
  return Cat("299 - \"Ignored, since this route doesn't know the name or the value: ",
             absl::StrJoin(names, ", "), "\"");
}

}  // namespace catamaran::broker

#include "broker/front/registry/registry_routes.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "broker/front/registry/registry_json.h"
#include "broker/front/registry/registry_query.h"
#include "broker/front/web/call_method.h"
#include "broker/front/web/url_text.h"
#include "metadata/image/schema_rules.h"
#include "schema/json_text.h"
#include "schema/wire.h"

namespace catamaran::broker {
namespace {

using metadata::SchemaCode;
using metadata::SchemaError;

constexpr size_t kRegistryListBytesMax = 96 << 20;

class RegistryCall : public std::enable_shared_from_this<RegistryCall> {
 public:
  explicit RegistryCall(Exchange exchange) : exchange_(std::move(exchange)) {}

  void Start() {
    if (const absl::Status routed = Route(); !routed.ok()) Fail(routed);
  }

 private:
  // In `path`, S is a subject, V a version, N an id and G a GUID. No `method`: all but POST.
  struct Row {
    std::string_view method;
    std::string_view path;
    absl::Status (RegistryCall::*serve)();
  };

  absl::Status Route() {
    static constexpr Row kRows[] = {
        {"GET", "schemas/ids/N", &RegistryCall::GetSchema},
        {"GET", "schemas/ids/N/schema", &RegistryCall::GetSchema},
        {"GET", "schemas/ids/N/subjects", &RegistryCall::GetSchema},
        {"GET", "schemas/ids/N/versions", &RegistryCall::GetSchema},
        {"GET", "schemas/guids/G", &RegistryCall::GetSchema},
        {"GET", "schemas/guids/G/ids", &RegistryCall::GetSchema},
        {"GET", "subjects/S/metadata", &RegistryCall::FindByMetadata},
        {"GET", "schemas", &RegistryCall::ListSchemas},
        {"GET", "subjects", &RegistryCall::ListSubjects},
        {"POST", "subjects/S", &RegistryCall::Find},
        {"DELETE", "subjects/S", &RegistryCall::Delete},
        {"GET", "subjects/S/versions", &RegistryCall::ListVersions},
        {"POST", "subjects/S/versions", &RegistryCall::Register},
        {"GET", "subjects/S/versions/V", &RegistryCall::GetSchema},
        {"GET", "subjects/S/versions/V/schema", &RegistryCall::GetSchema},
        {"GET", "subjects/S/versions/V/referencedby", &RegistryCall::GetSchema},
        {"DELETE", "subjects/S/versions/V", &RegistryCall::Delete},
        {"POST", "compatibility/subjects/S/versions", &RegistryCall::Check},
        {"POST", "compatibility/subjects/S/versions/V", &RegistryCall::Check},
        {"", "config", &RegistryCall::Settings},
        {"", "config/S", &RegistryCall::Settings},
        {"", "mode", &RegistryCall::Settings},
        {"", "mode/S", &RegistryCall::Settings},
        {"GET", "schemas/types", &RegistryCall::Constant},
        {"GET", "contexts", &RegistryCall::ListContexts},
        {"GET", "v1/metadata/id", &RegistryCall::DescribeServer},
        {"GET", "v1/metadata/version", &RegistryCall::DescribeServer},
        {"GET", "", &RegistryCall::Constant}};
    ReadPath();
    for (const Row& row : kRows) {
      const std::vector<std::string_view> pattern = Split(row.path, '/');
      const auto fits = [](std::string_view word, const std::string& part) {
        return word.size() == 1 || word == part;
      };
      if ((row.method.empty() ? method_ == "POST" : row.method != method_) ||
          !std::equal(pattern.begin(), pattern.end(), parts_.begin(), parts_.end(), fits)) {
        continue;
      }
      for (size_t i = 0; i < pattern.size(); ++i) {
        CATAMARAN_RETURN_IF_ERROR(ReadPart(pattern[i], parts_[i]));
      }
      last_word_ = pattern.back();
      CATAMARAN_ASSIGN_OR_RETURN(query_, RegistryQuery::Parse(exchange_.request.query));
      return (this->*row.serve)();
    }
    // Serializers ask for /associations first, and go on only after a 404.
    return MakeError(Reason::kNotSupported,
                     Cat("The schema registry has no route ", Shown(method_), " ",
                         Shown(exchange_.request.path.substr(0, 200)), ". Try GET /subjects."));
  }

  void ReadPath() {
    const HttpRequest& request = exchange_.request;
    method_ = request.method == "HEAD" ? "GET" : request.method;
    const std::string path = absl::StrReplaceAll(request.path, {{"+", "%2B"}});
    for (const std::string_view part : Split(path, '/')) {
      if (!part.empty()) parts_.push_back(UrlDecoded(part));
    }
    if (parts_.size() >= 2 && parts_[0] == "contexts" && (parts_[1] == "." || parts_[1] == ":.:")) {
      parts_.erase(parts_.begin(), parts_.begin() + 2);
    }
    if (parts_.empty()) parts_.emplace_back();
  }

  absl::Status ReadPart(std::string_view word, const std::string& part) {
    const int32_t number = ParseNumber<int32_t>(part).value_or(0);
    if (word == "S" && part != ":.:") {
      place_.set_subject(std::string(InDefaultContext(part)));
      return metadata::CheckSubject(place_.subject());
    }
    if (word == "G") place_.set_guid(Shown(part));
    if (word == "N") place_.set_id(number);
    if (word == "N" && number <= 0) {
      return SchemaError(SchemaCode::kNoSchema, "A schema's id is a number from 1.");
    }
    if (word != "V") return absl::OkStatus();
    place_.set_version(part == "latest" ? metadata::kLatestVersion : number);
    if (place_.version() > 0 || place_.version() == metadata::kLatestVersion) {
      return absl::OkStatus();
    }
    return SchemaError(SchemaCode::kBadVersion,
                       "A version is a number from 1 to 2147483647, or 'latest'.");
  }

  // ---- parameters ----

  bool WantsDeleted() {
    only_deleted_ = query_.Flag("deletedOnly");
    return query_.Flag("deleted") || only_deleted_;
  }
  bool Lists(const v1::SchemaVersion& version) const { return version.deleted() || !only_deleted_; }

  // For the requests that list subjects or schemas.
  template <class Request>
  absl::Status ReadListing(Request* request) {
    request->set_prefix(query_.Subject("subjectPrefix"));
    request->set_include_deleted(WantsDeleted());
    request->set_page_token(page_token_);
    if (page_token_.empty()) {
      CATAMARAN_ASSIGN_OR_RETURN(list_, query_.Page());
    }
    if (IsUtf8(request->prefix())) return absl::OkStatus();
    return MakeError(Reason::kInvalidArgument, "`subjectPrefix` must be UTF-8.");
  }

  // As at Confluent, `subject` chooses the context of an id, and the id can be one of any subject.
  absl::Status ReadSubjectOfId() {
    const std::string subject = query_.Subject("subject");
    const absl::Status valid = metadata::CheckSubject(subject);
    if (valid.ok()) place_.set_subject(subject);
    return subject.starts_with(":.") ? valid : absl::OkStatus();
  }

  void IgnoreMembersExcept(std::string_view known) {
    ForEachUnknownMember(exchange_.request.body, known,
                         [this](const std::string& name) { query_.Ignore(name); });
  }

  // `more`: further members that the route uses, each behind a space.
  absl::StatusOr<v1::RegisterSchemaRequest> ReadSchemaBody(std::string_view more = "") {
    CATAMARAN_RETURN_IF_ERROR(query_.ReadFormat());
    IgnoreMembersExcept(
        Cat("schema schemaType references metadata ruleSet schemaTagsToAdd schemaTagsToRemove "
            "propagateSchemaTags",
            more));
    return ParseSchemaBody(exchange_.request.body);
  }

  // ---- calls and answers ----

  // `then` gets the response, and returns the answer's body. Empty: it has made another call.
  template <class Response, class Then>
  absl::Status Call(Method method, const google::protobuf::Message& request, Then then) {
    CallMethod(exchange_.web, exchange_.caller, method, request.SerializeAsString(),
               [self = shared_from_this(), then](absl::StatusOr<AnyMessage> response) mutable {
                 if (!response.ok()) return self->Fail(response.status());
                 self->Answer(then(static_cast<const Response&>(**response)));
               });
    return absl::OkStatus();
  }

  void Fail(const absl::Status& error) {
    const std::string message(error.message());
    if (ReasonOf(error) == Reason::kInvalidSchema && parts_[0] == "compatibility" &&
        query_.Flag("verbose")) {
      return Answer(Cat(R"({"is_compatible":false,"messages":[)", QuotedJson(message), "]}"));
    }
    if (ReasonOf(error) == Reason::kIncompatibleSchema && query_.Flag("force")) {
      return exchange_.Fail(
          SchemaError(SchemaCode::kIncompatible,
                      Cat(message,
                          " This registry doesn't support `force` here. To skip the check, set the "
                          "subject's compatibility to NONE.")));
    }
    exchange_.Fail(error);
  }

  void Answer(absl::StatusOr<std::string> json) {
    if (!json.ok()) return Fail(json.status());
    if (json->empty()) return;
    HttpResponse response = RegistryResponse(*std::move(json));
    if (std::string warning = query_.Warning(); !warning.empty()) {
      response.headers.emplace_back("Warning", std::move(warning));
    }
    response.credit = exchange_.web->admission->Account(exchange_.web->SenderOf(exchange_.caller),
                                                        std::ssize(response.body), Work::kControl);
    exchange_.reply(std::move(response));
  }

  absl::StatusOr<std::string> EndOrGoOn(const std::string& token,
                                        absl::Status (RegistryCall::*list)()) {
    if (token.empty() || list_.is_full()) return list_.Take();
    if (list_.bytes() > kRegistryListBytesMax) {
      return SchemaError(SchemaCode::kTooLarge,
                         "The list is too long. Ask for parts of it, with `offset` and `limit`.");
    }
    held_ = nullptr;
    CATAMARAN_ASSIGN_OR_RETURN(held_, exchange_.web->admission->AdmitAnswer(
                                          exchange_.web->SenderOf(exchange_.caller),
                                          static_cast<int64_t>(list_.bytes()), Work::kReading, {}));
    page_token_ = token;
    CATAMARAN_RETURN_IF_ERROR((this->*list)());
    return "";
  }

  // ---- routes ----

  absl::Status Constant() {
    Answer(last_word_ == "types" ? R"(["AVRO","JSON","PROTOBUF"])" : "{}");
    return absl::OkStatus();
  }

  absl::Status ListContexts() {
    CATAMARAN_ASSIGN_OR_RETURN(list_, query_.Page());
    if (std::string_view(".").starts_with(query_.Text("contextPrefix"))) list_.Add(R"(".")");
    Answer(list_.Take());
    return absl::OkStatus();
  }

  // The cluster's id is the one of Kafka's protocol.
  absl::Status DescribeServer() {
    return Call<v1::GetClusterInfoResponse>(
        Method::kGetClusterInfo, v1::GetClusterInfoRequest(), [this](const auto& cluster) {
          if (last_word_ == "version") {
            return Cat(R"({"version":)", QuotedJson(cluster.version()), R"(,"commitId":""})");
          }
          const std::string id = schema::GuidBytes(cluster.cluster_id()).value_or("");
          return Cat(R"({"id":"","scope":{"path":[],"clusters":{"kafka-cluster":")",
                     absl::WebSafeBase64Escape(id),
                     R"(","schema-registry-cluster":"schema-registry"}}})");
        });
  }

  absl::Status GetSchema() {
    const bool is_by_version = parts_[0] == "subjects";
    if (place_.id() != 0) CATAMARAN_RETURN_IF_ERROR(ReadSubjectOfId());
    CATAMARAN_RETURN_IF_ERROR(query_.ReadFormat());
    query_.Text("referenceFormat");  // the default context has no qualified names
    place_.set_include_deleted(WantsDeleted() || last_word_ == "N");
    place_.set_serialized(query_.format() == "serialized");
    place_.set_resolved(query_.format() == "resolved");
    place_.set_with_uses(last_word_ == "subjects" || last_word_ == "versions" ||
                         last_word_ == "referencedby");
    if (place_.with_uses()) {
      CATAMARAN_ASSIGN_OR_RETURN(list_, query_.Page());
    }
    return Call<v1::GetSchemaResponse>(
        Method::kGetSchema, place_,
        [this, is_by_version](const auto& found) -> absl::StatusOr<std::string> {
          if (place_.with_uses()) return JsonOfUses(found);
          if (last_word_ == "ids") {
            return Cat(R"([{"context":".","id":)", found.schema().id(), "}]");
          }
          CATAMARAN_RETURN_IF_ERROR(query_.CheckCanShow(found.schema()));
          if (last_word_ == "schema") return found.schema().text();
          const int32_t max_id = !is_by_version && query_.Flag("fetchMaxId") ? found.last_id() : 0;
          return RegistryJsonOf(found.schema(), found.has_version() ? &found.version() : nullptr,
                                max_id);
        });
  }

  std::string JsonOfUses(const v1::GetSchemaResponse& found) {
    for (const int32_t id : found.referenced_by()) list_.Add(Cat(id));
    std::string previous;
    for (const v1::SchemaVersion& use : found.uses()) {
      if (!Lists(use)) continue;
      if (last_word_ == "versions") list_.Add(Cat("{", RegistryJsonOf(use), "}"));
      if (last_word_ == "subjects" && std::exchange(previous, use.subject()) != use.subject()) {
        list_.Add(QuotedJson(use.subject()));
      }
    }
    return list_.Take();
  }

  absl::Status ListSchemas() {
    v1::ListSchemasRequest request;
    CATAMARAN_RETURN_IF_ERROR(ReadListing(&request));
    request.set_latest_only(query_.Flag("latestOnly"));
    query_.Flag("aliases");  // there are none to add
    return Call<v1::ListSchemasResponse>(Method::kListSchemas, request, [this](const auto& page) {
      const std::string rule_type = query_.Text("ruleType");
      for (const v1::VersionedSchema& each : page.schemas()) {
        if (Lists(each.version()) &&
            (rule_type.empty() || HasRuleOfType(each.schema(), rule_type))) {
          list_.Add(RegistryJsonOf(each.schema(), &each.version()));
        }
      }
      return EndOrGoOn(page.next_page_token(), &RegistryCall::ListSchemas);
    });
  }

  bool HasProperties(const v1::Schema& schema) const {
    const std::string_view all = JsonPartOf(schema.metadata_json(), "properties").value_or("");
    return std::equal(keys_.begin(), keys_.end(), values_.begin(), values_.end(),
                      [all](const std::string& key, const std::string& value) {
                        return JsonStringOf(JsonPartOf(all, key).value_or("")) == value;
                      });
  }

  // The latest version with these properties. A subject is the first of those with its prefix.
  absl::Status FindByMetadata() {
    keys_ = query_.List("key");
    values_ = query_.List("value");
    v1::ListSchemasRequest request;
    request.set_prefix(place_.subject());
    request.set_include_deleted(WantsDeleted());
    request.set_page_token(page_token_);
    return Call<v1::ListSchemasResponse>(
        Method::kListSchemas, request, [this](const auto& page) -> absl::StatusOr<std::string> {
          page_token_ = page.next_page_token();
          for (const v1::VersionedSchema& each : page.schemas()) {
            if (each.version().subject() != place_.subject()) {
              page_token_.clear();
            } else if (HasProperties(each.schema())) {
              place_.set_version(each.version().version());
            }
          }
          if (page_token_.empty() && place_.version() == 0) {
            return SchemaError(SchemaCode::kNoSchema,
                               Cat("No version of ", metadata::SubjectInWords(place_.subject()),
                                   " has these properties in its metadata."));
          }
          CATAMARAN_RETURN_IF_ERROR(page_token_.empty() ? GetSchema() : FindByMetadata());
          return "";
        });
  }

  absl::Status ListSubjects() {
    v1::ListSubjectsRequest request;
    CATAMARAN_RETURN_IF_ERROR(ReadListing(&request));
    return Call<v1::ListSubjectsResponse>(Method::kListSubjects, request, [this](const auto& page) {
      for (const v1::SubjectSummary& each : page.subjects()) {
        if (Lists(each.latest())) list_.Add(QuotedJson(each.latest().subject()));
      }
      return EndOrGoOn(page.next_page_token(), &RegistryCall::ListSubjects);
    });
  }

  absl::Status ListVersions() {
    CATAMARAN_ASSIGN_OR_RETURN(list_, query_.Page());
    const bool negates = query_.Flag("deletedAsNegative");
    v1::GetSubjectRequest request;
    request.set_subject(place_.subject());
    request.set_include_deleted(WantsDeleted() || negates);
    return Call<v1::GetSubjectResponse>(
        Method::kGetSubject, request, [this, negates](const auto& subject) {
          for (const v1::SchemaVersion& each : subject.versions()) {
            if (Lists(each)) list_.Add(Cat(negates && each.deleted() ? "-" : "", each.version()));
          }
          return list_.Take();
        });
  }

  absl::Status Find() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto body, ReadSchemaBody());
    v1::FindSchemaRequest request;
    request.set_subject(place_.subject());
    *request.mutable_schema() = body.schema();
    request.set_normalize(query_.Flag("normalize"));
    request.set_include_deleted(WantsDeleted());
    request.set_serialized(query_.format() == "serialized");
    request.set_resolved(query_.format() == "resolved");
    return Call<v1::FindSchemaResponse>(
        Method::kFindSchema, request, [this](const auto& found) -> absl::StatusOr<std::string> {
          CATAMARAN_RETURN_IF_ERROR(query_.CheckCanShow(found.schema()));
          return RegistryJsonOf(found.schema(), &found.version());
        });
  }

  absl::Status Register() {
    CATAMARAN_ASSIGN_OR_RETURN(auto request, ReadSchemaBody(" id version guid"));
    request.set_subject(place_.subject());
    request.set_normalize(query_.Flag("normalize"));
    if (query_.Flag("force")) query_.Ignore("force");  // see Fail
    if (request.schema().id() == 0 && !request.schema().guid().empty()) query_.Ignore("guid");
    return Call<v1::RegisterSchemaResponse>(Method::kRegisterSchema, request,
                                            [](const auto& done) { return RegistryJsonOf(done); });
  }

  absl::Status Check() {
    query_.Flag("normalize");  // no verdict depends on the order or the spelling
    CATAMARAN_ASSIGN_OR_RETURN(const auto body, ReadSchemaBody());
    v1::CheckSchemaRequest request;
    request.set_subject(place_.subject());
    *request.mutable_schema() = body.schema();
    request.set_version(place_.version());
    return Call<v1::CheckSchemaResponse>(
        Method::kCheckSchema, request,
        [this](const auto& verdict) { return RegistryJsonOf(verdict, query_.Flag("verbose")); });
  }

  absl::Status Delete() {
    v1::DeleteSchemasRequest request;
    request.set_subject(place_.subject());
    request.set_version(place_.version());
    request.set_permanent(query_.Flag("permanent"));
    return Call<v1::DeleteSchemasResponse>(
        Method::kDeleteSchemas, request, [this](const auto& gone) {
          const std::string versions = absl::StrJoin(gone.versions(), ",");
          return place_.version() == 0 ? Cat("[", versions, "]") : versions;
        });
  }

  bool is_about_mode() const { return parts_[0] == "mode"; }

  // `then` gets the settings of the subject or the registry.
  template <class Then>
  absl::Status WithSettings(Then then) {
    v1::GetSchemaSettingsRequest request;
    request.set_subject(place_.subject());
    return Call<v1::GetSchemaSettingsResponse>(Method::kGetSchemaSettings, request, then);
  }

  absl::Status Settings() {
    if (method_ == "PUT") return is_about_mode() ? PutMode() : PutConfig();
    // No call lists the subjects that have a mode but no version.
    if (method_ == "DELETE" && is_about_mode() && query_.Flag("recursive") &&
        place_.subject().empty()) {
      return SchemaError(SchemaCode::kNotPermitted,
                         "This registry doesn't support `recursive`. Nothing was changed. Remove "
                         "the mode of each subject with DELETE /mode/SUBJECT.");
    }
    return WithSettings([this](const auto& has) -> absl::StatusOr<std::string> {
      CATAMARAN_ASSIGN_OR_RETURN(const std::string json, JsonOfSettings(has));
      if (method_ == "GET") return json;
      CATAMARAN_RETURN_IF_ERROR(UpdateSettings({}, /*resets=*/true, json));
      return "";
    });
  }

  absl::Status PutMode() {
    CATAMARAN_ASSIGN_OR_RETURN(const SettingsBody body, ParseModeBody(exchange_.request.body));
    IgnoreMembersExcept("mode");
    return UpdateSettings(body.set, /*resets=*/body.cleared.mode() != 0, {});
  }

  absl::Status PutConfig() {
    CATAMARAN_ASSIGN_OR_RETURN(config_, ParseConfigBody(exchange_.request.body));
    IgnoreMembersExcept(
        "compatibility compatibilityLevel compatibilityPolicy normalize validateNewSchemas "
        "validateFields validateRules");
    if (config_.cleared.ByteSizeLong() == 0)
      return UpdateSettings(config_.set, /*resets=*/false, {});
    // The service removes all settings or none, so the others are written again.
    return WithSettings([this](const auto& has) -> absl::StatusOr<std::string> {
      CATAMARAN_RETURN_IF_ERROR(
          UpdateSettings(ChangedConfig(has.own(), config_), /*resets=*/true, {}));
      return "";
    });
  }

  absl::StatusOr<std::string> JsonOfSettings(const v1::GetSchemaSettingsResponse& has) {
    const bool is_own =
        is_about_mode() ? has.own().mode() != 0 : ConfigJsonOf(has.own(), "") != "{}";
    if (!query_.Flag("defaultToGlobal") && !is_own && !place_.subject().empty()) {
      const SchemaCode code = is_about_mode() ? SchemaCode::kNoMode : SchemaCode::kNoCompatibility;
      return SchemaError(
          method_ == "GET" ? code : SchemaCode::kNoSubject,
          Cat("There is no own ", parts_[0], " of ", metadata::SubjectInWords(place_.subject()),
              ". GET with defaultToGlobal=true gives the one that is in effect."));
    }
    v1::SchemaSettings shown = has.effective();
    if (!shown.normalize() && !has.own().has_normalize()) shown.clear_normalize();
    if (!shown.lenient() && !has.own().has_lenient()) shown.clear_lenient();
    if (shown.validate_new() && !has.own().has_validate_new()) shown.clear_validate_new();
    return is_about_mode() ? ModeJsonOf(shown) : ConfigJsonOf(shown, "compatibilityLevel");
  }

  // A DELETE answers with what was set `before`, and a PUT with what it has set.
  absl::Status UpdateSettings(const v1::SchemaSettings& set, bool resets,
                              const std::string& before) {
    v1::UpdateSchemaSettingsRequest request;
    request.set_subject(place_.subject());
    *request.mutable_set() = set;
    request.set_force(is_about_mode() && query_.Flag("force"));
    request.set_reset_mode(resets && is_about_mode());
    request.set_reset_compatibility(resets && !is_about_mode());
    return Call<v1::UpdateSchemaSettingsResponse>(
        Method::kUpdateSchemaSettings, request, [this, set, before](const auto&) {
          if (!before.empty()) return before;
          return is_about_mode() ? ModeJsonOf(set)
                                 : ConfigJsonOf(config_.set, "compatibility", config_.unchanged);
        });
  }

  Exchange exchange_;
  std::string method_;
  std::vector<std::string> parts_;  // of the path, decoded
  std::string_view last_word_;      // of its row
  RegistryQuery query_;
  bool only_deleted_ = false;
  SettingsBody config_;  // of PUT /config
  std::vector<std::string> keys_;
  std::vector<std::string> values_;
  v1::GetSchemaRequest place_;  // what the path names
  RegistryList list_;
  StreamCredit held_;  // for the list so far
  std::string page_token_;
};

// Above the largest schema, with all its characters escaped.
constexpr size_t kRegistryBodyBytesMax = 2 << 20;

// Runs on the thread of WebContext::calls.
void ServeRegistry(Exchange exchange) {
  std::make_shared<RegistryCall>(std::move(exchange))->Start();
}

// The registry's clients are programs with any Host and Content-Type. A page shows itself by its
// Origin.
bool ScreenForRegistry(Exchange* exchange) {
  exchange->web->api->counters->Add(Counter::kRegistryRequests);
  if (exchange->request.header("origin").empty()) return true;
  exchange->Fail(MakeError(Reason::kPermissionDenied,
                           "Web pages can't call the schema registry. Use the console."));
  return false;
}

}  // namespace

WebSite MakeRegistrySite(const WebRef& web) {
  web->error_response = RegistryError;
  WebSite site = {.web = web,
                  .threads = {{"schemas-logins", &web->logins}, {"schemas-calls", &web->calls}},
                  .body_bytes_max = kRegistryBodyBytesMax,
                  .screen = ScreenForRegistry,
                  .serve = [web](Exchange exchange) {
                    ServeCallerOn(web->calls, std::move(exchange), ServeRegistry);
                  }};
  for (const char* method : {"GET", "POST", "PUT", "DELETE"}) {
    site.routes.push_back({method, "/*", kRegistryBodyBytesMax});
  }
  return site;
}

}  // namespace catamaran::broker

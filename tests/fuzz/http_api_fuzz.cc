// What listen.console and listen.schemas parse. The first byte says what the rest is: records, the
// parameters of a read with a value to search in, a request's headers, or the JSON of a method's
// request or of the registry's.
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "broker/front/http_api/answers.h"
#include "broker/front/http_api/key_request.h"
#include "broker/front/http_api/record_lines.h"
#include "broker/front/http_api/record_query.h"
#include "broker/front/registry/registry_json.h"
#include "broker/front/web/origins.h"
#include "broker/front/web/url_text.h"
#include "catamaran/v1/batch_service.pb.h"
#include "catamaran/v1/producer_service.pb.h"
#include "catamaran/v1/security_service.pb.h"
#include "catamaran/v1/topic_service.pb.h"
#include "schema/json_text.h"

namespace catamaran::broker {
namespace {

void CheckRefusal(const absl::Status& error) {
  const HttpResponse response = ErrorResponse(error);
  CATAMARAN_CHECK(response.status.starts_with('4') && IsJson(response.body) &&
                      IsUtf8(FromAbsl(error.message())),
                  "bad input gets a 4xx that can be read");
}

void FuzzRecords(std::string_view text) {
  std::string line;
  AppendRecordLine(&line, {"t"}, {.key = text.substr(0, 3), .value = text}, SIZE_MAX);
  const auto again = ParseRecordLines(line);
  CATAMARAN_CHECK(again.ok() && again->front().record.value() == text &&
                      again->front().record.key() == text.substr(0, 3),
                  "what was read can be stored again");
  line.clear();
  AppendRecordLine(&line, {"t"}, {.value = text}, 5);
  CATAMARAN_CHECK(IsJson(line), "a shortened record is JSON");
  if (const auto records = ParseRecordLines(text); !records.ok()) CheckRefusal(records.status());
}

void FuzzQuery(std::string_view first, std::string_view rest) {
  CATAMARAN_CHECK(UrlDecoded(UrlEncoded(first)) == first, "encoding loses nothing");
  const auto query = ParseRecordQuery({.query = std::string(first)}, TimestampMs(1'000'000));
  if (!query.ok()) return CheckRefusal(query.status());
  const bool accepted = query->filter.Accepts({.value = rest, .headers = {{rest, std::nullopt}}});
  CATAMARAN_CHECK(accepted || !query->filter.empty(), "without a filter, all records pass");
}

void FuzzKeyRequest(std::string_view query, std::string_view text) {
  const HttpRequest request = {.method = "PUT", .query = std::string(query)};
  HttpRequest tagged = request;
  tagged.headers = {{"if-match", std::string(text)}, {"if-none-match", std::string(text)}};
  const auto write = ParseKeyWrite(request, "t", UrlEncoded(text));
  CATAMARAN_CHECK(!write.ok() || write->changes(0).key() == text, "a key can have any bytes");
  for (const absl::Status& error :
       {write.status(), ParseKeyWrite(tagged, "t", "k").status(),
        ParseKeyRead(tagged, "t", text).status(), ParseKeyListing(request, "t").status()}) {
    if (!error.ok()) CheckRefusal(error);
  }
}

void FuzzHeaders(std::string_view host, std::string_view origin) {
  const HttpRequest request = {
      .path = "/api/x", .headers = {{"host", std::string(host)}, {"origin", std::string(origin)}}};
  if (const absl::Status own = CheckOrigin(request, {}, {}); !own.ok()) return CheckRefusal(own);
  CATAMARAN_CHECK(origin.empty() || absl::AsciiStrToLower(ToAbsl(origin))
                                        .ends_with(Cat("://", absl::AsciiStrToLower(ToAbsl(host)))),
                  "only our own origin passes");
}

void FuzzRequest(const google::protobuf::Descriptor& type, std::string_view json) {
  const absl::StatusOr<std::string> wire = RequestFromJson(type, std::string(json));
  if (!wire.ok()) CheckRefusal(wire.status());
}

void FuzzRegistryBody(std::string_view body) {
  const absl::StatusOr<v1::RegisterSchemaRequest> request = ParseSchemaBody(body);
  CATAMARAN_CHECK(!request.ok() || IsJson(RegistryJsonOf(request->schema(), nullptr)) ||
                      !request->schema().guid().empty(),
                  "what was read can be written");
  for (const absl::Status& error :
       {request.status(), ParseConfigBody(body).status(), ParseModeBody(body).status()}) {
    if (error.ok()) continue;
    const HttpResponse response = RegistryError(error);
    CATAMARAN_CHECK(response.status.starts_with('4') && IsJson(response.body), "a readable 4xx");
  }
}

}  // namespace
}  // namespace catamaran::broker

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace catamaran;
  using namespace catamaran::broker;
  if (size == 0) return 0;
  const std::string_view text(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::string_view first = text.substr(0, text.find('\n'));
  const std::string_view rest = text.substr(std::min(first.size() + 1, text.size()));
  // Between them, they have each kind of field.
  const google::protobuf::Descriptor* const types[] = {
      v1::ProduceRequest::descriptor(), v1::CreateTopicRequest::descriptor(),
      v1::ListOffsetsRequest::descriptor(), v1::UpdateQuotaRequest::descriptor(),
      v1::CreateAclsRequest::descriptor()};
  switch (const int kind = data[0] % 8) {
    case 0:
      FuzzRecords(text);
      break;
    case 1:
      FuzzQuery(first, rest);
      FuzzKeyRequest(first, rest);
      break;
    case 2:
      FuzzHeaders(first, rest);
      break;
    default:
      FuzzRequest(*types[kind - 3], text);
      FuzzRegistryBody(text);
  }
  return 0;
}

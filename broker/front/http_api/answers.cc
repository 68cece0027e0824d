#include "broker/front/http_api/answers.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/text.h"
#include "base/versions/protobuf.h"
#include "broker/routing/wire_error.h"
#include "google/protobuf/util/json_util.h"
#include "google/protobuf/util/type_resolver_util.h"
#include "schema/json_text.h"

namespace catamaran::broker {
namespace {

// As google/rpc/code.proto has it.
std::string_view HttpStatusOf(const absl::Status& error) {
  using enum absl::StatusCode;
  const Reason reason = ReasonOf(error);
  if (reason == Reason::kRequestTooLarge || reason == Reason::kRecordTooLarge) {
    return "413 Content Too Large";
  }
  switch (error.code()) {
    case kInvalidArgument:
    case kFailedPrecondition:
    case kOutOfRange:
      return "400 Bad Request";
    case kUnauthenticated:
      return "401 Unauthorized";
    case kPermissionDenied:
      return "403 Forbidden";
    case kNotFound:
      return "404 Not Found";
    case kAlreadyExists:
    case kAborted:
      return "409 Conflict";
    case kResourceExhausted:
      return "429 Too Many Requests";
    case kUnimplemented:
      return "501 Not Implemented";
    case kUnavailable:
      return "503 Service Unavailable";
    case kDeadlineExceeded:
      return "504 Gateway Timeout";
    default:
      return "500 Internal Server Error";
  }
}

}  // namespace

absl::StatusOr<std::string> RequestFromJson(const google::protobuf::Descriptor& type,
                                            const std::string& json) {
  namespace protobuf = google::protobuf;
  static protobuf::util::TypeResolver* const types =
      protobuf::util::NewTypeResolverForDescriptorPool("",
                                                       protobuf::DescriptorPool::generated_pool());
  std::string wire;
  if (json.empty()) return wire;
  // Protobuf's parser also takes texts that aren't JSON.
  std::string why = "it isn't one JSON object";
  if (std::string_view rest = json; IsJson(json) && TakeJsonValue(&rest).starts_with('{')) {
    const auto read =
        protobuf::util::JsonToBinaryString(types, Cat("/", type.full_name()), json, &wire);
    if (read.ok()) return wire;
    why = Shown(std::string(read.message().substr(0, 300)));
    absl::RemoveExtraAsciiWhitespace(&why);  // current versions of protobuf add some at random
  }
  return MakeError(Reason::kInvalidArgument, Cat("The body isn't a valid ", type.full_name(), ": ",
                                                 why, " (/api/openapi.json describes it)."));
}

std::string JsonOf(const google::protobuf::Message& message) {
  google::protobuf::util::JsonPrintOptions options;
  versions::PrintDefaults(&options);
  options.preserve_proto_field_names = true;
  std::string json;
  if (google::protobuf::util::MessageToJsonString(message, &json, options).ok()) return json;
  return R"({"code":13,"reason":"INTERNAL","message":"The answer can't be written as JSON."})";
}

std::string JsonOf(const absl::Status& error) {
  v1::Error message;
  ToProto(error, &message);
  return JsonOf(message);
}

HttpResponse JsonResponse(std::string json) {
  return {.body = std::move(json += '\n'),
          .content_type = "application/json",
          .headers = {{"Cache-Control", "no-store"}}};
}

HttpResponse ErrorResponse(const absl::Status& error, std::string_view status) {
  HttpResponse response = JsonResponse(JsonOf(error));
  response.status = status.empty() ? HttpStatusOf(error) : status;
  // At a challenge for Basic, a browser would show a form of its own, and keep the password.
  if (absl::IsUnauthenticated(error)) {
    response.headers.emplace_back("WWW-Authenticate", R"(Bearer realm="catamaran")");
  }
  if (const int64_t delay_ms = RetryDelayMs(error); delay_ms > 0) {
    response.headers.emplace_back("Retry-After", Cat((delay_ms + 999) / 1'000));
  }
  return response;
}

HttpResponse StreamResponse(std::shared_ptr<HttpStream> stream, std::string_view content_type) {
  return {.content_type = content_type,
          .headers = {{"Cache-Control", "no-store"}, {"X-Accel-Buffering", "no"}},
          .stream = std::move(stream)};
}

}  // namespace catamaran::broker

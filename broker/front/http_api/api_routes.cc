#include "broker/front/http_api/api_routes.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/http_api/answers.h"
#include "broker/front/http_api/get_records.h"
#include "broker/front/http_api/post_records.h"
#include "broker/front/http_api/watch_events.h"
#include "broker/front/web/call_method.h"
#include "broker/front/web/server.h"
#include "broker/front/web/url_text.h"

namespace catamaran::broker {
namespace {

// Pull locks the records that it reads.
bool OnlyReadsRecords(const MethodInfo& info) {
  return info.work() == Work::kReading && info.method != Method::kPull;
}

bool ChangesNothing(const MethodInfo& info) {
  return info.operation == Operation::kDescribe || info.operation == Operation::kDescribeConfigs ||
         OnlyReadsRecords(info);
}

// Records can be withheld while clients don't take their answers, since reading has no effect.
HttpResponse AnswerOfMethod(const Exchange& exchange, const MethodInfo& info,
                            const google::protobuf::Message& message) {
  Admission& admission = *exchange.web->admission;
  HttpResponse response = JsonResponse(JsonOf(message));
  const int64_t bytes = std::ssize(response.body);
  const Work work = info.work();
  const Sender sender = exchange.web->SenderOf(exchange.caller);
  absl::StatusOr<StreamCredit> credit = OnlyReadsRecords(info)
                                            ? admission.AdmitAnswer(sender, bytes, work, {})
                                            : admission.Account(sender, bytes, work);
  if (!credit.ok()) return ErrorResponse(credit.status());
  response.credit = *std::move(credit);
  return response;
}

void ServeMethod(Exchange exchange) {
  const std::string name = exchange.request.path.substr(std::string_view("/api/").size());
  const auto info = std::find_if(kMethods.begin(), kMethods.end(), [&](const MethodInfo& one) {
    return one.is_public() && one.full_name == name;
  });
  if (info == kMethods.end()) {
    const absl::Status unknown = MakeError(
        Reason::kNotSupported,
        Cat("There is no method ", Shown(name.substr(0, 200)), ". /api/openapi.json lists them."));
    return exchange.reply(ErrorResponse(unknown, "404 Not Found"));
  }
  const google::protobuf::Message* const empty = DefaultRequestOf(info->method);
  if (empty == nullptr) {
    const char* const instead = info->method == Method::kReceive
                                    ? "Over HTTP, use Pull and Settle."
                                    : "For records, use /api/topics/NAME/records.";
    return exchange.Fail(
        MakeError(Reason::kNotSupported,
                  Cat(name, " is a stream in both directions, which needs gRPC. ", instead)));
  }
  if (!ChangesNothing(*info)) {
    if (const absl::Status can = exchange.CheckCanChange(); !can.ok()) return exchange.Fail(can);
  }
  const MonotonicTime start = exchange.web->Now();
  const absl::StatusOr<std::string> request =
      RequestFromJson(*empty->GetDescriptor(), std::exchange(exchange.request.body, {}));
  exchange.web->quotas().ChargeTime(exchange.caller, start);
  if (!request.ok()) return exchange.Fail(request.status());
  if (!HasUnaryHandler(info->method)) return ServeWatch(std::move(exchange), *request);
  const auto open = std::make_shared<Exchange>(std::move(exchange));
  CallMethod(
      open->web, open->caller, info->method, *request,
      [open, info](absl::StatusOr<AnyMessage> response) {
        if (!response.ok()) return open->Fail(response.status());
        open->reply(AnswerOfMethod(*open, *info, **response));
      },
      open->client.leaving);
}

// Of /api/topics/NAME/records.
std::optional<std::string> TopicOfPath(std::string_view path) {
  const std::vector<std::string_view> parts = Split(path, '/');
  if (parts.size() != 5 || !path.starts_with("/api/topics/") || parts[4] != "records") {
    return std::nullopt;
  }
  return Shown(UrlDecoded(parts[3]));
}

}  // namespace

void RouteToApi(Exchange exchange) {
  WebContext& web = *exchange.web;
  const std::string path = exchange.request.path;
  const bool is_post = exchange.request.method == "POST";
  if (const std::optional<std::string> topic = TopicOfPath(path)) {
    const auto serve = is_post ? ServePostRecords : ServeGetRecords;
    return ServeCallerOn(is_post ? web.calls : web.reads, std::move(exchange),
                         [serve, topic](Exchange open) { serve(std::move(open), *topic); });
  }
  if (path.starts_with("/api/catamaran.")) {
    if (is_post) return ServeCallerOn(web.calls, std::move(exchange), ServeMethod);
    HttpResponse response = ErrorResponse(
        MakeError(Reason::kInvalidArgument, "Call a method by POST, with a JSON body."),
        "405 Method Not Allowed");
    response.headers.emplace_back("Allow", "POST");
    return exchange.reply(std::move(response));
  }
  exchange.reply(ErrorResponse(
      MakeError(Reason::kNotSupported,
                "Not found. The console is at /, records are at /api/topics/NAME/records, and "
                "/api/openapi.json describes the rest."),
      "404 Not Found"));
}

}  // namespace catamaran::broker

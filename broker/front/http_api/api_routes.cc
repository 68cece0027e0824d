#include "broker/front/http_api/api_routes.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/http_api/answers.h"
#include "broker/front/http_api/get_records.h"
#include "broker/front/http_api/key_routes.h"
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

// /api/topics/NAME/REST.
struct TopicPath {
  std::string topic;
  std::string rest;
};

std::optional<TopicPath> TopicPathOf(std::string_view path) {
  constexpr std::string_view kPrefix = "/api/topics/";
  if (!path.starts_with(kPrefix)) return std::nullopt;
  path.remove_prefix(kPrefix.size());
  const size_t slash = path.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  return TopicPath{Shown(UrlDecoded(path.substr(0, slash))), std::string(path.substr(slash + 1))};
}

void RefuseHttpMethod(Exchange exchange, std::string_view advice, const char* allowed) {
  HttpResponse response =
      ErrorResponse(MakeError(Reason::kInvalidArgument, advice), "405 Method Not Allowed");
  response.headers.emplace_back("Allow", allowed);
  exchange.reply(std::move(response));
}

// Returns false, and leaves the exchange, if the topic has no such route.
bool RouteToTopic(const TopicPath& path, Exchange& exchange) {
  constexpr std::string_view kKeys = "keys/";
  WebContext& web = *exchange.web;
  const bool is_post = exchange.request.method == "POST";
  const bool is_get = exchange.request.method == "GET" || exchange.request.method == "HEAD";
  const auto serve_on = [&](Mailbox& thread, void (*serve)(Exchange, const std::string&)) {
    ServeCallerOn(thread, std::move(exchange),
                  [serve, topic = path.topic](Exchange open) { serve(std::move(open), topic); });
  };
  const auto refuse = [&](const char* allowed) {
    RefuseHttpMethod(std::move(exchange), Cat("This route has the methods ", allowed, "."),
                     allowed);
  };
  if (path.rest == "records") {
    is_get    ? serve_on(web.reads, ServeGetRecords)
    : is_post ? serve_on(web.calls, ServePostRecords)
              : refuse("GET, HEAD, POST");
  } else if (path.rest == "keys" || path.rest == "table") {
    is_get ? serve_on(web.calls, path.rest == "keys" ? ServeKeyList : ServeTableMode)
           : refuse("GET, HEAD");
  } else if (!path.rest.starts_with(kKeys)) {
    return false;
  } else if (is_post) {
    refuse("GET, HEAD, PUT, DELETE");
  } else {
    ServeCallerOn(web.calls, std::move(exchange),
                  [topic = path.topic, key = path.rest.substr(kKeys.size())](Exchange open) {
                    ServeKey(std::move(open), topic, key);
                  });
  }
  return true;
}

}  // namespace

void RouteToApi(Exchange exchange) {
  WebContext& web = *exchange.web;
  const std::optional<TopicPath> of_topic = TopicPathOf(exchange.request.path);
  if (of_topic.has_value() && RouteToTopic(*of_topic, exchange)) return;
  if (exchange.request.path.starts_with("/api/catamaran.")) {
    if (exchange.request.method == "POST")
      return ServeCallerOn(web.calls, std::move(exchange), ServeMethod);
    return RefuseHttpMethod(std::move(exchange), "Call a method by POST, with a JSON body.",
                            "POST");
  }
  exchange.reply(ErrorResponse(
      MakeError(Reason::kNotSupported,
                "Not found. The console is at /, records are at /api/topics/NAME/records, a "
                "table's keys at /api/topics/NAME/keys, and "
                "/api/openapi.json describes the rest."),
      "404 Not Found"));
}

}  // namespace catamaran::broker

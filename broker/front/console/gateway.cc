#include "broker/front/console/gateway.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/held_rights.h"
#include "broker/front/api/message_sizes.h"
#include "broker/front/console/answers.h"
#include "broker/front/console/watch_events.h"
#include "google/protobuf/io/zero_copy_stream_impl_lite.h"

namespace catamaran::broker {
namespace {

namespace protobuf = google::protobuf;

// A row of the table of methods, without its types.
struct GatewayRow {
  const protobuf::Message* request = nullptr;  // its default. Null: a stream in both directions
  std::shared_ptr<const MessageSizes> sizes;
  // Null unless it's unary.
  std::function<void(const ApiHandlers&, const CallContext&, protobuf::Message&, Reply<AnyMessage>)>
      call;
};

template <class Response>
AnyMessage ToAnyMessage(Response response) {
  return std::make_unique<Response>(std::move(response));
}
AnyMessage ToAnyMessage(const FetchAnswer& answer) {
  auto response = std::make_unique<v1::FetchBatchesResponse>();
  response->ParseFromString(answer.SerializeAsString());
  return response;
}

template <class Api, class Request, class Response>
GatewayRow UnaryRow(Api* ApiHandlers::*api,
                    void (Api::*handler)(const CallContext&, Request, Reply<Response>)) {
  return {&Request::default_instance(), std::make_shared<MessageSizes>(*Request::descriptor()),
          [api, handler](const ApiHandlers& handlers, const CallContext& call,
                         protobuf::Message& request, Reply<AnyMessage> reply) {
            (handlers.*api->*handler)(
                call, std::move(static_cast<Request&>(request)),
                [done = std::move(reply)](absl::StatusOr<Response> response) mutable {
                  if (!response.ok()) return done(response.status());
                  done(ToAnyMessage(*std::move(response)));
                });
          }};
}

const GatewayRow& GatewayRowOf(Method method) {
#define CATAMARAN_ROW(service, method, kind, handler, ...) CATAMARAN_ROW_##kind(method, handler),
#define CATAMARAN_ROW_Unary(method, api) \
  UnaryRow(&ApiHandlers::api, &std::remove_pointer_t<decltype(ApiHandlers::api)>::method)
#define CATAMARAN_ROW_Watch(method, api) \
  GatewayRow { &v1::method##Request::default_instance() }
#define CATAMARAN_ROW_Stream(method, api) GatewayRow()
  static const auto* const rows = new std::vector<GatewayRow>{CATAMARAN_METHODS(CATAMARAN_ROW)};
  return (*rows)[static_cast<size_t>(method)];
}

// Pull locks the records that it reads.
bool OnlyReadsRecords(const MethodInfo& info) {
  return info.work() == Work::kReading && info.method != Method::kPull;
}

bool ChangesNothing(const MethodInfo& info) {
  return info.operation == Operation::kDescribe || info.operation == Operation::kDescribeConfigs ||
         OnlyReadsRecords(info);
}

std::optional<WaitingRead> WaitingReadIn(const ServiceContext& context, const Caller& caller,
                                         Method method, const protobuf::Message& request) {
  switch (method) {
    case Method::kFetch:
      return WaitingReadOf(context, caller, static_cast<const v1::FetchRequest&>(request));
    case Method::kFetchBatches:
      return WaitingReadOf(context, caller, static_cast<const v1::FetchBatchesRequest&>(request));
    case Method::kGroupHeartbeat:
      return WaitingReadOf(context, caller, static_cast<const v1::GroupHeartbeatRequest&>(request));
    case Method::kPull:
      return WaitingReadOf(context, caller, static_cast<const v1::PullRequest&>(request));
    default:
      return std::nullopt;
  }
}

class GatewayCall : public std::enable_shared_from_this<GatewayCall> {
 public:
  GatewayCall(ConsoleRef console, Caller caller, Method method, Reply<AnyMessage> reply)
      : console_(std::move(console)),
        call_{.caller = std::move(caller)},
        info_(InfoOf(method)),
        reply_(std::move(reply)) {}

  void Start(const std::string& wire) {
    const GatewayRow& row = GatewayRowOf(info_.method);
    const AnyMessage request(row.request->New());
    if (const absl::Status taken = Take(row, wire, request.get()); !taken.ok()) return End(taken);
    waiting_ = WaitingReadIn(*console_->api, call_.caller, info_.method, *request);
    row.call(console_->handlers, call_, *request,
             [self = shared_from_this()](absl::StatusOr<AnyMessage> response) {
               self->console_->calls.Post([self, result = std::move(response)]() mutable {
                 self->End(std::move(result));
               });
             });
    quotas_.ChargeTime(call_.caller, start_);
  }

 private:
  absl::Status Take(const GatewayRow& row, const std::string& wire, protobuf::Message* request) {
    CATAMARAN_RETURN_IF_ERROR(quotas_.CheckDebt(call_.caller, info_.method));
    protobuf::io::ArrayInputStream bytes(wire.data(), static_cast<int>(wire.size()));
    const RequestSize size = {std::ssize(wire),
                              static_cast<int64_t>(row.sizes->DecodedBytes(&bytes))};
    const auto needs =
        info_.needs_metadata ? Admission::Needs::kMetadata : Admission::Needs::kNothing;
    CATAMARAN_ASSIGN_OR_RETURN(
        ticket_, console_->admission->AdmitCall(console_->SenderOf(call_.caller), size,
                                                info_.work(), needs));
    answer_at_ = start_ + quotas_.ChargeRequest(call_.caller, info_.method, wire.size());
    if (request->ParseFromString(wire)) return absl::OkStatus();
    return MakeError(Reason::kInvalidArgument, "The request has a text that isn't valid UTF-8.");
  }

  void End(absl::StatusOr<AnyMessage> response) {
    if (response.ok() && waiting_.has_value()) {  // the right might have ended during the wait
      absl::Status allowed = console_->CheckLogin(call_.caller);
      allowed.Update(waiting_->Check(*console_->api, call_.caller));
      if (!allowed.ok()) response = allowed;
    }
    const MonotonicTime now = console_->Now();
    console_->api->counters->CountCall(info_.method, static_cast<int>(response.status().code()),
                                       now - start_);
    ticket_ = {};
    if (response.ok() && quotas_.any()) {
      const size_t bytes = (*response)->ByteSizeLong();
      answer_at_ =
          std::max(answer_at_, now + quotas_.ChargeAnswer(call_.caller, info_.method, bytes));
    }
    if (answer_at_ <= now) return reply_(std::move(response));
    console_->calls.PostAt(answer_at_,
                           [self = shared_from_this(), result = std::move(response)]() mutable {
                             self->reply_(std::move(result));
                           });
  }

  const ConsoleRef console_;
  const CallContext call_;
  const MethodInfo& info_;
  Reply<AnyMessage> reply_;
  const CallQuotas quotas_ = console_->quotas();
  const MonotonicTime start_ = console_->Now();
  MonotonicTime answer_at_ = start_;  // later because of a quota
  Admission::Ticket ticket_;
  std::optional<WaitingRead> waiting_;
};

// Records can be withheld while clients don't take their answers, since reading has no effect.
HttpResponse AnswerOfMethod(const Exchange& exchange, const MethodInfo& info,
                            const protobuf::Message& message) {
  Admission& admission = *exchange.console->admission;
  HttpResponse response = JsonResponse(JsonOf(message));
  const int64_t bytes = std::ssize(response.body);
  const Work work = info.work();
  const Sender sender = exchange.console->SenderOf(exchange.caller);
  absl::StatusOr<StreamCredit> credit = OnlyReadsRecords(info)
                                            ? admission.AdmitAnswer(sender, bytes, work, {})
                                            : admission.Account(sender, bytes, work);
  if (!credit.ok()) return ErrorResponse(credit.status());
  response.credit = *std::move(credit);
  return response;
}

}  // namespace

void CallMethod(const ConsoleRef& console, const Caller& caller, Method method,
                const std::string& request, Reply<AnyMessage> reply) {
  std::make_shared<GatewayCall>(console, caller, method, std::move(reply))->Start(request);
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
  const GatewayRow& row = GatewayRowOf(info->method);
  if (row.request == nullptr) {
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
  const MonotonicTime start = exchange.console->Now();
  const absl::StatusOr<std::string> request =
      RequestFromJson(*row.request->GetDescriptor(), std::exchange(exchange.request.body, {}));
  exchange.console->quotas().ChargeTime(exchange.caller, start);
  if (!request.ok()) return exchange.Fail(request.status());
  if (row.call == nullptr) return ServeWatch(std::move(exchange), *request);
  const auto open = std::make_shared<Exchange>(std::move(exchange));
  CallMethod(open->console, open->caller, info->method, *request,
             [open, info](absl::StatusOr<AnyMessage> response) {
               if (!response.ok()) return open->Fail(response.status());
               open->reply(AnswerOfMethod(*open, *info, **response));
             });
}

}  // namespace catamaran::broker

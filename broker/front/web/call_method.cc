#include "broker/front/web/call_method.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/error.h"
#include "broker/front/api/message_sizes.h"
#include "broker/front/api/waiting_read.h"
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
  std::ignore = response->ParseFromString(answer.SerializeAsString());  // we have encoded it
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

std::optional<WaitingRead> WaitingReadIn(const ServiceContext& context, const Caller& caller,
                                         Method method, const protobuf::Message& request) {
  switch (method) {
    case Method::kFetch:
      return WaitingReadOf(context, caller, static_cast<const v1::FetchRequest&>(request));
    case Method::kFetchBatches:
      return WaitingReadOf(context, caller, static_cast<const v1::FetchBatchesRequest&>(request));
    case Method::kGroupHeartbeat:
      return WaitingReadOf(context, caller, static_cast<const v1::GroupHeartbeatRequest&>(request));
    case Method::kGetKey:
      return WaitingReadOf(context, caller, static_cast<const v1::GetKeyRequest&>(request));
    case Method::kPull:
      return WaitingReadOf(context, caller, static_cast<const v1::PullRequest&>(request));
    default:
      return std::nullopt;
  }
}

class GatewayCall : public std::enable_shared_from_this<GatewayCall> {
 public:
  GatewayCall(WebRef web, Caller caller, Method method, Reply<AnyMessage> reply)
      : web_(std::move(web)),
        call_{.caller = std::move(caller)},
        info_(InfoOf(method)),
        reply_(std::move(reply)) {}

  void Start(const std::string& wire, std::shared_ptr<CallCancellation> leaving) {
    const GatewayRow& row = GatewayRowOf(info_.method);
    const AnyMessage request(row.request->New());
    if (const absl::Status taken = Take(row, wire, request.get()); !taken.ok()) return End(taken);
    waiting_ = WaitingReadIn(*web_->api, call_.caller, info_.method, *request);
    if (info_.method == Method::kPull) queue_ = static_cast<v1::PullRequest&>(*request).queue();
    if (waiting_.has_value() || queue_.has_value()) call_.cancellation = std::move(leaving);
    row.call(web_->handlers, call_, *request,
             [self = shared_from_this()](absl::StatusOr<AnyMessage> response) {
               self->web_->calls.Post([self, result = std::move(response)]() mutable {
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
    CATAMARAN_ASSIGN_OR_RETURN(ticket_, web_->admission->AdmitCall(web_->SenderOf(call_.caller),
                                                                   size, info_.work(), needs));
    answer_at_ = start_ + quotas_.ChargeRequest(call_.caller, info_.method, wire.size());
    if (request->ParseFromString(wire)) return absl::OkStatus();
    return MakeError(Reason::kInvalidArgument, "The request has a text that isn't valid UTF-8.");
  }

  void End(absl::StatusOr<AnyMessage> response) {
    if (response.ok() && waiting_.has_value()) {  // the right might have ended during the wait
      absl::Status allowed = web_->CheckLogin(call_.caller);
      allowed.Update(waiting_->Check(*web_->api, call_.caller));
      if (!allowed.ok()) response = allowed;
    }
    const MonotonicTime now = web_->Now();
    web_->api->counters->CountCall(info_.method, static_cast<int>(response.status().code()),
                                   now - start_);
    ticket_ = {};
    if (response.ok() && quotas_.any()) {
      const size_t bytes = (*response)->ByteSizeLong();
      answer_at_ =
          std::max(answer_at_, now + quotas_.ChargeAnswer(call_.caller, info_.method, bytes));
    }
    if (answer_at_ <= now) return Answer(std::move(response));
    web_->calls.PostAt(answer_at_,
                       [self = shared_from_this(), result = std::move(response)]() mutable {
                         self->Answer(std::move(result));
                       });
  }

  void Answer(absl::StatusOr<AnyMessage> response) {
    const bool has_left = call_.cancellation != nullptr && call_.cancellation->cancelled();
    if (!has_left || !queue_.has_value() || !response.ok()) return reply_(std::move(response));
    // No worker will see these records, so they must not cost an attempt.
    v1::SettleRequest request;
    request.set_queue(*queue_);
    for (const v1::Delivery& delivery : static_cast<v1::PullResponse&>(**response).deliveries()) {
      v1::Settlement* const settlement = request.add_settlements();
      settlement->set_receipt(delivery.receipt());
      settlement->set_outcome(v1::Settlement::OUTCOME_RETURN);
    }
    if (!request.settlements().empty()) {
      web_->handlers.queues->Settle({.caller = call_.caller}, std::move(request),
                                    [](const auto&) {});
    }
    reply_(MakeError(Reason::kCancelled, "The client closed the connection."));
  }

  const WebRef web_;
  CallContext call_;
  const MethodInfo& info_;
  Reply<AnyMessage> reply_;
  const CallQuotas quotas_ = web_->quotas();
  const MonotonicTime start_ = web_->Now();
  MonotonicTime answer_at_ = start_;  // later because of a quota
  Admission::Ticket ticket_;
  std::optional<WaitingRead> waiting_;
  std::optional<std::string> queue_;  // of a Pull
};

}  // namespace

void CallMethod(const WebRef& web, const Caller& caller, Method method, const std::string& request,
                Reply<AnyMessage> reply, std::shared_ptr<CallCancellation> leaving) {
  std::make_shared<GatewayCall>(web, caller, method, std::move(reply))
      ->Start(request, std::move(leaving));
}

const google::protobuf::Message* DefaultRequestOf(Method method) {
  return GatewayRowOf(method).request;
}

bool HasUnaryHandler(Method method) { return GatewayRowOf(method).call != nullptr; }

}  // namespace catamaran::broker

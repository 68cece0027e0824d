// The services are made from the table of methods (broker/methods/methods.h). Their methods get and
// return bytes, so that the broker can refuse a request before it decodes it.
#include "broker/front/grpc/services.h"

#include <deque>
#include <string>
#include <type_traits>
#include <utility>

#include "base/text.h"
#include "broker/front/grpc/early_login.h"
#include "broker/front/grpc/stream_call.h"
#include "broker/front/grpc/unary_call.h"
#include "broker/front/grpc/watch_call.h"
#include "grpcpp/impl/codegen/server_callback_handlers.h"

namespace catamaran::broker {
namespace {

using grpc::ByteBuffer;
using grpc::CallbackServerContext;
using grpc::internal::RpcMethod;

// Registers its methods as the code that gRPC generates does. That code would add the templates of
// every other way to call each method, which take longer to compile than the whole front.
class BytesService final : public grpc::Service {
 public:
  explicit BytesService(std::shared_ptr<const RpcShared> shared) : shared_(std::move(shared)) {}

  template <class Api, class Request, class Response>
  void AddUnary(Method method, Api* api,
                void (Api::*handler)(const CallContext&, Request, Reply<Response>)) {
    Add(method, RpcMethod::NORMAL_RPC,
        new grpc::internal::CallbackUnaryHandler<ByteBuffer, ByteBuffer>(
            [=, this](CallbackServerContext* context, const ByteBuffer* in, ByteBuffer* out) {
              return ServeUnary(shared_, method, context, in, out, api, handler);
            }));
  }

  template <class Api, class Request, class Response>
  void AddStream(Method method, Api* api,
                 std::shared_ptr<StreamSession<Request>> (Api::*handler)(
                     const CallContext&, std::shared_ptr<StreamWriter<Response>>)) {
    const auto open = [api, handler](const CallContext& call, auto writer) {
      return (api->*handler)(call, std::move(writer));
    };
    Add(method, RpcMethod::BIDI_STREAMING,
        new grpc::internal::CallbackBidiHandler<ByteBuffer, ByteBuffer>(
            [=, this](CallbackServerContext* context) {
              return new StreamReactor<Request, Response>(shared_, method, context, open);
            }));
  }

  void AddWatch(Method method) {
    Add(method, RpcMethod::SERVER_STREAMING,
        new grpc::internal::CallbackServerStreamingHandler<ByteBuffer, ByteBuffer>(
            [this](CallbackServerContext* context, const ByteBuffer* request) {
              return new WatchReactor(shared_, context, const_cast<ByteBuffer*>(request));
            }));
  }

 private:
  void Add(Method method, RpcMethod::RpcType type, grpc::internal::MethodHandler* handler) {
    if (type != RpcMethod::BIDI_STREAMING && shared_->interceptor->requires_login()) {
      type = RpcMethod::BIDI_STREAMING;
      handler = WithEarlyLogin(shared_, method, handler);
    }
    paths_.push_back(Cat("/", InfoOf(method).full_name));
    AddMethod(new grpc::internal::RpcServiceMethod(paths_.back().c_str(), type, nullptr));
    MarkMethodRawCallback(static_cast<int>(paths_.size()) - 1, handler);
  }

  const std::shared_ptr<const RpcShared> shared_;
  std::deque<std::string> paths_;  // gRPC keeps pointers to them
};

}  // namespace

#define CATAMARAN_HAS_HANDLER(service, method, kind, handler, ...) &&handlers.handler != nullptr
#define CATAMARAN_ADD(service, method, kind, handler, ...) \
  CATAMARAN_ADD_##kind(method, handlers.handler);
#define CATAMARAN_ADD_Unary(method, api) \
  added->AddUnary(Method::k##method, api, &std::remove_cvref_t<decltype(*api)>::method)
#define CATAMARAN_ADD_Stream(method, api) \
  added->AddStream(Method::k##method, api, &std::remove_cvref_t<decltype(*api)>::method)
#define CATAMARAN_ADD_Watch(method, api) added->AddWatch(Method::k##method)
#define CATAMARAN_ADD_SERVICE(methods)                   \
  if (true methods(CATAMARAN_HAS_HANDLER)) {             \
    auto added = std::make_unique<BytesService>(shared); \
    methods(CATAMARAN_ADD);                              \
    services.push_back(std::move(added));                \
  }

std::vector<std::unique_ptr<grpc::Service>> MakeServices(const RpcParts& parts,
                                                         ListenerKind listener,
                                                         Interceptor::Parts interceptor) {
  const ApiHandlers& handlers = parts.handlers;
  const auto shared = std::make_shared<const RpcShared>(
      RpcShared{.clock = parts.clock,
                .counters = parts.counters,
                .handlers = handlers,
                .admission = parts.admission,
                .listener = listener,
                .interceptor = std::make_shared<Interceptor>(std::move(interceptor)),
                .hand_over = parts.hand_over});
  std::vector<std::unique_ptr<grpc::Service>> services;
  CATAMARAN_ADD_SERVICE(CATAMARAN_PRODUCER_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_CONSUMER_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_BATCH_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_GROUP_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_TOPIC_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_CLUSTER_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_QUORUM_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_BROKER_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_CONFIG_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_PARTITION_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_SECURITY_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_TRANSACTION_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_ACTIVITY_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_SCHEMA_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_QUEUE_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_TIER_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_MIRROR_SERVICE)
  CATAMARAN_ADD_SERVICE(CATAMARAN_TABLE_SERVICE)
  if (listener == ListenerKind::kBrokers) {
    CATAMARAN_ADD_SERVICE(CATAMARAN_PEER_SERVICE)
  }
  return services;
}

}  // namespace catamaran::broker

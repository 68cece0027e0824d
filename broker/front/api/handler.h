// Declares the handlers of a service from its rows in broker/methods/methods.h.
#pragma once

#include <memory>

#include "broker/methods/call.h"
#include "broker/methods/methods.h"
#include "broker/service/service_context.h"
#include "broker/service/streams/stream.h"

namespace catamaran::broker {

// What a handler gives for a response: the generated message, unless records in it need no copy.
template <class Response>
struct AnswerOf {
  using Type = Response;
};

// What a stream's session takes for a request, likewise.
template <class Request>
struct RequestOf {
  using Type = Request;
};

// Handlers are thread-safe. `context` must outlive them, their calls and their streams.
class Handlers {
 public:
  explicit Handlers(const ServiceContext* context) : context_(context) {}

 protected:
  const ServiceContext* const context_;
};

#define CATAMARAN_HANDLER(service, method, kind, ...) CATAMARAN_HANDLER_##kind(v1, method)
#define CATAMARAN_PEER_HANDLER(service, method, kind, ...) \
  CATAMARAN_HANDLER_##kind(internal::v1, method)

#define CATAMARAN_HANDLER_Unary(package, method)                         \
  void method(const CallContext& call, package::method##Request request, \
              Reply<AnswerOf<package::method##Response>::Type> reply);
#define CATAMARAN_HANDLER_Stream(package, method)                                   \
  std::shared_ptr<StreamSession<RequestOf<package::method##Request>::Type>> method( \
      const CallContext& call,                                                      \
      std::shared_ptr<StreamWriter<AnswerOf<package::method##Response>::Type>> writer);
#define CATAMARAN_HANDLER_Watch(package, method)                                 \
  absl::StatusOr<std::unique_ptr<MetadataWatch>> method(const CallContext& call, \
                                                        const package::method##Request& request);

}  // namespace catamaran::broker

// What serves one API of Kafka's protocol: `void Serve(const Call&, Request, Respond<Response>)`.
// It's called on the connection's shard and never blocks. It responds exactly once, on any thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "base/executor.h"
#include "base/random.h"
#include "broker/kafka_wire/wire.h"
#include "broker/methods/call.h"
#include "broker/methods/methods.h"
#include "metadata/image/security.h"

namespace catamaran::metadata {
class MetadataService;
}  // namespace catamaran::metadata

namespace catamaran::broker {
struct BrokerConfig;
class Groups;
struct ServiceContext;
}  // namespace catamaran::broker

namespace catamaran::broker::kafka {

// Everything must outlive the calls.
struct Context {
  BrokerId self = kNoBroker;
  const ServiceContext* service = nullptr;
  metadata::MetadataService* metadata = nullptr;
  Groups* groups = nullptr;
  const BrokerConfig* config = nullptr;
  std::function<uint64_t()> random = RandomSeedFromSystem;  // for member ids; on any shard
};

class Conversation;

// A request's place among those of its connection. Thread-safe.
class Turn {
 public:
  virtual ~Turn() = default;
  // A produce request behind this one can begin, though this one has no response yet.
  virtual void LetNextBegin() = 0;
  // On the shard, once: whether the broker has memory to send so many bytes of records.
  virtual bool Reserve(size_t bytes) = 0;
  // Each of these takes the place of the response.
  virtual void EndWithoutResponse() = 0;
  virtual void EndWithFrame(Buffer frame) = 0;
  virtual void Disconnect(const std::string& why) = 0;
};

// One request. Copy it to use it after the handler has returned.
struct Call : CallContext {
  const Context* context = nullptr;
  int16_t version = 0;
  std::shared_ptr<Turn> turn;
  std::shared_ptr<Executor> executor;          // the connection's shard
  std::shared_ptr<Conversation> conversation;  // use it on `executor`
};

template <class Response>
using Respond = absl::AnyInvocable<void(Response)>;

// A callback for any thread, which continues with `then` on the connection's shard.
template <class Value>
Respond<Value> OnShard(const Call& call, Respond<Value> then) {
  return [shard = call.executor, then = std::move(then)](Value value) mutable {
    if (shard->IsCurrent()) return then(std::move(value));
    shard->Post(
        [then = std::move(then), value = std::move(value)]() mutable { then(std::move(value)); });
  };
}

// A row of the table of APIs, without the types of its messages.
struct Handler {
  using Transfer = absl::FunctionRef<void(Wire&)>;
  // `throttle_time_ms` is a field of the response: set it before the transfer.
  using Answer = absl::AnyInvocable<void(Transfer response, int32_t& throttle_time_ms)>;
  using Run = absl::AnyInvocable<void(const Call&, Answer)>;

  Api api;
  Operation operation;  // as in broker/methods/methods.h
  Resource resource;
  std::function<Run(Wire& request)> read;
  std::optional<metadata::QuotaKind> quota;  // what it uses besides time
  bool needs_right = true;                   // false: `operation` only says how urgent it is
};

template <class Request>
Handler Row(void (*serve)(const Call&, Request, Respond<typename Request::Response>),
            Operation operation, Resource resource,
            std::optional<metadata::QuotaKind> quota = std::nullopt) {
  auto read = [serve](Wire& in) -> Handler::Run {
    Request request;
    request.Transfer(in);
    return [serve, request = std::move(request)](const Call& call, Handler::Answer answer) mutable {
      serve(call, std::move(request),
            [answer = std::move(answer)](typename Request::Response response) mutable {
              const auto transfer = [&response](Wire& out) { response.Transfer(out); };
              if constexpr (requires { response.throttle_time_ms; }) {
                answer(transfer, response.throttle_time_ms);
              } else {
                int32_t unused = 0;
                answer(transfer, unused);
              }
            });
    };
  };
  return {Request::kApi, operation, resource, std::move(read), quota};
}

template <class Request>
Handler RowWithoutRight(void (*serve)(const Call&, Request, Respond<typename Request::Response>)) {
  Handler row = Row(serve, Operation::kDescribe, Resource::kCluster);
  row.needs_right = false;
  return row;
}

// For a list that leaves out what is denied, and has no place for an error. True: the broker can't
// decide about this caller at present, so it has closed the connection in the place of a response.
bool DisconnectIfUndecided(const Call& call);

// Counts `amount` towards a quota of the caller, and returns how long the caller must pause. The
// session reports that pause if `kind` is the quota of the request's row.
Duration Charge(const Call& call, metadata::QuotaKind kind, size_t amount);

// A response that is sent when the last copy of this pointer is gone. Size its lists first. Then
// callbacks on any threads can each fill in their own entry.
template <class Response>
std::shared_ptr<Response> Gather(Respond<Response> respond) {
  struct Gathering {
    explicit Gathering(Respond<Response> to) : send(std::move(to)) {}
    ~Gathering() { send(std::move(response)); }
    Respond<Response> send;
    Response response;
  };
  const auto gathering = std::make_shared<Gathering>(std::move(respond));
  return {gathering, &gathering->response};
}

}  // namespace catamaran::broker::kafka

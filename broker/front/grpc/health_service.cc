#include "broker/front/grpc/health_service.h"

#include <utility>

#include "grpcpp/impl/codegen/server_callback_handlers.h"

namespace catamaran::broker {
namespace {

// HealthCheckResponse.status
enum class Health : char { kNotSent = 0, kServing = 1, kNotServing = 2, kServiceUnknown = 3 };

// The request's only field is the name of a service, and the empty one means the server.
bool AsksForServer(const grpc::ByteBuffer& request) {
  grpc::Slice all;
  if (request.Length() > 2 || !request.DumpToSingleSlice(&all).ok()) return false;
  return all.size() == 0 || (all.size() == 2 && all.begin()[1] == 0);
}

}  // namespace

// Both methods are streams here, so that a call counts before its request has arrived.
class HealthService::Call final
    : public grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> {
 public:
  Call(HealthService& service, std::string peer, bool watches)
      : service_(service), peer_(std::move(peer)), watches_(watches) {
    MutexLock lock(&service_.mu_);
    if (++service_.open_[peer_] > kOpenHealthCallsMax && service_.limits_calls_) {
      End({grpc::RESOURCE_EXHAUSTED, "This connection has too many open health checks."});
    } else {
      StartRead(&buffer_);
    }
  }

  // With the service's lock.
  void SendIfChanged() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    const Health now = !is_known_                                        ? Health::kServiceUnknown
                       : service_.is_serving_ && !service_.is_shut_down_ ? Health::kServing
                                                                         : Health::kNotServing;
    if (has_ended_ || is_writing_ || std::exchange(sent_, now) == now) return;
    const grpc::Slice response(std::string{'\x08', static_cast<char>(now)});
    buffer_ = grpc::ByteBuffer(&response, 1);
    is_writing_ = true;
    StartWrite(&buffer_);
  }

 private:
  void OnReadDone(bool ok) override {
    MutexLock lock(&service_.mu_);
    if (!ok) return End({grpc::INVALID_ARGUMENT, "The call has no request."});
    is_known_ = AsksForServer(buffer_);
    if (!is_known_ && !watches_) return End({grpc::NOT_FOUND, "Ask for the empty service name."});
    if (watches_) service_.watches_.insert(this);
    SendIfChanged();
  }

  void OnWriteDone(bool ok) override {
    MutexLock lock(&service_.mu_);
    is_writing_ = false;
    if (ok && watches_) return SendIfChanged();
    End(ok ? grpc::Status::OK : grpc::Status::CANCELLED);
  }

  void OnCancel() override {
    MutexLock lock(&service_.mu_);
    End(grpc::Status::CANCELLED);
  }

  void OnDone() override {
    {
      MutexLock lock(&service_.mu_);
      service_.watches_.erase(this);
      if (--service_.open_[peer_] == 0) service_.open_.erase(peer_);
    }
    delete this;
  }

  void End(grpc::Status status) {
    if (!std::exchange(has_ended_, true)) Finish(std::move(status));
  }

  HealthService& service_;
  const std::string peer_;
  const bool watches_;
  grpc::ByteBuffer buffer_;  // the request, and then each response
  bool is_known_ = false;
  Health sent_ = Health::kNotSent;
  bool is_writing_ = false;
  bool has_ended_ = false;
};

HealthService::HealthService(bool limits_calls) : limits_calls_(limits_calls) {
  using grpc::internal::RpcMethod;
  for (const bool watches : {false, true}) {
    AddMethod(new grpc::internal::RpcServiceMethod(
        watches ? "/grpc.health.v1.Health/Watch" : "/grpc.health.v1.Health/Check",
        RpcMethod::BIDI_STREAMING, nullptr));
    MarkMethodRawCallback(
        watches ? 1 : 0,
        new grpc::internal::CallbackBidiHandler<grpc::ByteBuffer, grpc::ByteBuffer>(
            [this, watches](grpc::CallbackServerContext* context) {
              return new Call(*this, context->peer(), watches);
            }));
  }
}

void HealthService::SetServing(bool serving) {
  MutexLock lock(&mu_);
  is_serving_ = serving;
  for (Call* watch : watches_) watch->SendIfChanged();
}

void HealthService::Shutdown() {
  MutexLock lock(&mu_);
  is_shut_down_ = true;
  for (Call* watch : watches_) watch->SendIfChanged();
}

}  // namespace catamaran::broker

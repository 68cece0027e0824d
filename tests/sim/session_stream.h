// A ProduceSession stream between a test and a simulated broker. The session runs on an executor of
// the broker, so it pauses and dies with the broker. Responses wait until the test takes them.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "broker/service/streams/stream.h"
#include "catamaran/v1/producer_service.pb.h"
#include "tests/sim/sim_broker.h"

namespace catamaran::sim {

class SessionStream final : public broker::StreamWriter<v1::ProduceSessionResponse>,
                            public std::enable_shared_from_this<SessionStream> {
 public:
  // `broker` must be up.
  static std::shared_ptr<SessionStream> Open(SimBroker* broker,
                                             v1::ProduceSessionRequest::Open open) {
    auto stream = std::make_shared<SessionStream>();
    stream->broker_ = broker;
    stream->executor_ = broker->node().MakeExecutor("stream");
    stream->session_ = broker->broker_node()->produce_api().ProduceSession({}, stream);
    *stream->requests_.emplace_back().mutable_open() = std::move(open);
    stream->ReadMore();
    return stream;
  }

  // The client's side.
  void Write(v1::ProduceSessionRequest::Send send) {
    *requests_.emplace_back().mutable_send() = std::move(send);
    Deliver();
  }
  std::optional<v1::ProduceSessionResponse> Take() {
    if (responses_.empty()) return std::nullopt;
    v1::ProduceSessionResponse response = std::move(responses_.front());
    responses_.pop_front();
    return response;
  }
  // Follows the responses.
  const std::optional<absl::Status>& status() const { return status_; }

  // The connection's side.
  SimBroker* broker() const { return broker_; }
  void TellStopping() {
    if (session_ != nullptr) session_->OnStopping();
  }
  // The connection is gone, with the responses that weren't taken.
  void Break() {
    if (session_ == nullptr) return;
    responses_.clear();
    status_ = absl::UnavailableError("The connection broke.");
    std::exchange(session_, nullptr)->OnClosed();
  }

  // The session's side.
  void Send(v1::ProduceSessionResponse response, size_t) override {
    responses_.push_back(std::move(response));
  }
  void SendSignOfLife(v1::ProduceSessionResponse response) override { Send(response, 0); }
  void ReadMore() override {
    wants_read_ = true;
    Deliver();
  }
  void Finish(absl::Status status) override { status_ = std::move(status); }

 private:
  void Deliver() {
    if (requests_.empty() || session_ == nullptr || !std::exchange(wants_read_, false)) return;
    executor_->Post([weak = weak_from_this(), request = std::move(requests_.front())] {
      const auto self = weak.lock();
      if (self != nullptr && self->session_ != nullptr) self->session_->OnMessage(request);
    });
    requests_.pop_front();
  }

  SimBroker* broker_ = nullptr;
  std::unique_ptr<Executor> executor_;
  std::shared_ptr<broker::StreamSession<broker::ProduceMessage>> session_;
  std::deque<v1::ProduceSessionRequest> requests_;
  std::deque<v1::ProduceSessionResponse> responses_;
  bool wants_read_ = false;
  std::optional<absl::Status> status_;
};

}  // namespace catamaran::sim

// The reads and writes of a bidirectional stream, paced by admission and quotas.
#pragma once

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "base/mutex.h"
#include "broker/front/grpc/unary_call.h"
#include "broker/runtime/grpc_pollers.h"
#include "broker/service/streams/stream.h"

namespace catamaran::broker {

inline constexpr size_t kStreamQueuedBytesMax = 4 << 20;

// Whether a message still leaves when an error ends a stream whose writes a quota has paused.
inline bool LeavesBeforeError(const ConsumeAnswer& answer) {
  return answer.message.has_committed() || answer.message.has_stopping();
}
inline bool LeavesBeforeError(const v1::ReceiveResponse& answer) { return answer.has_settled(); }
inline bool LeavesBeforeError(const google::protobuf::Message&) { return false; }

// The part of an answer that can have addresses of brokers.
inline google::protobuf::Message* MessageIn(ConsumeAnswer* answer) { return &answer->message; }
inline google::protobuf::Message* MessageIn(google::protobuf::Message* answer) { return answer; }

// Connects the session to the reactor, which gRPC deletes when the stream is done; the carrier
// lives as long as the session wants. All operations are started by one thread at a time (`Pump`)
// and never under the lock, so that Finish() comes after every other operation has been started.
//
// Invariants: at most one write and one read are outstanding; after Finish() nothing is started.
template <class Response>
class StreamCarrier final : public StreamWriter<Response>,
                            public Admission::Waiter,
                            public std::enable_shared_from_this<StreamCarrier<Response>> {
 public:
  using Reactor = grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>;
  StreamCarrier(Reactor* reactor, const RpcShared& shared, Method method, Sender peer,
                Caller caller)
      : reactor_(reactor),
        admission_(shared.admission),
        interceptor_(shared.interceptor),
        method_(method),
        peer_(std::move(peer)),
        caller_(std::move(caller)) {}

  void Send(Response response, size_t bytes) override {
    interceptor_->UseOwnAddresses(MessageIn(&response));
    {
      MutexLock lock(&mu_);
      if (finish_.has_value()) return;
      const size_t held = response.ByteSizeLong();
      queued_bytes_ += held;
      queue_.push_back({std::move(response), bytes, held});
    }
    Pump();
  }
  void SendSignOfLife(Response response) override {
    {
      MutexLock lock(&mu_);
      if (finish_.has_value() || std::exchange(has_sign_of_life_, true)) return;
      queue_.push_back({.response = std::move(response), .charged = true, .sign_of_life = true});
    }
    Pump();
  }
  void ReadMore() override {
    {
      MutexLock lock(&mu_);
      wants_read_ = true;
    }
    Pump();
  }
  StreamCredit Account(int64_t bytes) override {
    StreamCredit credit = admission_->Account(peer_, bytes);
    if (admission_->IsLarge(bytes, Work::kWriting)) Keep({});
    return credit;
  }
  void OnTurn(Admission::Ticket) override {
    {
      MutexLock lock(&mu_);
      awaits_room_ = false;
      has_turn_ = true;
    }
    Pump();
  }
  // For a large message that has waited for its turn: runs `deliver` unless the stream is ending,
  // and the reactor lasts meanwhile. `ticket` holds the message's place until the session counts
  // it.
  void DeliverInTurn(Admission::Ticket ticket, Task deliver) {
    {
      MutexLock lock(&mu_);
      if (finish_.has_value()) return;
      ++deliveries_;
    }
    Keep(std::move(ticket));
    deliver();
    {
      MutexLock lock(&mu_);
      --deliveries_;
    }
    Pump();
  }
  void Finish(absl::Status status) override {
    {
      MutexLock lock(&mu_);
      if (finish_.has_value()) return;
      finish_ = std::move(status);
    }
    Pump();
  }
  // The client is gone: what is queued is dropped.
  void Abort() {
    {
      MutexLock lock(&mu_);
      queue_.clear();
      if (!finish_.has_value()) finish_ = absl::CancelledError();
    }
    Pump();
  }
  const Caller& caller() const { return caller_; }
  const Sender& peer() const { return peer_; }
  // The next read waits until the caller's quotas allow it.
  void ChargeRequest(size_t bytes) {
    if (!interceptor_->quotas().any()) return;
    MutexLock lock(&mu_);
    // During a pause, only a member's reply is read. The pause continues as it is.
    if (!reads_paused_) Pause(Way::kReads, bytes);
  }
  // Events of the reactor.
  grpc::ByteBuffer* request() { return &request_; }
  void OnReadDone() {
    MutexLock lock(&mu_);
    reading_ = false;
  }
  // How many bytes have left. Nothing for a sign of life.
  std::optional<size_t> OnWriteDone(bool ok) {
    Message sent;  // its memory goes now, not with the next message
    {
      MutexLock lock(&mu_);
      writing_ = false;
      write_callback_ = RunningCallback();
      sent = std::exchange(current_, Message());
      queued_bytes_ -= sent.held;
      if (!ok) queue_.clear();
      if (sent.sign_of_life) {
        has_sign_of_life_ = false;
        awaits_reply_ = method_ == Method::kConsume;
      }
    }
    Pump();
    return sent.sign_of_life ? std::nullopt : std::optional(sent.bytes);
  }
  absl::Status final_status() {
    MutexLock lock(&mu_);
    return finish_.value_or(absl::OkStatus());
  }

 private:
  struct Message {
    Response response;
    size_t bytes = 0;               // as the session counts them
    size_t held = 0;                // the approximate size in memory
    grpc::ByteBuffer encoded = {};  // in place of the response, once its write begins
    bool charged = false;
    bool sign_of_life = false;
  };
  enum class Step { kNone, kRead, kWrite, kWriteMore, kFinish };

  enum class Way { kReads, kWrites };

  // The previous ticket ends outside the lock, since that gives others their turns.
  void Keep(Admission::Ticket ticket) {
    MutexLock lock(&mu_);
    std::swap(ticket, kept_);
  }

  bool& Paused(Way way) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return way == Way::kReads ? reads_paused_ : writes_paused_;
  }
  // Charges `bytes`. Unlike a unary call, a stream waits for all of its debt.
  void Pause(Way way, size_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const Duration pause = way == Way::kReads
                               ? interceptor_->quotas().ChargeRequest(caller_, method_, bytes)
                               : interceptor_->quotas().ChargeAnswer(caller_, method_, bytes);
    Paused(way) = pause > Duration(0);
    if (!Paused(way)) return;
    interceptor_->RunAfter(pause,
                           [weak = this->weak_from_this(), way, more = pause >= kThrottleMax] {
                             if (const auto self = weak.lock()) self->Resume(way, more);
                           });
  }
  void Resume(Way way, bool owes_more) {
    {
      MutexLock lock(&mu_);
      Paused(way) = false;
      if (owes_more) Pause(way, 0);
    }
    Pump();
  }

  // Moves the next message that can be written into current_.
  bool TakeNextMessage() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (writing_ || queue_.empty()) return false;
    if (!std::exchange(queue_.front().charged, true)) Pause(Way::kWrites, queue_.front().held);
    // Only streams of fetched records pause their writes.
    auto next = queue_.begin();
    if (writes_paused_ && finish_.has_value() && !finish_->ok()) {
      // An error doesn't wait for a quota.
      std::erase_if(queue_, [](const Message& each) { return !LeavesBeforeError(each.response); });
      next = queue_.begin();
    } else if (writes_paused_) {
      next = std::find_if(queue_.begin(), queue_.end(),
                          [](const Message& each) { return each.sign_of_life; });
    }
    if (next == queue_.end()) return false;
    current_ = std::move(*next);
    queue_.erase(next);
    return true;
  }

  Step NextStep() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (finished_) return Step::kNone;
    if (TakeNextMessage()) {
      writing_ = true;
      // The first write carries the initial metadata, and gRPC 1.51 sits on both when it's told
      // that more follows.
      const bool more =
          std::exchange(has_written_, true) && !queue_.empty() && !interceptor_->quotas().any();
      return more ? Step::kWriteMore : Step::kWrite;
    }
    if (finish_.has_value()) {
      if (writing_ || deliveries_ > 0 || !queue_.empty()) return Step::kNone;
      finished_ = true;
      return Step::kFinish;
    }
    // The stream stops reading from a client that reads no answers. But a group member must be able
    // to send heartbeats, whatever its quotas are: each sent sign of life allows one message.
    const bool held_back = reads_paused_ || queued_bytes_ >= kStreamQueuedBytesMax;
    if (wants_read_ && !reading_ && !awaits_room_ && (!held_back || awaits_reply_)) {
      // The messages of other streams are small: credits, heartbeats, commits.
      const bool may_read =
          InfoOf(method_).work() != Work::kWriting || std::exchange(has_turn_, false);
      awaits_room_ = !may_read && !admission_->MayRead(peer_, this->weak_from_this());
      if (awaits_room_) return Step::kNone;
      wants_read_ = false;
      awaits_reply_ = false;
      reading_ = true;
      return Step::kRead;
    }
    return Step::kNone;
  }

  void WriteCurrent(grpc::WriteOptions options) {
    current_.encoded = Encode(std::exchange(current_.response, Response()));
    const CallbackOnThisLoop without_a_poller(write_callback_);
    reactor_->StartWrite(&current_.encoded, options);
  }

  void Pump() {
    auto keep = this->shared_from_this();  // Finish may end the reactor, and with it the last owner
    mu_.Lock();
    if (pumping_) {
      mu_.Unlock();
      return;
    }
    pumping_ = true;
    for (Step step = NextStep(); step != Step::kNone; step = NextStep()) {
      const bool has_kept = static_cast<bool>(kept_);
      mu_.Unlock();
      switch (step) {
        case Step::kRead:
          if (has_kept) Keep({});
          reactor_->StartRead(&request_);
          break;
        case Step::kWrite:
          WriteCurrent(grpc::WriteOptions());
          break;
        // More follows at once: let gRPC gather it into one system call.
        case Step::kWriteMore:
          WriteCurrent(grpc::WriteOptions().set_buffer_hint());
          break;
        case Step::kFinish:
          if (has_kept) Keep({});
          reactor_->Finish(interceptor_->ToGrpc(final_status()));
          break;
        case Step::kNone:
          break;
      }
      mu_.Lock();
    }
    pumping_ = false;
    mu_.Unlock();
  }

  Reactor* const reactor_;  // valid until Finish() was called
  const std::shared_ptr<Admission> admission_;
  const std::shared_ptr<Interceptor> interceptor_;
  const Method method_;
  const Sender peer_;
  const Caller caller_;
  grpc::ByteBuffer request_;  // owned by the outstanding read, else by the reactor's event
  Mutex mu_;
  Message current_;                      // owned by the outstanding write
  CallbackId write_callback_ = nullptr;  // likewise; known after the first write
  std::deque<Message> queue_ ABSL_GUARDED_BY(mu_);
  size_t queued_bytes_ ABSL_GUARDED_BY(mu_) = 0;  // with the one that is being written
  bool wants_read_ ABSL_GUARDED_BY(mu_) = false;
  bool awaits_room_ ABSL_GUARDED_BY(mu_) = false;  // OnTurn() comes
  bool has_turn_ ABSL_GUARDED_BY(mu_) = false;
  bool reads_paused_ ABSL_GUARDED_BY(mu_) = false;  // by a quota; Resume() comes
  bool writes_paused_ ABSL_GUARDED_BY(mu_) = false;
  bool has_sign_of_life_ ABSL_GUARDED_BY(mu_) = false;  // queued, or being written
  bool awaits_reply_ ABSL_GUARDED_BY(mu_) = false;      // to a sign of life that was sent
  bool reading_ ABSL_GUARDED_BY(mu_) = false;
  bool writing_ ABSL_GUARDED_BY(mu_) = false;
  int deliveries_ ABSL_GUARDED_BY(mu_) = 0;      // the next can begin before one has returned
  Admission::Ticket kept_ ABSL_GUARDED_BY(mu_);  // at most until the next read, or the end
  bool has_written_ ABSL_GUARDED_BY(mu_) = false;
  bool pumping_ ABSL_GUARDED_BY(mu_) = false;
  bool finished_ ABSL_GUARDED_BY(mu_) = false;
  std::optional<absl::Status> finish_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker

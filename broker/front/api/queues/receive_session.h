// Receive: a worker behind one stream. The session takes the worker's messages, renews its locks,
// and decides how the stream ends. README.md has the rules.
#pragma once

#include <cstdint>
#include <memory>

#include "broker/front/api/queues/held_deliveries.h"
#include "broker/front/api/queues/intake.h"
#include "broker/front/api/stream.h"
#include "broker/front/api/stream_buffer.h"

namespace catamaran::broker {

inline constexpr Duration kReceiveAliveInterval = std::chrono::seconds(5);
inline constexpr int64_t kReceiveBufferBytesMax = 4 << 20;

// Its public methods can be called on any thread, and post.
class ReceiveSession final : public StreamSession<v1::ReceiveRequest>, public Intake {
 public:
  using Writer = StreamWriter<v1::ReceiveResponse>;
  ReceiveSession(const ApiContext* context, Caller caller, std::shared_ptr<Writer> writer);

  void OnMessage(v1::ReceiveRequest message) override;
  void OnReadsDone() override;
  void OnSent(size_t bytes) override;
  void OnClosed() override;
  void Recheck(const absl::Status& login) override;
  void OnStopping() override;

 private:
  // A phase is followed only by later ones.
  enum class Phase : uint8_t {
    kNew,  // waits for `open`
    kServing,
    kEnding,  // waits for the answers to settlements
    kEnded,
  };

  absl::Status Apply(const v1::ReceiveRequest& message);
  absl::Status Begin(const v1::ReceiveRequest::Open& open);
  absl::Status SetCredit(const v1::ReceiveRequest::Credit& credit);
  absl::Status Settle(const v1::ReceiveRequest::Settle& settle);

  MonotonicTime Advance(MonotonicTime now) override;
  void Serve(MonotonicTime now);
  void SendAlive(MonotonicTime now);
  bool HasRoomFor(size_t) const override { return held_.size() < credit_; }
  void OnDelivery(MonotonicTime now, const Receipt& receipt, v1::Delivery delivery,
                  size_t bytes) override;
  void OnDeleted(v1::DeletedRecords deleted) override;
  void SendDeliveries();
  void Send(v1::ReceiveResponse response, size_t bytes);

  // `why` becomes the stream's status, and decides what happens to its deliveries.
  void End(const absl::Status& why, Duration patience);

  const StreamBuffer buffer_;
  std::shared_ptr<Writer> writer_;  // null in kEnded
  Phase phase_ = Phase::kNew;
  Duration processing_timeout_{0};
  int32_t credit_ = 1;
  HeldDeliveries held_;
  v1::ReceiveResponse deliveries_;  // of this event
  size_t deliveries_bytes_ = 0;
  int64_t unsent_bytes_ = 0;         // given to the writer
  size_t open_messages_ = 0;         // `settle` without an answer
  int open_settlements_ = 0;         // in them
  bool wants_message_ = false;       // the writer hasn't been asked for the next one yet
  MonotonicTime alive_at_ = kNever;  // of the next `alive`; kNever before the first
  bool is_cut_off_ = false;          // at the last one
  absl::Status end_status_;
  MonotonicTime end_by_ = kNever;
};

}  // namespace catamaran::broker

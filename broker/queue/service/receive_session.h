// Receive: a worker behind one stream. The session takes the worker's messages, renews its locks,
// and decides how the stream ends. README.md has the rules.
#pragma once

#include <cstdint>
#include <memory>

#include "broker/queue/service/acquirer.h"
#include "broker/queue/service/held_deliveries.h"
#include "broker/queue/service/worker_list.h"
#include "broker/service/streams/stream.h"
#include "broker/service/streams/stream_buffer.h"

namespace catamaran::broker {

inline constexpr Duration kReceiveAliveInterval = std::chrono::seconds(5);
inline constexpr int64_t kReceiveBufferBytesMax = 4 << 20;

// The public methods can be called on any thread. They post their work to the session's shard.
class ReceiveSession final : public StreamSession<worker::Request>, public Acquirer {
 public:
  using Writer = StreamWriter<worker::Event>;
  ReceiveSession(const ServiceContext* context, Caller caller, std::shared_ptr<Writer> writer);

  void OnMessage(worker::Request message) override;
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

  absl::Status Apply(const worker::Request& message);
  absl::Status Begin(const worker::Open& open);
  absl::Status Resume(const std::vector<worker::Held>& deliveries);
  absl::Status SetCredit(const worker::Credit& credit);
  absl::Status Settle(const worker::Settle& settle);

  MonotonicTime Advance(MonotonicTime now) override;
  void Serve(MonotonicTime now);
  void Renew(MonotonicTime now);
  void OnRenewed(const Settlements& renewals, const std::vector<absl::Status>& outcomes);
  void SendAlive(MonotonicTime now);
  bool HasRoomFor(size_t) const override { return held_.used_credit() < credit_; }
  void OnDelivery(MonotonicTime now, const Receipt& receipt, worker::Delivery delivery,
                  size_t bytes) override;
  void OnDeleted(worker::DeletedRecords deleted) override;
  void SendDeliveries();
  void Send(worker::Event event, size_t bytes);

  // `why` becomes the stream's status, and decides what happens to its deliveries.
  void End(const absl::Status& why, Duration patience);

  const StreamBuffer buffer_;
  std::shared_ptr<Writer> writer_;  // null in kEnded
  Phase phase_ = Phase::kNew;
  Duration processing_timeout_{0};
  bool resumes_ = false;
  WorkerList::Presence presence_;  // only in kServing
  int32_t credit_ = 1;
  HeldDeliveries held_;
  std::vector<worker::Delivery> deliveries_;  // collected during the current event
  size_t deliveries_bytes_ = 0;
  int64_t unsent_bytes_ = 0;         // given to the writer
  size_t open_messages_ = 0;         // `settle` messages without an answer
  int open_settlements_ = 0;         // the settlements in those messages
  bool wants_message_ = false;       // the writer hasn't been asked for the next one yet
  MonotonicTime alive_at_ = kNever;  // of the next `alive`; kNever before the first
  bool is_cut_off_ = false;          // as of the last `alive`
  absl::Status end_status_;
  MonotonicTime end_by_ = kNever;
};

}  // namespace catamaran::broker

// The sending side of a Consume stream: the client's credits, the messages that it hasn't
// acknowledged, and the bytes that wait in the transport.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/service/consume/consume_credit.h"
#include "broker/service/consume/messages.h"
#include "broker/service/streams/stream.h"
#include "client/member/member_core.h"

namespace catamaran::broker {

// What a message counts as, besides its records.
inline constexpr int64_t kConsumeMessageOverheadBytes = 256;

// Used only on the stream's executor. After Finish(), it sends nothing.
class ConsumeOutbox {
 public:
  using Writer = std::shared_ptr<StreamWriter<consume::Event>>;
  // A message of records, or a gap, that isn't acknowledged yet.
  struct Sent {
    int64_t id = 0;
    client::TopicPartition name;
    client::core::Claim claim;
    int64_t turn = 0;                // of the partition's reader
    client::GroupPosition position;  // after this message
    ConsumeAmount amount = {};       // no records: a gap
  };

  ConsumeOutbox(Writer writer, int64_t queued_bytes_max)
      : queued_bytes_max_(queued_bytes_max), writer_(std::move(writer)) {}

  ConsumeCredit& credit() { return credit_; }
  // Records must wait, whatever the credits allow: the client might have stopped reading.
  bool is_full() const { return queued_bytes_ >= queued_bytes_max_; }

  int64_t next_id() const { return last_id_ + 1; }
  // Sends the message with next_id(), and uses credits for it.
  void Send(consume::Event event, Sent sent);
  // Sends a message that has no id.
  void Send(consume::Event event);
  void SendSignOfLife(consume::Event event);
  // The oldest queued message has left. Returns its id, or 0 if it has none.
  int64_t OnSent();

  // Returns the messages up to `id` that weren't acknowledged before, and gives their credits back.
  absl::StatusOr<std::vector<Sent>> Acknowledge(int64_t id, MonotonicTime now);
  std::deque<Sent>& unacknowledged() { return unacknowledged_; }
  bool has_unacknowledged_records() const { return credit_.unacknowledged().records > 0; }
  bool has_sent_records() const { return has_sent_records_; }

  void ReadMore();
  void Finish(const absl::Status& status);

 private:
  struct Queued {
    int64_t id = 0;
    int64_t bytes = 0;
  };
  void Queue(consume::Event event, int64_t id);

  const int64_t queued_bytes_max_;
  Writer writer_;  // null after Finish()
  std::deque<Queued> queued_;
  int64_t queued_bytes_ = 0;  // Invariant: the sum of queued_
  std::deque<Sent> unacknowledged_;
  ConsumeCredit credit_;  // Invariant: it counts unacknowledged_
  int64_t last_id_ = 0;
  bool has_sent_records_ = false;
};

}  // namespace catamaran::broker

#include "broker/service/consume/consume_outbox.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/service/invalid_field.h"

namespace catamaran::broker {

void ConsumeOutbox::Send(consume::Event event, Sent sent) {
  sent.id = ++last_id_;
  credit_.OnSent(sent.amount);
  has_sent_records_ |= sent.amount.records > 0;
  Queue(std::move(event), sent.id);
  unacknowledged_.push_back(std::move(sent));
}

void ConsumeOutbox::Send(consume::Event event) { Queue(std::move(event), /*id=*/0); }

void ConsumeOutbox::Queue(consume::Event event, int64_t id) {
  if (writer_ == nullptr) return;
  int64_t bytes = kConsumeMessageOverheadBytes;
  if (const auto* const records = std::get_if<consume::Records>(&event)) {
    for (const Buffer& piece : records->wire) bytes += static_cast<int64_t>(piece.size());
  }
  queued_.push_back({id, bytes});
  queued_bytes_ += bytes;
  writer_->Send(std::move(event), static_cast<size_t>(bytes));
}

void ConsumeOutbox::SendSignOfLife(consume::Event event) {
  if (writer_ != nullptr) writer_->SendSignOfLife(std::move(event));
}

int64_t ConsumeOutbox::OnSent() {
  if (queued_.empty()) return 0;
  const Queued sent = queued_.front();
  queued_.pop_front();
  queued_bytes_ -= sent.bytes;
  return sent.id;
}

absl::StatusOr<std::vector<ConsumeOutbox::Sent>> ConsumeOutbox::Acknowledge(int64_t id,
                                                                            MonotonicTime now) {
  if (id > last_id_) {
    return InvalidField(
        "message_id",
        absl::StrCat("is ", id, ", but the last message that was sent is ", last_id_, "."));
  }
  std::vector<Sent> acknowledged;
  while (!unacknowledged_.empty() && unacknowledged_.front().id <= id) {
    const Sent& sent = acknowledged.emplace_back(std::move(unacknowledged_.front()));
    unacknowledged_.pop_front();
    credit_.OnAcknowledged(sent.amount, now);
  }
  return acknowledged;
}

void ConsumeOutbox::ReadMore() {
  if (writer_ != nullptr) writer_->ReadMore();
}

void ConsumeOutbox::Finish(const absl::Status& status) {
  if (writer_ != nullptr) std::exchange(writer_, nullptr)->Finish(status);
}

}  // namespace catamaran::broker

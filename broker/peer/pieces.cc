#include "broker/peer/pieces.h"

#include <cstring>
#include <utility>

#include "base/batch/batch.h"
#include "base/error.h"

namespace catamaran::broker {
namespace {

absl::Status PiecesDontFit() {
  return MakeError(Reason::kInvalidArgument,
                   "Another broker sent invalid pieces of a replication message. Check that all "
                   "brokers run compatible versions.");
}

}  // namespace

bool HasLargeBatch(const PeerMessage& message) {
  int64_t bytes = 0;
  std::visit(
      [&bytes](const auto& body) {
        if constexpr (requires { body.runs; }) {
          for (const Buffer& run : body.runs) bytes += std::ssize(run);
        }
      },
      message.body);
  return bytes > kUsualBatchBytesMax;
}

void PieceSender::Add(PeerMessage message) {
  ++held_[message.partition];
  queue_.push_back(std::move(message));
}

absl::Status PieceSender::OnTaken() {
  return in_flight_-- > 0 ? absl::OkStatus() : PiecesDontFit();
}

std::optional<LinkMessage> PieceSender::Next() {
  if (queue_.empty()) return std::nullopt;
  if (!HasLargeBatch(queue_.front())) {
    LinkMessage small = queue_.front();
    PopFirst();
    return small;
  }
  if (in_flight_ == kPiecesInFlightMax) return std::nullopt;
  if (rest_.empty()) {
    OutgoingFrame frame;
    AppendMessage(queue_.front(), &frame);
    whole_bytes_ = static_cast<uint32_t>(frame.size());
    for (Buffer& part : frame.Take()) rest_.push_back(std::move(part));
  }
  const Piece piece = {whole_bytes_, rest_.front().Sub(0, kPieceBytes)};
  rest_.front() = rest_.front().Sub(kPieceBytes);
  if (rest_.front().empty()) rest_.pop_front();
  if (rest_.empty()) PopFirst();
  ++in_flight_;
  return piece;
}

void PieceSender::PopFirst() {
  const auto held = held_.find(queue_.front().partition);
  if (--held->second == 0) held_.erase(held);
  queue_.pop_front();
}

absl::StatusOr<std::optional<PeerMessage>> PieceReceiver::Add(const Piece& piece) {
  if (whole_ == nullptr) {
    if (piece.whole_bytes > kReplicationMessageBytesMax) return PiecesDontFit();
    whole_bytes_ = piece.whole_bytes;
    whole_.reset(new char[whole_bytes_]);  // not initialized: pages take memory as pieces arrive
    filled_ = 0;
  }
  if (piece.whole_bytes != whole_bytes_ || piece.bytes.empty() ||
      piece.bytes.size() > whole_bytes_ - filled_) {
    return PiecesDontFit();
  }
  std::memcpy(whole_.get() + filled_, piece.bytes.data(), piece.bytes.size());
  filled_ += piece.bytes.size();
  if (filled_ < whole_bytes_) return std::nullopt;
  const std::string_view bytes(whole_.get(), whole_bytes_);
  CATAMARAN_ASSIGN_OR_RETURN(std::vector<LinkMessage> messages,
                             ParseFrame(Buffer::Wrap(bytes, std::exchange(whole_, nullptr))));
  auto* const message = std::get_if<PeerMessage>(&messages.front());
  if (messages.size() != 1 || message == nullptr) return PiecesDontFit();
  return std::move(*message);
}

}  // namespace catamaran::broker

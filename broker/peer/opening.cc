#include "broker/peer/opening.h"

#include <memory>
#include <utility>

#include "base/net/socket.h"
#include "base/varint.h"

namespace catamaran::broker {
namespace {

constexpr size_t kOpeningLengthBytes = sizeof(uint32_t);
constexpr char kNoOpening[] = "the other side doesn't answer as a broker does";

// Owned by the timer of its deadline.
class OpeningReader : public std::enable_shared_from_this<OpeningReader> {
 public:
  OpeningReader(EventLoop& loop, Channel channel, OpeningRead done)
      : loop_(loop), watched_(loop, std::move(channel)), done_(std::move(done)) {}

  void Start(MonotonicTime deadline) {
    const auto self = shared_from_this();
    timer_ = loop_.PostAt(deadline, [self] { self->Fail("no answer in time"); });
    loop_.Post([self] { self->Read(); });
  }

 private:
  // With the length, as far as that is known.
  size_t Size() const {
    if (filled_ < kOpeningLengthBytes) return kOpeningLengthBytes;
    return kOpeningLengthBytes + LoadBigEndian<uint32_t>(bytes_);
  }

  void Read() {
    if (!watched_.is_open()) return;
    while (filled_ < Size()) {
      if (Size() > sizeof(bytes_)) return Fail(kNoOpening);
      Channel& channel = watched_.channel();
      const auto [bytes, next] = channel.Read(bytes_ + filled_, Size() - filled_);
      if (next == Channel::Progress::kAwaitReadable) {
        return watched_.socket().async_wait(
            Socket::wait_read,
            [self = shared_from_this()](const asio::error_code&) { self->Read(); });
      }
      if (bytes == 0) return Fail(channel.encrypted() ? channel.tls_failure() : kNoOpening);
      filled_ += bytes;
    }
    std::optional<Opening> opening =
        ParseOpening(std::string_view(bytes_, filled_).substr(kOpeningLengthBytes));
    if (!opening.has_value()) return Fail(kNoOpening);
    loop_.Cancel(timer_);
    std::exchange(done_, nullptr)(*std::move(opening), watched_.Release());
  }

  void Fail(const std::string& why) {
    loop_.Cancel(timer_);
    watched_.Release();
    std::exchange(done_, nullptr)(absl::UnavailableError(why), Channel());
  }

  EventLoop& loop_;
  WatchedChannel watched_;
  OpeningRead done_;
  TimerId timer_ = kNoTimer;
  char bytes_[kOpeningLengthBytes + kOpeningBytesMax];
  size_t filled_ = 0;
};

}  // namespace

void WriteOpening(Channel& channel, const Opening& opening) {
  const Buffer encoded = EncodeOpening(opening);
  std::string frame;
  AppendBigEndian<uint32_t>(&frame, static_cast<uint32_t>(encoded.size()));
  frame += encoded.view();
  const iovec piece = {frame.data(), frame.size()};
  channel.Write({&piece, 1});
}

void ReadOpening(EventLoop& loop, Channel channel, MonotonicTime deadline, OpeningRead done) {
  std::make_shared<OpeningReader>(loop, std::move(channel), std::move(done))->Start(deadline);
}

}  // namespace catamaran::broker

#include "base/net/frame_stream.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>
#include <deque>

#include "base/net/socket.h"
#include "base/text.h"

namespace catamaran {
namespace {

constexpr size_t kLengthBytes = sizeof(uint32_t);
// Small frames are read together and copied out. The rest of a larger one is read into its place.
constexpr size_t kReadAheadBytes = 16 << 10;
constexpr size_t kPiecesPerWriteMax = 256;

// Frames that the kernel hasn't taken completely.
class SendQueue {
 public:
  size_t bytes() const { return bytes_; }
  size_t frames() const { return frames_.size(); }

  void Add(const std::vector<Buffer>& parts) {
    size_t size = 0;
    for (const Buffer& part : parts) size += part.size();
    frames_.push_back({htonl(static_cast<uint32_t>(size)), size, parts});
    bytes_ += size;
  }

  // One system call without TLS. False: the connection is broken.
  bool WriteTo(Channel& channel) {
    iovec pieces[kPiecesPerWriteMax];
    const Channel::Progress progress = channel.Write({pieces, Gather(pieces)});
    if (progress.next == Channel::Progress::kBroken) return false;
    written_ += progress.bytes;
    while (!frames_.empty() && written_ >= kLengthBytes + frames_.front().size) {
      written_ -= kLengthBytes + frames_.front().size;
      bytes_ -= frames_.front().size;
      frames_.pop_front();
    }
    return true;
  }

 private:
  struct Frame {
    uint32_t length;  // as it is sent
    size_t size;
    std::vector<Buffer> parts;
  };

  size_t Gather(iovec* pieces) const {
    size_t count = 0;
    size_t skip = written_;
    size_t room = kBytesPerTurnMax;
    const auto add = [&](std::string_view bytes) {
      const size_t skipped = std::min(skip, bytes.size());
      skip -= skipped;
      bytes = bytes.substr(skipped, room);
      room -= bytes.size();
      if (!bytes.empty()) pieces[count++] = {const_cast<char*>(bytes.data()), bytes.size()};
      return room > 0 && count < kPiecesPerWriteMax;
    };
    for (const Frame& frame : frames_) {
      if (!add({reinterpret_cast<const char*>(&frame.length), kLengthBytes})) return count;
      for (const Buffer& part : frame.parts) {
        if (!add(part.view())) return count;
      }
    }
    return count;
  }

  std::deque<Frame> frames_;
  size_t bytes_ = 0;
  size_t written_ = 0;  // of the first frame, with its length
};

// Invariant: while the socket is open and not paused, one read waits or one task will continue to
// read. That keeps the stream alive.
class SocketStream final : public FrameStream, public std::enable_shared_from_this<SocketStream> {
 public:
  SocketStream(EventLoop& loop, Channel connection, std::shared_ptr<FrameReceiver> receiver)
      : loop_(loop), watched_(loop, std::move(connection)), receiver_(std::move(receiver)) {}

  void Send(const std::vector<Buffer>& parts) override {
    if (receiver_ == nullptr) return;
    queue_.Add(parts);
    WriteSoon();
  }
  size_t queued_bytes() const override { return queue_.bytes(); }
  size_t queued_frames() const override { return queue_.frames(); }

  // Reads until the other side has closed, too. Closing a socket with unread bytes resets the
  // connection, and the other side would lose the last frames.
  void Close(Duration linger) override {
    if (std::exchange(receiver_, nullptr) == nullptr) return;
    linger_ = loop_.PostAt(loop_.Now() + linger, [self = shared_from_this()] { self->End(""); });
    if (!awaits_room_) Write();
    Resume();
    if (linger == Duration(0)) End("");
  }

  void Resume() override {
    if (std::exchange(paused_, false)) loop_.Post([self = shared_from_this()] { self->Deliver(); });
  }

  Channel Detach() override {
    if (begin_ != end_ || queue_.frames() > 0) return Channel();
    receiver_ = nullptr;
    return watched_.Release();
  }

  void ReadAhead() {
    std::memmove(ahead_.get(), ahead_.get() + begin_, end_ - begin_);
    end_ -= std::exchange(begin_, 0);
    Read(ahead_.get() + end_, kReadAheadBytes - end_, &end_);
  }

 private:
  // Adds the number of bytes that arrive to the member `filled`.
  void Read(char* into, size_t bytes_max, size_t* filled) {
    if (watched_.channel().encrypted()) return Decrypt(into, bytes_max, filled, /*waited=*/false);
    watched_.socket().async_read_some(
        asio::buffer(into, bytes_max),
        [self = shared_from_this(), filled](const asio::error_code& error, size_t bytes) {
          if (error == asio::error::eof) return self->End("the other side closed the connection");
          if (error) return self->End(error.message());
          *filled += bytes;
          self->Deliver();
        });
  }

  // As Asio reads: it tries at once, but only a handler of its own calls the receiver.
  void Decrypt(char* into, size_t bytes_max, size_t* filled, bool waited) {
    const Channel::Progress progress = watched_.channel().Read(into, bytes_max);
    if (progress.next == Channel::Progress::kAwaitReadable) {
      return watched_.socket().async_wait(
          Socket::wait_read,
          [self = shared_from_this(), into, bytes_max, filled](const asio::error_code& error) {
            if (error || !self->watched_.is_open()) return self->End(error.message());
            self->Decrypt(into, bytes_max, filled, /*waited=*/true);
          });
    }
    *filled += progress.bytes;
    auto proceed = [self = shared_from_this(), ended = progress.bytes == 0] {
      ended ? self->End(self->watched_.channel().tls_failure()) : self->Deliver();
    };
    if (waited) return proceed();
    asio::post(loop_.io(), std::move(proceed));
  }

  void Deliver() {
    const std::shared_ptr<FrameReceiver> receiver = receiver_;  // it might close the stream
    for (int count = 0; count < kFramesPerTurnMax; ++count) {
      if (!watched_.is_open()) return;
      if (receiver_ == nullptr) {
        begin_ = end_;
        return ReadAhead();
      }
      if (frame_ == nullptr) {
        if (end_ - begin_ < kLengthBytes) return ReadAhead();
        paused_ = !receiver->TakesFrame();
        if (paused_ || !BeginFrame()) return;
      }
      if (const size_t missing = frame_size_ - frame_filled_; missing > 0) {
        const bool reads_on = receiver->OnPart({frame_.get(), frame_filled_}, frame_size_);
        paused_ = !reads_on && receiver_ != nullptr;
        if (paused_) return;
        return Read(frame_.get() + frame_filled_, std::min(missing, kBytesPerTurnMax),
                    &frame_filled_);
      }
      const std::string_view bytes(frame_.get(), frame_size_);
      receiver->OnFrame(Buffer::Wrap(bytes, std::exchange(frame_, nullptr)));
    }
    loop_.Post([self = shared_from_this()] { self->Deliver(); });
  }

  bool BeginFrame() {
    uint32_t length = 0;
    std::memcpy(&length, ahead_.get() + begin_, kLengthBytes);
    begin_ += kLengthBytes;
    frame_size_ = ntohl(length);
    if (const size_t limit = receiver_->FrameBytesMax(); frame_size_ > limit) {
      receiver_->OnTooLarge(frame_size_);
      End(Cat("the other side sent a message of ", frame_size_, " bytes; the limit is ", limit));
      return false;
    }
    frame_.reset(new char[frame_size_]);  // not initialized: pages take memory as bytes arrive
    frame_filled_ = std::min(frame_size_, end_ - begin_);
    std::memcpy(frame_.get(), ahead_.get() + begin_, frame_filled_);
    begin_ += frame_filled_;
    return true;
  }

  void WriteSoon() {
    if (awaits_room_ || std::exchange(write_posted_, true)) return;
    loop_.Post([self = shared_from_this()] {
      self->write_posted_ = false;
      if (!self->awaits_room_) self->Write();
    });
  }

  void Write() {
    if (!watched_.is_open()) return;
    if (queue_.frames() > 0 && !queue_.WriteTo(watched_.channel())) {
      shutdown(watched_.socket().native_handle(), SHUT_RDWR);  // reads end after what has arrived
      queue_ = SendQueue();
    }
    if (queue_.frames() > 0) {
      awaits_room_ = true;
      watched_.socket().async_wait(Socket::wait_write,
                                   [self = shared_from_this()](const asio::error_code&) {
                                     self->awaits_room_ = false;
                                     self->Write();
                                   });
    } else if (receiver_ == nullptr) {
      watched_.channel().EndWriting();
    }
    if (const std::shared_ptr<FrameReceiver> receiver = receiver_) receiver->OnSent();
  }

  void End(const std::string& why) {
    watched_.Release();
    loop_.Cancel(linger_);
    if (const auto receiver = std::exchange(receiver_, nullptr)) receiver->OnClosed(why);
  }

  EventLoop& loop_;
  WatchedChannel watched_;
  std::shared_ptr<FrameReceiver> receiver_;  // null: closed
  TimerId linger_ = kNoTimer;

  const std::unique_ptr<char[]> ahead_{new char[kReadAheadBytes]};
  size_t begin_ = 0;  // [begin_, end_) of ahead_ has arrived and belongs to no frame yet
  size_t end_ = 0;
  std::shared_ptr<char[]> frame_;  // the one that is arriving
  size_t frame_size_ = 0;
  size_t frame_filled_ = 0;
  bool paused_ = false;

  SendQueue queue_;
  bool write_posted_ = false;
  bool awaits_room_ = false;
};

}  // namespace

std::shared_ptr<FrameStream> FrameStream::Start(EventLoop& loop, Channel connection,
                                                std::shared_ptr<FrameReceiver> receiver) {
  auto stream = std::make_shared<SocketStream>(loop, std::move(connection), std::move(receiver));
  stream->ReadAhead();
  return stream;
}

}  // namespace catamaran

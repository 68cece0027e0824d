// Frames over a pair of sockets, however the bytes are cut.
#include "base/net/frame_stream.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include "base/random.h"
#include "base/varint.h"
#include "tests/base/runtime_fixture.h"

namespace catamaran {
namespace {

struct KeptFrames : FrameReceiver {
  size_t FrameBytesMax() const override { return 100'000; }
  void OnFrame(Buffer frame) override {
    frames.emplace_back(frame.view());
    if (frames.size() == 1) on_first();
  }
  void OnClosed(const std::string& reason) override {
    why = reason;
    closed.Add();
  }
  std::function<void()> on_first = [] {};
  std::vector<std::string> frames;
  std::string why;
  Gate closed;
};

class FrameStreamTest : public ::testing::Test {
 protected:
  FrameStreamTest() {
    int pair[2];
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair), 0);
    other_ = Descriptor(pair[0]);
    loop_.Call([&] { FrameStream::Start(loop_, Descriptor(pair[1]), kept_); });
  }
  void Write(std::string_view bytes) {
    ASSERT_EQ(send(other_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(bytes.size()));
  }
  void End() {
    other_ = Descriptor();
    ASSERT_TRUE(kept_->closed.WaitFor(1));
  }

  const std::shared_ptr<KeptFrames> kept_ = std::make_shared<KeptFrames>();
  Descriptor other_;
  EventLoop loop_{"loop", SystemClock()};
};

TEST_F(FrameStreamTest, FramesArriveWholeAndHalfAFrameNotAtAll) {
  Random random(5);
  std::vector<std::string> sent;
  std::string bytes;
  for (int i = 0; i < 500; ++i) {
    std::string& frame = sent.emplace_back(random.Below(random.OneIn(10) ? 100'001 : 20), 'x');
    for (char& byte : frame) byte = static_cast<char>(random.Next());
    AppendBigEndian<uint32_t>(&bytes, static_cast<uint32_t>(frame.size()));
    bytes += frame;
  }
  bytes += std::string("\0\0\0\2x", 5);
  for (std::string_view rest = bytes; !rest.empty();) {
    const std::string_view piece = rest.substr(0, 1 + random.Below(random.OneIn(2) ? 7 : 30'000));
    Write(piece);
    rest.remove_prefix(piece.size());
  }
  End();
  EXPECT_TRUE(kept_->frames == sent);
}

TEST_F(FrameStreamTest, ALengthPastTheLimitBreaksTheConnection) {
  Write("\xff\xff\xff\xff");
  ASSERT_TRUE(kept_->closed.WaitFor(1));
  EXPECT_EQ(kept_->why, "the other side sent a message of 4294967295 bytes; the limit is 100000");
}

TEST_F(FrameStreamTest, ABusyConnectionLetsTasksRun) {
  size_t frames_before_task = 0;
  loop_.Call([&] {
    kept_->on_first = [&] { loop_.Post([&] { frames_before_task = kept_->frames.size(); }); };
  });
  Write(std::string(4 * 1'000, '\0'));
  End();
  EXPECT_EQ(frames_before_task, kFramesPerTurnMax);
  EXPECT_EQ(kept_->frames.size(), 1'000u);
}

TEST(EventLoopTest, ReadyConnectionsAreReadBeforeTheirTasksRun) {
  struct StoppedClock : Clock {
    MonotonicTime Now() const override { return {}; }
    TimestampMs WallNow() const override { return TimestampMs(0); }
  } clock;
  Descriptor others[3];
  int frames = 0;
  std::vector<int> frames_before_task;
  Gate ran;
  EventLoop loop("loop", clock);
  loop.Call([&] {
    for (Descriptor& other : others) {
      int pair[2];
      ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair), 0);
      other = Descriptor(pair[0]);
      const auto kept = std::make_shared<KeptFrames>();
      kept->on_first = [&] {
        ++frames;
        loop.Post([&] {
          frames_before_task.push_back(frames);
          ran.Add();
        });
      };
      FrameStream::Start(loop, Descriptor(pair[1]), kept);
      ASSERT_EQ(send(other.get(), "\0\0\0\0", 4, MSG_NOSIGNAL), 4);
    }
  });
  ASSERT_TRUE(ran.WaitFor(3));
  EXPECT_EQ(frames_before_task, std::vector<int>(3, 3));
}

TEST_F(FrameStreamTest, BusyTasksLetConnectionsRun) {
  std::function<void()> again = [&] {
    if (kept_->closed.count() == 0) loop_.Post(again);
  };
  loop_.Call(again);
  End();
  loop_.Call([] {});
}

}  // namespace
}  // namespace catamaran

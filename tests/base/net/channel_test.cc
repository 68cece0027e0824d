// TLS over a pair of sockets: the handshake, frames on top, and tunnels.
#include "base/net/channel.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>

#include "base/error.h"
#include "base/net/frame_stream.h"
#include "base/net/tunnel.h"
#include "base/random.h"
#include "tests/base/net/test_certificates.h"
#include "tests/base/runtime_fixture.h"

namespace catamaran {
namespace {

using ::testing::HasSubstr;

struct SecretFrames : FrameReceiver {
  size_t FrameBytesMax() const override { return 8 << 20; }
  void OnFrame(Buffer frame) override {
    frames.emplace_back(frame.view());
    on_frame();
    arrived.Add();
  }
  void OnClosed(const std::string& reason) override {
    why = reason;
    closed.Add();
  }
  std::function<void()> on_frame = [] {};
  std::vector<std::string> frames;
  std::string why;
  Gate arrived;
  Gate closed;
};

std::string Noise(Random& random, size_t size) {
  std::string bytes(size, 0);
  for (char& byte : bytes) byte = static_cast<char>(random.Next());
  return bytes;
}

// Blocks until something other than a wait results.
Channel::Progress ReadSome(Channel& channel, std::string* into) {
  for (;;) {
    char bytes[4096];
    const Channel::Progress progress = channel.Read(bytes, sizeof(bytes));
    into->append(bytes, progress.bytes);
    pollfd readable = {channel.descriptor().get(), POLLIN, 0};
    if (progress.next != Channel::Progress::kAwaitReadable) return progress;
    if (poll(&readable, 1, 30'000) == 0) return progress;
  }
}

Channel::Progress WriteSome(Channel& channel, std::string_view bytes) {
  const iovec piece = {const_cast<char*>(bytes.data()), bytes.size()};
  return channel.Write({&piece, 1});
}

class ChannelTest : public ::testing::Test {
 protected:
  ChannelTest() { MakeSockets(); }

  void MakeSockets() {
    int pair[2];
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair), 0);
    client_socket_ = Descriptor(pair[0]);
    server_socket_ = Descriptor(pair[1]);
  }
  Secured Into(absl::StatusOr<Channel>* side) {
    return [this, side](absl::StatusOr<Channel> result) {
      *side = std::move(result);
      shaken_.Add();
    };
  }
  void Accept(Duration timeout = kAwaitMax) {
    loop_.Call([&] {
      AcceptTls(loop_, std::move(server_socket_), server_context_, loop_.Now() + timeout,
                Into(&server_));
    });
  }
  void Shake(const std::string& name = "localhost") {
    const int before = shaken_.count();
    Accept();
    loop_.Call([&] {
      ConnectTls(loop_, std::move(client_socket_), client_context_, name, loop_.Now() + kAwaitMax,
                 Into(&client_));
    });
    ASSERT_TRUE(shaken_.WaitFor(before + 2));
    MakeSockets();
  }
  // Sends `frames`, each in up to three parts, and closes the client's side.
  void SendAndClose(const std::vector<std::string>& frames) {
    loop_.Call([&] {
      const auto stream =
          FrameStream::Start(loop_, *std::move(client_), std::make_shared<SecretFrames>());
      for (const std::string_view frame : frames) {
        const size_t third = frame.size() / 3;
        stream->Send(
            {Buffer::Copy(frame.substr(0, third)), Buffer(), Buffer::Copy(frame.substr(third))});
      }
      stream->Close(kAwaitMax);
    });
  }
  static std::string Why(const absl::StatusOr<Channel>& side) {
    EXPECT_EQ(ReasonOf(side.status()), Reason::kTlsFailed);
    return std::string(side.status().message());
  }

  const TestAuthority authority_;
  std::shared_ptr<const TlsContext> server_context_ = TestContext(authority_.Issue());
  std::shared_ptr<const TlsContext> client_context_ =
      TestContext(authority_.Issue({.subject = "CN=ada,O=example", .names = {"a", "b"}}));
  Descriptor client_socket_;
  Descriptor server_socket_;
  absl::StatusOr<Channel> client_;
  absl::StatusOr<Channel> server_;
  Gate shaken_;
  const std::shared_ptr<SecretFrames> kept_ = std::make_shared<SecretFrames>();
  EventLoop other_loop_{"other", SystemClock()};
  EventLoop loop_{"loop", SystemClock()};
};

TEST_F(ChannelTest, EachSideKnowsTheOther) {
  Shake();
  ASSERT_TRUE(server_.ok() && client_.ok());
  EXPECT_EQ(server_->peer().subject, "CN=ada,O=example");
  EXPECT_THAT(server_->peer().names, ::testing::ElementsAre("a", "b"));
  EXPECT_EQ(server_->peer().expires, client_context_->expires());
  EXPECT_EQ(client_->peer().subject, "CN=test");
}

TEST_F(ChannelTest, AServerWithoutAuthoritiesAsksForNoCertificate) {
  TlsMaterial material = authority_.Issue();
  material.authorities.clear();
  server_context_ = TestContext(material);
  Shake();
  ASSERT_TRUE(server_.ok());
  EXPECT_EQ(server_->peer().subject, "");
}

TEST_F(ChannelTest, TheServerMustHaveExactlyTheName) {
  server_context_ = TestContext(authority_.Issue({.names = {"*.example.org", "b.example.com"}}));
  Shake("a.example.org");
  EXPECT_THAT(Why(client_), HasSubstr("hostname mismatch"));
  for (const char* any : {"", ".example.com"}) {
    Shake(any);
    EXPECT_FALSE(client_.ok());
  }
}

TEST_F(ChannelTest, BothSidesLearnThatTheClientsCertificateHasExpired) {
  const TimestampMs earlier(SystemClock().WallNow().value() - 2 * 3'600'000);
  client_context_ = TestContext(authority_.Issue({.valid_until = std::chrono::hours(-1)}), earlier);
  Shake();
  EXPECT_THAT(Why(server_), HasSubstr("certificate has expired"));
  ASSERT_TRUE(client_.ok());
  std::string read;
  EXPECT_EQ(ReadSome(*client_, &read).next, Channel::Progress::kBroken);
  EXPECT_THAT(client_->tls_failure(), HasSubstr("certificate expired"));
}

TEST_F(ChannelTest, AHandshakeEndsAtItsDeadline) {
  Accept(std::chrono::milliseconds(20));
  ASSERT_TRUE(shaken_.WaitFor(1));
  EXPECT_THAT(Why(server_), HasSubstr("no answer in time"));
  char byte = 0;
  EXPECT_EQ(recv(client_socket_.get(), &byte, 1, 0), 0);
}

TEST_F(ChannelTest, PlaintextEndsAHandshake) {
  Channel plain(std::move(client_socket_));
  WriteSome(plain, "GET / HTTP/1.1\r\n\r\n");
  Accept();
  ASSERT_TRUE(shaken_.WaitFor(1));
  EXPECT_THAT(Why(server_), HasSubstr("http request"));
}

TEST_F(ChannelTest, SmallPiecesShareARecord) {
  Shake();
  char byte = 'x';
  EXPECT_EQ(client_->Write(std::vector<iovec>(1'000, {&byte, 1})).bytes, 1'000u);
  char wire[2'000];
  const ssize_t size = recv(server_->descriptor().get(), wire, sizeof(wire), 0);
  EXPECT_EQ(size, 1'022);  // a header, the type and the tag
  EXPECT_EQ(std::string_view(wire, 1'022).find("xxxxxxxx"), std::string_view::npos);
}

TEST_F(ChannelTest, AWriteToAClosedConnectionRaisesNoSignal) {
  Shake();
  server_ = Channel();
  EXPECT_EQ(WriteSome(*client_, "x").next, Channel::Progress::kBroken);
  client_->EndWriting();
}

TEST_F(ChannelTest, CarriesLargeAndManySmallFramesUntilTheClose) {
  Shake();
  Random random(3);
  std::vector<std::string> sent = {Noise(random, 5 << 20)};
  for (int i = 0; i < 5'000; ++i) {
    sent.push_back(Noise(random, random.Below(random.OneIn(100) ? 100'000 : 30)));
  }
  other_loop_.Call([&] { FrameStream::Start(other_loop_, *std::move(server_), kept_); });
  SendAndClose(sent);
  ASSERT_TRUE(kept_->closed.WaitFor(1));
  EXPECT_TRUE(kept_->frames == sent);
  EXPECT_EQ(kept_->why, "the other side closed the connection");
}

TEST_F(ChannelTest, ForgedBytesBreakAStream) {
  Shake();
  other_loop_.Call([&] { FrameStream::Start(other_loop_, *std::move(server_), kept_); });
  const std::string record = std::string("\x17\3\3\0\x20", 5) + std::string(32, '\0');
  send(client_->descriptor().get(), record.data(), record.size(), 0);
  ASSERT_TRUE(kept_->closed.WaitFor(1));
  EXPECT_THAT(kept_->why, HasSubstr("bad record mac"));
  EXPECT_TRUE(kept_->frames.empty());
}

TEST_F(ChannelTest, ADetachedChannelTakesWhatItHasReadAheadToAnotherLoop) {
  Shake();
  // The stream's first read ends with the first frame, and TLS has the second by then.
  const std::string first((16 << 10) - 4, 'a');
  SendAndClose({first, "second"});
  const auto before = std::make_shared<SecretFrames>();
  std::weak_ptr<FrameStream> stream;
  before->on_frame = [&] {
    other_loop_.Post([&, channel = stream.lock()->Detach()]() mutable {
      EXPECT_TRUE(channel.encrypted());
      FrameStream::Start(other_loop_, std::move(channel), kept_);
    });
  };
  loop_.Call([&] { stream = FrameStream::Start(loop_, *std::move(server_), before); });
  ASSERT_TRUE(kept_->closed.WaitFor(1));
  ASSERT_TRUE(before->arrived.WaitFor(1));
  EXPECT_THAT(before->frames, ::testing::ElementsAre(first));
  EXPECT_THAT(kept_->frames, ::testing::ElementsAre("second"));
}

TEST_F(ChannelTest, ATunnelCarriesEverythingBeforeItEnds) {
  Shake();
  auto tunnel = OpenTunnel(other_loop_, [&](Secured done) { done(std::move(server_)); });
  ASSERT_TRUE(tunnel.ok());
  Random random(4);
  const std::vector<std::string> sent = {Noise(random, 3 << 20), "last"};
  loop_.Call([&] { FrameStream::Start(loop_, std::move(tunnel->entrance), kept_); });
  SendAndClose(sent);
  ASSERT_TRUE(kept_->closed.WaitFor(1));
  EXPECT_TRUE(kept_->frames == sent);
  EXPECT_EQ(tunnel->state->phase, Tunnel::kEnded);
}

TEST_F(ChannelTest, ATunnelSaysWhyItDidNotOpen) {
  auto tunnel = OpenTunnel(loop_, [](Secured done) { done(absl::UnavailableError("no way")); });
  Channel entrance(std::move(tunnel->entrance));
  std::string read;
  EXPECT_EQ(ReadSome(entrance, &read).next, Channel::Progress::kEnded);
  ASSERT_EQ(tunnel->state->phase, Tunnel::kFailed);
  EXPECT_EQ(tunnel->state->failure, "no way");
}

}  // namespace
}  // namespace catamaran

// Connections open in turns.
#include "base/net/handshakes.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <deque>

#include "tests/base/runtime_fixture.h"

namespace catamaran {
namespace {

// A handshake runs until the test ends it.
class HandshakesTest : public ::testing::Test {
 protected:
  static constexpr int kTurns = Handshakes::kDialsPerAddressMax;

  ~HandshakesTest() override {
    loop_.Call([this] { running_.clear(); });
  }

  void Dial(const std::string& address, int count, Duration timeout = std::chrono::hours(1)) {
    loop_.Call([&] {
      for (int i = 0; i < count; ++i) {
        handshakes_.Outgoing(
            address, wanted_, timeout,
            [this](EventLoop&, MonotonicTime, Secured done) { Keep(std::move(done)); },
            [this](const absl::StatusOr<Channel>&) { ++ended_; });
      }
    });
  }
  // Returns the client's end.
  Descriptor Accept() {
    int ends[2];
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    handshakes_.Incoming(
        Descriptor(ends[0]), std::chrono::hours(1),
        [this](EventLoop&, Descriptor, MonotonicTime, Secured done) { Keep(std::move(done)); },
        [this](const absl::StatusOr<Channel>&) { ++ended_; });
    return Descriptor(ends[1]);
  }
  void Keep(Secured done) {
    running_.push_back(std::move(done));
    begun_.Add();
  }
  void FailFirst() {
    loop_.Call([this] {
      running_.front()(absl::UnavailableError("refused"));
      running_.pop_front();
    });
  }
  // After all tasks that follow from the last call.
  int Begun() {
    for (int i = 0; i < 3; ++i) loop_.Call([] {});
    return begun_.count();
  }

  std::shared_ptr<const void> wanted_ = std::make_shared<char>();
  Gate begun_;
  std::atomic<int> ended_ = 0;
  std::deque<Secured> running_;
  Handshakes handshakes_{&loop_, "unused", 1};
  EventLoop loop_{"handshakes", SystemClock()};
};

TEST_F(HandshakesTest, ADialBeginsWhenAnEarlierOneEnds) {
  Dial("a", 100);
  EXPECT_EQ(Begun(), kTurns);
  FailFirst();
  EXPECT_EQ(Begun(), kTurns + 1);
  EXPECT_EQ(ended_, 1);
}

TEST_F(HandshakesTest, EachAddressHasTurnsAndManyShareThem) {
  for (int i = 0; i < 100; ++i) Dial(std::to_string(i), 1);
  ASSERT_EQ(Begun(), 100);
  Dial("0", 10);
  EXPECT_EQ(Begun(), 101);
}

TEST_F(HandshakesTest, ADialThatNobodyWantsAnyMoreNeverBegins) {
  Dial("a", kTurns + 5);
  wanted_ = std::make_shared<char>();
  Dial("a", 1);
  ASSERT_EQ(Begun(), kTurns);
  FailFirst();
  FailFirst();
  EXPECT_EQ(Begun(), kTurns + 1);
}

TEST_F(HandshakesTest, AllThatWaitForASilentAddressFailWithTheFirst) {
  Dial("silent", 100, Duration(0));
  Dial("other", kTurns + 1);
  ASSERT_EQ(Begun(), 2 * kTurns);
  FailFirst();
  EXPECT_EQ(Begun(), 2 * kTurns);
  EXPECT_EQ(ended_, 100 - kTurns + 1);
}

TEST_F(HandshakesTest, SilentClientsHoldNoTurnAndThoseThatLeftGetNone) {
  std::vector<Descriptor> clients;
  loop_.Call([&] {
    for (int i = 0; i < Handshakes::kAcceptsPerThread; ++i) clients.push_back(Accept());
    for (int i = 0; i < 5; ++i) Accept();
    clients.push_back(Accept());
  });
  ASSERT_TRUE(begun_.WaitFor(Handshakes::kAcceptsPerThread + 1));
  EXPECT_EQ(Begun(), Handshakes::kAcceptsPerThread + 1);
  EXPECT_EQ(ended_, 0) << "a silent client keeps its connection";
}

}  // namespace
}  // namespace catamaran

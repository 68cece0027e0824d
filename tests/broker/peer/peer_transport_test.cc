// Connections between brokers: limits, flow control, closing, and what breaks them.
#include "broker/peer/peer_transport.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "tests/broker/peer/peer_fixture.h"
#include "tests/broker/peer/tcp_proxy.h"

namespace catamaran::broker {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;

TEST_F(PeerTransportTest, CarriesLargeMessagesWhole) {
  Start();
  auto [client, server] = ConnectBoth();
  Random random(3);
  std::vector<std::string> sent;
  for (size_t size : {1u << 20, 2047u, 2048u, 5'000'000u, 0u, 1u}) {
    std::string message(size, '\0');
    for (size_t i = 0; i < size; i += 101) message[i] = static_cast<char>(random.Below(256));
    sent.push_back(message);
    ASSERT_TRUE(SendFrom(*client, message).ok());
  }
  ASSERT_TRUE(server->messages.WaitFor(static_cast<int>(sent.size())));
  EXPECT_TRUE(server->received == sent);
}

TEST_F(PeerTransportTest, APortOfZeroIsAFreeOne) {
  Start();
  RunOn(*server_executor_, [this] { listener_.reset(); });
  Listen(OwnLoopbackHost() + ":0");
  PeerSide& client = Connect(listener_->endpoint());
  EXPECT_TRUE(SendFrom(client, "x").ok());
  EXPECT_TRUE(accepted_.WaitFor(1));
}

TEST_F(PeerTransportTest, APortInUseIsRefusedToOtherProcessesToo) {
  Start();
  auto other = MakePeerTransport();
  absl::Status status = other->Listen(endpoint_, server_executor_.get(), Acceptor()).status();
  EXPECT_TRUE(absl::IsAlreadyExists(status)) << status;
}

TEST_F(PeerTransportTest, AConnectionThatNobodyAnswersIsGivenUp) {
  options_.connect_timeout = seconds(1);
  Start();
  const std::string silent = FreeEndpoint();
  const int fd = ListenAndIgnore(silent);
  PeerSide& client = Connect(silent);
  ASSERT_TRUE(client.closed.WaitFor(1));
  EXPECT_TRUE(absl::IsUnavailable(client.why)) << client.why;
  EXPECT_EQ(OutcomeOf(client.why), Outcome::kUnknown);
  close(fd);
}

TEST_F(PeerTransportTest, MoreConnectionsThanAllowedAreRefusedWithTheReason) {
  server_options_.connections_max = 2;
  Start();
  auto [first, first_server] = ConnectBoth();
  ConnectBoth();
  PeerSide& third = Connect(endpoint_);
  ASSERT_TRUE(third.closed.WaitFor(1));
  EXPECT_THAT(std::string(third.why.message()), HasSubstr("2 connections already"));
  // The place of one that ended is free again.
  RunOn(*client_executor_, [side = first] { side->connection.reset(); });
  ASSERT_TRUE(first_server->closed.WaitFor(1));
  for (int attempt = 0; accepted_.count() < 3 && attempt < 1'000; ++attempt) {
    PeerSide& again = Connect(endpoint_);
    RunOn(*client_executor_, [&] { EXPECT_TRUE(again.connection->Send(Buffer()).ok()); });
    while (accepted_.count() < 3 && again.closed.count() == 0) RunOn(*client_executor_, [] {});
  }
  EXPECT_EQ(accepted_.count(), 3);
}

TEST_F(PeerTransportTest, AMessageBeyondTheOtherSidesLimitBreaksTheConnection) {
  server_options_.message_bytes_max = 1'000;
  Start();
  auto [client, server] = ConnectBoth();
  ASSERT_TRUE(SendFrom(*client, std::string(1'000, 'x')).ok());
  ASSERT_TRUE(server->messages.WaitFor(1));
  ASSERT_TRUE(SendFrom(*client, std::string(2'000, 'x')).ok());
  ASSERT_TRUE(client->closed.WaitFor(1));
  ASSERT_TRUE(server->closed.WaitFor(1));
  EXPECT_EQ(server->received.size(), 1u);
}

// Room is counted back to the last byte.
TEST_F(PeerTransportTest, AMessageOfTheWholeLimitFindsRoom) {
  options_.send_bytes_max = 100'000;
  Start();
  auto [client, server] = ConnectBoth();
  ASSERT_TRUE(SendFrom(*client, "x").ok());
  int writable = 0;
  while (!SendFrom(*client, std::string(100'000, 'y')).ok()) {
    ASSERT_TRUE(client->writable.WaitFor(++writable));
  }
  ASSERT_TRUE(server->messages.WaitFor(2));
}

TEST_F(PeerTransportTest, EmptyMessagesAreBoundedToo) {
  Start();
  auto [client, server] = ConnectBoth();
  server->keep = false;
  Gate blocked, release;
  server_executor_->Post([&] {
    blocked.Add();
    release.WaitFor(1);
  });
  ASSERT_TRUE(blocked.WaitFor(1));
  int sent = 0;
  RunOn(*client_executor_, [&, side = client] {
    while (side->connection->Send(Buffer()).ok()) ++sent;
  });
  EXPECT_EQ(sent, 65'536);
  release.Add();
  RunOn(*server_executor_, [] {});  // the gates must outlive their task
  EXPECT_TRUE(client->writable.WaitFor(1));
  EXPECT_TRUE(server->messages.WaitFor(sent));
}

// The acceptor has sent several messages before the connection is read and written.
TEST_F(PeerTransportTest, AnAcceptorMaySendAtOnce) {
  on_accept_ = [](PeerSide& side) {
    for (int i = 0; i < 3; ++i) EXPECT_TRUE(side.connection->Send(Buffer::Copy("hello")).ok());
  };
  Start();
  for (int i = 0; i < 20; ++i) {
    PeerSide& client = Connect(endpoint_);
    ASSERT_TRUE(client.messages.WaitFor(3));
  }
}

TEST_F(PeerTransportTest, NoEventComesAfterClose) {
  Start();
  auto [client, server] = ConnectBoth();
  Set(client, &PeerSide::on_message, [side = client](const Buffer&) {
    if (side->messages.count() != 10) return;
    side->connection->Close();
    side->expects_events = false;
  });
  // A flood from the server, closed by the client in the middle of it.
  RunOn(*server_executor_, [side = server] {
    for (int i = 0; i < 2'000; ++i) {
      EXPECT_TRUE(side->connection->Send(Buffer::Copy(std::string(1'000, 'x'))).ok());
    }
  });
  ASSERT_TRUE(server->closed.WaitFor(1)) << "the other side learns of it nevertheless";
  EXPECT_THAT(std::string(server->why.message()), HasSubstr("the other side closed"));
  RunOn(*client_executor_, [] {});
  EXPECT_EQ(client->messages.count(), 11);
}

TEST_F(PeerTransportTest, MayBeDestroyedWithinItsEvents) {
  options_.send_bytes_max = 1'000;
  Start();
  auto [in_message, server] = ConnectBoth();
  Set(in_message, &PeerSide::on_message, [side = in_message](const Buffer&) {
    side->connection.reset();
    side->expects_events = false;
  });
  RunOn(*server_executor_, [side = server] {
    for (int i = 0; i < 10; ++i) EXPECT_TRUE(side->connection->Send(Buffer::Copy("x")).ok());
  });
  ASSERT_TRUE(server->closed.WaitFor(1));
  RunOn(*client_executor_, [] {});
  EXPECT_EQ(in_message->messages.count(), 1);

  auto [in_writable, other_server] = ConnectBoth();
  Set(in_writable, &PeerSide::on_writable, [side = in_writable] {
    side->connection.reset();
    side->expects_events = false;
  });
  RunOn(*client_executor_, [side = in_writable] {
    while (side->connection->Send(Buffer::Copy(std::string(400, 'x'))).ok()) {
    }
  });
  ASSERT_TRUE(other_server->closed.WaitFor(1));
  RunOn(*client_executor_, [] {});
  EXPECT_EQ(in_writable->writable.count(), 1);
}

// Both directions are full when the server closes: what it had sent arrives nevertheless.
TEST_F(PeerTransportTest, WhatWasSentBeforeCloseArrivesAgainstTraffic) {
  Start();
  auto [client, server] = ConnectBoth();
  server->keep = false;
  client->keep = false;
  RunOn(*client_executor_, [side = client] {
    for (int i = 0; i < 12; ++i) {
      EXPECT_TRUE(side->connection->Send(Buffer::FromString(std::string(1 << 20, 'c'))).ok());
    }
  });
  RunOn(*server_executor_, [side = server] {
    for (int i = 0; i < 12; ++i) {
      EXPECT_TRUE(side->connection->Send(Buffer::FromString(std::string(1 << 20, 's'))).ok());
    }
    side->connection.reset();
    side->expects_events = false;
  });
  ASSERT_TRUE(client->closed.WaitFor(1));
  EXPECT_EQ(client->messages.count(), 12);
  EXPECT_THAT(std::string(client->why.message()), HasSubstr("the other side closed"));
}

TEST_F(PeerTransportTest, ConnectionsOutliveTheirListenerAndThePortIsFree) {
  Start();
  auto [client, server] = ConnectBoth();
  RunOn(*server_executor_, [this] { listener_.reset(); });
  ASSERT_TRUE(SendFrom(*client, "still here").ok());
  ASSERT_TRUE(server->messages.WaitFor(1));
  ASSERT_TRUE(SendFrom(*server, "so am I").ok());
  ASSERT_TRUE(client->messages.WaitFor(1));
  Listen(endpoint_);
  auto [next, next_server] = ConnectBoth();
  ASSERT_TRUE(SendFrom(*next, "x").ok());
  ASSERT_TRUE(next_server->messages.WaitFor(1));
  EXPECT_EQ(client->closed.count(), 0);
}

// The network drops everything at the end of the process: what can't go out holds up no destructor.
TEST_F(PeerTransportTest, TheTransportEndsThoughPeersDoNotAnswer) {
  Start();
  const std::string relayed = FreeEndpoint();
  TcpProxy proxy(relayed, endpoint_);
  PeerSide& client = Connect(relayed);
  ASSERT_TRUE(accepted_.WaitFor(1));
  proxy.Block();
  RunOn(*client_executor_, [&] {
    for (int i = 0; i < 15; ++i) {
      EXPECT_TRUE(client.connection->Send(Buffer::FromString(std::string(1 << 20, 'x'))).ok());
    }
  });
  const MonotonicTime start = SystemClock().Now();
  Stop();
  EXPECT_LT(SystemClock().Now() - start, seconds(8));
}

// One connection is kept full of 1 MiB messages; a message of 100 bytes goes to and fro on another
// between the same two executors. Alone that takes 0.2 ms; with a shared connection it would
// queue behind up to 16 MiB. The bound leaves room for a loaded machine.
TEST_F(PeerTransportTest, BulkDataDoesNotDelayAnotherConnection) {
  constexpr int kRoundTrips = 300;
  // An idle machine takes a few milliseconds. Behind the bulk data each would wait for seconds.
  constexpr Duration kP99Max = milliseconds(500);
  Start();
  auto [bulk, bulk_server] = ConnectBoth();
  auto [control, control_server] = ConnectBoth();
  bulk_server->keep = control_server->keep = control->keep = false;
  const Buffer payload = Buffer::FromString(std::string(1 << 20, 'b'));
  Set(bulk, &PeerSide::on_writable, [side = bulk, payload] {
    while (side->connection->Send(payload).ok()) {
    }
  });
  Set(control_server, &PeerSide::on_message, [side = control_server](Buffer message) {
    EXPECT_TRUE(side->connection->Send(std::move(message)).ok());
  });
  std::vector<Duration> times;
  MonotonicTime sent;
  Gate measured;
  PeerSide* const bulk_side = bulk_server;
  const auto ping = [&, side = control] {
    sent = SystemClock().Now();
    EXPECT_TRUE(side->connection->Send(Buffer::FromString(std::string(100, 'c'))).ok());
  };
  Set(control, &PeerSide::on_message, [&](const Buffer&) {
    times.push_back(SystemClock().Now() - sent);
    if (times.size() < kRoundTrips || bulk_side->messages.count() <= 32) return ping();
    measured.Add();
  });
  RunOn(*client_executor_, bulk->on_writable);
  ASSERT_TRUE(bulk_server->messages.WaitFor(16));
  RunOn(*client_executor_, ping);
  ASSERT_TRUE(measured.WaitFor(1));
  RunOn(*client_executor_, [side = bulk] { side->on_writable = nullptr; });
  std::sort(times.begin(), times.end());
  EXPECT_LT(times[times.size() * 99 / 100], kP99Max);
}

TEST_F(PeerTransportTest, HundredsOpenInTurnsBesideAnAddressThatIsSilent) {
  constexpr int kCount = 100;
  options_.connect_timeout = std::chrono::hours(1);
  options_.handshake_threads = 3;
  Start();
  const std::string silent = FreeEndpoint();
  const int fd = ListenAndIgnore(silent);
  bool is_opening = false;
  for (int i = 0; i < kCount; ++i) {
    Connect(silent, [&](PeerSide& side) { is_opening = side.connection->is_opening(); });
    Connect(endpoint_);
  }
  EXPECT_TRUE(accepted_.WaitFor(kCount));
  EXPECT_TRUE(is_opening);
  close(fd);
}

}  // namespace
}  // namespace catamaran::broker

// How a connection between brokers finds its listener.
#include "broker/peer/opening.h"
#include "tests/broker/peer/peer_fixture.h"
#include "tests/broker/peer/tcp_proxy.h"

namespace catamaran::broker {
namespace {

using ::testing::HasSubstr;

// Sends `bytes`, and returns what arrives until the listener closes the connection.
std::string Exchange(const std::string& endpoint, const std::string& bytes) {
  const sockaddr_in address = SocketAddress(endpoint);
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  EXPECT_EQ(connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  std::string answer;
  for (char byte = 0; recv(fd, &byte, 1, 0) == 1;) answer.push_back(byte);
  close(fd);
  return answer;
}

TEST_F(PeerTransportTest, AChannelsConnectionsGoToItsOwnLoop) {
  Start();
  EventLoop shard("shard", SystemClock());
  PeerSide side(&shard);
  auto listener = server_transport_->Listen(endpoint_ + "/1-of-2", &shard,
                                            [&](std::unique_ptr<Connection> connection) {
                                              side.connection = std::move(connection);
                                              return side.Events();
                                            });
  ASSERT_TRUE(listener.ok()) << listener.status();
  EXPECT_TRUE(SendFrom(Connect(endpoint_ + "/1-of-2"), "x").ok());
  EXPECT_TRUE(side.messages.WaitFor(1));
  PeerSide& other = Connect(endpoint_ + "/1-of-3");
  EXPECT_TRUE(other.closed.WaitFor(1));
  EXPECT_THAT(std::string(other.why.message()), HasSubstr("no listener"));
  EXPECT_EQ(accepted_.count(), 0);
  shard.Call([&] {
    side.connection.reset();
    listener->reset();
  });
}

TEST_F(PeerTransportTest, ALargeMessageShowsProgressBeforeItIsWhole) {
  Start();
  auto [client, server] = ConnectBoth();
  EXPECT_TRUE(SendFrom(*client, std::string(4 << 20, 'x')).ok());
  EXPECT_TRUE(server->messages.WaitFor(1));
  EXPECT_GE(server->progress.count(), 4);
}

TEST_F(PeerTransportTest, ConnectsByName) {
  Start();
  Listen("localhost:0");
  Connect(listener_->endpoint());
  EXPECT_TRUE(accepted_.WaitFor(1));
}

TEST_F(PeerTransportTest, ALaterVersionIsAnsweredWithThisOne) {
  on_accept_ = [](PeerSide& side) { side.connection.reset(); };
  Start();
  EXPECT_EQ(Exchange(endpoint_, std::string("\0\0\0\5CTMR\7", 9)),
            std::string("\0\0\0\5CTMR\1", 9));
}

TEST_F(PeerTransportTest, ClosesWhatBeginsWithoutAnOpening) {
  server_options_.connect_timeout = std::chrono::milliseconds(200);
  Start();
  for (const std::string& bytes :
       {std::string(), std::string("GET / HTTP/1.0\r\n\r\n"), std::string("PRI * HTTP/2.0"),
        std::string("\0\0\0\5CT", 6), std::string("\0\0\0\2no", 6)}) {
    EXPECT_EQ(Exchange(endpoint_, bytes), "");
  }
  EXPECT_EQ(accepted_.count(), 0);
}

TEST_F(PeerTransportTest, ASlowReaderHoldsUpTheSenderAndLosesNothing) {
  options_.send_bytes_max = 1 << 20;
  Start();
  auto [client, server] = ConnectBoth();
  server->keep = false;
  Gate release;
  server_executor_->Post([&] { release.WaitFor(1); });
  int sent = 0;
  while (SendFrom(*client, std::string(100'000, 'x')).ok()) ++sent;
  release.Add();
  EXPECT_TRUE(client->writable.WaitFor(1));
  EXPECT_TRUE(server->messages.WaitFor(sent));
  RunOn(*server_executor_, [] {});
}

TEST_F(PeerTransportTest, GivesAConnectionOfGrpcAwayUnread) {
  server_options_.on_grpc = [](const Descriptor& connection) {
    char bytes[3] = {};
    EXPECT_EQ(recv(connection.get(), bytes, 3, 0), 3);
    send(connection.get(), bytes, 3, MSG_NOSIGNAL);
  };
  Start();
  EXPECT_EQ(Exchange(endpoint_, "PRI"), "PRI");
  EXPECT_EQ(accepted_.count(), 0);
}

TEST_F(PeerTransportTest, FailsWhereTheAnswerIsNoOpening) {
  Start();
  const std::string other = FreeEndpoint();
  const Descriptor listening(ListenAndIgnore(other));
  PeerSide& client = Connect(other);
  const Descriptor connection(accept(listening.get(), nullptr, nullptr));
  const std::string settings_of_http2("\0\0\0\4\0\0\0\0\0", 9);
  send(connection.get(), settings_of_http2.data(), settings_of_http2.size(), MSG_NOSIGNAL);
  ASSERT_TRUE(client.closed.WaitFor(1));
  EXPECT_THAT(std::string(client.why.message()), HasSubstr("doesn't answer as a broker"));
}

}  // namespace
}  // namespace catamaran::broker

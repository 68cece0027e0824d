// Who gets a connection with mutual TLS between brokers, and what both sides report.
#include "broker/peer/peer_tls.h"

#include "tests/base/net/test_certificates.h"
#include "tests/broker/peer/peer_fixture.h"
#include "tests/broker/peer/tcp_proxy.h"

namespace catamaran::broker {
namespace {

using ::testing::HasSubstr;

constexpr char kTestBrokerName[] = "broker.example.org";

// The certificates of one side, and its reports.
struct TlsSide {
  explicit TlsSide(const TestAuthority& authority)
      : source(authority.Issue({.names = {kTestBrokerName}})) {}

  PeerTls Tls(TlsMode mode) {
    return {mode, &source, kTestBrokerName, [this](const PeerTlsEvent& event) {
              if (reported.count() == 0) {
                first = event.kind == PeerTlsEvent::kPlaintext ? "plaintext" : event.why;
              }
              reported.Add();
            }};
  }
  std::string AwaitReport() { return reported.WaitFor(1) ? first : "nothing"; }

  TestTlsSource source;
  std::string first;
  Gate reported;
};

class PeerTlsTest : public PeerTransportTest {
 protected:
  ~PeerTlsTest() override { Stop(); }

  void StartAs(TlsMode dialer, TlsMode listener) {
    options_.tls = dialer_.Tls(dialer);
    server_options_.tls = acceptor_.Tls(listener);
    options_.connect_timeout = server_options_.connect_timeout = kAwaitMax;
    Start();
  }
  void ExpectMessages() {
    auto [client, server] = ConnectBoth();
    EXPECT_TRUE(SendFrom(*server, "first").ok());
    EXPECT_TRUE(SendFrom(*client, std::string(1 << 20, 'x')).ok());
    EXPECT_TRUE(client->messages.WaitFor(1));
    EXPECT_TRUE(server->messages.WaitFor(1));
  }
  void ExpectRefusal(const std::string& of_dialer, const std::string& of_acceptor) {
    EXPECT_TRUE(Connect(endpoint_).closed.WaitFor(1));
    EXPECT_THAT(dialer_.AwaitReport(), HasSubstr(of_dialer));
    EXPECT_THAT(acceptor_.AwaitReport(), HasSubstr(of_acceptor));
    EXPECT_EQ(accepted_.count(), 0);
  }
  // Of another CA, by a side that trusts ours.
  std::shared_ptr<const TlsContext> Foreign() const {
    TlsMaterial material = TestAuthority("CN=other").Issue({.names = {kTestBrokerName}});
    material.authorities = authority_.pem();
    return TestContext(material);
  }
  Descriptor SendRaw(const std::string& bytes) {
    const sockaddr_in address = SocketAddress(endpoint_);
    Descriptor raw(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    EXPECT_EQ(connect(raw.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
    send(raw.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    return raw;
  }
  static bool IsAnswered(const Descriptor& raw) {
    char answer[9];
    return recv(raw.get(), answer, sizeof(answer), MSG_WAITALL) > 0;
  }

  const std::string asks_for_tls_{"\0\0\0\5CTMR\2", 9};
  const TestAuthority authority_;
  TlsSide dialer_{authority_};
  TlsSide acceptor_{authority_};
};

TEST_F(PeerTlsTest, OptionalUsesTlsTowardsRequired) {
  StartAs(TlsMode::kOptional, TlsMode::kRequired);
  ExpectMessages();
  EXPECT_EQ(dialer_.reported.count() + acceptor_.reported.count(), 0);
}

TEST_F(PeerTlsTest, RequiredUsesTlsTowardsOptional) {
  StartAs(TlsMode::kRequired, TlsMode::kOptional);
  ExpectMessages();
  EXPECT_EQ(dialer_.reported.count() + acceptor_.reported.count(), 0);
}

TEST_F(PeerTlsTest, OptionalSaysThatItDialsInPlaintext) {
  StartAs(TlsMode::kOptional, TlsMode::kOff);
  ExpectMessages();
  EXPECT_EQ(dialer_.AwaitReport(), "plaintext");
}

TEST_F(PeerTlsTest, OptionalSaysThatItAcceptsPlaintext) {
  StartAs(TlsMode::kOff, TlsMode::kOptional);
  ExpectMessages();
  EXPECT_EQ(acceptor_.AwaitReport(), "plaintext");
}

TEST_F(PeerTlsTest, RequiredAcceptsNoPlaintext) {
  server_options_.on_grpc = [](const Descriptor&) { ADD_FAILURE() << "gRPC got plaintext"; };
  StartAs(TlsMode::kOff, TlsMode::kRequired);
  ExpectRefusal("tls.brokers is off here", "it has no TLS");
  EXPECT_FALSE(IsAnswered(SendRaw("PRI * HTTP/2.0")));
}

TEST_F(PeerTlsTest, RequiredSendsNoPlaintext) {
  StartAs(TlsMode::kRequired, TlsMode::kOff);
  PeerSide& client = Connect(endpoint_, [](PeerSide& side) {
    EXPECT_TRUE(side.connection->Send(Buffer::Copy("secret")).ok());
  });
  ASSERT_TRUE(client.closed.WaitFor(1));
  EXPECT_THAT(dialer_.AwaitReport(), HasSubstr("it has no TLS"));
  ASSERT_TRUE(accepted_.WaitFor(1));
  ASSERT_TRUE(servers_[0]->closed.WaitFor(1));
  EXPECT_EQ(servers_[0]->messages.count(), 0);
}

TEST_F(PeerTlsTest, OptionalDoesNotFallBackFromAForeignListener) {
  acceptor_.source.Set(Foreign());
  StartAs(TlsMode::kOptional, TlsMode::kOptional);
  ExpectRefusal("unable to get local issuer", "unknown ca");
}

TEST_F(PeerTlsTest, RefusesAForeignDialer) {
  dialer_.source.Set(Foreign());
  StartAs(TlsMode::kOptional, TlsMode::kOptional);
  ExpectRefusal("unknown ca", "unable to get local issuer");
}

TEST_F(PeerTlsTest, AClientsCertificateIsNoDialingBroker) {
  dialer_.source.Set(TestContext(
      authority_.Issue({.subject = Cat("CN=", kTestBrokerName), .names = {"*.example.org"}})));
  StartAs(TlsMode::kRequired, TlsMode::kRequired);
  ExpectRefusal("only certificates with the DNS name", "doesn't have the DNS name");
}

TEST_F(PeerTlsTest, AClientsCertificateIsNoListeningBroker) {
  acceptor_.source.Set(TestContext(authority_.Issue()));
  StartAs(TlsMode::kRequired, TlsMode::kRequired);
  ExpectRefusal("hostname mismatch", "bad certificate");
}

TEST_F(PeerTlsTest, OpenConnectionsKeepTheirCertificates) {
  StartAs(TlsMode::kRequired, TlsMode::kRequired);
  auto [client, server] = ConnectBoth();
  acceptor_.source.Set(Foreign());
  EXPECT_TRUE(Connect(endpoint_).closed.WaitFor(1));
  EXPECT_TRUE(SendFrom(*client, "x").ok());
  EXPECT_TRUE(server->messages.WaitFor(1));
}

TEST_F(PeerTlsTest, BytesBeforeTlsCloseTheConnection) {
  StartAs(TlsMode::kRequired, TlsMode::kRequired);
  EXPECT_FALSE(IsAnswered(SendRaw(asks_for_tls_ + std::string("\0\0\0\1x", 5))));
  const Descriptor later = SendRaw(asks_for_tls_);
  EXPECT_TRUE(IsAnswered(later));
  send(later.get(), "\0\0\0\1x", 5, MSG_NOSIGNAL);
  EXPECT_THAT(acceptor_.AwaitReport(), HasSubstr("the TLS handshake failed"));
  EXPECT_EQ(accepted_.count(), 0);
}

TEST_F(PeerTlsTest, HandshakesAreBoundedInNumber) {
  server_options_.connections_max = 2;
  StartAs(TlsMode::kRequired, TlsMode::kRequired);
  const Descriptor stalled[] = {SendRaw(asks_for_tls_), SendRaw(asks_for_tls_)};
  for (const Descriptor& raw : stalled) EXPECT_TRUE(IsAnswered(raw));
  EXPECT_FALSE(IsAnswered(SendRaw(asks_for_tls_)));
}

}  // namespace
}  // namespace catamaran::broker

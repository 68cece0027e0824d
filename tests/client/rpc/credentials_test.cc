// TLS and logins of the library, against a server that has only gRPC's own TLS.
#include "client/rpc/credentials.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <filesystem>
#include <fstream>
#include <future>

#include "base/error.h"
#include "catamaran/v1/security_service.grpc.pb.h"
#include "client/admin.h"
#include "client/rpc/rpc_client.h"
#include "google/rpc/error_details.pb.h"
#include "google/rpc/status.pb.h"
#include "tests/base/net/test_certificates.h"

namespace catamaran::client::rpc {
namespace {

using ::testing::HasSubstr;

grpc::Status LoginError(const char* reason) {
  google::rpc::ErrorInfo info;
  info.set_domain("catamaran");
  info.set_reason(reason);
  google::rpc::Status details;
  EXPECT_TRUE(details.add_details()->PackFrom(info));
  return {grpc::StatusCode::UNAUTHENTICATED, "Not you.", details.SerializeAsString()};
}

std::string MetadataIn(const grpc::ServerContext& context, const char* key) {
  const auto it = context.client_metadata().find(key);
  return it == context.client_metadata().end() ? ""
                                               : std::string(it->second.begin(), it->second.end());
}

// Returns the login as the principal, and the client id as a group.
struct EchoingLogins : v1::SecurityService::Service {
  grpc::Status Login(grpc::ServerContext* context, const v1::LoginRequest*,
                     v1::LoginResponse* response) override {
    response->set_principal(MetadataIn(*context, "authorization"));
    response->add_groups(MetadataIn(*context, "catamaran-client-id"));
    return response->principal() == "Bearer old" ? LoginError("LOGIN_EXPIRED") : grpc::Status::OK;
  }
};

// Refuses a stream at once, or for the token "old" after it has taken a request.
struct RefusingAppends : v1::BatchService::Service {
  grpc::Status AppendStream(grpc::ServerContext* context,
                            grpc::ServerReaderWriter<v1::AppendStreamResponse,
                                                     v1::AppendStreamRequest>* stream) override {
    if (MetadataIn(*context, "authorization") != "Bearer old") return LoginError("UNAUTHENTICATED");
    v1::AppendStreamResponse response;
    response.set_correlation_id(-1);
    response.set_credit_bytes(1 << 20);
    stream->Write(response);
    v1::AppendStreamRequest request;
    stream->Read(&request);
    return LoginError("LOGIN_EXPIRED");
  }
};

class CredentialsTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(folder_.data()), nullptr);
    options_.connect_timeout = std::chrono::minutes(1);
    options_.tls.ca_file = Write("ca", authority_.pem());
  }
  void TearDown() override {
    servers_.clear();
    std::filesystem::remove_all(folder_);
  }

  std::string Write(const std::string& name, const std::string& text) {
    std::ofstream(folder_ + "/" + name) << text;
    return folder_ + "/" + name;
  }

  // Adds a server to the bootstrap addresses. Without `material`, it has no TLS.
  void Serve(
      const std::optional<TlsMaterial>& material,
      grpc_ssl_client_certificate_request_type clients = GRPC_SSL_DONT_REQUEST_CLIENT_CERTIFICATE) {
    std::shared_ptr<grpc::ServerCredentials> credentials = grpc::InsecureServerCredentials();
    if (material.has_value()) {
      grpc::SslServerCredentialsOptions tls(clients);
      tls.pem_root_certs = material->authorities;
      tls.pem_key_cert_pairs = {{material->key, material->certificate}};
      credentials = grpc::SslServerCredentials(tls);
    }
    int port = 0;
    Server& server = servers_.emplace_back();
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", credentials, &port);
    server.server =
        builder.RegisterService(&server.logins).RegisterService(&server.appends).BuildAndStart();
    options_.bootstrap.push_back(Cat("127.0.0.1:", port));
  }

  absl::StatusOr<Identity> Login() const {
    CATAMARAN_ASSIGN_OR_RETURN(const auto admin, Admin::Create(options_));
    return admin->Login();
  }

  absl::Status Append() const {
    std::promise<absl::Status> answer;
    RpcClient client(options_, SystemClock(), "test");
    client.set_append_done([&](core::CorrelationId, const core::AppendAnswer& done) {
      answer.set_value(done.status());
    });
    core::SendAppend send;
    send.address = options_.bootstrap[0];
    send.correlation = core::CorrelationId(1);
    client.executor()->Post([&] { client.Append(std::move(send)); });
    return answer.get_future().get();
  }

  void ExpectTlsFailure(const char* advice) const {
    for (const absl::Status& status : {Login().status(), Append()}) {
      EXPECT_EQ(ReasonOf(status), Reason::kTlsFailed) << status;
      EXPECT_THAT(std::string(status.message()), HasSubstr(advice));
    }
  }

  struct Server {
    EchoingLogins logins;
    RefusingAppends appends;
    std::unique_ptr<grpc::Server> server;
  };

  std::string folder_ = (std::filesystem::temp_directory_path() / "credentials.XXXXXX").string();
  TestAuthority authority_;
  ClientOptions options_;
  std::deque<Server> servers_;
};

TEST_F(CredentialsTest, SendsThePasswordAndTheClientId) {
  Serve(authority_.Issue());
  options_.login = {.user = "ada", .password = "a:b"};
  const auto identity = Login();
  ASSERT_TRUE(identity.ok()) << identity.status();
  EXPECT_EQ(identity->principal, "Basic YWRhOmE6Yg==");
  EXPECT_EQ(identity->groups, std::vector<std::string>{"catamaran-cpp"});
  EXPECT_EQ(Append(), MakeError(Reason::kUnauthenticated, "Not you."));
}

TEST_F(CredentialsTest, AsksForAFreshTokenButNotForEver) {
  Serve(authority_.Issue());
  int asked = 0;
  options_.login.token = [&asked] { return std::string(++asked == 2 ? "new" : "old"); };
  EXPECT_EQ(Login().value().principal, "Bearer new");
  EXPECT_EQ(ReasonOf(Login().status()), Reason::kLoginExpired);
  EXPECT_EQ(asked, 6) << "one is for learning the other brokers";
  EXPECT_EQ(OutcomeOf(Append()), Outcome::kUnknown) << "the server had taken the request";
}

TEST_F(CredentialsTest, ATokenCallbackThatFailsIsAskedAgain) {
  Serve(authority_.Issue());
  int failures = 1;
  options_.login.token = [&failures]() -> absl::StatusOr<std::string> {
    if (failures-- > 0) return absl::UnavailableError("the provider is down");
    return "new";
  };
  EXPECT_EQ(Login().value().principal, "Bearer new");
  failures = 1'000;
  const absl::Status failure = Login().status();
  EXPECT_EQ(ReasonOf(failure), Reason::kLoginExpired);
  EXPECT_THAT(std::string(failure.message()), HasSubstr("the provider is down"));
}

TEST_F(CredentialsTest, AnInvalidTokenFailsTheCall) {
  Serve(authority_.Issue());
  for (const std::string token : {"two\nlines", ""}) {
    options_.login.token = [token] { return token; };
    EXPECT_EQ(ReasonOf(Login().status()), Reason::kUnauthenticated);
    EXPECT_THAT(std::string(Append().message()), HasSubstr("token"));
  }
}

TEST_F(CredentialsTest, RefusesAForeignCertificateButUsesAnotherBroker) {
  Serve(TestAuthority("CN=other").Issue());
  ExpectTlsFailure("trusts the CA");
  Serve(authority_.Issue());
  EXPECT_TRUE(Login().ok());
}

TEST_F(CredentialsTest, RefusesAnExpiredCertificate) {
  Serve(authority_.Issue({.valid_until = std::chrono::hours(-1)}));
  ExpectTlsFailure("expired");
}

TEST_F(CredentialsTest, RefusesACertificateForAnotherName) {
  Serve(authority_.Issue({.names = {"log.test"}, .addresses = {}}));
  ExpectTlsFailure("isn't for this host");
  options_.tls.server_name = "log.test";
  EXPECT_TRUE(Login().ok());
}

TEST_F(CredentialsTest, SendsNoPasswordToAPortWithoutTls) {
  Serve(std::nullopt);
  options_.tls = {};
  options_.login = {.user = "ada", .password = "secret"};
  ExpectTlsFailure("this port has TLS");
}

TEST_F(CredentialsTest, ShowsItsCertificateIfTheKeyBelongsToIt) {
  Serve(authority_.Issue(), GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
  const TlsMaterial own = authority_.Issue();
  options_.tls.certificate_file = Write("certificate", own.certificate);
  options_.tls.key_file = Write("key", own.key);
  EXPECT_TRUE(Login().ok());
  Write("key", authority_.Issue().key);
  ExpectTlsFailure("the key belongs to the certificate");
  std::filesystem::remove(options_.tls.ca_file);
  EXPECT_EQ(ReasonOf(Append()), Reason::kTlsFailed);
}

TEST_F(CredentialsTest, OptionsAreChecked) {
  const auto token = [] { return std::string("t"); };
  const std::string ca = options_.tls.ca_file;
  for (const auto& [tls, login] : std::vector<std::pair<TlsOptions, LoginOptions>>{
           {{.ca_file = folder_ + "/absent"}, {}},
           {{.ca_file = folder_}, {}},
           {{.certificate_file = ca}, {}},
           {{.certificate_file = ca, .key_file = ca}, {}},
           {{}, {.user = "ada"}},
           {{}, {.password = "secret"}},
           {{}, {.user = "a:b", .password = "secret"}},
           {{}, {.user = "ada", .password = "secret", .token = token}}}) {
    EXPECT_EQ(ReasonOf(CheckOptions({.bootstrap = {"127.0.0.1:1"}, .tls = tls, .login = login})),
              Reason::kInvalidArgument);
  }
}

}  // namespace
}  // namespace catamaran::client::rpc

#include "broker/security/oidc_fetch.h"

#define CPPHTTPLIB_OPENSSL_SUPPORT  // as the library was built
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <httplib.h>

#include <deque>
#include <filesystem>
#include <fstream>

#include "base/http/url.h"
#include "base/thread_executor.h"
#include "tests/base/net/test_certificates.h"
#include "tests/broker/security/logins/login_rig.h"

namespace catamaran::broker {
namespace {

using testing::HasSubstr;

TEST(ProviderUrlTest, PlainHttpIsOnlyForLoopback) {
  for (const char* url : {"https://id.example/a", "http://localhost", "http://127.0.0.2:80/a@b",
                          "http://[::1]:80/", "http://[::1]"}) {
    EXPECT_TRUE(IsPrivateUrl(url)) << url;
  }
  for (const char* url :
       {"", "id.example", "file:///a", "http://", "http://id.example", "http://192.0.2.1",
        "http://localhost.example", "http://127.0.0.1.example", "http://localhost@id.example",
        "http://localhost:80@id.example/", "http://id.example#@localhost"}) {
    EXPECT_FALSE(IsPrivateUrl(url)) << url;
  }
}

// A provider with HTTPS on loopback.
class OidcFetchTest : public testing::Test {
 protected:
  OidcFetchTest() {
    CATAMARAN_CHECK(mkdtemp(folder_.data()) != nullptr, "a folder for certificates");
    const TestAuthority authority;
    const TlsMaterial material = authority.Issue({.names = {}});
    ca_ = Write("ca", authority.pem());
    server_ = std::make_unique<httplib::SSLServer>(Write("cert", material.certificate).c_str(),
                                                   Write("key", material.key).c_str());
    server_->set_read_timeout(60);
    server_->set_write_timeout(60);
    server_->Get(".*", [this](const httplib::Request& request, httplib::Response& response) {
      if (request.path == "/moved") return response.set_redirect("/keys");
      MutexLock lock(&mu_);
      last_headers_ = Cat(request.get_header_value("User-Agent"), ", ",
                          request.get_header_value("Authorization"));
      response.status = pages_.contains(request.path) ? 200 : 404;
      response.set_content(pages_[request.path], "application/json");
    });
    url_ = Cat("https://127.0.0.1:", server_->bind_to_any_port("127.0.0.1"));
    thread_->Post([this] { server_->listen_after_bind(); });
    Serve("/keys", KeySetOf(SigningKey::Curve("first").Jwk()));
    EXPECT_EQ(ErrorOf(url_ + "/keys", ca_), "");  // so it runs, and can be stopped
  }
  ~OidcFetchTest() override {
    server_->stop();
    std::filesystem::remove_all(folder_);
  }

  std::string Write(const std::string& name, const std::string& text) {
    std::ofstream(folder_ + "/" + name) << text;
    return folder_ + "/" + name;
  }
  void Serve(const std::string& path, const std::string& text) {
    MutexLock lock(&mu_);
    pages_[path] = text;
  }
  void ServeDiscovery(const std::string& issuer, const std::string& keys_url) {
    Serve("/.well-known/openid-configuration",
          Cat(R"({"issuer":")", issuer, R"(","jwks_uri":")", keys_url, "\"}"));
  }
  static std::string ErrorOf(const std::string& url, const std::string& ca) {
    return std::string(FetchFromProvider(url, ca, std::atomic<bool>(false)).status().message());
  }

  // Its clock stands still, so it fetches only when the test causes that.
  std::unique_ptr<OidcProvider> Start(const std::string& keys_file = "",
                                      const std::string& token_file = "") {
    return std::make_unique<OidcProvider>(
        OidcOptions{.issuer = url_,
                    .audience = "logs",
                    .ca_file = ca_,
                    .keys_file = keys_file,
                    .token_file = token_file},
        &clock_, [this](const absl::StatusOr<size_t>& keys) {
          MutexLock lock(&mu_);
          reports_.push_back(keys.ok() ? Cat(*keys, " keys") : Cat(keys.status().message()));
          reported_.Signal();
        });
  }
  std::string NextReport() {
    MutexLock lock(&mu_);
    while (reports_.empty()) {
      if (!reported_.WaitFor(&mu_, std::chrono::seconds(60))) return "no report";
    }
    std::string report = reports_.front();
    reports_.pop_front();
    return report;
  }

  std::string folder_ = testing::TempDir() + "oidc-XXXXXX";
  std::string ca_;
  std::string url_;
  RigClock clock_;
  Mutex mu_;
  CondVar reported_;
  std::map<std::string, std::string> pages_ ABSL_GUARDED_BY(mu_);
  std::string last_headers_ ABSL_GUARDED_BY(mu_);
  std::deque<std::string> reports_ ABSL_GUARDED_BY(mu_);
  std::unique_ptr<httplib::SSLServer> server_;
  const std::unique_ptr<Executor> thread_ = MakeThreadExecutor("provider", SystemClock());
};

TEST_F(OidcFetchTest, RefusesAForeignCertificateRedirectsAndLargeAnswers) {
  EXPECT_THAT(ErrorOf(url_ + "/keys", Write("other", TestAuthority("CN=other").pem())),
              HasSubstr("certificate"));
  EXPECT_THAT(ErrorOf(url_ + "/moved", ca_), HasSubstr("HTTP status 302"));
  Serve("/large", std::string((1 << 20) + 1, ' '));
  EXPECT_THAT(ErrorOf(url_ + "/large", ca_), HasSubstr("larger than 1 MiB"));
}

TEST_F(OidcFetchTest, DiscoversTheKeysAndFetchesThemAgainForAnUnknownOne) {
  ServeDiscovery(url_, url_ + "/keys");
  const std::unique_ptr<OidcProvider> provider = Start();
  ASSERT_EQ(NextReport(), "1 keys");
  const SigningKey next = SigningKey::Curve("next");
  Serve("/keys", KeySetOf(next.Jwk() + "," + SigningKey::Curve("third").Jwk()));
  const std::string token = next.Sign(
      R"({"alg":"ES256","kid":"next"})",
      Cat(R"({"sub":"eve","aud":"logs","iss":")", url_, R"(","exp":)", kRigSeconds + 1, "}"));
  EXPECT_EQ(ReasonOf(provider->verifier()->Verify(token).status()), Reason::kOverloaded);
  ASSERT_EQ(NextReport(), "2 keys");
  EXPECT_EQ(provider->verifier()->Verify(token).value().name, "eve");
}

TEST_F(OidcFetchTest, TakesKeysFromAFileOrFetchesThemWithAToken) {
  const auto first_report = [this](const std::string& keys_file, const std::string& token_file) {
    const std::unique_ptr<OidcProvider> provider = Start(keys_file, token_file);
    return NextReport();
  };
  EXPECT_EQ(first_report(Write("keys", KeySetOf(SigningKey::Curve("own").Jwk())), ""), "1 keys");
  EXPECT_THAT(first_report(folder_ + "/absent", ""), HasSubstr("oidc.keys_file"));
  ServeDiscovery(url_, url_ + "/keys");
  EXPECT_THAT(first_report("", Write("token", "a\r\nX-Other: b")), HasSubstr("one line"));
  EXPECT_EQ(first_report("", Write("token", "\xEF\xBB\xBFsecret\r\n")), "1 keys");
  MutexLock lock(&mu_);
  EXPECT_EQ(last_headers_, "catamaran, Bearer secret");
}

TEST_F(OidcFetchTest, ReportsAWrongDiscoveryDocument) {
  const auto first_report = [this] {
    const std::unique_ptr<OidcProvider> provider = Start();
    return NextReport();
  };
  EXPECT_THAT(first_report(), HasSubstr("HTTP status 404"));
  ServeDiscovery(url_ + "/other", url_ + "/keys");
  EXPECT_THAT(first_report(), HasSubstr("another issuer"));
  ServeDiscovery(url_, "http" + url_.substr(5) + "/keys");
  EXPECT_THAT(first_report(), HasSubstr("doesn't use https"));
  ServeDiscovery(url_, "file://" + ca_);
  EXPECT_THAT(first_report(), HasSubstr("only https"));
}

}  // namespace
}  // namespace catamaran::broker

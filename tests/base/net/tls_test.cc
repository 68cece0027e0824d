// Which certificates can be used, and the reasons for those that can't.
#include "base/net/tls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "base/net/mutual_tls.h"
#include "tests/base/net/test_certificates.h"

namespace catamaran {
namespace {

using std::chrono::hours;
using ::testing::HasSubstr;

std::string WhyUnusable(TlsMaterial material) {
  const auto made = TlsContext::Make(std::move(material), SystemClock().WallNow());
  EXPECT_EQ(ReasonOf(made.status()), Reason::kInvalidConfig);
  return std::string(made.status().message());
}

std::string WhyNoMember(TlsMaterial material) {
  return std::string(
      CheckForMutualTls(*TestContext(std::move(material)), "a.example.org", SystemClock().WallNow())
          .message());
}

TEST(TlsContextTest, ExpiresWithItsCertificateOrItsAuthority) {
  const TestAuthority authority;
  const auto hours_left = [&](hours valid) {
    const TimestampMs expires = TestContext(authority.Issue({.valid_until = valid}))->expires();
    return static_cast<double>(expires.value() - SystemClock().WallNow().value()) / 3'600'000;
  };
  EXPECT_NEAR(hours_left(hours(5)), 5, 0.5);
  EXPECT_NEAR(hours_left(hours(24 * 1'000)), 24 * 365, 0.5);
}

TEST(TlsContextTest, SaysWhatIsWrong) {
  const TestAuthority authority;
  const auto [certificate, key, ca] = authority.Issue();
  const std::string half = certificate.substr(0, certificate.size() / 2);
  EXPECT_THAT(WhyUnusable({"", key, ca}), HasSubstr("The certificate is damaged"));
  EXPECT_THAT(WhyUnusable({half, key, ca}), HasSubstr("The certificate is damaged"));
  EXPECT_THAT(WhyUnusable({certificate + half, key, ca}), HasSubstr("The certificate is damaged"));
  EXPECT_THAT(WhyUnusable({certificate, key, ca + half}), HasSubstr("CA certificate is damaged"));
  EXPECT_THAT(WhyUnusable({certificate, certificate, ca}), HasSubstr("The key is damaged"));
  EXPECT_THAT(WhyUnusable({certificate, authority.Issue().key, ca}), HasSubstr("doesn't belong"));
  EXPECT_THAT(WhyUnusable({ca + certificate, key, ca}), HasSubstr("wrong order"));
  EXPECT_THAT(WhyUnusable(authority.Issue({.valid_until = hours(-1)})),
              HasSubstr("\"CN=test\" expired at 2"));
  EXPECT_THAT(WhyUnusable(authority.Issue({.valid_from = hours(1)})),
              HasSubstr("isn't valid before"));
}

TEST(TlsContextTest, TakesOneFileWithKeyAndCertificate) {
  const auto [certificate, key, ca] = TestAuthority().Issue();
  const std::string both = key + certificate;
  EXPECT_TRUE(TlsContext::Make({both, both, ""}, SystemClock().WallNow()).ok());
}

TEST(TlsContextTest, AMemberNeedsTheNameTheAuthorityAndBothUses) {
  const TestAuthority authority;
  EXPECT_EQ(WhyNoMember(authority.Issue({.names = {"b", "a.example.org"}})), "");
  EXPECT_THAT(WhyNoMember(authority.Issue({.names = {"*.example.org"}})), HasSubstr("DNS name"));
  EXPECT_THAT(WhyNoMember(authority.Issue({.subject = "CN=a.example.org", .names = {}})),
              HasSubstr("DNS name"));
  EXPECT_THAT(WhyNoMember(authority.Issue({.names = {"a.example.org"}, .usage = "serverAuth"})),
              HasSubstr("clientAuth"));
  TlsMaterial foreign = TestAuthority("CN=other").Issue({.names = {"a.example.org"}});
  foreign.authorities = authority.pem();
  EXPECT_THAT(WhyNoMember(foreign), HasSubstr("isn't issued by the CA"));
}

}  // namespace
}  // namespace catamaran

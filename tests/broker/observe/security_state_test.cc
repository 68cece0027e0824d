#include "broker/observe/security_state.h"

#include <chrono>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/base/net/test_certificates.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kHourOfMs = 3'600'000;

TEST(SecurityState, TheWarningComes14DaysOrAFifthOfTheLifeBefore) {
  const TestAuthority authority;
  for (const auto& [life_hours, warning_hours] : {std::pair{2400, 14 * 24}, std::pair{25, 5}}) {
    const auto context = TestContext(authority.Issue(
        {.valid_from = std::chrono::hours(-1), .valid_until = std::chrono::hours(life_hours - 1)}));
    const int64_t before_ms = context->expires().value() - WarningFrom(*context).value();
    EXPECT_EQ(before_ms / kHourOfMs, warning_hours);
  }
}

TEST(SecurityState, ACertificateIsFineThenAWarningThenCritical) {
  CertificateState state = {"clients", "a.pem", TimestampMs(10 * kHourOfMs),
                            TimestampMs(20 * kHourOfMs)};
  const auto at_hour = [&state](int64_t hour) {
    StorageTrouble trouble;
    AddCertificateFinding({state}, TimestampMs(hour * kHourOfMs), BrokerId(3), &trouble);
    return trouble.losses[HealthKind::kCertificateExpiring][BrokerId(3)];
  };
  EXPECT_EQ(at_hour(9).message, "");
  EXPECT_EQ(at_hour(10).severity, HealthSeverity::kWarning);
  EXPECT_EQ(at_hour(10).message,
            "The certificate of broker 3 for clients (a.pem), or its authority, expires in 10 "
            "hours.");
  EXPECT_EQ(at_hour(20).severity, HealthSeverity::kCritical);
  EXPECT_THAT(at_hour(23).message, ::testing::HasSubstr(" expired 3 hours ago"));
  state.refusal = "The key is wrong.";
  EXPECT_EQ(at_hour(9).severity, HealthSeverity::kWarning);
  EXPECT_THAT(at_hour(9).message, ::testing::EndsWith("the new files. The key is wrong."));
}

TEST(SecurityState, AclsThatAreNotEnforced) {
  const auto findings = [](PermissionMode mode, size_t acls) {
    StorageTrouble trouble;
    AddPermissionsFinding(mode, acls, BrokerId(3), &trouble);
    return trouble.losses[HealthKind::kPermissionsNotEnforced];
  };
  EXPECT_TRUE(findings(PermissionMode::kOff, 0).empty());
  EXPECT_TRUE(findings(PermissionMode::kEnforce, 1).empty());
  EXPECT_EQ(findings(PermissionMode::kLog, 1).at(BrokerId(3)).severity, HealthSeverity::kInfo);
  EXPECT_EQ(findings(PermissionMode::kOff, 1).at(BrokerId(3)).severity, HealthSeverity::kWarning);
}

}  // namespace
}  // namespace catamaran::broker

// A producer core whose login is wrong, has expired, or lacks a right.
#include "tests/client/core/producer_fixture.h"

namespace catamaran::client::core {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST_F(ProducerCoreTest, RecordsGetAnErrorOfAccessAtOnceAndNothingIsRetried) {
  Start({});
  const absl::Status wrong = MakeError(Reason::kUnauthenticated, "Wrong password.");
  cluster->set_faults({.metadata_error = wrong});
  SendValue("a");
  SendValue("b", 1);
  RunFor(milliseconds(50));
  EXPECT_EQ(outcomes.errors, std::vector(2, wrong));
  RunFor(seconds(20));
  EXPECT_EQ(cluster->metadata_requests(), 1);

  const absl::Status denied = MakeError(Reason::kPermissionDenied, "No right to write.");
  cluster->set_faults({.identity_error = denied});
  SendValue("c");
  RunFor(milliseconds(50));
  EXPECT_EQ(outcomes.errors, (std::vector{wrong, wrong, denied}));
  RunFor(seconds(20));
  EXPECT_EQ(driver->ids_asked, 1);
}

TEST_F(ProducerCoreTest, WaitsForAFreshTokenWhenTheLoginHasExpired) {
  Start({});
  const absl::Status expired = MakeError(Reason::kLoginExpired, "Expired.");
  for (const Faults& faults : {Faults{.metadata_error = expired}, Faults{.identity_error = expired},
                               Faults{.refuse = 1, .refusal = Reason::kLoginExpired}, Faults{}}) {
    cluster->set_faults(faults);
    if (!faults.metadata_error.ok()) SendValue("a");
    RunFor(seconds(3));
  }
  EXPECT_EQ(outcomes.delivered[0], std::vector<std::string>{"a"});
}

TEST_F(ProducerCoreTest, StoresRecordsAfterItHasLostItsAccessAndGotItBack) {
  Start({});
  SendValue("before");
  RunFor(seconds(1));
  cluster->set_faults({.metadata_error = MakeError(Reason::kUnauthenticated, "Unknown user.")});
  RunFor(std::chrono::minutes(6));
  cluster->set_faults({});
  SendValue("after");
  RunFor(seconds(1));
  EXPECT_EQ(cluster->Values("t", 0), (std::vector<std::string>{"before", "after"}));
}

}  // namespace
}  // namespace catamaran::client::core

// Health's advice for what real brokers can't be given, such as a wrong clock.
// tests/cluster/advice_test.py has the other findings.
#include "broker/front/api/health_convert.h"
#include "broker/service/admin/brokers.h"
#include "broker/service/admin/cluster_health.h"
#include "tests/sim/tier/fixture.h"

namespace catamaran::sim {
namespace {

class TierAdviceTest : public TieringFixture {
 protected:
  // "name: action" for each finding that is more than information. A simulated broker has no
  // process that reports its clock to health, so this does it.
  std::string Advice() {
    const broker::ServiceContext& context = Leader();
    const metadata::ImageRef image = context.metadata->image();
    const auto tally = context.tallies->Of(*image);
    broker::HealthInputs inputs{.image = *image,
                                .defaults = context.topic_defaults,
                                .tally = *tally,
                                .self = context.self,
                                .controller = image->controller()};
    for (const auto& each : brokers_) {
      const broker::ServiceContext& own = each->broker_node()->context();
      const broker::BrokerClock clock = OwnClock(own);
      if (clock.report.verdict.state == broker::ClockState::kContradicted)
        inputs.storage.clocks[own.self] = clock;
    }
    std::string text;
    for (const broker::HealthFinding& finding : AssessHealth(inputs).findings) {
      if (finding.severity != broker::HealthSeverity::kInfo)
        text += Cat(NameOfKind(finding.kind), ": ", finding.action, "\n");
    }
    return text;
  }
};

// Follows the advice of clock_contradicted.
TEST_F(TierAdviceTest, AClockThatWasAheadIsCorrectedAndNoRecordIsGone) {
  Create({{"retention.ms", "86400000"}});
  WriteAndWait(200);
  At(1).node().clock().JumpWall(72h);
  Run(60s);
  EXPECT_THAT(Advice(), HasSubstr("clock_contradicted: Correct the clock"));
  At(1).node().clock().JumpWall(-72h);
  Run(60s);
  EXPECT_EQ(Advice(), "");
  EXPECT_EQ(ReadFrom(0), "0-199");
}

}  // namespace
}  // namespace catamaran::sim

#include "broker/observe/leadership_log.h"

#include <string>

#include "broker/runtime/logging.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

std::string LineOfALostLeader(bool stopping) {
  Counters counters;
  LeadershipLog log(&SystemClock(), &counters);
  InitLogging(LogLevel::kInfo, LogFormat::kText, 1);
  testing::internal::CaptureStderr();
  log.OnLeadership({.term = raft::Term(1), .leader = raft::ReplicaId()}, stopping);
  log.OnLeadership({.term = raft::Term(2)}, stopping);
  StopLogging();
  return testing::internal::GetCapturedStderr();
}

TEST(LeadershipLogTest, ALostLeaderIsAWarningUnlessTheBrokerStops) {
  EXPECT_THAT(LineOfALostLeader(false), testing::ContainsRegex("warning [^\n]*without_leader"));
  EXPECT_THAT(LineOfALostLeader(true), testing::ContainsRegex("info [^\n]*without_leader"));
}

}  // namespace
}  // namespace catamaran::broker

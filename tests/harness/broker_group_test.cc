// Checks that BrokerGroup keeps its promises (README.md), with shell commands as brokers.
#include "tests/harness/broker_group.h"

#include <unistd.h>

#include <filesystem>
#include <functional>
#include <string>

#include "gtest/gtest.h"

namespace catamaran::cluster {
namespace {

// Runs `script` as broker 1 of 2 until it has written to its log, and then `then`.
void RunAsBroker(const std::string& script, const std::function<void(BrokerGroup&)>& then) {
  ::dup2(STDERR_FILENO, STDOUT_FILENO);  // what a death test compares
  BrokerGroup group("catamarand", 2);
  group.RunUnder({"sh", "-c", "exec >&2; " + script});
  group.Spawn(1);
  Await([&] { return std::filesystem::file_size(group.directory() + "/1.log") > 0; });
  then(group);
}

void KillIt(BrokerGroup& group) { group.Kill(1); }
void AwaitItsEnd(BrokerGroup& group) { group.Wait(1); }
void AllowItsEnd(BrokerGroup& group) {
  group.AllowExits();
  group.Wait(1);
}

TEST(BrokerGroupDeathTest, AReportFailsEvenIfTheBrokerIsKilled) {
  EXPECT_EXIT(RunAsBroker("echo 'ERROR: AddressSanitizer: use'; exec tail -f /dev/null", KillIt),
              testing::ExitedWithCode(1), "has a sanitizer report");
}

TEST(BrokerGroupDeathTest, AnUnexpectedEndFailsAndShowsTheLog) {
  EXPECT_EXIT(RunAsBroker("echo last words", AwaitItsEnd), testing::ExitedWithCode(1),
              "unexpectedly with code 0.*last words");
}

TEST(BrokerGroupDeathTest, ACrashIsNeverAllowed) {
  EXPECT_EXIT(RunAsBroker("echo; kill -SEGV $$", AllowItsEnd), testing::ExitedWithCode(1),
              "ended by signal 11");
}

}  // namespace
}  // namespace catamaran::cluster

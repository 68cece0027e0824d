// `catamaran quorum ...` as a process against three nodes: what it prints and how it exits.
#include <stdio.h>
#include <sys/wait.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "tests/client/driver/quorum_servers.h"

namespace catamaran::client {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

class QuorumCliTest : public QuorumServers {
 protected:
  struct Result {
    int code = -1;
    std::string text;  // standard output and error
  };
  // Asks node `index`, and others only as it's told of them.
  Result Run(int index, const std::string& words) {
    const std::string command =
        absl::StrCat(CATAMARAN, " quorum ", words, " -b ", AddressOf(index), " </dev/null 2>&1");
    Result result;
    FILE* pipe = popen(command.c_str(), "r");
    if (pipe == nullptr) return result;
    char buffer[4096];
    while (size_t size = fread(buffer, 1, sizeof(buffer), pipe)) result.text.append(buffer, size);
    const int status = pclose(pipe);
    if (WIFEXITED(status)) result.code = WEXITSTATUS(status);
    return result;
  }
  void Expect(int index, const std::string& words, int code,
              const ::testing::Matcher<std::string>& text) {
    const Result result = Run(index, words);
    EXPECT_EQ(result.code, code) << words << "\n" << result.text;
    EXPECT_THAT(result.text, text) << words;
  }
};

TEST_F(QuorumCliTest, ALifeOfAQuorum) {
  const int leader = Leader();
  ASSERT_GE(leader, 0);
  const int other = OtherThan(leader);
  const int third = 3 - leader - other;
  const std::string node = absl::StrCat(third + 1);

  Expect(other, "status", 0,
         AllOf(HasSubstr(absl::StrCat("Leader:   broker ", leader + 1, " at ", AddressOf(leader))),
               HasSubstr("Voters:   3 (1, 2, 3), tolerates 1 failure")));
  Expect(other, "status --stale", 0,
         HasSubstr(absl::StrCat("local view of broker ", other + 1,
                                " (follower), in contact with the leader")));
  Expect(other, "status -o name", 0, "1\n2\n3\n");
  Expect(other, "status -o json", 0, HasSubstr("\"commit_index\": "));

  Expect(other, absl::StrCat("demote ", node, " --dry-run"), 0,
         HasSubstr(absl::StrCat("Would make broker ", node, " a learner.")));
  Expect(other, absl::StrCat("demote ", node), 0,
         AllOf(HasSubstr(absl::StrCat("Broker ", node, " is now a learner.")),
               HasSubstr("tolerates no failure")));
  Expect(other, absl::StrCat("transfer ", node, " -o json"), 4, HasSubstr("\"NOT_A_VOTER\""));
  Expect(other, absl::StrCat("add ", node, " --wait=20s"), 0,
         HasSubstr(absl::StrCat("Broker ", node, " is now a voter.")));
  Expect(other, absl::StrCat("add ", node, " -o json"), 0, HasSubstr("\"unchanged\""));

  Expect(other, "add 9", 3, AllOf(HasSubstr("isn't a member"), HasSubstr("seeds")));
  Expect(other, "add 9 --wait=300ms", 7,
         HasSubstr("Not finished within 300 ms. Broker 9 isn't a member"));

  Expect(other, absl::StrCat("transfer ", other + 1), 0,
         HasSubstr(absl::StrCat("The new leader is broker ", other + 1, " at ", AddressOf(other))));
  Expect(leader, absl::StrCat("transfer ", other + 1), 0, HasSubstr("already the leader"));

  Expect(other, absl::StrCat("remove ", node), 2, HasSubstr("--yes"));
  Expect(other, absl::StrCat("remove ", node, " --dry-run"), 0, HasSubstr("Would remove"));
  Expect(other, absl::StrCat("remove ", node, " --yes"), 0,
         HasSubstr(absl::StrCat("Removed broker ", node, " from the quorum.")));
  Expect(other, absl::StrCat("remove ", node, " --yes"), 3, HasSubstr("isn't a member"));

  // One of two voters is gone.
  StopNode(other);
  ASSERT_TRUE(AwaitNoLeader(leader));
  Expect(leader, "status --timeout 500ms", 6, HasSubstr("status --stale"));
  Expect(leader, "status --stale", 0, HasSubstr("Leader:   none"));
}

}  // namespace
}  // namespace catamaran::client

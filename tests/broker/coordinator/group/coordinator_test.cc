// Runs the scripts in tests/broker/coordinator/group/testdata: each line is a command to one
// coordinator; the text below "----" is what it stored and answered. CATAMARAN_REWRITE=1 rewrites
// the files: read the diff.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "tests/broker/coordinator/group/script.h"

namespace catamaran::broker {
namespace {

void RunScript(const std::filesystem::path& path) {
  SCOPED_TRACE(path.filename());
  std::ifstream file(path);
  GroupScript script;
  std::string text;
  std::string expected;
  std::string got;
  bool in_answer = false;
  for (std::string line; std::getline(file, line);) {
    expected += line + "\n";
    if (line.empty()) in_answer = false;
    if (in_answer) continue;
    text += line + "\n";
    if (line == "----") {
      in_answer = true;
      text += std::exchange(got, "");
    } else if (!line.empty() && line[0] != '#') {
      got += script.Run(line);
    }
  }
  if (std::getenv("CATAMARAN_REWRITE") != nullptr) {
    std::ofstream(path) << text;
  } else {
    EXPECT_EQ(text, expected);
  }
}

TEST(CoordinatorTest, AGroupHasOnlySoManyPatterns) {
  GroupScript script;
  script.Run("create t partitions=1");
  const auto join = [&](size_t member, size_t pattern) {
    return script.Run(absl::StrCat("join m", member, " pattern=t", pattern, ".*"));
  };
  for (size_t i = 0; i < kPatternsPerGroupMax; ++i) {
    EXPECT_FALSE(absl::StrContains(join(i, i), "LIMIT_EXCEEDED"));
  }
  EXPECT_TRUE(absl::StrContains(join(1'000, 1'000), "LIMIT_EXCEEDED"));
  EXPECT_FALSE(absl::StrContains(join(1'000, 0), "LIMIT_EXCEEDED"));
}

TEST(CoordinatorTest, AGroupNamesOnlySoManyTopics) {
  GroupScript script;
  script.Run("create t partitions=1");
  const auto join = [&](size_t member, size_t topics) {
    std::string names = "t";
    for (size_t i = 1; i < topics; ++i) absl::StrAppend(&names, ",t", i);
    return script.Run(absl::StrCat("join m", member, " topics=", names));
  };
  constexpr size_t kMembers = kSubscribedTopicsPerGroupMax / kSubscribedTopicsMax;
  for (size_t i = 0; i < kMembers; ++i) {
    EXPECT_FALSE(absl::StrContains(join(i, kSubscribedTopicsMax), "LIMIT_EXCEEDED"));
  }
  EXPECT_TRUE(absl::StrContains(join(kMembers, 1), "LIMIT_EXCEEDED"));
  EXPECT_FALSE(absl::StrContains(join(0, kSubscribedTopicsMax), "LIMIT_EXCEEDED")) << "as before";
  EXPECT_FALSE(absl::StrContains(join(0, 1), "LIMIT_EXCEEDED"));
  EXPECT_FALSE(absl::StrContains(join(kMembers, 1), "LIMIT_EXCEEDED"));
}

TEST(CoordinatorTest, PositionsTakeOnlySoMuchMemory) {
  GroupScript script({.position_bytes_max = 2 * PositionBytes({})});
  const auto says = [&](const std::string& line, const char* expected) {
    const std::string answer = script.Run(line);
    EXPECT_TRUE(absl::StrContains(answer, expected)) << line << ":\n" << answer;
  };
  script.Run("create t partitions=3");
  says("commit t:0@1 t:1@1 t:2@1", "commit: ok ok LIMIT_EXCEEDED");
  says("commit t:0@2 t:1@2", "commit: ok ok");
  says("alter t:1@3 t:2@3", "alter: LIMIT_EXCEEDED");
  says("fetch", "positions: t:0@2 t:1@2");
  script.Run("restart");
  says("commit t:2@1", "commit: LIMIT_EXCEEDED");
  says("alter remove=t:0", "alter: ok");
  says("commit t:2@1", "commit: ok");
  script.Run("drop t");
  script.Run("create u partitions=2");
  says("commit u:0@1 u:1@1", "commit: ok ok");
}

bool Says(GroupScript& script, const std::string& line, const char* expected) {
  return absl::StrContains(script.Run(line), expected);
}

TEST(CoordinatorTest, ByDefaultOffsetsStayAsLongAsTheirTopic) {
  GroupScript script;
  script.Run("create t partitions=1");
  script.Run("commit t:0@1");
  script.Run("clock ahead_days=400 confirmed");
  script.Run("restart");
  script.Run("wait seconds=50000");
  EXPECT_TRUE(Says(script, "fetch", "t:0@1"));
}

TEST(CoordinatorTest, NothingExpiresWithoutAConfirmedClock) {
  GroupScript script({.offsets_retention = std::chrono::minutes(5)});
  script.Run("create t partitions=1");
  script.Run("commit t:0@1");
  // Another broker coordinates, a month ahead of time.
  script.Run("clock ahead_days=30");
  script.Run("restart");
  script.Run("wait seconds=600");
  EXPECT_TRUE(Says(script, "fetch", "t:0@1"));
  // Ahead is confirmed by an operator, say.
  script.Run("clock ahead_days=30 confirmed");
  script.Run("wait seconds=61");
  EXPECT_TRUE(Says(script, "fetch", "no positions"));
}

// What a broker stored whose clock was a month late is as young with one that is right.
TEST(CoordinatorTest, WhatALateClockStampedIsAsYoungAsItWas) {
  for (const bool has_members : {false, true}) {
    GroupScript script({.offsets_retention = std::chrono::minutes(5)});
    script.Run("create t partitions=1");
    script.Run("clock ahead_days=-30");
    script.Run("restart");
    if (has_members) {
      script.Run("join m topics=t");
      script.Run("commit member=m epoch=2 t:0@1");
      script.Run("leave m");
    } else {
      script.Run("commit t:0@1");
    }
    script.Run("clock confirmed");
    script.Run("restart");
    script.Run("wait seconds=301");
    EXPECT_TRUE(Says(script, "fetch", "t:0@1")) << has_members;
    script.Run("wait seconds=60");
    EXPECT_TRUE(Says(script, "fetch", "no positions")) << has_members;
  }
}

TEST(CoordinatorTest, DoesAsTheScriptsSay) {
  int scripts = 0;
  for (const auto& entry :
       std::filesystem::directory_iterator("tests/broker/coordinator/group/testdata")) {
    RunScript(entry.path());
    ++scripts;
  }
  EXPECT_GE(scripts, 5);
}

}  // namespace
}  // namespace catamaran::broker

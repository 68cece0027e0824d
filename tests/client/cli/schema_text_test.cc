#include "client/cli/registry/schema_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

// Each character is a line.
std::string OneALine(std::string_view characters) {
  std::string text;
  for (char c : characters) text.append({c, '\n'});
  return text;
}

// Applies `diff` as patch(1) does, but without any tolerance.
std::string Patched(const std::string& before, const std::string& diff) {
  std::string after;
  size_t at = 0;
  for (const std::string& line : Split(diff, '\n')) {
    if (line.starts_with('@')) {
      const std::vector<std::string> range = Split(Split(line, ' ')[1].substr(1), ',');
      const size_t first = *ParseNumber<size_t>(range[0]) - (range[1] == "0" ? 0 : 1);
      for (; at < first; ++at) after.push_back(before.at(at));
    } else if (!line.empty()) {
      if (line[0] != '-') after.push_back(line[1]);
      if (line[0] == '+') continue;
      EXPECT_EQ(line[1], before.at(at++));
    }
  }
  return after + before.substr(at);
}

size_t LongestCommonPart(const std::string& a, const std::string& b) {
  std::vector<std::vector<size_t>> lengths(a.size() + 1, std::vector<size_t>(b.size() + 1));
  for (size_t i = 0; i < a.size(); ++i) {
    for (size_t j = 0; j < b.size(); ++j) {
      lengths[i + 1][j + 1] =
          a[i] == b[j] ? lengths[i][j] + 1 : std::max(lengths[i][j + 1], lengths[i + 1][j]);
    }
  }
  return lengths.back().back();
}

TEST(SchemaTextTest, JsonIsIndentedAndKeepsItsOrderAndDigits) {
  EXPECT_EQ(ReadableText({.text = R"( {"z": [1.10,{ }], "a":"\",{:[" ,"e":[]})"}),
            "{\n  \"z\": [\n    1.10,\n    {}\n  ],\n  \"a\": \"\\\",{:[\",\n  \"e\": []\n}\n");
  EXPECT_EQ(ReadableText({.text = "\"string\""}), "\"string\"\n");
}

TEST(SchemaTextTest, OtherTextsKeepTheirLinesAndAreSafeForATerminal) {
  EXPECT_EQ(ReadableText({.format = client::SchemaFormat::kProtobuf, .text = "a {\r\n\tb\x1b\n}"}),
            "a {\n\tb\\x1b\n}\n");
}

TEST(SchemaTextTest, AFileEndingCountsInAnyCase) {
  EXPECT_EQ(FormatOfFile("CAR.AVSC"), client::SchemaFormat::kAvro);
  EXPECT_EQ(FormatOfFile("car.Proto"), client::SchemaFormat::kProtobuf);
  EXPECT_EQ(FormatOfFile("car.JSON"), client::SchemaFormat::kJson);
}

TEST(SchemaTextTest, DistantChangesAreInSeparateHunks) {
  EXPECT_EQ(DiffLines(OneALine("abcdefghijklm"), OneALine("Abcdefghijkm")),
            "@@ -1,4 +1,4 @@\n-a\n+A\n b\n c\n d\n@@ -9,5 +9,4 @@\n i\n j\n k\n-l\n m\n");
  EXPECT_EQ(DiffLines("a\n", "a\n"), "");
}

TEST(SchemaTextTest, ADiffIsRightAndAsShortAsPossible) {
  Random random(1);
  for (int round = 0; round < 2000; ++round) {
    std::string before, after;
    for (uint64_t left = random.Below(40); left > 0; --left) {
      const char c = static_cast<char>('a' + random.Below(4));
      if (random.Below(6) > 0) before.push_back(c);
      if (random.Below(6) > 0) after.push_back(c);
    }
    const std::string diff = DiffLines(OneALine(before), OneALine(after));
    ASSERT_EQ(Patched(before, diff), after) << before << "\n" << diff;
    size_t removed = 0;
    for (const std::string& line : Split(diff, '\n')) removed += line.starts_with('-');
    ASSERT_EQ(removed, before.size() - LongestCommonPart(before, after)) << before << " " << after;
  }
}

TEST(SchemaTextTest, TooManyChangesAreOneReplacement) {
  const std::string before = "x" + std::string(kDiffEditsMax, 'a') + "my";
  const std::string after = "xm" + std::string(kDiffEditsMax, 'b') + "y";
  const std::string diff = DiffLines(OneALine(before), OneALine(after));
  EXPECT_EQ(Patched(before, diff), after);
  EXPECT_THAT(diff, testing::HasSubstr("\n-m\n+m\n"));
}

TEST(SchemaTextTest, References) {
  using Reference = client::SchemaReference;
  EXPECT_EQ(ParseReference("a.proto=a"), (Reference{"a.proto", "a", client::kLatestVersion}));
  EXPECT_EQ(ParseReference("urn:a=b:c:12"), (Reference{"urn:a", "b:c", 12}));
  for (const char* word : {"a", "=a", "a=", "a=:1", "a=b:0", "a=b:c", "a=b:2147483648"}) {
    EXPECT_EQ(ParseReference(word), std::nullopt) << word;
  }
}

}  // namespace
}  // namespace catamaran::cli

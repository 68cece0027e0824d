#include "client/cli/table/key_view.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/cli/table/key_report.h"

namespace catamaran::cli {
namespace {

class KeyViewTest : public testing::Test {
 protected:
  using Events = std::vector<KeyEvent>;

  static KeyEvent Put(std::string key, int64_t version, std::string value = "v",
                      int32_t partition = 0) {
    return {std::move(key), std::move(value), partition, version, 1'000, version};
  }
  static KeyEvent Gone(std::string key, std::optional<int64_t> version = {}) {
    return {std::move(key), std::nullopt, 0, version};
  }

  KeyView view_;
};

TEST_F(KeyViewTest, RecordsThatALaterPageHasShownAreNoNews) {
  view_.Replace({Put("a", 1), Put("z", 9)});
  EXPECT_FALSE(view_.Apply(Put("z", 5)));
  EXPECT_FALSE(view_.Apply(Gone("z", 6)));
  EXPECT_FALSE(view_.Apply(Gone("unknown", 7)));
  EXPECT_TRUE(view_.Apply(Gone("a", 8)));
  EXPECT_FALSE(view_.Apply(Put("z", 9)));
  EXPECT_TRUE(view_.Apply(Put("z", 10)));
  EXPECT_EQ(view_.Replace({Put("z", 10)}), Events());
}

TEST_F(KeyViewTest, ANewListGivesTheDifferences) {
  view_.Replace({Put("changed", 1), Put("deleted", 2), Put("same", 3)});
  EXPECT_EQ(view_.Replace({Put("changed", 4), Put("new", 5), Put("same", 3)}),
            Events({Gone("deleted"), Put("changed", 4), Put("new", 5)}));
}

TEST_F(KeyViewTest, InARecreatedTopicVersionsRepeatAndKeysMove) {
  view_.Replace({Put("a", 0), Put("b", 7), Put("moved", 8)});
  EXPECT_EQ(view_.Replace({Put("a", 0, "other"), Put("b", 1), Put("moved", 0, "v", 1)}),
            Events({Gone("moved"), Put("a", 0, "other"), Put("b", 1), Put("moved", 0, "v", 1)}));
  EXPECT_TRUE(view_.Apply(Put("b", 2)));
}

TEST_F(KeyViewTest, RetentionDeletesTheKeysOfItsPartition) {
  view_.Replace({Put("old", 4), Put("stays", 5), Put("elsewhere", 0, "v", 1)});
  EXPECT_EQ(view_.DropBelow(0, 5), Events({Gone("old")}));
  EXPECT_EQ(view_.DropBelow(0, 5), Events());
}

TEST_F(KeyViewTest, BytesStayText) {
  const KeyEvent entry = Put("a\tb", 3, "\x1b[2J\n\xff");
  EXPECT_EQ(RenderKeyEvent(entry, false, OutputFormat::kTable), "put\ta\\tb\t\\x1b[2J\\n\\xff\n");
  EXPECT_THAT(RenderKeyEvent(entry, false, OutputFormat::kJson),
              testing::HasSubstr(R"("key":"a\tb","value_base64":"G1sySgr/")"));
  EXPECT_EQ(KeyReport(entry, /*for_terminal=*/true).table, "\\x1b[2J\n\\xff\n");
  EXPECT_EQ(KeyReport(entry, /*for_terminal=*/false).table, *entry.value + "\n");
}

TEST_F(KeyViewTest, AnUnknownOutcomeDeniesNothing) {
  EXPECT_EQ(WithoutDenials("Unknown. Last error: Full. Nothing was stored. Delete keys."),
            "Unknown. Last error: Full. Delete keys.");
  EXPECT_EQ(WithoutDenials("It stops. The request was rejected."), "It stops.");
}

}  // namespace
}  // namespace catamaran::cli

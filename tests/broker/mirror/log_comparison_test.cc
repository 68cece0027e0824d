#include "broker/mirror/rules/log_comparison.h"

#include <gmock/gmock.h>

#include "absl/strings/str_join.h"
#include "base/batch/filter.h"
#include "base/batch/marker.h"
#include "base/random.h"
#include "base/text.h"

namespace catamaran::broker::mirror {
namespace {

// A word for each offset: "a1" is a key and a value, "a" a tombstone, and "_" a gap. A capital key
// is in a transaction, which "+" commits and "-" aborts.
std::string BatchOfWord(std::string word, Offset at) {
  if (word == "_") return MakeFillerBatch(at, at + 1, LeaderEpoch(0));
  std::string batch = EncodeMarker(
      {{ProducerId(1), ProducerEpoch(0)}, TransactionNumber(1), word == "+"}, TimestampMs(1));
  if (std::isalpha(word[0])) {
    BatchBuilder builder({.producer_id = ProducerId(1),
                          .producer_epoch = ProducerEpoch(0),
                          .base_sequence = Sequence(0),
                          .transactional = std::isupper(word[0]) != 0});
    word[0] = static_cast<char>(std::tolower(word[0]));
    builder.Add(TimestampMs(1), word.substr(0, 1),
                word.size() > 1 ? std::optional(word) : std::nullopt);
    batch = builder.Build().value();
  }
  PatchBaseOffset(batch.data(), at);
  return batch;
}

// Up to the end of the shorter log.
std::string Compared(std::string_view ours, std::string_view theirs, bool compacts = true,
                     size_t keys_max = 99, int fails_at_read = -1) {
  const std::vector<std::string_view> logs[] = {Split(ours, ' '), Split(theirs, ' ')};
  const Offset ends[] = {Offset(std::ssize(logs[0])), Offset(std::ssize(logs[1]))};
  LogComparison comparison({Offset(0), std::min(ends[0], ends[1])}, compacts, keys_max);
  for (auto step = comparison.Next(); step != LogComparison::kDone; step = comparison.Next()) {
    if (step == LogComparison::kLook) {
      comparison.OnLook({Offset(0), ends[0]}, {Offset(0), ends[1]});
      continue;
    }
    if (fails_at_read-- == 0) {
      if (!comparison.RestartShare()) return "It begins again.";
      continue;
    }
    const Offset at = comparison.position(step);
    const std::string batch = BatchOfWord(Cat(logs[step].at(static_cast<size_t>(at.value()))), at);
    EXPECT_TRUE(comparison.OnRead(step, batch + batch.substr(0, batch.size() - 1)).ok());
  }
  return absl::StrJoin(comparison.Differences(), " ");
}

TEST(LogComparisonTest, NamesEachChangedAndMissingBatch) {
  EXPECT_EQ(Compared("a1 _ B1 +", "a1 _ B1 + c1", false), "");
  EXPECT_EQ(Compared("a1 _ _ b1 + c1", "a2 a3 a4 b1 - _", false),
            "The records differ at offset 0. The copy lacks offsets 1 to 2. The records differ at "
            "offset 4. The source lacks offset 5.");
  EXPECT_EQ(Compared("a1 a3", "a2 a3"), "The records differ at offset 0.");
}

TEST(LogComparisonTest, ACompactionIsNoDifference) {
  EXPECT_EQ(Compared("a1 _ a2 b2", "_ b1 a2 b2"), "");
  EXPECT_EQ(Compared("a1 a b1", "_ _ b1"), "");
  EXPECT_EQ(Compared("a1 A2 - b1", "a1 _ _ b1"), "");
  EXPECT_EQ(Compared("a1 b1", "_ b1 c1 A2 +"), "") << "by a record that isn't copied yet";
}

TEST(LogComparisonTest, FindsALostValueTombstoneOrAbortMarker) {
  const std::string at_zero = "The last values differ for the keys at offset 0.";
  EXPECT_EQ(Compared("_ b1", "a1 b1"), at_zero);
  EXPECT_EQ(Compared("a1 _ b1", "_ _ b1"), at_zero);
  EXPECT_EQ(Compared("A1 _ B1 +", "A1 - B1 +"), at_zero);
  EXPECT_EQ(Compared("a1 b1", "_ b1 A2 -"), at_zero);
}

TEST(LogComparisonTest, AgreesWithAPlainMapInAnyNumberOfReadings) {
  Random random(1);
  int equal = 0;
  for (int run = 0; run < 200; ++run) {
    std::vector<std::string> logs[2];
    std::map<char, std::string> last[2];
    for (int at = 0; at < 30; ++at) {
      const std::string word =
          std::string(1, "abcdefgh"[random.Below(8)]) + (random.OneIn(4) ? "" : Cat(at));
      for (const int side : {0, 1}) {
        if (logs[side].emplace_back(random.OneIn(16) ? "_" : word) == "_") continue;
        last[side][word[0]] = word;
        if (word.size() == 1) last[side].erase(word[0]);
      }
    }
    equal += last[0] == last[1];
    EXPECT_EQ(Compared(absl::StrJoin(logs[0], " "), absl::StrJoin(logs[1], " "), true,
                       1 + random.Below(8))
                  .empty(),
              last[0] == last[1])
        << run;
  }
  EXPECT_NEAR(equal, 100, 60);
}

TEST(LogComparisonTest, AFailureKeepsTheFinishedShares) {
  const auto compared = [](int fails_at_read) {
    return Compared("a1 b1 c1 d1 e1 f1", "_ _ _ _ _ f1", true, /*keys_max=*/2, fails_at_read);
  };
  EXPECT_EQ(compared(11), "It begins again.") << "a share takes 12 reads";
  for (int read = 12; read < 36; ++read) EXPECT_EQ(compared(read), compared(-1)) << read;
}

TEST(LogComparisonTest, FindsAFlippedBitAndFollowsRetention) {
  LogComparison comparison({Offset(0), Offset(3)}, false);
  std::string last = BatchOfWord("c1", Offset(2));
  EXPECT_TRUE(
      comparison.OnRead(LogComparison::kReadOurs, BatchOfWord("a1", Offset(0)) + last).ok());
  comparison.OnLook({Offset(0), Offset(3)}, {Offset(2), Offset(3)});
  last.back() ^= 1;
  EXPECT_TRUE(comparison.OnRead(LogComparison::kReadTheirs, last).ok());
  EXPECT_EQ(comparison.Next(), LogComparison::kDone);
  EXPECT_EQ(absl::StrJoin(comparison.Differences(), " "),
            "A batch is damaged at offset 2. The records differ at offset 2.");
}

}  // namespace
}  // namespace catamaran::broker::mirror

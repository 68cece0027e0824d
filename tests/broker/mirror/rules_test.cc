#include <gtest/gtest.h>

#include "base/batch/filter.h"
#include "base/text.h"
#include "broker/mirror/rules/copy.h"
#include "broker/mirror/rules/log_comparison.h"
#include "broker/mirror/rules/settings.h"
#include "metadata/image/topic_config.h"
#include "storage/log/partition_log.h"
#include "tests/base/batch/old_entries.h"
#include "tests/sim/sim_file_system.h"

namespace catamaran::broker::mirror {
namespace {

using metadata::FeedStop;

// Our log ends at 10, in the source's epoch 3.
class CopyTest : public testing::Test {
 protected:
  static std::string Batch(int64_t base, int records = 1, int32_t epoch = 3,
                           const std::string& value = "v") {
    BatchBuilder builder({.base_offset = Offset(base)});
    for (int i = 0; i < records; ++i) builder.Add(TimestampMs(1), "k", value);
    std::string batch = builder.Build().value();
    PatchLeaderEpoch(batch.data(), LeaderEpoch(epoch));
    return batch;
  }
  Copy Plan(const std::string& batches, int64_t high_watermark = 100) {
    return PlanCopy(state_, tail_,
                    {batches, Offset(high_watermark), LeaderEpoch(5), trusts_holes_});
  }
  // "10r 11gap 15r"
  std::string Kinds(const Copy& copy) {
    std::string text;
    for (std::string_view rest = copy.batches; !rest.empty();) {
      const BatchHeader header = ParseBatchHeader(rest).value();
      EXPECT_EQ(header.leader_epoch, tail_.own_epoch);
      text += Cat(text.empty() ? "" : " ", header.base_offset.value(),
                  header.is_control()       ? "marker"
                  : header.record_count > 0 ? "r"
                  : IsThinned(header)       ? "gap"
                                            : "skip");
      rest.remove_prefix(header.size_bytes());
    }
    return text;
  }

  metadata::FeedState state_{
      .copied = {.origin = Offset(0), .epochs = {{LeaderEpoch(3), Offset(0)}}}};
  Tail tail_{LeaderEpoch(1), Offset(10)};
  bool trusts_holes_ = true;
};

TEST_F(CopyTest, OnlyALaterBatchProvesAHole) {
  const std::string cut = Batch(20);
  for (size_t size = 0; size < cut.size(); ++size) {
    const Copy copy = Plan(cut.substr(0, size));
    EXPECT_TRUE(copy.batches.empty() && copy.state == state_) << size;
  }
  EXPECT_EQ(Kinds(Plan(Batch(8, 2) + Batch(10) + Batch(15) + cut.substr(0, 65))), "10r 11gap 15r");
  EXPECT_EQ(Kinds(Plan(MakeFillerBatch(Offset(5), Offset(12), LeaderEpoch(3)))), "10gap");
}

TEST_F(CopyTest, ASealStoresItsEndAgainAfterALateCopyButNotAfterItsOwnBatches) {
  const auto seal_at = [this](int64_t end, size_t open) {
    tail_.end = Offset(end);
    tail_.open.resize(open);
    state_ =
        PlanSeal(state_, tail_, Offset(0), Offset(5), /*is_forced=*/true, TimestampMs(1)).state;
    return Cat(state_.seal.end.value(), " with ", state_.seal.aborted,
               state_.seal.is_done ? ", sealed" : "");
  };
  EXPECT_EQ(seal_at(10, 1), "10 with 1");
  EXPECT_EQ(seal_at(13, 2), "13 with 2");
  EXPECT_EQ(seal_at(12, 2), "12 with 2") << "an async topic has lost a record";
  EXPECT_EQ(seal_at(13, 1), "12 with 2") << "only the first marker was stored";
  tail_.has_late_commit = true;
  EXPECT_EQ(seal_at(13, 1), "13 with 1");
  EXPECT_EQ(seal_at(13 + kForcedLeap, 0), "13 with 1, sealed");
}

// Redpanda's 2310.
TEST_F(CopyTest, ALogTakesAHoleOfMoreThanTwoBillionOffsets) {
  constexpr int64_t kFar = int64_t{5} << 32;
  tail_.end = Offset(0);
  const Copy copy = Plan(Batch(0) + Batch(kFar), kFar + 1);
  sim::SimFileSystem disk(1);
  const auto open = [&] {
    return storage::PartitionLog::Open(disk, {"t-0", {TopicId{Uuid::FromRandom(1, 2)}}}, {},
                                       TimestampMs(1))
        .value();
  };
  auto log = open();
  storage::WriteJob job =
      log->StageCopies({Buffer::Copy(copy.batches)}, tail_.own_epoch, TimestampMs(1)).value();
  job.Run();
  ASSERT_EQ(log->FinishWrite(std::move(job)), absl::OkStatus());
  log = open();
  EXPECT_EQ(log->PlanRead(Offset(kFar), 1, log->end()).value().Run().value().batches_runs[0].view(),
            Batch(kFar, 1, 1));
}

// KAFKA-18723.
TEST_F(CopyTest, TakesOnlyWhatTheAskedLeaderHasCommitted) {
  EXPECT_EQ(Kinds(Plan(Batch(10) + Batch(11), 11)), "10r");
  const Copy later = Plan(Batch(10, 1, 6));
  EXPECT_TRUE(later.is_refused && later.batches.empty() && later.state == state_);
}

TEST_F(CopyTest, AnEpochIsStoredBeforeItsBatches) {
  EXPECT_EQ(Kinds(Plan(Batch(10) + Batch(11, 1, 4))), "10r");
  const Copy first = Plan(Batch(12, 1, 4));
  EXPECT_EQ(Kinds(first), "");
  state_ = first.state;
  EXPECT_EQ(Kinds(Plan(Batch(12, 1, 4))), "10gap 12r");
  EXPECT_EQ(LastSourceEpoch(state_, Offset(10)), LeaderEpoch(3));
  EXPECT_EQ(LastSourceEpoch(state_, Offset(12)), LeaderEpoch(4));
  state_ = Plan(Batch(10)).state;  // those batches were never stored, and the source has lost them
  EXPECT_EQ(LastSourceEpoch(state_, Offset(11)), LeaderEpoch(3));
}

TEST_F(CopyTest, StopsWhereTheLogsDiffer) {
  tail_.last = ParseBatchHeader(Batch(8, 2)).value();
  EXPECT_EQ(Kinds(Plan(Batch(8, 2) + Batch(10))), "10r");
  for (const std::string& theirs : {Batch(8, 2, 3, "other"), Batch(9), Batch(9, 2)})
    EXPECT_EQ(Plan(theirs + Batch(11)).state.stop.reason, FeedStop::kDiverged);
  const auto stop = [this](int32_t epoch, int64_t end) {
    return Agree(state_, tail_.end,
                 {.end_of = LeaderEpoch(3),
                  .ended_epoch = LeaderEpoch(epoch),
                  .epoch_end = Offset(end)},
                 true, {})
        .stop.reason;
  };
  EXPECT_EQ(stop(3, 10), FeedStop::kNone);
  EXPECT_EQ(stop(3, 9), FeedStop::kDiverged);
  EXPECT_EQ(stop(2, 20), FeedStop::kDiverged);
}

TEST_F(CopyTest, ALossAbortsTransactionsOnlyIfItCanHaveTheirMarkers) {
  tail_.open = {{ProducerId(7), ProducerEpoch(0)}};
  std::string damaged = Batch(10, 2);
  damaged.back() ^= 1;
  const metadata::FeedState before = state_;
  for (const std::string& bad : {damaged, Batch(10, 2, 3, std::string(5 << 20, 'v'))}) {
    state_ = before;
    state_ = Plan(bad).state;
    ASSERT_TRUE(state_.stop.reason == FeedStop::kUnreadable && state_.can_skip());
    state_.copied.skip_to = state_.stop.to;
    EXPECT_EQ(Kinds(Plan(Batch(12))), bad == damaged ? "10marker 11skip 12r" : "10skip 12r");
  }
}

TEST_F(CopyTest, AnAcceptedLossDoesNotGrowIfOurLogShrinks) {
  for (const Offset start : {Offset(12), Offset(15)}) {
    state_ = Agree(state_, tail_.end, {.start = start}, false, {});
    state_.copied.skip_to = state_.stop.to;
    EXPECT_EQ(WithinConsent(state_, tail_.end).copied.skip_to, start);
    EXPECT_EQ(WithinConsent(state_, tail_.end - 1).copied.skip_to, Offset(0));
  }
}

TEST_F(CopyTest, ConvertsOldFormatsAndCanSkipADamagedEntry) {
  state_.copied.epochs.clear();
  const std::string wrapper =
      OldRecord{.offset = 13}.Around(OldRecord().Encode() + OldRecord{1, 1}.Encode());
  EXPECT_EQ(Kinds(Plan(OldRecord{0, 10}.Encode() + wrapper + Batch(14))), "10r 11gap 12r");
  EXPECT_EQ(Plan(wrapper.substr(0, 40)).state, state_);
  std::string damaged = wrapper;
  damaged.back() ^= 1;
  EXPECT_EQ(Plan(damaged).state.stop,
            (metadata::StopState{FeedStop::kUnreadable, Offset(10), Offset(14)}));
  const metadata::FeedState endless = Plan(std::string(70, '\7')).state;
  EXPECT_TRUE(endless.has_stopped() && !endless.can_skip());
  EXPECT_EQ(ExplainStop(endless, "old", "t").find("--from"), std::string::npos);
}

TEST_F(CopyTest, AConvertedBatchIsComparedByItsRecords) {
  const auto wrapper = [](const std::string& value) {
    const std::string inner = OldRecord{.value = std::string(500, 'x')}.Encode() +
                              OldRecord{.offset = 1, .value = value}.Encode();
    return OldRecord{.offset = 9}.Around(inner, Codec::kGzip);
  };
  // As another version of the codec might have written it.
  const std::string ours =
      Recompress(*ConvertOldFormats(wrapper("v")), Codec::kGzip, 1, 1 << 20).value();
  ASSERT_NE(ours, ConvertOldFormats(wrapper("v")));
  tail_.last = ParseBatchHeader(ours).value();
  tail_.last_plain_crc = PlainChecksum(ours);
  const auto differs = [&](const std::string& theirs, bool compacts) {
    LogComparison logs({Offset(8), Offset(10)}, compacts);
    EXPECT_TRUE(logs.OnRead(logs.kReadOurs, ours).ok() &&
                logs.OnRead(logs.kReadTheirs, theirs).ok());
    const bool stops =
        PlanCopy(state_, tail_,
                 {.batches = theirs, .high_watermark = Offset(10), .compacts = compacts})
            .state.has_stopped();
    EXPECT_EQ(logs.Differences().empty(), !stops);
    return stops;
  };
  EXPECT_FALSE(differs(wrapper("v"), false));
  EXPECT_TRUE(differs(wrapper("other"), false));
  const std::string compacted = OldRecord{.offset = 9}.Around(OldRecord{.offset = 1}.Encode());
  EXPECT_FALSE(differs(compacted, true));
  EXPECT_TRUE(differs(compacted, false));
}

TEST_F(CopyTest, ADoubtIsStoredBeforeItsHole) {
  trusts_holes_ = false;
  state_.doubt.is_tracked = true;
  const Copy before = Plan(Batch(10) + Batch(12));
  EXPECT_TRUE(Kinds(before) == "10r" && before.state == state_);
  const Copy first = Plan(Batch(12), 50);
  EXPECT_TRUE(first.batches.empty() && first.state.doubt.before == Offset(50));
  state_ = first.state;
  EXPECT_EQ(Kinds(Plan(Batch(12) + Batch(49) + Batch(51))), "10gap 12r 13gap 49r");
}

TEST_F(CopyTest, SkippedOffsetsAreNoDoubtfulHole) {
  trusts_holes_ = false;
  state_.doubt.is_tracked = true;
  EXPECT_EQ(Kinds(Plan(MakeSkipBatch(Offset(10), Offset(12), LeaderEpoch(3)))), "10skip");
}

TEST_F(CopyTest, NoDamageOfAnAnswerGetsIntoTheLog) {
  const std::string answer = Batch(10, 2) + Batch(12);
  for (size_t bit = 0; bit < 8 * answer.size(); ++bit) {
    std::string damaged = answer;
    damaged[bit / 8] ^= static_cast<char>(1 << (bit % 8));
    const Copy copy = Plan(damaged, 13);
    EXPECT_TRUE((Batch(10, 2, 1) + Batch(12, 1, 1)).starts_with(copy.batches))
        << bit << ": " << Kinds(copy);
  }
}

TEST(FollowSettings, TranslatesValuesThatArentValidHere) {
  const metadata::ConfigValues theirs = {{"cleanup.policy", "none"},
                                         {"retention.ms", "-2"},
                                         {"retention.bytes", "-1"},
                                         {"delete.retention.ms", "-1"},
                                         {"segment.bytes", "10000"}};
  metadata::TopicMirror state;
  const metadata::ConfigValues ours = FollowSettings(theirs, {}, &state).value();
  EXPECT_EQ(ours, (metadata::ConfigValues{{"cleanup.policy", ""},
                                          {"retention.ms", "-1"},
                                          {"retention.bytes", "-1"},
                                          {"delete.retention.ms", "9223372036854775807"},
                                          {"segment.bytes", "65536"}}));
  EXPECT_TRUE(metadata::ValidateTopicConfigs(ours).ok());
  EXPECT_TRUE(FollowSettings(theirs, ours, &state).value().empty());
  EXPECT_TRUE(state.differing.empty());
  EXPECT_EQ(TombstoneLifeMs(state), INT64_MAX);
}

TEST(FollowSafeguards, EndsNoProtectionAndLeavesWhatAPersonHasSet) {
  using metadata::ConfigValues;
  ConfigValues ours;
  metadata::TopicMirror state;
  const auto follow = [&](const ConfigValues& theirs, bool copies_schemas) {
    ConfigValues set;
    state.differing.clear();
    FollowSafeguards(theirs, ours, copies_schemas, &set, &state);
    for (const auto& [name, value] : set) ours[name] = value;
  };
  const ConfigValues both = {{"protected", "true"}, {"schema.validation.value", "id"}};
  follow(both, /*copies_schemas=*/false);
  EXPECT_EQ(ours, (ConfigValues{{"protected", "true"}}));
  EXPECT_EQ(state.differing, (ConfigValues{{"schema.validation.value", "id"}}));
  follow(both, true);
  EXPECT_EQ(ours, both);
  follow({{"protected", "false"}}, true);
  EXPECT_EQ(ours, (ConfigValues{{"protected", "true"}, {"schema.validation.value", "off"}}));
  EXPECT_TRUE(state.differing.empty());
  const ConfigValues own = {{"protected", "false"}, {"schema.validation.value", "full"}};
  ours = own;
  follow(both, true);
  EXPECT_EQ(ours, own);
  EXPECT_EQ(state.differing, both);
}

TEST(FollowSettings, NeverDeletesWhatOneSideKeeps) {
  metadata::ConfigValues theirs = {{"cleanup.policy", "delete"},
                                   {"retention.ms", "50"},
                                   {"retention.bytes", "-1"},
                                   {"compression.type", "brotli"},
                                   {kOldTimestampLimit, "9"}};
  metadata::TopicMirror state;
  metadata::ConfigValues ours;
  const auto follow = [&](const std::string& name, const std::string& value) {
    theirs[name] = value;
    const metadata::ConfigValues set = FollowSettings(theirs, ours, &state).value();
    for (const auto& [key, next] : set) ours[key] = next;
    EXPECT_EQ(state.differing.contains(name), ours[name] != value);
    return ours[name];
  };
  EXPECT_EQ(follow("retention.ms", "50"), "50");
  EXPECT_TRUE(ours["message.timestamp.after.max.ms"] == "9" &&
              state.differing.contains("compression.type"));
  EXPECT_EQ(follow("retention.ms", "1"), "50");
  EXPECT_EQ(follow("retention.ms", "70"), "70");
  EXPECT_EQ(follow("retention.bytes", "1000"), "-1");
  EXPECT_EQ(follow("cleanup.policy", "compact,delete"), "delete");
  EXPECT_EQ(follow("cleanup.policy", "compact"), "");
  for (const char* name : {"delete.retention.ms", "min.compaction.lag.ms"}) {
    for (const char* value : {"60", "0"}) EXPECT_EQ(follow(name, value), "60");
  }
  ours["retention.ms"] = "5";  // a person's
  EXPECT_EQ(follow("retention.ms", "80"), "5");
  ours["retention.ms"] = "80";
  EXPECT_EQ(follow("retention.ms", "80"), "80");
  EXPECT_EQ(follow("retention.ms", "90"), "90");
  state.follows_deletions = true;
  EXPECT_EQ(follow("retention.ms", "85"), "85");
  ours["protected"] = "true";
  EXPECT_EQ(follow("retention.ms", "2"), "85");
  theirs.erase("retention.ms");
  EXPECT_FALSE(FollowSettings(theirs, {}, &state).ok());
}

}  // namespace
}  // namespace catamaran::broker::mirror

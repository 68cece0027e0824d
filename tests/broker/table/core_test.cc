// The pure core of a table: what it learns from its log, and what its rounds decide.
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/random.h"
#include "base/text.h"
#include "broker/table/round.h"
#include "gmock/gmock.h"

namespace catamaran::broker {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using enum KeyCondition::Kind;

TableWrite PutOf(std::string key, std::string value, std::vector<KeyCondition> conditions = {},
                 int32_t ttl_ms = 0) {
  return {std::move(conditions), {{std::move(key), std::move(value), ttl_ms}}};
}
TableWrite DeletionOf(std::string key) { return {{}, {{std::move(key), std::nullopt}}}; }
TableWrite WithId(uint64_t id, TableWrite write) {
  write.id = WriteId{id, ~id};
  return write;
}

// "VERSION/TOKEN ...", or the error's reason.
std::string TextOf(const absl::StatusOr<WriteReceipt>& receipt) {
  if (!receipt.ok()) return std::string(ReasonName(ReasonOf(receipt.status())));
  std::string text;
  for (const auto& [version, token] : receipt->results)
    text += Cat(text.empty() ? "" : " ", version.value(), "/", token.value());
  return receipt->duplicate ? text + " again" : text;
}

// A core with a log of real batches.
class TableCoreTest : public testing::Test {
 protected:
  using Texts = std::vector<std::string>;

  TableCoreTest() { Load(); }

  // As a new leader.
  void Load() {
    core_ = std::make_unique<TableCore>(TableShape{.takes_writes = true}, Bounds());
    for (const std::string& batch : log_) Learn(batch);
  }
  Texts Round(const std::vector<TableWrite>& writes = {}) {
    TableRound round(core_.get(), limits_, {now_, TimestampMs(1)});
    Texts answers;
    for (const TableWrite& write : writes)
      answers.push_back(round.HasRoomFor(write) ? TextOf(round.Decide(write)) : "later");
    round.AddExpiries();
    if (round.records().empty()) return answers;
    BatchBuilder builder({.base_offset = round.base()});
    size_t bytes_max = kBatchHeaderBytes;
    for (const TableRecord& record : round.records()) {
      AddToBatch(record, &builder);
      bytes_max += BatchBytesOf(record.key, record.state.value);
    }
    log_.push_back(builder.Build().value());
    EXPECT_LE(log_.back().size(), bytes_max);
    end_ = round.base() + std::ssize(round.records());
    Learn(log_.back());
    return answers;
  }
  std::string Write(TableWrite write) { return Round({std::move(write)}).front(); }
  std::string ValueOf(std::string_view key) {
    const KeyState* const state = core_->keys().Find(key);
    return state == nullptr ? "none" : *state->value;
  }
  // Lets the time pass, and then expires what is due.
  void Wait(Duration time) {
    now_ = now_ + time;
    core_->ForgetOldIds(now_);
    Round();
  }

  std::unique_ptr<TableCore> core_;
  RoundLimits limits_;
  MonotonicTime now_ = MonotonicTime() + std::chrono::hours(1);

 private:
  LogBounds Bounds() const { return {.stable_end = end_, .end = end_}; }
  void Learn(const std::string& batch) {
    const BatchRecords records = BatchRecords::Open(batch, 1 << 20).value();
    LogStretch stretch{.records = {}, .next = records.header().next_offset(), .bounds = Bounds()};
    const std::vector<Record> all = records.ReadAll().value();
    for (const Record& record : all) stretch.records.push_back(ToTableRecord(record, true));
    EXPECT_EQ(core_->Learn(std::move(stretch), now_), TableCore::Learned::kRecords);
    core_->keys().CheckInvariants();
  }

  std::vector<std::string> log_;
  Offset end_{0};
};

// NATS 5794: "expect 0" wasn't checked.
TEST_F(TableCoreTest, VersionZeroIsAVersionAndNotAnAbsence) {
  EXPECT_EQ(Write(PutOf("a", "1", {{"a", kVersion, Offset(0)}})), "VERSION_MISMATCH");
  EXPECT_EQ(Write(PutOf("a", "1", {{"a", kToken, Offset(0)}})), "VERSION_MISMATCH");
  EXPECT_EQ(Write(PutOf("a", "1", {{"a", kPresent}})), "VERSION_MISMATCH");
  EXPECT_EQ(Write(PutOf("a", "1", {{"a", kAbsent}})), "0/0");
  EXPECT_EQ(Write(PutOf("a", "2", {{"a", kAbsent}})), "VERSION_MISMATCH");
  EXPECT_EQ(Write(PutOf("a", "2", {{"a", kVersion, Offset(0)}})), "1/1");
  EXPECT_EQ(Write(PutOf("a", "3", {{"a", kVersion, Offset(0)}})), "VERSION_MISMATCH");
  EXPECT_EQ(ValueOf("a"), "2");
}

TEST_F(TableCoreTest, AWriteSeesTheEarlierOnesOfItsRound) {
  EXPECT_THAT(Round({PutOf("a", "1", {{"a", kAbsent}}), PutOf("a", "2", {{"a", kAbsent}}),
                     DeletionOf("a"), PutOf("a", "3", {{"a", kAbsent}})}),
              ElementsAre("0/0", "VERSION_MISMATCH", "1/-1", "2/2"));
  EXPECT_EQ(ValueOf("a"), "3");
}

TEST_F(TableCoreTest, OneFailedConditionStoresNothingAndIsNamed) {
  Write(PutOf("b", "1"));
  TableRound round(core_.get(), limits_, {now_, TimestampMs(1)});
  const absl::Status refusal =
      round.Decide({{{"a", kAbsent}, {"b", kVersion, Offset(7)}}, {{"a", "x"}, {"b", "x"}}})
          .status();
  EXPECT_THAT(std::string(refusal.message()), HasSubstr("Key 'b' has version 0, not 7."));
  EXPECT_EQ(NumberIn(refusal, "condition"), 1);
  EXPECT_EQ(NumberIn(refusal, "version"), 0);
  EXPECT_TRUE(round.records().empty());
}

TEST_F(TableCoreTest, OnlyARenewalKeepsTheToken) {
  EXPECT_EQ(Write(PutOf("lock", "ada", {{"lock", kAbsent}}, 1000)), "0/0");
  EXPECT_EQ(Write(PutOf("lock", "ada", {{"lock", kToken, Offset(0)}}, 1000)), "1/0");
  EXPECT_EQ(Write(PutOf("data", "x", {{"lock", kToken, Offset(0)}})), "2/2");
  Load();
  EXPECT_EQ(Write(PutOf("lock", "ada", {{"lock", kToken, Offset(0)}}, 1000)), "3/0");
  EXPECT_EQ(Write(PutOf("lock", "bob", {{"lock", kVersion, Offset(3)}}, 1000)), "4/4");
  EXPECT_EQ(Write(PutOf("data", "y", {{"lock", kToken, Offset(0)}})), "VERSION_MISMATCH");
}

TEST_F(TableCoreTest, ARepetitionGetsTheFirstAnswerAlsoFromANewLeader) {
  Write(PutOf("lock", "ada"));
  const TableWrite write =
      WithId(7, {{{"lock", kToken, Offset(0)}}, {{"a", "1"}, {"lock", "ada"}}});
  EXPECT_THAT(Round({write, write}), ElementsAre("1/1 2/0", "1/1 2/0 again"));
  Write(DeletionOf("lock"));
  Wait(kWriteIdLifetime - milliseconds(1));
  EXPECT_EQ(Write(write), "1/1 2/0 again");
  Load();
  Wait(kWriteIdLifetime - milliseconds(1));
  EXPECT_EQ(Write(write), "1/1 2/0 again");
  Wait(milliseconds(1));
  EXPECT_EQ(Write(write), "VERSION_MISMATCH");
}

TEST_F(TableCoreTest, ANewLeaderLoadsOnlyTheIdsThatTheLastOneHad) {
  for (uint64_t id = 0; id < 100; ++id) {
    Write(WithId(id % 50, PutOf("a", "x")));
    Wait(seconds(50));
  }
  Load();
  EXPECT_EQ(core_->ids().size(), 3);
  EXPECT_EQ(Write(WithId(47, PutOf("a", "x"))), "97/97 again");
}

TEST_F(TableCoreTest, ALeaseEndsALifetimeAfterItsLastPut) {
  Write(PutOf("a", "x", {}, 1000));
  Write(PutOf("b", "x", {}, 1000));
  Write(PutOf("c", "x", {}, 1000));
  Wait(milliseconds(999));
  Write(PutOf("c", "forever"));
  EXPECT_EQ(core_->keys().counts().keys, 3);
  now_ = now_ + milliseconds(1);
  // A renewal that is late, but in the round of the expiry.
  EXPECT_EQ(Write(PutOf("b", "x", {{"b", kToken, Offset(1)}}, 1000)), "4/1");
  EXPECT_THAT((Texts{ValueOf("a"), ValueOf("b")}), ElementsAre("none", "x"));
  Wait(seconds(1));
  EXPECT_THAT((Texts{ValueOf("b"), ValueOf("c")}), ElementsAre("none", "forever"));
  EXPECT_EQ(core_->keys().next_deadline(), kNever);
}

TEST_F(TableCoreTest, RestartedLifetimesAreWholeForEachLease) {
  for (int i = 1; i <= 40; ++i) Write(PutOf(Cat(i), "x", {}, 1000 * i));
  now_ = now_ + seconds(60);
  core_->RestartLifetimes(now_);
  for (int left = 40; left > 0; --left) {
    Wait(milliseconds(999));
    ASSERT_EQ(core_->keys().counts().leases, left);
    Wait(milliseconds(1));
  }
  EXPECT_EQ(core_->keys().counts().leases, 0);
}

TEST_F(TableCoreTest, FullRoundsDontStarveExpiries) {
  limits_.batch_bytes = 1000;
  Write(PutOf("lease", "x", {}, 1000));
  now_ = now_ + seconds(1);
  const TableWrite large = PutOf("a", std::string(800, 'x'));
  EXPECT_THAT(Round({large, large}), ElementsAre("1/1", "later"));
  EXPECT_THAT(Round({large}), ElementsAre("later"));
  EXPECT_EQ(ValueOf("lease"), "none");
  EXPECT_EQ(Write(large), "3/3");
}

TEST_F(TableCoreTest, AFullTableRefusesOnlyGrowth) {
  Write(PutOf("a", "1234"));
  limits_.table_bytes = 2 * core_->keys().counts().bytes;
  EXPECT_THAT(Round({PutOf("b", "1234"), PutOf("c", ""), PutOf("a", "12345"), PutOf("a", "4321")}),
              ElementsAre("1/1", "LIMIT_EXCEEDED", "LIMIT_EXCEEDED", "2/2"));
  limits_ = {.broker_room = -1};
  EXPECT_THAT(Round({PutOf("c", ""), PutOf("a", "1"), DeletionOf("b")}),
              ElementsAre("LIMIT_EXCEEDED", "3/3", "4/-1"));
}

TEST_F(TableCoreTest, RenewalsAndDeletionsHaveAReserveOfIds) {
  limits_ = {.ids = 4, .ids_without_room = 1};
  Write(WithId(0, PutOf("lock", "ada", {}, 1000)));
  const TableWrite renewal = PutOf("lock", "ada", {{"lock", kToken, Offset(0)}}, 1000);
  limits_.broker_room = 0;
  EXPECT_THAT(
      Round({WithId(1, PutOf("lock", "bob")), WithId(2, renewal), WithId(3, DeletionOf("a"))}),
      ElementsAre("OVERLOADED", "1/0", "2/-1"));
  limits_.broker_room = 1 << 20;
  EXPECT_THAT(Round({WithId(4, PutOf("a", "")), WithId(5, PutOf("a", "")), WithId(6, renewal),
                     WithId(7, renewal), PutOf("a", "")}),
              ElementsAre("3/3", "OVERLOADED", "4/0", "OVERLOADED", "5/5"));
}

TEST_F(TableCoreTest, RandomWritesAgreeWithAPlainMap) {
  Random random(1);
  std::map<std::string, std::pair<std::string, int64_t>> model;
  int64_t next = 0;
  for (int round = 0; round < 400; ++round) {
    std::vector<TableWrite> writes;
    Texts expected;
    for (uint64_t count = 1 + random.Below(6); count > 0; --count) {
      const std::string key = Cat(random.Below(5)), guard = Cat(random.Below(5));
      const int64_t version = model.contains(guard) ? model[guard].second : -1;
      const int64_t asked = random.Below(4) == 0 ? next - 1 : version;
      const bool deletes = random.Below(3) == 0;
      writes.push_back(deletes ? DeletionOf(key) : PutOf(key, Cat(round)));
      writes.back().conditions = {{guard, asked < 0 ? kAbsent : kVersion, Offset(asked)}};
      expected.push_back(asked == version ? Cat(next, "/", deletes ? -1 : next)
                                          : "VERSION_MISMATCH");
      if (asked != version) continue;
      model[key] = {Cat(round), next++};
      if (deletes) model.erase(key);
    }
    ASSERT_EQ(Round(writes), expected) << round;
    if (round % 50 == 0) Load();
    ASSERT_EQ(core_->keys().counts().keys, std::ssize(model));
    for (const auto& [key, last] : model) ASSERT_EQ(ValueOf(key), last.first);
  }
}

// ---- a log that compaction and retention change ----

LogBounds BoundsUpTo(int64_t end, int64_t tombstones_from = 0, int64_t start = 0) {
  return {Offset(start), Offset(tombstones_from), Offset(end), Offset(end)};
}
TableRecord RecordAt(int64_t offset, std::string key, std::optional<std::string> value) {
  return {std::move(key), {std::move(value), Offset(offset), Offset(offset)}};
}

TEST(TableLoad, AfterRemovedRecordsItIsWholeOnlyAtTheEndThatThisReadTold) {
  TableCore core({}, BoundsUpTo(2));
  const auto learn = [&](LogStretch stretch) { (void)core.Learn(std::move(stretch), {}); };
  // Key a was at offset 0, and has been written again since.
  learn({{RecordAt(1, "b", "1")}, Offset(2), true, BoundsUpTo(4)});
  EXPECT_FALSE(core.is_whole());
  learn({{RecordAt(2, "c", "1"), RecordAt(3, "a", "2")}, Offset(4), false, BoundsUpTo(9)});
  EXPECT_TRUE(core.is_whole());
}

// Pulsar 26190.
TEST(TableLoad, ItStartsAgainIfItMightHaveMissedATombstone) {
  TableCore core({}, BoundsUpTo(100, 50));
  EXPECT_EQ(core.Learn({{RecordAt(1, "a", "1")}, Offset(2), true, BoundsUpTo(100, 50)}, {}),
            TableCore::Learned::kRecords);
  EXPECT_EQ(core.Learn({{}, Offset(100), true, BoundsUpTo(100, 70)}, {}),
            TableCore::Learned::kOutdated);
}

TEST(TableLoad, AReadTableForgetsWhatItsLogHasLost) {
  TableCore core({.partition = PartitionIndex(0), .partition_count = 3}, BoundsUpTo(0));
  ASSERT_NE(PartitionForKey("a", 3), PartitionIndex(0));
  (void)core.Learn(
      {{RecordAt(0, "old", "1"), RecordAt(1, "a", std::nullopt), RecordAt(2, "new", "1")},
       Offset(3),
       false,
       BoundsUpTo(3)},
      {});
  const int64_t misplaced = core.keys().counts().misplaced;
  ASSERT_NE(core.keys().Find("a"), nullptr);
  EXPECT_EQ(core.Learn({{}, Offset(3), false, BoundsUpTo(3, 2)}, {}), TableCore::Learned::kRecords);
  EXPECT_EQ(core.keys().Find("a"), nullptr);
  EXPECT_EQ(core.keys().counts().misplaced, misplaced - 1);
  EXPECT_EQ(core.Learn({{}, Offset(3), false, BoundsUpTo(3, 2, 1)}, {}),
            TableCore::Learned::kLostKeys);
  EXPECT_EQ(core.keys().Find("old"), nullptr);
  EXPECT_NE(core.keys().Find("new"), nullptr);
  core.keys().CheckInvariants();
}

TEST(TableRecords, HeadersThatNoRoundWouldWriteAreIgnored) {
  const std::string id(32, 'f');
  const std::string ahead = id + ":6", no_digits = std::string(32, 'z') + ":0";
  for (const RecordHeader& header : std::vector<RecordHeader>{{"catamaran.ttl-ms", "5"},
                                                              {"catamaran.ttl-ms", "9999999999"},
                                                              {"catamaran.ttl-ms", std::nullopt},
                                                              {"catamaran.token", "6"},
                                                              {"catamaran.token", "-2"},
                                                              {"catamaran.request", id},
                                                              {"catamaran.request", ahead},
                                                              {"catamaran.request", no_digits}}) {
    const TableRecord record = ToTableRecord({Offset(5), TimestampMs(1), "k", "v", {header}}, true);
    EXPECT_EQ(record.state.ttl_ms, 0) << header.key;
    EXPECT_EQ(record.state.token, Offset(5)) << header.key;
    EXPECT_FALSE(record.id.has_value()) << header.key;
  }
}

TEST(KeyPages, TheyFollowThePrefixAndTheirLimits) {
  KeyMap keys({});
  for (const char* key : {"a", "b", "b1", "b2", "b\xff", "c"}) keys.Set(key, {"value"}, {});
  keys.Set("b15", {std::nullopt}, {});
  const auto list = [&keys](const PageQuery& query) {
    const KeyPage page = keys.List(query);
    std::string text;
    for (const auto& [key, state] : page.entries) text += Cat(key, "=", *state.value, " ");
    return page.last_key.has_value() ? text + "..." : text;
  };
  EXPECT_EQ(list({.prefix = "b", .size = 2}), "b=value b1=value ...");
  EXPECT_EQ(list({.prefix = "b", .after = "b1", .size = 2, .keys_only = true}), "b2= b\xff= ");
  EXPECT_EQ(list({.prefix = "c", .after = "a", .size = 9}), "c=value ");
  EXPECT_EQ(list({.prefix = "", .size = 9, .bytes_max = 1}), "a=value ...");
  EXPECT_EQ(list({.prefix = "d"}), "");
  for (int i = 0; i < 15'000; ++i) keys.Set(Cat("d", 100'000 + i), {std::nullopt}, {});
  keys.Set("dz", {"value"}, {});
  EXPECT_EQ(list({.prefix = "d"}), "...");
  EXPECT_EQ(list({.prefix = "d", .after = keys.List({.prefix = "d"}).last_key}), "dz=value ");
}

}  // namespace
}  // namespace catamaran::broker

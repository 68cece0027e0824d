#include <cstdlib>

#include "broker/queue/service/admin.h"
#include "tests/sim/mirror/fixture.h"
#include "tests/sim/mirror/verify.h"

namespace catamaran::sim {
namespace {

class ReturnTest : public MirroringFixture {
 protected:
  explicit ReturnTest(int brokers = 1) : MirroringFixture(brokers, brokers) {
    request_.set_source(kMirrorName);
  }

  void Move(bool by_force = false) {
    Write("ab");
    Commit(source, "g", 1);
    Run(1s);  // the source's other coordinators load their new partitions
    Follow();
    Fence();
    Run(6s);
    ASSERT_EQ(by_force ? Force() : TryPromotion(), "");
    Set(source, {{"writes", "on"}});
  }
  int64_t Put(const std::string& batch, int partition = 0) {
    return Append(target, batch, partition).value();
  }
  void EndHere(int64_t producer, bool commits) {
    Put(EncodeMarker({{ProducerId(producer), ProducerEpoch(0)}, TransactionNumber(1), commits},
                     Now()));
  }
  // One record that doesn't compress.
  std::string Noise(const std::string& key, size_t bytes) {
    std::string value;
    while (value.size() < bytes) value += static_cast<char>('a' + chance_.Below(26));
    BatchBuilder builder({});
    builder.Add(Now(), key, value);
    return builder.Build().value();
  }
  // Its obstacles. It keeps the notes.
  std::string TryReturn() {
    for (int calls = 0; calls < 50; ++calls) {
      const auto response = target.Call(&broker::MirrorApi::ReturnMirror, request_);
      if (!response.ok()) return response.status().ToString();
      notes_ = absl::StrJoin(response->notes(), " ");
      if (response->finished()) return absl::StrJoin(response->obstacles(), " ");
    }
    return "It doesn't finish.";
  }
  void BeginReturn() {
    broker::MirrorApi(&target.Any()->context()).ReturnMirror({}, request_, [](const auto&) {});
  }
  void Slow() {
    v1::UpdateMirrorRequest slow;
    slow.set_bytes_per_second(2'048);
    Update(slow);
  }
  // The source gets "c", but not "d" and "e". It lowers its limit after the checks, while an open
  // transaction holds the return up.
  void ReturnHalf() {
    Move();
    for (const std::string& batch : {Batch("c"), Noise("d", 5'000), Batch("e"), Batch("x", 7)})
      Put(batch);
    BeginReturn();
    Run(1s);
    Set(source, {{"max.message.bytes", "2000"}});
    EndHere(7, false);
    ASSERT_THAT(TryReturn(), HasSubstr("Raise the topic's max.message.bytes"));
    ASSERT_EQ(There(), "abc");
    Set(source, {{"max.message.bytes", "100000"}});
  }
  // The dry run and the return name the obstacle, and change nothing.
  void ExpectRefusal(const std::string& obstacle) {
    for (const bool is_dry : {true, false}) {
      request_.set_validate_only(is_dry);
      EXPECT_THAT(TryReturn(), HasSubstr(obstacle));
    }
    EXPECT_EQ(There(), "ab") << "N6";
    EXPECT_FALSE(IsFenced());
  }
  void PurgeHere(int64_t before) {
    const auto start = target.Await<Offset>([&](auto&, auto done) {
      target.AtLeader(&broker::ReplicaManager::DeleteRecords, "t", 0,
                      {Offset(before), kNever, done});
    });
    EXPECT_EQ(start.status(), absl::OkStatus());
  }
  std::string There(int partition = 0) {
    const LogContent log = source.Read("t", partition).value();
    std::string keys;
    for (const auto& [offset, record] : log.records) keys += record[0];
    return keys;
  }
  std::string OffsetsThere(const std::string& group = "g") {
    return source.OffsetsOf(group).value_or("?");
  }
  bool IsFenced() { return target.image()->FindTopic("t")->configs.contains("writes"); }

  v1::ReturnMirrorRequest request_;
  Random chance_{1};
};

TEST_F(ReturnTest, WritesTheCommittedRecordsAndTranslatesOffsets) {
  Set(source, {{"retention.ms", "604800000"}});
  Move();
  Put(Batch("xy", 7));
  Put(Batch("cd", 8));
  EndHere(7, false);
  EndHere(8, true);
  Put(Batch("e"));
  const int64_t there[] = {0, 1, 2, 2, 2, 3, 4, 4, 4, 5, 5};
  for (int here = 0; here < std::ssize(there); ++here) Commit(target, Cat("at", here), here);
  ASSERT_EQ(TryReturn(), "");
  EXPECT_EQ(There(), "abcde") << "N10";
  for (int here = 0; here < std::ssize(there); ++here)
    EXPECT_EQ(OffsetsThere(Cat("at", here)), Cat("t-0:", there[here])) << "N11";
  EXPECT_FALSE(Append(target, Batch("z")).ok());
  EXPECT_THAT(notes_, HasSubstr("retention.ms=-1 (before: 604800000)"));
  EXPECT_THAT(TryPromotion(), HasSubstr("was returned to the source"));
}

TEST_F(ReturnTest, MovesNoGroupBackwardsAndUndoesNoReset) {
  for (const char* group : {"nightly", "reset", "both", "moved", "wrong"}) Commit(source, group, 0);
  Commit(source, "idle", 0, 1);
  ASSERT_TRUE(Append(source, Batch("p"), 1).ok());
  Commit(source, "reset", 1, 1);
  Move();
  Put(Batch("c"));
  Commit(source, "nightly", 2);
  Commit(source, "reset", 0, 1);
  Commit(source, "both", 2);
  Commit(target, "both", 1);
  Commit(target, "moved", 1);
  Commit(source, "wrong", 3);
  Commit(target, "wrong", 2);
  for (const bool is_dry : {true, false}) {
    request_.set_validate_only(is_dry);
    ASSERT_EQ(TryReturn(), "");
    EXPECT_THAT(notes_, HasSubstr("read further at the source, and keep their offsets there: both, "
                                  "nightly."));
    EXPECT_THAT(notes_, HasSubstr("reset at the source, and keep their offsets there: reset."));
    EXPECT_THAT(notes_, HasSubstr("which the return replaces: wrong."));
  }
  // Only the source's own commits have a leader epoch.
  EXPECT_EQ(OffsetsThere("nightly"), "t-0:2@50") << "N11";
  EXPECT_EQ(OffsetsThere("both"), "t-0:2@50") << "N11";
  EXPECT_EQ(OffsetsThere("reset"), "t-0:0@50 t-1:0@50") << "N11";
  EXPECT_EQ(OffsetsThere("idle"), "t-1:0@50");
  EXPECT_EQ(OffsetsThere("moved"), "t-0:1");
  EXPECT_EQ(OffsetsThere("wrong"), "t-0:2");
}

TEST_F(ReturnTest, TheCheckSaysWhetherTheCopyFitsAndTheWayBackWorks) {
  const int64_t bytes = std::ssize(Batch("a", -1, 500'000));
  ASSERT_TRUE(Append(source, Batch("a", -1, 500'000)).ok());
  const auto check = [this] {
    Run(2s);
    v1::CheckSourceRequest request;
    request.set_source(kMirrorName);
    request.mutable_selection()->add_topics("t");
    return target.Call(&broker::MirrorApi::CheckSource, request).value();
  };
  const v1::CheckSourceResponse roomy = check();
  EXPECT_EQ(roomy.problems_size(), 0) << roomy.ShortDebugString();
  EXPECT_EQ(roomy.way_back().state(), v1::WAY_BACK_STATE_WORKS) << roomy.ShortDebugString();
  EXPECT_NEAR(roomy.size().needed_bytes(), bytes, 100);
  const FreeSpace space = target.At(1).disk().GetFreeSpace().value();
  target.At(1).disk().SetCapacity(space.total_bytes - space.free_bytes + 400'000);
  const v1::CheckSourceResponse tight = check();
  EXPECT_TRUE(tight.brokers(0).passed());
  EXPECT_THAT(tight.ShortDebugString(), HasSubstr("needs more disk space than the brokers have"));
  EXPECT_EQ(There(), "a") << "N6";
}

TEST_F(ReturnTest, ALimitAboveOursIsNamedButBlocksNothing) {
  Set(source, {{"max.message.bytes", "20000000"}});
  Move();
  EXPECT_THAT(notes_, HasSubstr("max.message.bytes is above this cluster's limits.batch_bytes"));
}

TEST_F(ReturnTest, DescribeNamesAGroupThatStillReadsAtTheSource) {
  Move();
  Run(40s);
  EXPECT_EQ(Problems(), "");
  Commit(source, "g", 2);
  Run(40s);
  EXPECT_THAT(Problems(), HasSubstr("further at the source than here: g."));
  EXPECT_EQ(Offsets(), "t-0:1") << "N2";
  Commit(target, "g", 2);
  Run(40s);
  EXPECT_EQ(Problems(), "");
}

TEST_F(ReturnTest, PacksALargeRecordSoThatItFitsAsItDidHere) {
  Move();
  std::string digits;
  while (digits.size() < 20'000) digits += static_cast<char>('0' + chance_.Below(4));
  BatchBuilder builder({.codec = Codec::kZstd, .compression_level = 19});
  builder.Add(Now(), "c", digits);
  const std::string packed = builder.Build().value();
  Put(packed);
  Put(Noise("d", packed.size() - 75));  // which lz4 would make too large
  Set(source, {{"max.message.bytes", Cat(packed.size())}, {"compression.type", "lz4"}});
  ExpectRefusal("A record is too large");
  Set(source, {{"compression.type", "producer"}});
  ASSERT_EQ(TryReturn(), "");
  EXPECT_EQ(There(), "abcd");
}

TEST_F(ReturnTest, FindsWhatTheSourceWouldRefuseBeforeItWrites) {
  Move();
  Put(Batch("c"));
  request_.set_validate_only(true);
  ASSERT_EQ(TryReturn(), "");
  BatchBuilder builder({});
  builder.Add(Now() - 500'000, "d", "");
  builder.Add(Now() + 500'000, std::nullopt, "");
  Put(builder.Build().value());
  Put(Noise("e", 5'000));
  for (const auto& [name, strict, lenient, obstacle] : std::vector<std::array<std::string, 4>>{
           {"max.message.bytes", "2000", "9000", "Raise the topic's max.message.bytes there to 50"},
           {"message.timestamp.before.max.ms", "400000", "900000", "timestamp is too old"},
           {"message.timestamp.after.max.ms", "100000", "900000", "timestamp is too far ahead"},
           {"cleanup.policy", "compact", "delete", "A record has no key"}}) {
    Set(source, {{name, strict}});
    ExpectRefusal(obstacle);
    Set(source, {{name, lenient}});
  }
  ASSERT_EQ(TryReturn(), "");
  EXPECT_EQ(There().size(), 6);
}

TEST_F(ReturnTest, ChecksTheRecordsThatCameAfterADryRun) {
  Move();
  Set(source, {{"max.message.bytes", "2000"}});
  Put(Batch("c"));
  request_.set_validate_only(true);
  ASSERT_EQ(TryReturn(), "");
  Put(Noise("d", 5'000));
  ExpectRefusal("A record is too large");
}

TEST_F(ReturnTest, KeepsHeadersNullsAndTimestamps) {
  Move();
  BatchBuilder builder({.codec = Codec::kLz4});
  builder.Add(Now(), "c", std::nullopt, {{"h", "1"}, {"h", std::nullopt}});
  builder.Add(Now() - 5'000, std::nullopt, "");
  Put(builder.Build().value());
  ASSERT_EQ(TryReturn(), "");
  const auto without_checksum_and_producer = [](SimCluster& side) {
    return std::string(side.Read("t").value().batches.at(2)).erase(26, 14).substr(4);
  };
  EXPECT_EQ(without_checksum_and_producer(source), without_checksum_and_producer(target));
}

TEST_F(ReturnTest, ChangesNothingInADryRunOrAtAnObstacle) {
  Move();
  Commit(target, "g", Put(Batch("c")));
  request_.set_validate_only(true);
  EXPECT_EQ(TryReturn(), "");
  request_.set_validate_only(false);
  Fence();
  EXPECT_THAT(TryReturn(), HasSubstr("--set writes=on"));
  Set(source, {{"writes", "on"}});
  ASSERT_TRUE(Append(source, Batch("z"), 1).ok());
  EXPECT_THAT(TryReturn(), HasSubstr("t-1: The source has records at or after offset 0"));
  EXPECT_EQ(There(), "ab") << "N6";
  EXPECT_EQ(OffsetsThere(), "t-0:1@50");
  EXPECT_FALSE(IsFenced());
}

TEST_F(ReturnTest, NeedsAPromotionAndAllRecordsSince) {
  Follow();
  EXPECT_THAT(TryReturn(), HasSubstr("no promoted topic"));
  ASSERT_EQ(Force(), "");
  PurgeHere(Put(Batch("cd")) + 1);
  EXPECT_THAT(TryReturn(), HasSubstr("no longer has all records"));
}

TEST_F(ReturnTest, WritesNothingThatTheSourceWouldDeleteAtOnce) {
  Move();
  Put(Batch("c"));
  Run(90s);
  Set(source, {{"retention.ms", "60000"}});
  EXPECT_THAT(TryReturn(), HasSubstr("Raise its retention.ms there"));
  EXPECT_FALSE(IsFenced());
}

TEST_F(ReturnTest, NeedsEachTombstoneAlsoAfterCompactionIsTurnedOff) {
  Move();
  Set(target, {{"cleanup.policy", "compact"},
               {"min.cleanable.dirty.ratio", "0"},
               {"segment.ms", "2000"},
               {"delete.retention.ms", "1000"}});
  BatchBuilder builder({});
  builder.Add(Now(), "a", std::nullopt);
  for (const std::string& batch : {builder.Build().value(), Batch("c"), Batch("d"), Batch("e")}) {
    Put(batch);
    Run(60s);
  }
  ASSERT_EQ(Copied(), "1b 3c 4d 5e");
  Set(target, {{"cleanup.policy", "delete"}});
  EXPECT_THAT(TryReturn(), HasSubstr("no longer have all tombstones"));
}

TEST_F(ReturnTest, ClosesTheGapOfAForcedPromotion) {
  Move(/*by_force=*/true);
  const int64_t first = Put(Batch("cd"));
  PurgeHere(first);
  Commit(target, "g", first + 1);
  ASSERT_EQ(TryReturn(), "");
  EXPECT_EQ(There(), "abcd");
  EXPECT_EQ(OffsetsThere(), "t-0:3 t-1:0");
}

TEST_F(ReturnTest, TakesAPartitionThatWasAddedHere) {
  Move();
  Change(target, metadata::CreatePartitionsCommand{"t", 3});
  Put(Batch("c"), 2);
  EXPECT_THAT(TryReturn(), HasSubstr("--partitions 3"));
  Change(source, metadata::CreatePartitionsCommand{"t", 3});
  ASSERT_EQ(TryReturn(), "");
  EXPECT_EQ(There(2), "c");
}

TEST_F(ReturnTest, WaitsForAnOpenTransaction) {
  Move();
  Put(Batch("c", 7));
  BeginReturn();
  Run(1s);
  EXPECT_TRUE(IsFenced());
  EXPECT_EQ(There(), "ab");
  EndHere(7, true);
  ASSERT_EQ(TryReturn(), "");
  EXPECT_EQ(There(), "abc");
}

TEST_F(ReturnTest, MovesTheStartOfAQueueAndOnlyTheNamedGroups) {
  Move(/*by_force=*/true);
  const Offset start(Put(Batch("cd")) + 1);
  const TopicPartitionId id{target.image()->FindTopic("t")->id, PartitionIndex(0)};
  const auto reset = target.Await<broker::QueueOutline>([&](broker::BrokerNode& node, auto done) {
    node.context().queue_admin->Reset(
        {}, {.group = "q", .starts = {{id, start}}, .creates = true, .reply = done});
  });
  ASSERT_EQ(reset.status(), absl::OkStatus());
  Change(target, metadata::UpdateConfigCommand{.set = {{"share.times", "off"}}, .group = "q"});
  request_.add_groups("q");
  ASSERT_EQ(TryReturn(), "");
  v1::DescribeQueueRequest queue;
  queue.set_queue("q");
  EXPECT_EQ(
      source.Call(&broker::QueueApi::DescribeQueue, queue).value().partitions(0).start_offset(), 3);
  EXPECT_EQ(OffsetsThere(), "t-0:1@50");
}

TEST_F(ReturnTest, ContinuesAfterItWasAbandoned) {
  ReturnHalf();
  Run();
  EXPECT_THAT(Progress().problem(), HasSubstr("partly returned"));
  EXPECT_EQ(Problems(), "");
  Set(target, {{"writes", "on"}});
  Put(Batch("f"));
  Commit(source, "g", 3);
  ASSERT_EQ(TryReturn(), "");
  EXPECT_EQ(There(), "abcdef");
  EXPECT_EQ(OffsetsThere(), "t-0:3@50");
}

TEST_F(ReturnTest, TakesNoForeignRecordForItsOwn) {
  ReturnHalf();
  Write("z");
  EXPECT_THAT(TryReturn(), HasSubstr("aren't known to be the return's")) << "N10";
  EXPECT_EQ(There(), "abcz");
}

TEST_F(ReturnTest, StopsAtAForeignRecordBetweenItsBatches) {
  Move();
  Slow();
  Set(source, {{"max.message.bytes", "2000"}});
  for (const char* key : {"c", "d", "e", "f"}) Put(Noise(key, 1'500));
  for (int i = 0; i < 1'000 && There() == "ab"; ++i) {
    BeginReturn();
    Run(200ms);
  }
  Write("z");
  for (int repeat = 0; repeat < 2; ++repeat)
    EXPECT_THAT(TryReturn(), HasSubstr("aren't known to be the return's"));
  EXPECT_EQ(There(), "abczd") << "N10";
}

TEST_F(ReturnTest, StopsIfOurRecordsHaveChanged) {
  Follow();
  Resume(0, /*follows_deletions=*/true);
  ReturnHalf();
  PurgeHere(3);
  EXPECT_THAT(TryReturn(), HasSubstr("since the return began")) << "N10";
  EXPECT_EQ(There(), "abc");
}

TEST_F(ReturnTest, ARepeatLeavesTheApplicationsAtTheSourceAlone) {
  Move();
  Put(Batch("c"));
  ASSERT_EQ(TryReturn(), "");
  Write("d");
  Commit(source, "g", 4);
  EXPECT_EQ(TryReturn(), "");
  EXPECT_EQ(There(), "abcd");
  EXPECT_EQ(OffsetsThere(), "t-0:4@50");
  Run();
  EXPECT_EQ(Problems(), "");
  EXPECT_THAT(Progress().problem(), HasSubstr("was returned"));
  EXPECT_EQ(Verify(*this, "t").value().differences_size(), 0);
  Set(target, {{"writes", "on"}});
  Put(Batch("e"));
  Set(target, {{"writes", "off"}});
  EXPECT_THAT(TryReturn(), HasSubstr("since its return"));
}

// Odd seeds have three brokers on each side.
class ReturnCrashTest : public ReturnTest, public testing::WithParamInterface<int> {
 protected:
  ReturnCrashTest() : ReturnTest(GetParam() % 2 == 1 ? 3 : 1) {
    chance_ = Random(static_cast<uint64_t>(GetParam()));
  }

  void CrashOne() {
    SimCluster& side = chance_.Below(2) == 0 ? source : target;
    side.brokers[chance_.Below(side.brokers.size())]->Die(SimBroker::Death::kPowerLoss);
    Run(1ms * chance_.Below(3'000));
    side.StartAll();
  }
};

TEST_P(ReturnCrashTest, EachRecordArrivesOnce) {
  Move();
  Slow();
  Set(source, {{"max.message.bytes", "2000"}});
  std::string keys[] = {"ab", ""};
  for (char key = 'A'; key <= 'Z'; ++key) {
    const auto partition = static_cast<int>(chance_.Below(2));
    Put(Noise({key}, 200 + chance_.Below(1'500)), partition);
    keys[partition] += key;
    Put(Batch("x", key));
    EndHere(key, false);
  }
  Commit(target, "g", Put(Batch("yz")) + 1);
  for (int crashes = 0; crashes < 6; ++crashes) {
    BeginReturn();
    Run(1ms * chance_.Below(uint64_t{1} << (4 + chance_.Below(11))));
    CrashOne();
  }
  Run();
  std::string obstacles = TryReturn();
  for (int i = 0; i < 5 && !obstacles.empty(); ++i) {
    Run(5s);
    obstacles = TryReturn();
  }
  ASSERT_EQ(obstacles, "");
  EXPECT_EQ(There(0), keys[0] + "yz");
  EXPECT_EQ(There(1), keys[1]);
  EXPECT_EQ(OffsetsThere(), Cat("t-0:", keys[0].size() + 1));
}

int ReturnSeeds() {
  const char* const text = std::getenv("CATAMARAN_RETURN_SEEDS");
  return text != nullptr ? std::atoi(text) : 6;
}
INSTANTIATE_TEST_SUITE_P(Seeds, ReturnCrashTest, testing::Range(0, ReturnSeeds()));

}  // namespace
}  // namespace catamaran::sim

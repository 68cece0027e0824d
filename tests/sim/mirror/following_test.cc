#include "broker/mirror/service/changes.h"
#include "broker/replica/driver/replica_shard.h"
#include "metadata/image/descent.h"
#include "tests/sim/mirror/fixture.h"

namespace catamaran::sim {
namespace {

class FollowingTest : public MirroringFixture {
 protected:
  using MirroringFixture::MirroringFixture;
  void Compact(const char* tombstone_ms) {
    Set(source, {{"cleanup.policy", "compact"},
                 {"segment.ms", "100"},
                 {"min.cleanable.dirty.ratio", "0"},
                 {"delete.retention.ms", tombstone_ms}});
  }
  void WriteSlowly(std::string_view keys) {
    for (size_t i = 0; i < keys.size(); Run(5s)) Write(keys.substr(i++, 1));
  }
  void FollowSlowly() {
    v1::CreateMirrorRequest request;
    request.set_bytes_per_second(1'024);
    Follow(request);
  }
  bool IsInDoubt() {
    const metadata::ImageRef image = target.image();
    const metadata::TopicRef topic = image != nullptr ? image->FindTopic("t") : nullptr;
    return topic != nullptr && topic->partitions[0].feed->doubt.is_open();
  }
  // The source keeps a marker for a day. After a stop of less than a day, it deletes by age again
  // in 10 minutes (C1 in broker/clocks/README.md).
  void LoseAbortMarkerAtSource(int64_t producer) {
    End(producer, /*commits=*/false);
    WriteSlowly("bb");
    for (int stop = 0; stop < 2; ++stop) {
      source.KillAll();
      source.At(1).node().clock().JumpWall(13h);
      source.StartAll();
      Run(11min);
    }
    WriteSlowly("bbz");
  }
  void FollowIntoHarmlessDoubt() {
    Compact("100");
    for (const char* key : {"a", "b", "c"}) ASSERT_TRUE(Append(source, Batch(key, -1, 8'000)).ok());
    WriteSlowly("xxxz");
    Fence();
    FollowSlowly();
    for (int i = 0; i < 60 && Progress().lag() > 0; ++i) Run(1s);
  }
  // The mirror copies the key "a", and never sees a short delete.retention.ms.
  void LoseTombstoneDuringFirstCopy() {
    Compact("86400000");
    ASSERT_TRUE(Append(source, Batch("a", -1, 8'000)).ok());
    Write("b");
    FollowSlowly();
    for (int i = 0; i < 20 && Copied().empty(); ++i) Run(1s);
    ASSERT_EQ(Copied(), "0a");
    WhilePaused([&] {
      Compact("1000");
      BatchBuilder tombstone({});
      tombstone.Add(Now(), "a", std::nullopt);
      EXPECT_TRUE(Append(source, tombstone.Build().value()).ok());
      WriteSlowly("bbbbz");
      Compact("86400000");
    });
  }
};

TEST_F(FollowingTest, BatchesKeepTheirBytesAndOutcomes) {
  Write("ab");
  Write("c", 7);
  Write("d", 8);
  End(7, false);
  Follow();
  EXPECT_EQ(Copied(), "0a 1b");
  v1::TransactRequest own;  // from now on, the target looks for transactions without a coordinator
  own.set_writer("w");
  own.set_sequence(1);
  own.set_state("s");
  EXPECT_EQ(target.Call(&broker::TransactionApi::Transact, own).status(), absl::OkStatus());
  Run();
  End(8, true);
  Run(200ms);
  EXPECT_EQ(Copied(), "0a 1b 3d");
  EXPECT_EQ(target.Read("t")->batches, source.Read("t")->batches);
  EXPECT_TRUE(Progress().has_lag() && Progress().lag() == 0 && Progress().has_complete_as_of_ms());
}

TEST_F(FollowingTest, OnlyTheMirrorWrites) {
  Follow();
  EXPECT_EQ(ReasonOf(Append(target, Batch("x")).status()), Reason::kPermissionDenied);
  v1::TransactRequest request;
  request.set_writer("w");
  request.set_sequence(1);
  request.add_records()->set_topic("t");
  EXPECT_THAT(target.Call(&broker::TransactionApi::Transact, request).status().ToString(),
              HasSubstr("Topic 't' is read-only"));
  EXPECT_THAT(target.Change(metadata::CreatePartitionsCommand{"t", 5}).ToString(),
              HasSubstr("at the source"));
}

TEST_F(FollowingTest, AddsTopicsAndPartitionsButTouchesNoOwnOnes) {
  for (SimCluster* side : {&source, &target})
    Change(*side, metadata::CreateTopicCommand{.name = "own"});
  const metadata::TopicRef own = target.image()->FindTopic("own");
  Commit(source, "g", 0);
  Follow();
  Change(source, metadata::CreatePartitionsCommand{"t", 3});
  Change(source, metadata::CreateTopicCommand{.name = "new"});
  ASSERT_TRUE(Append(source, Batch("z"), 2).ok());
  Run();
  EXPECT_EQ(Copied(2), "0z");
  EXPECT_TRUE(target.image()->FindTopic("new") && *target.image()->FindTopic("own") == *own);
  EXPECT_THAT(Problems(), HasSubstr("its own topic with that name"));
  EXPECT_THAT(Problems(), HasSubstr("can't catch up: 'own'")) << "it might have the group's output";
  v1::UpdateMirrorRequest request;
  for (const char* pattern : {"*", "!o*"}) request.mutable_selection()->add_topics(pattern);
  request.mutable_selection()->add_groups("g");
  Update(request);
  EXPECT_EQ(Problems() + Offsets(), "t-0:0");
}

TEST_F(FollowingTest, BeginsWhereTheSourceDoes) {
  Write("ab");
  Write("cde");
  Purge(3);
  Follow();
  EXPECT_EQ(Copied(), "3d 4e");
  target.Any()->replicas().shards()[0]->ForEachReplica([](const broker::ReplicaCore& core) {
    EXPECT_FALSE(core.log()->compactor().is_compacted());
  });
}

// Redpanda's 29861.
TEST_F(FollowingTest, ATimeAfterAllRecordsCopiesNoBacklog) {
  Write("ab");
  v1::CreateMirrorRequest request;
  request.set_from_ms(Now().value() + 1);
  Run(1s);
  ASSERT_TRUE(Append(source, Batch("z"), 1).ok());
  Follow(request);
  EXPECT_EQ(target.Read("t")->view.log_start, Offset(2));
  Write("c");
  Run(1s);
  EXPECT_EQ(Copied() + " " + Copied(1), "2c 0z");
}

TEST_F(FollowingTest, AnAddedPartitionIsCopiedWhole) {
  const std::string old = Batch("a");
  v1::CreateMirrorRequest request;
  request.set_from_ms(Now().value() + 1);
  Follow(request);
  WhilePaused([&] {
    Change(source, metadata::CreatePartitionsCommand{"t", 3});
    EXPECT_TRUE(Append(source, old, 2).ok());
  });
  EXPECT_EQ(Copied(2), "0a");
}

TEST_F(FollowingTest, ATimeSparesCompactedAndLaterTopics) {
  Compact("86400000");
  const std::string old = Batch("a");
  Write("b");
  v1::CreateMirrorRequest request;
  request.set_from_ms(Now().value() + 1);
  Follow(request);
  EXPECT_EQ(Copied(), "0b");
  WhilePaused([&] {
    for (SimCluster* side : {&source, &target}) Change(*side, metadata::DeleteTopicCommand{"t"});
    Change(source, metadata::CreateTopicCommand{.name = "t"});
    EXPECT_TRUE(Append(source, old).ok());
  });
  EXPECT_EQ(Copied(), "0a");
  EXPECT_EQ(Create(request), absl::OkStatus()) << "it's still the same mirror";
}

TEST_F(FollowingTest, KeepsToItsRate) {
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(Append(source, Batch("a", -1, 10'000)).ok());
  v1::CreateMirrorRequest request;
  request.set_bytes_per_second(50'000);
  Follow(request);
  Run(7s);
  EXPECT_NEAR(static_cast<double>(Progress().lag()), 50, 8);
  EXPECT_FALSE(Progress().has_complete_as_of_ms());
  v1::UpdateMirrorRequest unlimited;
  unlimited.set_bytes_per_second(0);
  Update(unlimited);
  EXPECT_EQ(Progress().lag(), 0);
}

// ---- deletions at the source ----

TEST_F(FollowingTest, AWrongDeletionEmptiesNothing) {
  Set(source, {{"retention.ms", "604800000"}});
  Write("ab");
  Follow();
  Purge(2);
  Set(source, {{"retention.ms", "1"}, {"max.message.bytes", "5000"}, {"durability", "async"}});
  Run();
  EXPECT_EQ(Copied(), "0a 1b");
  EXPECT_EQ(Setting("retention.ms") + " " + Setting("max.message.bytes"), "604800000 5000");
  EXPECT_FALSE(target.image()->FindTopic("t")->was_async);
  EXPECT_EQ(Describe()->mirrors(0).topics(0).differing_settings().at("retention.ms"), "1");
  Set(source, {{"retention.ms", "-1"}});
  Resume(0, /*follows_deletions=*/true);
  EXPECT_EQ(Copied() + Setting("retention.ms"), "-1");
  WhilePaused([&] {
    Write("c");
    Write("d");
    Purge(3);
  });
  EXPECT_EQ(Copied(), "3d");
}

TEST_F(FollowingTest, OnlyAPersonSkipsWhatTheSourceHasDeleted) {
  Write("a");
  Write("b", 7);
  Follow();
  const int64_t earlier = Describe()->revision();
  WhilePaused([&] {
    End(7, false);
    Write("cd");
    Write("e");
    Purge(5);
  });
  Resume(earlier);
  Restart(target);
  EXPECT_THAT(Progress().problem(), HasSubstr("deleted the offsets 2 to 4 before"));
  EXPECT_EQ(Copied(), "0a");
  AcceptLoss();
  EXPECT_EQ(Copied() + Progress().problem(), "0a 5e");
}

// apache/kafka#23117.
TEST_F(FollowingTest, ADeletedOrRecreatedTopicStays) {
  Write("a");
  Follow();
  // No client could create a name that is in the trash.
  Change(source, metadata::DeleteTopicCommand{.name = "t", .purge = true});
  Run();
  EXPECT_THAT(Progress().problem(), HasSubstr("no longer has it"));
  EXPECT_EQ(source.image()->FindTopic("t"), nullptr) << "N6";
  Change(source, metadata::CreateTopicCommand{.name = "t"});
  WriteSlowly("xy");
  EXPECT_THAT(Progress().problem(), HasSubstr("created another with its name"));
  EXPECT_EQ(Copied(), "0a");
  Change(target, metadata::DeleteTopicCommand{"t"});
  Run();
  EXPECT_EQ(Copied(), "0x 1y");
}

TEST_F(FollowingTest, StopsIfTheSourceLosesRecords) {
  Write("a");
  const SimBroker::DiskCopy backup = source.At(1).CopyDisks();
  Write("b");
  Follow();
  WhilePaused([&] {
    source.KillAll();
    source.At(1).PutBack(backup);
    source.StartAll();
    WriteSlowly("xy");
    Commit(source, "g", 2);
  });
  AcceptLoss();
  EXPECT_THAT(Progress().problem(), HasSubstr("lost or replaced the offsets 1 to 1"));
  EXPECT_EQ(Copied() + Offsets(), "0a 1b");
  EXPECT_THAT(target.At(1).warnings(), testing::Contains(HasSubstr("t-0 has stopped")));
}

TEST_F(FollowingTest, CopiesTheHolesOfACompactedTopic) {
  Compact("86400000");
  Write("abc");
  WriteSlowly("bbbz");
  Follow();
  Restart(source);
  WriteSlowly("yx");
  Run(20s);
  EXPECT_EQ(Copied() + Progress().problem(), "0a 2c 5b 6z 7y 8x");
}

// Redpanda's 16295.
TEST_F(FollowingTest, StopsAtAHoleThatHidesAnAbortMarker) {
  Compact("1000");
  Write("a", 7);
  Follow();
  WhilePaused([&] { LoseAbortMarkerAtSource(7); });
  AcceptLoss();
  EXPECT_THAT(Progress().problem(), HasSubstr("A transaction stays open here"));
  EXPECT_EQ(Copied(), "");
  EXPECT_EQ(Rewind("t", Describe()->revision()), absl::OkStatus());
  Run(20s);
  EXPECT_EQ(Copied() + Progress().problem(), "5b 6z");
}

TEST_F(FollowingTest, NoticesAnAbortedRecordThatALaterMarkerCommits) {
  Compact("1000");
  Write("a", 7);
  Follow();
  WhilePaused([&] {
    LoseAbortMarkerAtSource(7);
    Write("c", 7);
    End(7, /*commits=*/true);
  });
  EXPECT_THAT(Progress().problem(), HasSubstr("The keys differ"));
  EXPECT_EQ(Copied(), "0a 5b 6z 7c");
  EXPECT_EQ(Rewind("t", Describe()->revision()), absl::OkStatus());
  Run(20s);
  EXPECT_EQ(Copied() + Progress().problem(), "5b 6z 7c");
}

TEST_F(FollowingTest, AnAbortMarkerBesideAHoleSettlesTheDoubt) {
  Compact("1000");
  Write("a", 7);
  Follow();
  WhilePaused([&] {
    End(7, /*commits=*/false);
    WriteSlowly("bbbbz");
  });
  EXPECT_EQ(Copied() + Progress().problem(), "5b 6z");
}

// As Kafka 3.0 and older does, whatever its delete.retention.ms.
TEST_F(FollowingTest, AFirstCopyNoticesATombstoneThatWentEarly) {
  LoseTombstoneDuringFirstCopy();
  EXPECT_THAT(Progress().problem(), HasSubstr("The keys differ"));
  Fence();
  Resume(0);
  EXPECT_THAT(TryPromotion(), HasSubstr("The keys differ"));
  EXPECT_EQ(Rewind("t", Describe()->revision()), absl::OkStatus());
  Run(20s);
  EXPECT_EQ(TryPromotion(), "");
  EXPECT_EQ(Copied(), "6b 7z");
  EXPECT_TRUE(target.ReadAside("t").contains(0));
}

TEST_F(FollowingTest, APersonCanKeepKeysThatDiffer) {
  LoseTombstoneDuringFirstCopy();
  AcceptLoss();
  Write("y");
  Fence();
  EXPECT_EQ(Progress().problem() + TryPromotion(), "");
  EXPECT_EQ(Copied(), "0a 6b 7z 8y");
  EXPECT_THAT(notes_, HasSubstr("or records that it has aborted: 't'"));
}

TEST_F(FollowingTest, KeysThatDifferLeaveTheWayBackOpen) {
  LoseTombstoneDuringFirstCopy();
  ASSERT_THAT(Progress().problem(), HasSubstr("The keys differ"));
  ASSERT_EQ(Force(), "");
  EXPECT_THAT(metadata::DescribeDescent(*target.image()->FindTopic("t"))
                  .at(Cat(metadata::kDescentName, ".0")),
              testing::ContainsRegex("^[0-9]+ 8 "))
      << "an adopting source keeps its log";
  ASSERT_TRUE(Append(target, Batch("n")).ok());
  v1::ReturnMirrorRequest request;
  request.set_source(kMirrorName);
  v1::ReturnMirrorResponse response;
  for (int calls = 0; calls < 50 && !response.finished(); ++calls)
    response = target.Call(&broker::MirrorApi::ReturnMirror, request).value();
  EXPECT_EQ(absl::StrJoin(response.obstacles(), " "), "");
  EXPECT_TRUE(source.Read("t").value().visible.contains(8));
}

TEST_F(FollowingTest, APersonCanGiveUpAComparison) {
  FollowIntoHarmlessDoubt();
  const v1::DescribeMirrorsResponse shown = Describe("t").value();
  EXPECT_TRUE(shown.mirrors(0).topics(0).partitions(0).can_skip());
  EXPECT_FALSE(shown.mirrors(0).topics(0).partitions(1).can_skip());

  // No consent covers a doubt that it wasn't given for.
  metadata::TopicState topic = *target.image()->FindTopic("t");
  const auto resumed = [&](int64_t revision) {
    return broker::mirror::PlanResumption(topic, {.to_losses = revision}, {}).partitions;
  };
  EXPECT_EQ(resumed(topic.partitions[0].feed->revision - 1), 0u);
  metadata::FeedState other = *topic.partitions[1].feed;
  other.stop = {metadata::FeedStop::kOvertaken, Offset(0), Offset(1)};
  decltype(topic.partitions)::Editor(&topic.partitions).Mutable(1).feed = other;
  EXPECT_EQ(resumed(shown.revision()), 1u) << "only the partition that has stopped";

  Resume(shown.revision());
  EXPECT_EQ(Progress().problem() + TryPromotion(), "");
  EXPECT_THAT(notes_, HasSubstr("or records that it has aborted: 't'"));
}

TEST_F(FollowingTest, AnAcceptedDoubtStillFindsALostMarker) {
  Compact("1000");
  Write("a", 7);
  Follow();
  v1::UpdateMirrorRequest pause;
  pause.set_paused(true);
  Update(pause);
  LoseAbortMarkerAtSource(7);
  pause.set_source(kMirrorName);
  pause.set_paused(false);
  ASSERT_TRUE(target.Call(&broker::MirrorApi::UpdateMirror, pause).ok());
  ASSERT_TRUE(world.RunUntil([this] { return IsInDoubt(); }, 20s));
  Resume(target.image()->revision().value());
  EXPECT_GT(target.image()->FindTopic("t")->partitions[0].feed->copied.trusted_before, Offset(0));
  EXPECT_THAT(Progress().problem(), HasSubstr("A transaction stays open here"));
}

TEST_F(FollowingTest, AHarmlessDoubtEndsByItselfAndAPromotionWaitsForThat) {
  FollowIntoHarmlessDoubt();
  EXPECT_EQ(Copied(), "0a 1b 2c 5x 6z");
  EXPECT_THAT(Progress().problem(), HasSubstr("compares the keys"));
  EXPECT_THAT(TryPromotion(), HasSubstr("The keys of t-0 aren't compared yet"));
  Restart(target);
  Run(60s);
  EXPECT_EQ(Progress().problem() + TryPromotion(), "");
}

TEST_F(FollowingTest, ALogThatHasLostRecordsIsNoLongerKnownToBeComplete) {
  Compact("20000");
  Write("a");
  Follow();
  SimBroker::DiskCopy old = target.At(1).CopyDisks();
  WriteSlowly("bbbbbz");
  Run();
  old.metadata = target.At(1).CopyDisks().metadata;
  target.KillAll();
  target.At(1).PutBack(old);
  target.StartAll();
  EXPECT_TRUE(world.RunUntil([this] { return IsInDoubt(); }, 12s));
  Run();
  EXPECT_EQ(Copied() + Progress().problem(), "0a 5b 6z");
}

// The states that version 0.4.0 has stored, which noted no doubts.
class StoredFeedTest : public FollowingTest {
 protected:
  void StoreUntracked(metadata::StopState stop) {
    const metadata::TopicRef topic = target.image()->FindTopic("t");
    metadata::FeedState state = *topic->partitions[0].feed;
    state.doubt = metadata::DoubtState();
    state.copied.trusted_before = Offset(0);
    state.stop = stop;
    metadata::UpdateFeedsCommand command;
    command.changes.push_back({{topic->id, PartitionIndex(0)}, std::nullopt, state});
    Change(target, command);
  }
};

TEST_F(StoredFeedTest, WhatWasCopiedWithoutDoubtsIsCompared) {
  LoseTombstoneDuringFirstCopy();
  AcceptLoss();
  ASSERT_EQ(Copied() + Progress().problem(), "0a 6b 7z");
  StoreUntracked(metadata::StopState());
  Run(20s);
  EXPECT_THAT(Progress().problem(), HasSubstr("The keys differ"));
}

TEST_F(StoredFeedTest, AStopAtADoubtfulHoleEndsWithAComparison) {
  Compact("1000");
  Write("a");
  Follow();
  WhilePaused([&] {
    WriteSlowly("bbbz");
    StoreUntracked({metadata::FeedStop::kInDoubt, Offset(1), Offset(5)});
  });
  EXPECT_EQ(Copied(), "0a");
  EXPECT_THAT(Progress().problem(), HasSubstr("compare the keys, run 'catamaran mirror resume"));
  Resume(0);
  EXPECT_EQ(Copied() + Progress().problem(), "0a 3b 4z");
}

// ---- the connection ----

TEST_F(FollowingTest, SaysWhatIsWrongWithTheFileAndContinuesWhenItIsFixed) {
  Follow();
  const auto right = edit_file;
  edit_file = [](broker::mirror::Source* file) {
    file->hosts = {};
    return absl::OkStatus();
  };
  Restart(target);
  WriteSlowly("a");
  EXPECT_THAT(Progress().problem(), HasSubstr("allowed_hosts"));
  edit_file = [](auto*) { return absl::NotFoundError("old.toml is missing"); };
  Run();
  EXPECT_THAT(Problems(), HasSubstr("old.toml is missing"));
  edit_file = right;
  Run();
  EXPECT_EQ(Copied() + Problems() + Progress().problem(), "0a");
}

TEST_F(FollowingTest, TakesNothingFromAnotherCluster) {
  Follow();
  source.KillAll();
  source.At(1).PutBack({.metadata = std::make_unique<raft::SimStoreDisk>(5)});
  source.StartAll();
  Change(source, metadata::CreateTopicCommand{.name = "foreign"});
  Run(30s);
  EXPECT_THAT(Problems(), HasSubstr("This is the cluster"));
  EXPECT_EQ(target.image()->FindTopic("foreign"), nullptr);
}

}  // namespace
}  // namespace catamaran::sim

// Readers that are members of a group, against a fake cluster and a model coordinator.
#include "client/core/group_consumer_core.h"

#include <memory>
#include <set>

#include "absl/strings/str_cat.h"
#include "client/core/options.h"
#include "gtest/gtest.h"
#include "tests/client/core/fake_cluster.h"
#include "tests/client/member/model_coordinator.h"

namespace catamaran::client::core {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Event = GroupConsumerCore::Event;

class GroupConsumerCoreTest : public testing::Test {
 protected:
  GroupConsumerCoreTest() : cluster(&loop, 1, 2) {
    cluster.CreateTopic("t", 2);
    coordinator = std::make_unique<ModelCoordinator>(
        std::vector<GroupPartition>{PartitionOf(0), PartitionOf(1)});
  }
  GroupPartition PartitionOf(int partition) const {
    return {{"t", PartitionIndex(partition)}, cluster.IdOf("t")};
  }
  void Store(int partition, int count) {
    FakePartition& log = cluster.Partition("t", partition);
    BatchBuilderOptions options;
    options.base_offset = log.end;
    BatchBuilder builder(options);
    for (int i = 0; i < count; ++i) {
      builder.Add(TimestampMs(1), std::nullopt, absl::StrCat(partition, ":", log.end.value() + i),
                  {});
    }
    log.log.push_back({log.end, *builder.Build()});
    log.end += count;
  }

  // One process with one thread that polls now and then.
  struct Reader {
    GroupConsumerCoreTest* test;
    std::string name;
    GroupConsumerCore core;
    std::vector<std::string> values;
    std::vector<Event> events;
    std::vector<CommitOutcome> committed;
    std::vector<ReadGap> gaps = {};

    void Pump() {
      const MonotonicTime now = test->loop.now();
      GroupConsumerCore::Output out = core.Advance(now);
      core.CheckInvariants();
      for (CommitOutcome& outcome : out.committed) committed.push_back(std::move(outcome));
      for (const SendHeartbeat& send : out.heartbeats) {
        if (Hangs(send.coordinator)) continue;
        test->coordinator->Heartbeat(name, send, now, [this, r = send.request](auto answer) {
          test->loop.After(milliseconds(1), [this, r, answer] {
            core.OnHeartbeat(r, answer, test->loop.now());
            Pump();
          });
        });
      }
      for (const SendCommit& send : out.commits) {
        if (Hangs(send.coordinator)) continue;
        Later([this, r = send.request, answer = test->coordinator->Commit(name, send)] {
          core.OnCommit(r, answer, test->loop.now());
        });
      }
      for (const SendFetchPositions& send : out.fetch_positions) {
        Later([this, r = send.request, answer = test->coordinator->Fetch(send)] {
          core.OnPositions(r, answer, test->loop.now());
        });
      }
      SendReads(out.reading);
    }
    bool Hangs(BrokerId broker) const {
      return test->cluster.hangs(core.reading().AddressOf(broker));
    }
    void Later(std::function<void()> run) {
      test->loop.After(milliseconds(1), [this, run = std::move(run)] {
        run();
        Pump();
      });
    }
    void SendReads(const ConsumerCore::Output& out) {
      for (const SendMetadata& send : out.metadata) {
        test->cluster.Send(send, [this, c = send.correlation](auto answer) {
          core.reading().OnMetadata(c, std::move(answer), test->loop.now());
          Pump();
        });
      }
      for (const SendListOffsets& send : out.list_offsets) {
        test->cluster.Send(send, [this, c = send.correlation](auto answer) {
          core.reading().OnListOffsets(c, std::move(answer), test->loop.now());
          Pump();
        });
      }
      for (const SendFetch& send : out.fetches) {
        test->cluster.Send(send, [this, c = send.correlation](auto answer) {
          core.reading().OnFetch(c, std::move(answer), test->loop.now());
          Pump();
        });
      }
    }
    absl::Status Poll(size_t records_max = 1000) {
      const MonotonicTime now = test->loop.now();
      core.BeginPoll(now);
      for (Event event = core.NextEvent(); !event.partitions.empty(); event = core.NextEvent()) {
        events.push_back(event);
        core.EndEvent(event, now);
      }
      std::vector<ConsumedRecord> records;
      PolledBatches batches;
      const absl::Status status = core.Poll(now, records_max, &records, &batches);
      for (const ConsumedRecord& record : records) values.emplace_back(*record.value);
      gaps.insert(gaps.end(), batches.gaps.begin(), batches.gaps.end());
      core.EndPoll(now);
      Pump();
      return status;
    }
  };

  Reader* Start(const std::string& name, GroupConsumerOptions options = {}) {
    options.group = "g";
    options.subscription.topics = {"t"};
    ClientOptions client;
    client.bootstrap = {"b0:1", "b1:1"};
    readers.push_back(std::unique_ptr<Reader>(
        new Reader{this,
                   name,
                   GroupConsumerCore(MakeGroupConsumerCoreOptions(client, options),
                                     Random(readers.size() + 1)),
                   {},
                   {},
                   {}}));
    readers.back()->core.Subscribe(options.subscription, loop.now());
    readers.back()->Pump();
    return readers.back().get();
  }
  // Time passes; who is in `polling` polls ten times a second.
  void Run(Duration time, const std::set<Reader*>& polling) {
    const MonotonicTime end = loop.now() + time;
    while (loop.now() < end) {
      const MonotonicTime next = loop.now() + milliseconds(100);
      loop.At(next, [] {});
      while (loop.Step(next)) {
      }
      coordinator->Tick(loop.now());
      for (const auto& reader : readers) {
        if (polling.contains(reader.get())) {
          EXPECT_TRUE(reader->Poll().ok());
        } else {
          reader->Pump();
        }
      }
    }
  }
  int64_t StoredAt(int partition) {
    auto it = coordinator->stored().find(PartitionOf(partition));
    return it == coordinator->stored().end() ? -1 : it->second.offset.value();
  }

  VirtualLoop loop;
  FakeCluster cluster;
  std::unique_ptr<ModelCoordinator> coordinator;
  std::vector<std::unique_ptr<Reader>> readers;
};

TEST_F(GroupConsumerCoreTest, ReadsEverythingAndStoresItWhenTheNextPollBegins) {
  Store(0, 3);
  Store(1, 2);
  Reader* reader = Start("a");
  Run(seconds(1), {});
  EXPECT_TRUE(reader->Poll().ok());
  EXPECT_TRUE(reader->Poll().ok());
  EXPECT_EQ(reader->values.size(), 5u);
  Run(seconds(10), {reader});
  EXPECT_EQ(reader->values.size(), 5u);
  EXPECT_EQ(StoredAt(0), 3);
  EXPECT_EQ(StoredAt(1), 2);
  EXPECT_EQ(reader->core.Committed({"t", PartitionIndex(0)}).value()->offset, Offset(3));
}

TEST_F(GroupConsumerCoreTest, WhatTheUserHoldsIsNotStoredAndNotGivenUp) {
  Reader* busy = Start("a");
  Run(seconds(1), {busy});
  Store(0, 3);
  Store(1, 3);
  Run(seconds(1), {});
  ASSERT_TRUE(busy->Poll(100).ok());
  ASSERT_EQ(busy->values.size(), 6u);
  Reader* other = Start("b");
  Run(seconds(20), {other});
  EXPECT_TRUE(other->values.empty()) << "the records are being handled";
  EXPECT_EQ(StoredAt(1), 0);
  EXPECT_TRUE(busy->Poll().ok());
  Run(seconds(2), {busy, other});
  EXPECT_EQ(StoredAt(1), 3);
  EXPECT_TRUE(other->values.empty()) << "it goes on behind them";
  Store(1, 1);
  Run(seconds(2), {busy, other});
  EXPECT_EQ(other->values, std::vector<std::string>{"1:3"});
}

TEST_F(GroupConsumerCoreTest, ListenersHearOfPartitionsInOrder) {
  GroupConsumerOptions options;
  options.on_assigned = [](const auto&) {};
  Reader* first = Start("a", options);
  Run(seconds(1), {first});
  Reader* second = Start("b", options);
  Run(seconds(2), {first, second});
  ASSERT_EQ(first->events.size(), 2u);
  EXPECT_EQ(first->events[0].kind, Event::Kind::kAssigned);
  EXPECT_EQ(first->events[0].partitions.size(), 2u);
  EXPECT_EQ(first->events[1].kind, Event::Kind::kRevoked);
  ASSERT_EQ(second->events.size(), 1u);
  EXPECT_EQ(second->events[0].partitions, first->events[1].partitions);
  coordinator->Fence("a");
  Run(seconds(1), {first, second});
  ASSERT_EQ(first->events.size(), 4u);
  EXPECT_EQ(first->events[2].kind, Event::Kind::kLost);
  EXPECT_EQ(first->events[3].kind, Event::Kind::kAssigned);
}

TEST_F(GroupConsumerCoreTest, WhatIsTakenAwayWhileTheUserHearsOfItIsToldToo) {
  GroupConsumerOptions options;
  options.on_assigned = [](const auto&) {};
  Reader* reader = Start("a", options);
  Run(seconds(1), {});
  const Event assigned = reader->core.NextEvent();
  ASSERT_EQ(assigned.partitions.size(), 2u);
  coordinator->Fence("a");
  Run(seconds(1), {});
  reader->core.EndEvent(assigned, loop.now());
  const Event next = reader->core.NextEvent();
  EXPECT_EQ(next.kind, Event::Kind::kLost);
  EXPECT_EQ(next.partitions, assigned.partitions);
}

TEST_F(GroupConsumerCoreTest, AManualCommitStoresWhatWasPolledAndNothingElseDoes) {
  GroupConsumerOptions options;
  options.commit_interval = Duration(0);
  Store(0, 4);
  Reader* reader = Start("a", options);
  Run(seconds(5), {reader});
  EXPECT_EQ(reader->values.size(), 4u);
  EXPECT_EQ(StoredAt(0), -1);
  const CommitId id = reader->core.Commit(loop.now());
  Run(seconds(1), {});
  EXPECT_EQ(StoredAt(0), 4);
  ASSERT_EQ(reader->committed.size(), 1u);
  EXPECT_EQ(reader->committed[0].id, id);
}

TEST_F(GroupConsumerCoreTest, WhoDoesNotPollGivesItsPlaceToOthersUntilItDoes) {
  GroupConsumerOptions options;
  options.poll_interval_max = seconds(10);
  Reader* stuck = Start("a", options);
  Run(seconds(1), {stuck});
  Store(0, 2);
  Run(seconds(1), {});
  ASSERT_TRUE(stuck->Poll().ok());
  ASSERT_EQ(stuck->values.size(), 2u);
  Reader* other = Start("b", options);
  Run(seconds(15), {other});
  EXPECT_EQ(other->values.size(), 2u) << "nobody knows whether they were handled";
  EXPECT_EQ(coordinator->member_count(), 1u);
  Run(seconds(2), {stuck, other});
  EXPECT_EQ(coordinator->member_count(), 2u);
}

TEST_F(GroupConsumerCoreTest, PolledRecordsAreInHandsUntilTheirPartitionIsLost) {
  GroupConsumerOptions options;
  options.poll_interval_max = seconds(10);
  Reader* stuck = Start("a", options);
  Run(seconds(1), {stuck});
  Store(0, 2);
  Run(seconds(1), {});
  ASSERT_TRUE(stuck->Poll().ok());
  EXPECT_EQ(stuck->core.InHands(PartitionOf(0).name), cluster.IdOf("t"));
  EXPECT_EQ(stuck->core.InHands(PartitionOf(1).name), std::nullopt);
  Run(seconds(15), {});
  stuck->core.Subscribe({.topics = {"t"}}, loop.now());
  Run(seconds(2), {});
  ASSERT_EQ(stuck->core.member().Reading().size(), 2u);
  EXPECT_EQ(stuck->core.InHands(PartitionOf(0).name), std::nullopt) << "others had it meanwhile";
}

TEST_F(GroupConsumerCoreTest, WithoutALimitItKeepsItsPlace) {
  GroupConsumerOptions options;
  options.poll_interval_max = kForever;
  Reader* slow = Start("a", options);
  Run(seconds(1), {slow});
  Run(std::chrono::minutes(6), {});
  EXPECT_EQ(coordinator->member_count(), 1u);
}

TEST_F(GroupConsumerCoreTest, ClosingStoresOnlyWhatEarlierPollsReturnedAndLeavesAtOnce) {
  Store(0, 4);
  GroupConsumerOptions options;
  options.on_revoked = [](const auto&) {};
  Reader* reader = Start("a", options);
  Run(seconds(1), {});
  ASSERT_TRUE(reader->Poll(1).ok());
  ASSERT_TRUE(reader->Poll(1).ok());
  reader->core.Leave(/*tells=*/true, loop.now(), loop.now() + seconds(5));
  reader->Pump();
  const Event revoked = reader->core.NextEvent();
  ASSERT_EQ(revoked.partitions.size(), 2u);
  reader->core.Commit(loop.now());  // as a listener does
  reader->core.EndEvent(revoked, loop.now());
  Run(milliseconds(300), {});
  EXPECT_TRUE(reader->core.is_out());
  EXPECT_EQ(StoredAt(0), 1);
  EXPECT_EQ(coordinator->member_count(), 0u);
}

TEST_F(GroupConsumerCoreTest, DroppingItStoresOnlyWhatEarlierPollsReturned) {
  Store(0, 4);
  Reader* reader = Start("a");
  Run(seconds(1), {});
  ASSERT_TRUE(reader->Poll(1).ok());
  ASSERT_TRUE(reader->Poll(1).ok());
  ASSERT_EQ(reader->values.size(), 2u);
  reader->core.Leave(/*tells=*/false, loop.now(), loop.now() + seconds(5));
  reader->Pump();
  Run(milliseconds(200), {});
  EXPECT_TRUE(reader->core.is_out());
  EXPECT_EQ(StoredAt(0), 1);
}

// Its policy says where a new group begins, not where an old one goes on.
TEST_F(GroupConsumerCoreTest, WhatWasDeletedAtItsPositionIsToldAndNothingElseSkipped) {
  Store(0, 2);
  Store(0, 3);
  coordinator->Store(PartitionOf(0), {Offset(1), kNoLeaderEpoch, ""});
  cluster.Partition("t", 0).log_start = Offset(2);
  const ReadGap gap{{"t", PartitionIndex(0)}, ReadGap::Cause::kDeleted, Offset(1), Offset(2), 1};
  const std::vector<std::string> rest = {"0:2", "0:3", "0:4"};
  GroupConsumerOptions options;
  options.offset_reset = OffsetReset::kLatest;
  options.on_gap = [](const ReadGap&) {};
  Reader* dropped = Start("a", options);
  Run(seconds(1), {});
  EXPECT_EQ(dropped->values.size(), 0u);
  ASSERT_TRUE(dropped->Poll().ok());
  EXPECT_EQ(dropped->gaps, std::vector{gap});
  EXPECT_EQ(dropped->values, rest);
  dropped->core.Leave(/*tells=*/false, loop.now(), loop.now() + seconds(5));
  Run(milliseconds(200), {});
  EXPECT_EQ(StoredAt(0), 1) << "nobody knows whether the user has heard of the gap";

  Reader* next = Start("b", options);
  Run(seconds(10), {next});
  EXPECT_EQ(next->gaps, std::vector{gap});
  EXPECT_EQ(next->values, rest);
  EXPECT_EQ(StoredAt(0), 5);
}

TEST_F(GroupConsumerCoreTest, TopicsThatAreNotThereAreNamed) {
  GroupConsumerOptions options;
  Reader* reader = Start("a", options);
  Run(seconds(3), {reader});
  EXPECT_TRUE(reader->core.missing_topics().empty());
  reader->core.Subscribe({.topics = {"t", "tpyo"}}, loop.now());
  Run(seconds(3), {reader});
  EXPECT_EQ(reader->core.missing_topics(), std::vector<std::string>{"tpyo"});
}

TEST_F(GroupConsumerCoreTest, WithoutAPositionItMayAskWhereToBegin) {
  GroupConsumerOptions options;
  options.offset_reset = OffsetReset::kError;
  Store(0, 4);
  coordinator->Store(PartitionOf(1), {Offset(0), LeaderEpoch(0), ""});
  Reader* reader = Start("a", options);
  Run(seconds(1), {});
  EXPECT_EQ(ReasonOf(reader->Poll()), Reason::kOffsetOutOfRange);
  Run(seconds(1), {reader});
  EXPECT_TRUE(reader->values.empty());
  ASSERT_TRUE(
      reader->core.Seek({"t", PartitionIndex(0)}, StartPosition::At(Offset(3)), loop.now()).ok());
  Run(seconds(1), {reader});
  EXPECT_EQ(reader->values, std::vector<std::string>{"0:3"});
}

TEST_F(GroupConsumerCoreTest, ACommitLeavesACoordinatorThatHangsOnceItIsFenced) {
  Store(0, 3);
  GroupConsumerOptions options;
  options.commit_interval = Duration(0);
  Reader* reader = Start("a", options);
  Run(seconds(2), {reader});
  ASSERT_EQ(reader->values.size(), 3u);
  cluster.Hang(1);  // the model's coordinator
  reader->core.Commit(loop.now());
  Run(seconds(1), {reader});
  EXPECT_EQ(StoredAt(0), -1);
  cluster.Fence(1);
  Run(seconds(5), {reader});
  EXPECT_EQ(StoredAt(0), 3);
}

}  // namespace
}  // namespace catamaran::client::core

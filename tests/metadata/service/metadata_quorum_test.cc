// Three and more members of a metadata quorum in the simulated world: commands at any of them,
// leaders that die, members that lag.
#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "gtest/gtest.h"
#include "metadata/service/call_codec.h"
#include "tests/metadata/metadata_fixture.h"
#include "tests/metadata/service/quorum_fixture.h"

namespace catamaran::metadata {
namespace {

TEST_F(Quorum, AnyMemberTakesCommandsAndShowsThem) {
  Make(3, 1, /*learners=*/2);
  StartAll();
  int64_t epoch = 0;
  for (auto& node : nodes_) {
    auto answer = Register(*node);
    ASSERT_TRUE(answer.ok()) << answer.status();
    EXPECT_GT(std::get<BrokerAnswer>(*answer).epoch, epoch);
    epoch = std::get<BrokerAnswer>(*answer).epoch;
  }
  EXPECT_EQ(nodes_[0]->service->image()->controller(), Leader()->member.id.node);
  for (auto& node : nodes_) {
    const std::string name = "of-" + node->member.host;
    auto answer = Run(*node, CreateTopic(name, 3));
    ASSERT_TRUE(answer.ok()) << answer.status();
    EXPECT_EQ(TopicOf(answer)->partitions.size(), 3u);
    EXPECT_NE(node->service->image()->FindTopic(name), nullptr) << "who asked sees it at once";
    EXPECT_EQ(ReasonIn(Run(*node, CreateTopic(name))), Reason::kTopicExists);
    auto only_checked = Run(*node, CreateTopic(name + "-no"), {.validate_only = true});
    EXPECT_EQ(TopicOf(only_checked)->name, name + "-no");
    EXPECT_EQ(node->service->image()->FindTopic(name + "-no"), nullptr);
  }
  // Blocks of producer ids never overlap, whoever asks.
  std::set<int64_t> firsts;
  for (auto& node : nodes_) {
    auto block = Run(*node, AllocateProducerIdsCommand{node->member.id.node});
    ASSERT_TRUE(block.ok()) << block.status();
    EXPECT_TRUE(firsts.insert(std::get<ProducerIdBlock>(*block).first.value()).second);
  }
  EXPECT_TRUE(Await([this] { return Agree(); }));
}

// The network may hold a call back while its sender gets another leader's answer.
TEST_F(Quorum, ACallToAnEarlierLeadershipOfANodeIsntHeeded) {
  Make(3);
  StartAll();
  ASSERT_TRUE(Register(*nodes_[0]).ok());
  Node& leader = *Leader();
  Node& caller = Follower();
  const raft::Term term = leader.service->leadership().term;
  const auto call = [&](uint64_t id, const std::string& topic, raft::Term of) {
    caller.service->node()->Send(leader.member.id, EncodeCall(id, CreateTopic(topic), {}, of));
  };
  call(1, "old", raft::Term(term.value() - 1));
  call(2, "new", term);
  const auto has = [&](const char* topic) {
    return leader.service->image()->FindTopic(topic) != nullptr;
  };
  ASSERT_TRUE(Await([&] { return has("new"); }));  // messages stay in order
  EXPECT_FALSE(has("old"));
}

TEST_F(Quorum, WithoutAMajorityNothingIsDoneAndNothingIsSaidToBe) {
  Make(3);
  StartAll();
  ASSERT_TRUE(Register(*nodes_[0]).ok());
  Node* leader = Leader();
  for (auto& node : nodes_) {
    if (node.get() != leader) Kill(*node);
  }
  // It may have been proposed: nobody can say that it won't be committed.
  EXPECT_EQ(ReasonIn(Run(*leader, CreateTopic("a"))), Reason::kOutcomeUnknown);
  EXPECT_FALSE(leader->service->leadership().leads) << "it steps down";
  EXPECT_EQ(ReasonIn(Run(*leader, CreateTopic("b"))), Reason::kLeaderUnknown);
  EXPECT_EQ(leader->service->pending_commands(), 0u);
  for (auto& node : nodes_) {
    if (node->service == nullptr) Start(*node);
  }
  ASSERT_TRUE(Await([this] { return Leader() != nullptr; }));
  EXPECT_TRUE(Run(*leader, CreateTopic("b")).ok());
  EXPECT_TRUE(Await([this] { return Agree(); }));
}

// The leader's own time limit is 15 s. The member that called waits for longer.
TEST_F(Quorum, AMemberGetsTheOutcomeOfASlowChange) {
  Make(3);
  StartAll();
  ASSERT_TRUE(Register(*nodes_[0]).ok());
  const Node* leader = Leader();
  const auto set_full = [&](bool full) {
    for (auto& node : nodes_) {
      if (node.get() != leader) node->member.disk.SetFull(full);
    }
  };
  set_full(true);
  std::optional<absl::StatusOr<Answer>> answer;
  Submit(Follower(), CreateTopic("a"), [&](absl::StatusOr<Answer> of) { answer = std::move(of); },
         {.timeout = std::chrono::seconds(60)});
  world_->RunFor(std::chrono::seconds(20));
  EXPECT_EQ(Leader(), leader);
  set_full(false);
  ASSERT_TRUE(Await([&] { return answer.has_value(); }));
  EXPECT_TRUE(answer->ok()) << answer->status();
}

TEST_F(Quorum, CommandsOutliveTheirLeader) {
  Make(3);
  StartAll();
  ASSERT_TRUE(Register(*nodes_[0]).ok());
  // Given to a follower and under way to the leader when that dies: done once, by the next one.
  Node& asked = Follower();
  int answers = 0;
  for (int i = 0; i < 20; ++i) {
    Submit(asked, CreateTopic("t" + std::to_string(i)), [&](const absl::StatusOr<Answer>& answer) {
      EXPECT_TRUE(answer.ok()) << answer.status();
      ++answers;
    });
  }
  world_->RunFor(std::chrono::milliseconds(3));
  Kill(*Leader());
  ASSERT_TRUE(Await([&] { return answers == 20; }));
  EXPECT_EQ(asked.service->image()->topics().size(), 20u);
}

TEST_F(Quorum, NoSlowDiskIsMarkedWhileABrokerMightBeDead) {
  Make(3);
  StartAll();
  for (auto& node : nodes_) ASSERT_TRUE(Register(*node).ok());
  Node& leader = *Leader();
  Node& slow = Follower();
  Node& silent = **std::find_if(nodes_.begin(), nodes_.end(), [&](const auto& node) {
    return node.get() != &leader && node.get() != &slow;
  });
  world_->RunFor(std::chrono::seconds(1));
  silent.serving = false;
  world_->RunFor(std::chrono::seconds(1));
  slow.disk = {DiskPace::kSlow, std::chrono::seconds(5)};
  const auto broker = [&leader](Node& node) {
    return leader.service->image()->brokers().at(node.member.id.node);
  };
  ASSERT_TRUE(Await([&] { return broker(slow).slow_disk; }));
  EXPECT_TRUE(broker(silent).fenced);
}

TEST_F(Quorum, AKilledBrokerIsFencedWithoutWaitingForATick) {
  Make(3);
  StartAll();
  for (auto& node : nodes_) ASSERT_TRUE(Register(*node).ok());
  const SessionConfig sessions;
  constexpr int kPhases = 8;
  for (const bool is_controller : {false, true}) {
    Duration late{0};
    for (int phase = 0; phase < kPhases; ++phase) {
      const Duration since_tick = world_->Now().since_start % sessions.interval();
      world_->RunFor(sessions.timeout - since_tick + sessions.interval() * phase / kPhases);
      Node& victim = is_controller ? *Leader() : Follower();
      Kill(victim);
      ASSERT_TRUE(Await([this] { return Leader() != nullptr; }));
      const MonotonicTime due = world_->Now() + sessions.confirm();
      Node& controller = *Leader();
      ASSERT_TRUE(Await(
          [&] { return controller.service->image()->brokers().at(victim.member.id.node).fenced; }));
      EXPECT_GE(world_->Now(), due);
      late += world_->Now() - due;
      Start(victim);
      ASSERT_TRUE(Await([&] { return victim.caught_up; }));
      ASSERT_TRUE(Register(victim).ok());
    }
    // The next tick is half an interval away on average.
    EXPECT_LT((late / kPhases).count(), Duration(sessions.interval() / 3).count()) << is_controller;
  }
}

TEST_F(Quorum, WhoRunsKeepsItsNodeId) {
  Make(3);
  StartAll();
  for (auto& node : nodes_) ASSERT_TRUE(Register(*node).ok());
  Node& victim = Follower();
  RegisterBrokerCommand other = OnAnotherDirectory(victim);
  EXPECT_EQ(ReasonIn(Run(*Leader(), other)), Reason::kDirectoryMismatch);
  RegisterBrokerCommand of_leader = other;
  of_leader.broker = Leader()->member.id.node;
  EXPECT_EQ(ReasonIn(Run(victim, of_leader)), Reason::kDirectoryMismatch);
  // Dead for a while: a restart, not a lost disk.
  Kill(victim);
  world_->RunFor(std::chrono::seconds(5));
  EXPECT_EQ(ReasonIn(Run(*Leader(), other)), Reason::kDirectoryMismatch);
  world_->RunFor(std::chrono::seconds(30));
  EXPECT_TRUE(Run(*Leader(), other).ok());
}

// Its directory was an older copy: the broker joins again at once, but displaces nobody who runs.
TEST_F(Quorum, WhoHasGivenItsDirectoryUpNeedsNoLongSilence) {
  Make(3);
  StartAll();
  for (auto& node : nodes_) ASSERT_TRUE(Register(*node).ok());
  Node& victim = Follower();
  RegisterBrokerCommand other = OnAnotherDirectory(victim);
  other.former = victim.member.id.directory;
  EXPECT_EQ(ReasonIn(Run(*Leader(), other)), Reason::kDirectoryMismatch) << "it runs";
  Kill(victim);
  int waited = 0;
  for (; waited < 20 && !Run(*Leader(), other).ok(); ++waited) {
    world_->RunFor(std::chrono::seconds(1));
  }
  EXPECT_LT(waited, 20);
}

TEST_F(Quorum, TheOnlyCopyIsGivenUpWhenSomebodySaysSo) {
  Make(3);
  StartAll();
  for (auto& node : nodes_) ASSERT_TRUE(Register(*node).ok());
  Node& victim = Follower();
  CreateTopicCommand topic = CreateTopic("precious", 0);
  topic.assignments = {{victim.member.id.node}};
  ASSERT_TRUE(Run(*Leader(), topic).ok());
  Kill(victim);
  world_->RunFor(std::chrono::seconds(60));
  RegisterBrokerCommand other = OnAnotherDirectory(victim);
  const absl::StatusOr<Answer> refused = Run(*Leader(), other);
  EXPECT_EQ(ReasonIn(refused), Reason::kDirectoryMismatch);
  EXPECT_NE(std::string(refused.status().message()).find("only copy of precious-0."),
            std::string::npos)
      << refused.status();
  other.accepts_loss = true;
  EXPECT_TRUE(Run(*Leader(), other).ok());
}

// Its hash is its own business: it isn't handed on to the next one.
TEST_F(Quorum, ALeaderThatIsDeposedWhileItPublishesItsHashGoesOn) {
  state_hash_records_ = 1;
  Make(3);
  StartAll();
  for (auto& node : nodes_) ASSERT_TRUE(Register(*node).ok());
  Node& old = *Leader();
  for (const auto& other : nodes_) {
    if (other.get() == &old) continue;
    network_->Cut(old.member.host, other->member.host);
    network_->Cut(other->member.host, old.member.host);
  }
  ASSERT_TRUE(Await([&] { return Leader() != nullptr && Leader() != &old; }));
  network_->HealAll();
  ASSERT_TRUE(Await([&] {
    return old.service->leadership().leader == Leader()->member.id && !IsFenced(old) && Agree();
  }));
}

TEST_F(Quorum, AStoppingLeaderHandsOver) {
  Make(3);
  StartAll();
  Node& old = *Leader();
  const raft::Term term = old.service->leadership().term;
  bool stopped = false;
  old.service->Stop([&] { stopped = true; });
  ASSERT_TRUE(Await([&] { return stopped; }));
  ASSERT_TRUE(Await([&] { return Leader() != nullptr && Leader() != &old; },
                    std::chrono::milliseconds(500)))
      << "sooner than an election timeout";
  EXPECT_EQ(Leader()->service->leadership().term, term + 1);
}

// A batch of several entries whose leader dies before the last is committed is dropped by the next;
// one that was committed is whole. Here: a registration after a crash, which changes each
// partition.
// One of three voters is down, so a second one can't leave. A learner can.
TEST_F(Quorum, ABrokerThatCantLeaveHoldsUpNoOther) {
  Make(3, 1, /*learners=*/1);
  StartAll();
  for (auto& node : nodes_) ASSERT_TRUE(Register(*node).ok());
  ASSERT_TRUE(Run(*Leader(), RaiseFeatureLevelCommand{}).ok());
  Node& leader = *Leader();
  Node& down = Follower();
  Kill(down);
  const BrokerId voter(6 - leader.member.id.node.value() - down.member.id.node.value());
  const BrokerId learner(4);
  // At once: the one that is down counts as running for a while yet, so that somebody stays.
  for (BrokerId id : {learner, voter, leader.member.id.node}) {
    Submit(leader, DecommissionBrokerCommand{id, true},
           [](const absl::StatusOr<Answer>& answer) { EXPECT_TRUE(answer.ok()); });
  }
  const auto is_there = [&](BrokerId id) {
    return leader.service->image()->brokers().contains(id);
  };
  EXPECT_TRUE(Await([&] { return !is_there(learner); }));
  EXPECT_TRUE(is_there(voter));
  // The leader can't leave either, and doesn't hand the lead over to and fro meanwhile.
  const raft::Term term = leader.service->leadership().term;
  world_->RunFor(std::chrono::seconds(10));
  EXPECT_EQ(leader.service->leadership().term, term);
  EXPECT_TRUE(leader.service->leadership().leads);
  Start(down);
  EXPECT_TRUE(Await([&] { return !is_there(voter); }));
}

TEST_F(Quorum, ALargeBatchIsWholeOrNotThere) {
  constexpr int kTopics = 3;
  constexpr int kPartitions = 10'000;
  int whole = 0;
  int dropped = 0;  // after it had begun
  for (int cut = 0; cut < 16; ++cut) {
    SCOPED_TRACE(cut);
    Make(3, static_cast<uint64_t>(cut) + 1);
    // One entry per message, and one on its way, so that the cut falls between them.
    for (auto& node : nodes_) {
      node->member.core.append_entries_max = 1;
      node->member.core.in_flight_messages_max = 1;
    }
    StartAll();
    Node& leader = *Leader();
    ASSERT_TRUE(Register(leader).ok());
    for (int i = 0; i < kTopics; ++i) {
      CreateTopicCommand create = CreateTopic("t" + std::to_string(i), kPartitions);
      create.configs["durability"] = "async";  // a crash shows in the sets
      ASSERT_TRUE(Run(leader, create).ok());
    }
    ASSERT_TRUE(Register(Follower()).ok());  // where the last topic goes
    ASSERT_TRUE(Await([this] { return Agree(); }));
    const MetadataRevision before = leader.service->image()->revision();
    RegisterBrokerCommand again;
    again.broker = leader.member.id.node;
    again.directory = leader.member.id.directory;
    again.incarnation = IncarnationId{Uuid::FromRandom(79, 79)};
    again.address = "again:7400";
    again.cluster = TestCluster();
    Submit(leader, again, [](const absl::StatusOr<Answer>&) {});
    world_->RunFor(std::chrono::microseconds(500 + 400 * cut));
    Kill(leader);
    ASSERT_TRUE(Await([this] { return Leader() != nullptr; }));
    auto after = Run(*Leader(), CreateTopic("after"));
    ASSERT_TRUE(after.ok()) << after.status();
    Start(leader);
    ASSERT_TRUE(Await([&] { return leader.caught_up && Agree(); }));
    const ImageRef image = Leader()->service->image();
    // Which of the sets a partition's replica is in tells of the registration, or of the fencing
    // that comes when the leader's connection is closed.
    const PartitionState first = image->FindTopic("t0")->partitions[0];
    for (int i = 0; i < kTopics; ++i) {
      const TopicRef topic = image->FindTopic("t" + std::to_string(i));
      for (const PartitionState& partition : topic->partitions) ASSERT_TRUE(partition == first);
    }
    const bool address_changed = image->brokers().at(again.broker).address == again.address;
    ASSERT_EQ(first.last_known_eligible.size(), address_changed ? 1u : 0u);
    whole += address_changed ? 1 : 0;
    // The revisions of what was dropped stay used up.
    dropped += !address_changed && image->revision() > before + 1'000 ? 1 : 0;
    TearDown();
    nodes_.clear();
  }
  EXPECT_GT(whole, 0);
  EXPECT_GT(dropped, 0);
}

TEST_F(Quorum, AMemberThatLagsGetsTheImage) {
  Make(3);
  StartAll();
  ASSERT_TRUE(Register(*nodes_[0]).ok());
  ASSERT_TRUE(Run(*nodes_[0], CreateTopic("goes")).ok());
  ASSERT_TRUE(Await([this] { return Agree(); }));
  Node& late = Follower();
  for (const auto& other : nodes_) {
    if (other.get() == &late) continue;
    network_->Cut(late.member.host, other->member.host);
    network_->Cut(other->member.host, late.member.host);
  }
  ASSERT_TRUE(Run(*Leader(), DeleteTopicCommand{"goes", {}}).ok());
  for (int i = 0; i < 150; ++i) {
    ASSERT_TRUE(Run(*Leader(), CreateTopic("t" + std::to_string(i), 2)).ok());
  }
  EXPECT_NE(late.service->image()->FindTopic("goes"), nullptr);
  network_->HealAll();
  ASSERT_TRUE(Await([this] { return Agree(); }));
  // Its subscriber was told what changed, as one delta.
  ASSERT_TRUE(Await([&] { return late.view_at == late.service->image()->revision(); }));
  EXPECT_EQ(late.view.topics.size(), 150u);
  EXPECT_EQ(late.view.topics.count("goes"), 0u);
}

// Leaders killed again and again while every member is given commands: what was acknowledged is
// there, what was refused isn't, nothing is made twice, and all agree.
TEST_F(Quorum, NothingAcknowledgedIsLostWhenLeadersDie) {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE(seed);
    Make(3, seed);
    StartAll();
    for (auto& node : nodes_) ASSERT_TRUE(Register(*node).ok());
    std::set<std::string> acknowledged, refused;
    int next = 0;
    for (int kills = 0; kills < 12; ++kills) {
      for (int i = 0; i < 15; ++i) {
        Node& at = *nodes_[world_->random().Below(nodes_.size())];
        if (at.service == nullptr) continue;
        const std::string name = "t" + std::to_string(next++);
        Submit(at, CreateTopic(name), [&, name](const absl::StatusOr<Answer>& answer) {
          if (answer.ok()) {
            acknowledged.insert(name);
          } else if (OutcomeOf(answer.status()) == Outcome::kRejected) {
            refused.insert(name);
          }
        });
        world_->RunFor(std::chrono::microseconds(world_->random().Between(10, 2'000)));
      }
      Node* leader = Leader();
      if (leader == nullptr) continue;
      Kill(*leader);
      ASSERT_TRUE(Await([this] { return Leader() != nullptr; }));
      Start(*leader);
      ASSERT_TRUE(Await([&] { return leader->caught_up; }));
    }
    world_->RunFor(std::chrono::seconds(20));
    ASSERT_TRUE(Await([this] { return Agree(); }));
    const ImageRef image = Leader()->service->image();
    EXPECT_GT(acknowledged.size(), 40u);
    for (const std::string& name : acknowledged) EXPECT_NE(image->FindTopic(name), nullptr) << name;
    for (const std::string& name : refused) EXPECT_EQ(image->FindTopic(name), nullptr) << name;
    TearDown();
    nodes_.clear();
  }
}

}  // namespace
}  // namespace catamaran::metadata

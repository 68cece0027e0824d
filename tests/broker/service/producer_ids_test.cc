// Producer ids over the lives of a broker and over several brokers of one cluster.
#include "broker/service/producer_ids.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/batch/batch.h"
#include "base/error.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

using testing::ElementsAre;

v1::ProducerIdentity Init(SimBroker& broker, const v1::ProducerIdentity* current = nullptr) {
  v1::InitProducerIdRequest request;
  if (current != nullptr) *request.mutable_current() = *current;
  return broker
      .Await<v1::InitProducerIdResponse>([&](auto reply) {
        broker.node().produce_api().InitProducerId({}, request, std::move(reply));
      })
      .value()
      .producer();
}

v1::ProduceRequest Message(const v1::ProducerIdentity& producer, int sequence,
                           const std::string& value) {
  v1::ProduceRequest request;
  request.set_topic("t");
  request.set_partition(0);
  *request.mutable_producer() = producer;
  request.set_base_sequence(sequence);
  request.add_records()->set_value(value);
  return request;
}

// Empty when it was stored.
std::string Produce(SimBroker& broker, const v1::ProducerIdentity& producer, int sequence,
                    const std::string& value, int partition = 0) {
  v1::ProduceRequest request = Message(producer, sequence, value);
  request.set_partition(partition);
  const auto response = broker.Produce(request);
  return response->results(0).has_receipt() ? "" : response->results(0).error().reason();
}

std::vector<std::string> Values(SimBroker& broker) {
  std::vector<std::string> values;
  const auto fetched = broker.Fetch("t", 0);
  for (const v1::StoredRecord& record : fetched->records()) values.push_back(record.value());
  return values;
}

// The producer's view: "b" had no answer, so it asked for another identity and went on with "c".
// "b" was only late.
TEST(ProducerIdsTest, ABatchOfAnIdThatWasGivenUpIsNotStoredBehindTheNewOnes) {
  SimBroker broker(1);
  ASSERT_TRUE(broker.Start().ok());
  ASSERT_TRUE(broker.CreateTopic("t", 2).ok());
  const v1::ProducerIdentity old = Init(broker);
  ASSERT_EQ(Produce(broker, old, 0, "a"), "");
  broker.Kill();
  ASSERT_TRUE(broker.Start().ok());
  const v1::ProducerIdentity next = Init(broker, &old);
  ASSERT_NE(next.producer_id(), old.producer_id());
  // Until the new one writes, the old one is as good as before, as with epochs.
  EXPECT_EQ(Produce(broker, old, 1, "b"), "");
  EXPECT_EQ(Produce(broker, next, 0, "c"), "");
  EXPECT_EQ(Produce(broker, old, 2, "late"), "PRODUCER_FENCED");
  EXPECT_EQ(Produce(broker, old, 0, "elsewhere", /*partition=*/1), "");
  EXPECT_EQ(Produce(broker, next, 1, "d"), "");
  EXPECT_THAT(Values(broker), ElementsAre("a", "b", "c", "d"));
}

// As before, but the late batch is within the broker already: it was checked, and is being
// compressed on the pool while the exchange and the new id's batch overtake it.
TEST(ProducerIdsTest, ABatchThatIsOvertakenWithinTheBrokerIsNotStored) {
  int overtaken = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    sim::SimNodeOptions options;
    options.io.delay_max[static_cast<size_t>(IoLane::kCompute)] = std::chrono::seconds(1);
    SimBroker broker(seed, options);
    ASSERT_TRUE(broker.Start().ok());
    ASSERT_TRUE(broker.CreateTopic("t").ok());
    const v1::ProducerIdentity old = Init(broker);
    ASSERT_EQ(Produce(broker, old, 0, "a"), "");
    broker.Kill();
    ASSERT_TRUE(broker.Start().ok());
    v1::ProduceRequest late = Message(old, 1, "b");
    late.set_compression(v1::COMPRESSION_ZSTD);
    std::optional<absl::StatusOr<v1::ProduceResponse>> answer;
    broker.node().produce_api().Produce(
        {}, late,
        [&](absl::StatusOr<v1::ProduceResponse> response) { answer = std::move(response); });
    const v1::ProducerIdentity next = Init(broker, &old);
    ASSERT_EQ(Produce(broker, next, 0, "c"), "");
    ASSERT_TRUE(broker.world.RunUntil([&] { return answer.has_value(); }, std::chrono::minutes(1)));
    ASSERT_TRUE(answer->ok());
    if ((*answer)->results(0).has_receipt()) {
      EXPECT_THAT(Values(broker), ElementsAre("a", "b", "c")) << seed;
    } else {
      ++overtaken;
      EXPECT_EQ((*answer)->results(0).error().reason(), "PRODUCER_FENCED");
      EXPECT_THAT(Values(broker), ElementsAre("a", "c")) << seed;
    }
  }
  EXPECT_GT(overtaken, 0);
}

TEST(ProducerIdsTest, ChainsOfExchangesFenceToo) {
  SimBroker broker(2);
  ASSERT_TRUE(broker.Start().ok());
  ASSERT_TRUE(broker.CreateTopic("t").ok());
  const v1::ProducerIdentity first = Init(broker);
  broker.Kill();
  ASSERT_TRUE(broker.Start().ok());
  const v1::ProducerIdentity second = Init(broker, &first);
  const v1::ProducerIdentity other = Init(broker, &first);  // its answer was lost
  const v1::ProducerIdentity third = Init(broker, &other);
  EXPECT_NE(second.producer_id(), other.producer_id());
  EXPECT_EQ(third.producer_id(), other.producer_id());
  EXPECT_EQ(third.producer_epoch(), 1);
  EXPECT_EQ(Produce(broker, third, 0, "new"), "");
  EXPECT_EQ(Produce(broker, first, 0, "late"), "PRODUCER_FENCED");
  EXPECT_EQ(Produce(broker, other, 0, "late"), "PRODUCER_FENCED");
}

TEST(ProducerIdsTest, AnIdThatWaitsInItsBlockIsNobodys) {
  SimBroker broker(3);
  ASSERT_TRUE(broker.Start().ok());
  v1::ProducerIdentity unborn = Init(broker);
  unborn.set_producer_id(unborn.producer_id() + 1);
  v1::InitProducerIdRequest request;
  *request.mutable_current() = unborn;
  const auto answer = broker.Await<v1::InitProducerIdResponse>([&](auto reply) {
    broker.node().produce_api().InitProducerId({}, request, std::move(reply));
  });
  EXPECT_EQ(ReasonOf(answer.status()), Reason::kUnknownProducer);
}

struct Exchanges {
  void Add(int64_t id, int64_t next, uint64_t owner = 0) {
    successors.Add(owner, ProducerId(id), ProducerId(next), now);
  }
  auto Of(int64_t id, uint64_t owner = 0) const { return successors.Of(owner, ProducerId(id)); }

  ProducerSuccessors successors;
  MonotonicTime now = {};
};

TEST(ProducerSuccessorsTest, WhatIsDroppedIsRefusedEverywhereUntilItIsOld) {
  Exchanges all{ProducerSuccessors(/*exchanges_max=*/2)};
  EXPECT_TRUE(all.successors.empty());
  EXPECT_THAT(*all.Of(5), ElementsAre());
  all.Add(5, 10);
  all.Add(10, 11);
  EXPECT_THAT(*all.Of(5), ElementsAre(ProducerId(10), ProducerId(11)));
  EXPECT_THAT(*all.Of(11), ElementsAre());
  all.Add(7, 12);
  EXPECT_EQ(all.Of(5), std::nullopt);
  EXPECT_EQ(all.Of(4), std::nullopt);
  EXPECT_THAT(*all.Of(10), ElementsAre(ProducerId(11)));
  EXPECT_THAT(*all.Of(7), ElementsAre(ProducerId(12)));
  all.now = all.now + 2 * kProducerExchangeAge;
  all.Add(12, 13);
  EXPECT_THAT(all.Of(4).value(), ElementsAre());
  EXPECT_THAT(all.Of(7).value(), ElementsAre());
}

TEST(ProducerSuccessorsTest, NoOwnerHarmsAnother) {
  Exchanges all{ProducerSuccessors(/*exchanges_max=*/200)};
  all.Add(5, 10);
  for (int64_t next = 11; next < 1'000; ++next) all.Add(next % 2 == 0 ? 10 : next - 1, next, 1);
  EXPECT_EQ(all.Of(10, 1), std::nullopt);
  EXPECT_THAT(all.Of(10).value(), ElementsAre());
  EXPECT_THAT(all.Of(5).value(), ElementsAre(ProducerId(10)));
}

TEST(ProducerSuccessorsTest, AnIdWithTooManyIsRefusedEverywhere) {
  Exchanges all;
  for (size_t i = 0; i < kProducerSuccessorsMax; ++i) all.Add(1, 100 + static_cast<int64_t>(i));
  EXPECT_EQ(all.Of(1).value().size(), kProducerSuccessorsMax);
  all.Add(100, 100'000);
  EXPECT_EQ(all.Of(1), std::nullopt);
  EXPECT_THAT(*all.Of(100), ElementsAre(ProducerId(100'000)));
}

// Three brokers, of which only the metadata and the ids exist.
class ProducerIdsOfACluster : public testing::Test {
 protected:
  struct Member {
    Member(sim::World& world, int number)
        : member(number, "h" + std::to_string(number), 7), process(world, member.host) {}
    metadata::SimMember member;
    sim::SimNode process;
    std::unique_ptr<Transport> transport;
    std::unique_ptr<Executor> executor;
    std::unique_ptr<IoPool> pool;
    std::unique_ptr<metadata::MetadataService> service;
    std::unique_ptr<ProducerIds> ids;
    bool caught_up = false;
  };

  void SetUp() override {
    std::vector<raft::FounderSeed> founders;
    for (int i = 1; i <= 3; ++i) {
      founders.push_back({BrokerId(i), {"h" + std::to_string(i) + ":raft"}});
      members_.push_back(std::make_unique<Member>(world_, i));
    }
    for (auto& member : members_) {
      member->member.founders = founders;
      member->transport = network_.MakeTransport(member->member.host);
      member->executor = member->process.MakeExecutor("metadata");
      member->pool = member->process.MakeIoPool();
      member->service = std::make_unique<metadata::MetadataService>(
          world_.random().Fork(),
          member->member.Options(member->process, member->transport.get(), member->executor.get(),
                                 member->pool.get()));
      member->service->Start([&](const absl::Status& s) { member->caught_up = s.ok(); });
      member->ids = std::make_unique<ProducerIds>(member->service.get(), member->member.id.node,
                                                  &member->process.clock());
    }
    for (auto& member : members_) {
      ASSERT_TRUE(world_.RunUntil([&] { return member->caught_up; }, std::chrono::minutes(2)));
    }
    for (auto& member : members_) {
      std::optional<absl::Status> registered;
      member->service->Submit(
          metadata::RegisterBrokerCommand{.broker = member->member.id.node,
                                          .directory = member->member.id.directory,
                                          .incarnation = IncarnationId{world_.random().NextUuid()},
                                          .address = member->member.host + ":1",
                                          .cluster = ClusterId{Uuid::FromRandom(5, 6)}},
          {}, [&](const absl::StatusOr<metadata::Answer>& a) { registered = a.status(); });
      ASSERT_TRUE(world_.RunUntil([&] { return registered.has_value(); }, std::chrono::minutes(1)));
      ASSERT_TRUE(registered->ok()) << *registered;
    }
    world_.RunFor(std::chrono::seconds(5));
  }
  void TearDown() override {
    for (auto& member : members_) {
      member->process.Kill();
      member->ids.reset();
      member->service.reset();
      member->pool.reset();
      member->executor.reset();
      member->transport.reset();
    }
  }

  ProducerId Next(Member& member) {
    std::optional<absl::StatusOr<ProducerId>> id;
    member.ids->Next([&](absl::StatusOr<ProducerId> next) { id = std::move(next); });
    EXPECT_TRUE(world_.RunUntil([&] { return id.has_value(); }, std::chrono::minutes(1)));
    return id.has_value() && id->ok() ? **id : kNoProducerId;
  }
  // Both ways, from and to the others.
  void CutOff(const Member& member, bool off) {
    for (const auto& other : members_) {
      if (other.get() == &member) continue;
      for (const auto& [from, to] : {std::pair(member.member.host, other->member.host),
                                     std::pair(other->member.host, member.member.host)}) {
        if (off) {
          network_.Cut(from, to);
        } else {
          network_.Heal(from, to);
        }
      }
    }
  }

  sim::World world_{11};
  sim::SimNetwork network_{world_};
  std::vector<std::unique_ptr<Member>> members_;
};

TEST_F(ProducerIdsOfACluster, AnotherBrokersEpochsAreNotJudged) {
  Member& a = *members_[0];
  Member& b = *members_[1];
  const ProducerId of_a = Next(a);
  const ProducerId of_b = Next(b);
  ASSERT_LT(of_a, of_b);
  world_.RunFor(std::chrono::seconds(5));
  ASSERT_EQ(*b.ids->NextEpoch(of_b, 0), 1);
  // Above a's first id, and b's.
  EXPECT_TRUE(a.ids->Check(of_b, 1).ok()) << a.ids->Check(of_b, 1);
  EXPECT_TRUE(b.ids->Check(of_b, 1).ok()) << b.ids->Check(of_b, 1);
  EXPECT_TRUE(b.ids->Check(of_a, 0).ok());
  // Another's id goes on as a new one: its next epoch is for its own broker to give.
  auto epoch = a.ids->NextEpoch(of_b, 1);
  ASSERT_TRUE(epoch.ok()) << epoch.status();
  EXPECT_EQ(*epoch, std::nullopt);
  std::optional<ProducerId> next;
  a.ids->NextInPlaceOf(0, of_b, [&](absl::StatusOr<ProducerId> id) { next = id.value(); });
  ASSERT_TRUE(next.has_value()) << "from the block";
  EXPECT_THAT(*a.ids->successors()->Of(0, of_b), ElementsAre(*next));
  // Blocks of others between its own.
  EXPECT_EQ(*a.ids->NextEpoch(of_a, 0), 1);
  EXPECT_TRUE(a.ids->Check(of_a, 1).ok());
}

TEST_F(ProducerIdsOfACluster, ABrokerThatIsBehindAsksForPatience) {
  Member& a = *members_[0];
  Member& b = *members_[1];
  CutOff(b, true);
  const ProducerId id = Next(a);
  ASSERT_NE(id, kNoProducerId);
  EXPECT_EQ(ReasonOf(b.ids->Check(id, 0)), Reason::kLeaderUnknown);
  EXPECT_EQ(ReasonOf(b.ids->NextEpoch(id, 0).status()), Reason::kLeaderUnknown);
  CutOff(b, false);
  EXPECT_TRUE(world_.RunUntil([&] { return b.ids->Check(id, 0).ok(); }, std::chrono::seconds(60)));

  // What isn't known after a while never was.
  const ProducerId bogus(id.value() + 1'000'000);
  EXPECT_EQ(ReasonOf(b.ids->Check(bogus, 0)), Reason::kLeaderUnknown);
  world_.RunFor(kProducerIdLag);
  EXPECT_EQ(ReasonOf(b.ids->Check(bogus, 0)), Reason::kUnknownProducer);
  // Much later it may be one that was given out in the meantime.
  world_.RunFor(kProducerIdLag);
  EXPECT_EQ(ReasonOf(b.ids->Check(bogus, 0)), Reason::kLeaderUnknown);
  // So many are remembered.
  for (size_t i = 1; i < kProducerIdsAwaitedMax; ++i) {
    const ProducerId other(bogus.value() + static_cast<int64_t>(i));
    EXPECT_EQ(ReasonOf(b.ids->Check(other, 0)), Reason::kLeaderUnknown);
  }
  EXPECT_EQ(ReasonOf(b.ids->Check(ProducerId(id.value() + 3'000'000), 0)),
            Reason::kUnknownProducer);
  world_.RunFor(2 * kProducerIdLag);
  EXPECT_EQ(ReasonOf(b.ids->Check(ProducerId(id.value() + 3'000'000), 0)), Reason::kLeaderUnknown);
}

}  // namespace
}  // namespace catamaran::broker

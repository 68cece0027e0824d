// Tables on three real brokers in virtual time. Most stories are faults of other systems.
#include <string>

#include "broker/table/service/tables.h"
#include "google/protobuf/text_format.h"
#include "tests/sim/three_brokers.h"

namespace catamaran::sim {
namespace {

// The table "t", whose leader is broker 1 at first.
class TableFailover : public ThreeBrokers {
 protected:
  void Create(const std::string& mode, const std::vector<int>& leaders = {1}) {
    CreateTopic("t", leaders, {{"table", mode}, {"cleanup.policy", "compact"}});
  }
  template <class Request>
  static Request Parsed(const std::string& text) {
    Request request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString("topic: 't' " + text, &request));
    return request;
  }
  static std::string NameOf(const absl::Status& status) {
    return status.ok() ? "OK" : std::string(ReasonName(ReasonOf(status)));
  }
  std::string Get(int broker, const std::string& text = "key: 'a'") {
    const auto got =
        Call(Api(broker).tables, &broker::TableApi::GetKey, Parsed<v1::GetKeyRequest>(text));
    return !got.ok() ? NameOf(got.status()) : got->has_entry() ? got->entry().value() : "none";
  }
  std::string Write(int broker, const std::string& text) {
    const auto answer =
        Call(Api(broker).tables, &broker::TableApi::WriteKeys, Parsed<v1::WriteKeysRequest>(text));
    return answer.ok() && answer->duplicate() ? "again" : NameOf(answer.status());
  }
  int Leader() { return At(2).metadata()->image()->FindTopic("t")->partitions[0].leader.value(); }
  int AwaitNewLeader() {
    EXPECT_TRUE(world_.RunUntil([this] { return Leader() > 1; }, seconds(120)));
    return Leader();
  }
  // The first answer that isn't "retry".
  template <class Attempt>
  std::string Retried(const Attempt& attempt) {
    std::string answer = attempt();
    for (int i = 0; i < 500 && (answer == "LEADER_UNKNOWN" || answer == "OUTCOME_UNKNOWN"); ++i) {
      world_.RunFor(std::chrono::milliseconds(20));
      answer = attempt();
    }
    return answer;
  }
};

constexpr char kCreateA[] = "conditions { key: 'a' exists: false } changes { key: 'a' value: '1' }";

// NATS 6194 and 4171.
TEST_F(TableFailover, ANewLeaderDecidesAndAnswersOnlyAfterItsWholeLog) {
  Create("write");
  for (int i = 0; i < 4; ++i)
    ASSERT_EQ(Write(2, Cat("changes { key: 'large' value: '", std::string(400'000, 'v'), "' }")),
              "OK");
  ASSERT_EQ(Write(2, kCreateA), "OK");
  At(1).Die(SimBroker::Death::kProcessOnly);
  const int leader = AwaitNewLeader();
  EXPECT_EQ(Retried([&] { return Write(leader, kCreateA); }), "VERSION_MISMATCH");
  EXPECT_EQ(Get(leader, "key: 'a' stale: true"), "1");
}

TEST_F(TableFailover, ALeaderThatIsCutOffConfirmsNothing) {
  Create("write");
  ASSERT_EQ(Write(1, kCreateA), "OK");
  CutOff(1);
  const int leader = AwaitNewLeader();
  ASSERT_EQ(Retried([&] { return Write(leader, "changes { key: 'a' }"); }), "OK");
  EXPECT_EQ(Get(1), "LEADER_UNKNOWN");
  EXPECT_EQ(Write(1, kCreateA), "LEADER_UNKNOWN");
  EXPECT_EQ(Get(1, "key: 'a' stale: true"), "1");
  network_.HealAll();
  Run(30);
  EXPECT_EQ(Get(1), "none");
}

TEST_F(TableFailover, ARetryAfterAnUnknownOutcomeTakesEffectOnce) {
  Create("write");
  const std::string write = Cat(kCreateA, " request_id: 'x' timeout_ms: 300");
  // The followers get the batch, and the leader doesn't hear of it.
  for (const int follower : {2, 3}) network_.Cut(BrokerHost(follower), BrokerHost(1));
  EXPECT_EQ(Write(1, write), "OUTCOME_UNKNOWN");
  At(1).Die(SimBroker::Death::kProcessOnly);
  const int leader = AwaitNewLeader();
  EXPECT_EQ(Retried([&] { return Write(leader, write); }), "again");
  EXPECT_EQ(Write(leader, kCreateA), "VERSION_MISMATCH");
}

// etcd 2660, and NATS 3653.
TEST_F(TableFailover, ANewLeaderGivesEachLeaseAWholeLifetimeAndThenWritesOneTombstone) {
  Create("write");
  ASSERT_EQ(Write(2, "changes { key: 'a' value: '1' ttl_ms: 30000 }"), "OK");
  Run(28);
  At(1).Die(SimBroker::Death::kProcessOnly);
  const int leader = AwaitNewLeader();
  Run(28);
  EXPECT_EQ(Get(leader), "1");
  Run(8);
  EXPECT_EQ(Get(leader), "none");
  const auto log =
      Call(Api(2).fetch, &broker::FetchApi::Fetch, Parsed<v1::FetchRequest>("")).value();
  ASSERT_EQ(log.records_size(), 2);
  EXPECT_FALSE(log.records(1).has_value());
  EXPECT_EQ(log.records(1).headers(0).key(), "catamaran.expired");
}

// etcd 15247.
TEST_F(TableFailover, AFormerLeaderThatWakesUpEndsNoLease) {
  Create("write");
  ASSERT_EQ(Write(2, "changes { key: 'a' value: '1' ttl_ms: 20000 }"), "OK");
  At(1).node().Pause(seconds(60));
  AwaitNewLeader();
  for (int i = 0; i < 30; ++i) {
    ASSERT_EQ(
        Retried([&] {
          return Write(
              2, "conditions { key: 'a' token: 0 } changes { key: 'a' value: '1' ttl_ms: 20000 }");
        }),
        "OK")
        << i;
    Run(3);
  }
  EXPECT_EQ(Get(1), "1");
}

TEST_F(TableFailover, AGetSearchesAndWaitsAtAllLeaders) {
  Create("read", {1, 2, 3, 2, 3, 1});
  const auto produce = [this](int partition, const char* value) {
    const std::string text =
        Cat("partition: ", partition, " records { key: 'a' value: '", value, "' }");
    EXPECT_TRUE(
        Call(Api(1).produce, &broker::ProduceApi::Produce, Parsed<v1::ProduceRequest>(text)).ok());
  };
  std::optional<absl::StatusOr<v1::GetKeyResponse>> changed;
  Api(1).tables->GetKey({},
                        Parsed<v1::GetKeyRequest>("key: 'a' after_version: -1 max_wait_ms: 60000"),
                        [&changed](auto got) { changed = std::move(got); });
  Run(2);
  EXPECT_FALSE(changed.has_value());
  produce(4, "1");
  ASSERT_TRUE(world_.RunUntil([&] { return changed.has_value(); }, seconds(2)));
  EXPECT_EQ(changed->value().entry().partition(), 4);
  for (const int broker : {1, 2, 3}) EXPECT_EQ(Get(broker), "1");
  produce(2, "2");
  for (const int broker : {1, 2, 3}) EXPECT_EQ(Get(broker), "KEY_AMBIGUOUS");
}

}  // namespace
}  // namespace catamaran::sim

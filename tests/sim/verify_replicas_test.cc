// VerifyReplicas finds and repairs damage that nothing else reads: the daily scrub is off.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "storage/segment/segment.h"
#include "tests/sim/three_brokers.h"
#include "tests/storage/log_harness.h"

namespace catamaran::sim {
namespace {

class VerifyReplicasTest : public ThreeBrokers {
 protected:
  static constexpr int kBatches = 6;
  static constexpr int kRecordsInBatch = 5;

  VerifyReplicasTest() : ThreeBrokers(/*scrubs=*/false) {}

  static std::string MarkOf(int batch) { return Cat("<batch ", batch, ">"); }
  static std::string FirstSegment() {
    return "cars-0/" + storage::SegmentFileName(Offset(0), storage::kLogSuffix);
  }

  // All batches are in the active segment.
  void Fill(size_t value_bytes = 100) {
    for (int batch = 0; batch < kBatches; ++batch) {
      v1::ProduceRequest request;
      request.set_topic("cars");
      request.set_partition(0);
      for (int i = 0; i < kRecordsInBatch; ++i) {
        auto* record = request.add_records();
        record->set_key(Cat(batch, "/", i));
        record->set_value(MarkOf(batch) + std::string(value_bytes, 'x'));
      }
      const auto stored = Call(Api(1).produce, &broker::ProduceApi::Produce, request);
      ASSERT_TRUE(stored.ok()) << stored.status();
    }
    Run(2);
  }
  void CreateOnFirstBroker(const std::string& name, size_t partitions) {
    metadata::CreateTopicCommand create = {.name = name};
    for (size_t i = 0; i < partitions; ++i) create.assignments.push_back({BrokerId(1)});
    Change(create);
  }

  std::string Stored(int id) {
    return ReadWholeFile(At(id).disk(), FirstSegment(), 64 << 20).value_or("");
  }
  void Spoil(int id, int batch) {
    const size_t position = Stored(id).find(MarkOf(batch));
    ASSERT_NE(position, std::string::npos);
    ASSERT_TRUE(At(id).disk().FlipBit(FirstSegment(), position, 0));
  }

  static v1::VerifyReplicasRequest RequestFor(int id, const std::string& topic = "cars") {
    v1::VerifyReplicasRequest request;
    request.set_broker_id(id);
    request.set_topic(topic);
    return request;
  }
  // Through broker 1, which forwards the calls for the others.
  absl::StatusOr<v1::VerifyReplicasResponse> Ask(const v1::VerifyReplicasRequest& request) {
    return Call(Api(1).brokers, &broker::BrokerApi::VerifyReplicas, request);
  }
  std::vector<v1::ReplicaVerification> VerifyAll(v1::VerifyReplicasRequest request) {
    constexpr int kCallsMax = 200;
    std::vector<v1::ReplicaVerification> all;
    for (calls_ = 1; calls_ <= kCallsMax; ++calls_) {
      const auto part = Ask(request);
      EXPECT_TRUE(part.ok()) << part.status();
      if (!part.ok()) return all;
      all.insert(all.end(), part->replicas().begin(), part->replicas().end());
      if (part->finished()) return all;
      EXPECT_NE(part->current().verdict(), v1::REPLICA_VERDICT_INTACT);
      request.set_resume_token(part->resume_token());
    }
    ADD_FAILURE() << "the verification doesn't end";
    return all;
  }
  v1::ReplicaVerification VerifyOne(const v1::VerifyReplicasRequest& request) {
    const std::vector<v1::ReplicaVerification> all = VerifyAll(request);
    EXPECT_EQ(all.size(), 1u);
    return all.empty() ? v1::ReplicaVerification() : all.front();
  }

  void ExpectRepaired(int id, int batch) {
    const v1::ReplicaVerification result = VerifyOne(RequestFor(id));
    EXPECT_EQ(result.verdict(), v1::REPLICA_VERDICT_REPAIRED) << result.DebugString();
    EXPECT_EQ(result.found_count(), 1);
    EXPECT_EQ(result.repaired_count(), 1);
    EXPECT_EQ(result.next_offset(), kBatches * kRecordsInBatch);
    EXPECT_EQ(VerifyOne(RequestFor(id)).verdict(), v1::REPLICA_VERDICT_INTACT);
    // The mark of the batch's first record was the damaged one.
    const std::string stored = Stored(id);
    int marks = 0;
    for (size_t at = 0; (at = stored.find(MarkOf(batch), at)) != std::string::npos; ++at) ++marks;
    EXPECT_EQ(marks, kRecordsInBatch);
  }
  void ExpectDamaged(int id, const std::vector<int>& batches) {
    const v1::ReplicaVerification result = VerifyOne(RequestFor(id));
    EXPECT_EQ(result.verdict(), v1::REPLICA_VERDICT_DAMAGED) << result.DebugString();
    EXPECT_EQ(result.repaired_count(), 0);
    EXPECT_EQ(result.next_offset(), kBatches * kRecordsInBatch);
    ASSERT_EQ(static_cast<size_t>(result.damaged_size()), batches.size()) << result.DebugString();
    for (int i = 0; i < result.damaged_size(); ++i) {
      const int first = batches[static_cast<size_t>(i)] * kRecordsInBatch;
      EXPECT_EQ(result.damaged(i).first_offset(), first);
      EXPECT_EQ(result.damaged(i).last_offset(), first + kRecordsInBatch - 1);
    }
  }

  int calls_ = 0;  // of the last VerifyAll()
};

TEST_F(VerifyReplicasTest, EachReplicaReadsItsWholeLog) {
  CreateTopic("cars", {1});
  ASSERT_NO_FATAL_FAILURE(Fill());
  for (int id = 1; id <= 3; ++id) {
    const v1::ReplicaVerification result = VerifyOne(RequestFor(id));
    EXPECT_EQ(result.verdict(), v1::REPLICA_VERDICT_INTACT) << result.DebugString();
    EXPECT_EQ(result.topic(), "cars");
    EXPECT_EQ(result.start_offset(), 0);
    EXPECT_EQ(result.next_offset(), kBatches * kRecordsInBatch);
    EXPECT_GT(result.read_bytes(), kBatches * kRecordsInBatch * 100);
  }
}

TEST_F(VerifyReplicasTest, AFollowerIsRepaired) {
  CreateTopic("cars", {1});
  ASSERT_NO_FATAL_FAILURE(Fill());
  ASSERT_NO_FATAL_FAILURE(Spoil(2, 2));
  ExpectRepaired(2, 2);
}

TEST_F(VerifyReplicasTest, ALeaderIsRepairedAlthoughItsCacheHasTheBatch) {
  CreateTopic("cars", {1});
  ASSERT_NO_FATAL_FAILURE(Fill());
  ASSERT_NO_FATAL_FAILURE(Spoil(1, kBatches - 1));
  ExpectRepaired(1, kBatches - 1);
}

TEST_F(VerifyReplicasTest, ACompactedLogIsRepaired) {
  CreateTopic("cars", {1}, {{"cleanup.policy", "compact"}});
  ASSERT_NO_FATAL_FAILURE(Fill());
  ASSERT_NO_FATAL_FAILURE(Spoil(3, 1));
  const v1::ReplicaVerification result = VerifyOne(RequestFor(3));
  EXPECT_EQ(result.verdict(), v1::REPLICA_VERDICT_REPAIRED) << result.DebugString();
  EXPECT_EQ(result.next_offset(), kBatches * kRecordsInBatch);
}

TEST_F(VerifyReplicasTest, DamageOnAllReplicasIsReported) {
  CreateTopic("cars", {1});
  ASSERT_NO_FATAL_FAILURE(Fill());
  for (int id = 1; id <= 3; ++id) {
    ASSERT_NO_FATAL_FAILURE(Spoil(id, 2));
  }
  storage::DropCaches();  // or the leader would repair all from its memory
  for (int id = 1; id <= 3; ++id) ExpectDamaged(id, {2});
}

TEST_F(VerifyReplicasTest, ASingleReplicaIsReadPastItsDamage) {
  CreateOnFirstBroker("cars", 1);
  ASSERT_NO_FATAL_FAILURE(Fill());
  ASSERT_NO_FATAL_FAILURE(Spoil(1, 1));
  ASSERT_NO_FATAL_FAILURE(Spoil(1, 4));
  ExpectDamaged(1, {1, 4});
}

TEST_F(VerifyReplicasTest, AnAbsentBrokerHasNoResult) {
  CreateTopic("cars", {1});
  ASSERT_NO_FATAL_FAILURE(Fill());
  At(3).Die(SimBroker::Death::kProcessOnly);
  EXPECT_FALSE(Ask(RequestFor(3)).ok());
  EXPECT_EQ(ReasonOf(Ask(RequestFor(9)).status()), Reason::kUnknownBroker);
}

TEST_F(VerifyReplicasTest, ItKeepsItsPaceAndReadsALogAgainAfterARestart) {
  CreateTopic("cars", {1});
  ASSERT_NO_FATAL_FAILURE(Fill(110'000));  // two batches are a step
  v1::VerifyReplicasRequest request = RequestFor(2);
  request.set_bytes_per_second(1 << 20);
  const int64_t log_bytes = VerifyOne(request).read_bytes();
  EXPECT_GE(calls_, 3);

  const auto part = Ask(request);
  ASSERT_TRUE(part.ok()) << part.status();
  ASSERT_GT(part->current().read_bytes(), 0);
  At(2).Die(SimBroker::Death::kProcessOnly);
  Run(5);
  At(2).Start([](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
  ASSERT_TRUE(world_.RunUntil([&] { return At(2).state() == SimBroker::State::kUp; }, seconds(60)));
  Run(5);
  request.set_resume_token(part->resume_token());
  const v1::ReplicaVerification result = VerifyOne(request);
  EXPECT_EQ(result.verdict(), v1::REPLICA_VERDICT_INTACT) << result.DebugString();
  EXPECT_EQ(result.read_bytes(), part->current().read_bytes() + log_bytes);
}

TEST_F(VerifyReplicasTest, ABrokerReportsEachReplicaOnceAlsoIfItWasNeverOpened) {
  constexpr size_t kUnopened = 1'100;  // more than one answer has
  CreateOnFirstBroker("vans", kUnopened);
  CreateTopic("cars", {1, 2});
  std::multiset<std::string> names;
  for (const v1::ReplicaVerification& result : VerifyAll(RequestFor(1, ""))) {
    if (result.topic().starts_with("__")) continue;
    EXPECT_EQ(result.verdict(), v1::REPLICA_VERDICT_INTACT) << result.DebugString();
    names.insert(Cat(result.topic(), "-", result.partition()));
  }
  EXPECT_EQ(names.size(), kUnopened + 2);
  EXPECT_EQ(std::set<std::string>(names.begin(), names.end()).size(), names.size());
}

TEST_F(VerifyReplicasTest, InvalidRequestsAreRejected) {
  CreateTopic("cars", {1});
  const auto reason_of = [this](auto change) {
    v1::VerifyReplicasRequest request = RequestFor(2);
    change(request);
    return ReasonOf(Ask(request).status());
  };
  EXPECT_EQ(reason_of([](auto& r) { r.set_topic("vans"); }), Reason::kUnknownTopic);
  EXPECT_EQ(reason_of([](auto& r) { r.set_partition(1); }), Reason::kUnknownPartition);
  EXPECT_EQ(reason_of([](auto& r) { r.set_bytes_per_second(1); }), Reason::kInvalidArgument);
  EXPECT_EQ(reason_of([](auto& r) { r.set_resume_token("1.2.3"); }), Reason::kInvalidArgument);
  EXPECT_EQ(reason_of([](auto& r) { r.clear_broker_id(); }), Reason::kInvalidArgument);
}

}  // namespace
}  // namespace catamaran::sim

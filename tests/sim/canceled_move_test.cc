// A move of a partition's only replica is canceled halfway: three real brokers in virtual time.
#include <string>

#include "base/file_system.h"
#include "storage/segment/segment.h"
#include "tests/sim/three_brokers.h"

namespace catamaran::sim {
namespace {

class CanceledMoveTest : public ThreeBrokers {
 protected:
  static constexpr int kRecordCount = 5;
  static constexpr uint64_t kInFirstValue = 1'000;  // a position in the segment

  // "t" moves from broker 1 to broker 2, which copies the first record, and then goes down.
  void SetUp() override {
    Change(metadata::CreateTopicCommand{.name = "t", .assignments = {{BrokerId(1)}}});
    for (int i = 0; i < kRecordCount; ++i) {
      v1::ProduceRequest request;
      request.set_topic("t");
      request.set_partition(0);
      request.add_records()->set_value(value_);
      const auto answer = Call(Api(1).produce, &broker::ProduceApi::Produce, request);
      ASSERT_TRUE(answer.ok() && answer->results(0).has_receipt()) << answer.status();
    }
    metadata::UpdateConfigCommand limit;
    limit.set["moves.bytes_per_second"] = "1";  // only the first message is sent
    Change(limit);
    Change(metadata::ReassignPartitionsCommand{{{.topic = "t", .replicas = {BrokerId(2)}}}});
    ASSERT_TRUE(world_.RunUntil([this] { return HasFirstValue(2); }, seconds(30)));
    Run(1);
    At(2).Die(SimBroker::Death::kProcessOnly);
    Run(30);
    ASSERT_TRUE(IsMoving());
  }

  void Cancel() { Change(metadata::ReassignPartitionsCommand{{{.topic = "t"}}}); }
  bool IsMoving() { return !At(1).metadata()->image()->moving().empty(); }
  bool HasFirstValue(int id) {
    const absl::StatusOr<std::string> bytes = ReadWholeFile(At(id).disk(), segment_, 16 << 20);
    return bytes.ok() && bytes->find(value_) < kInFirstValue;
  }
  void ExpectAllRecords() {
    for (int offset = 0; offset < kRecordCount; ++offset) {
      v1::FetchRequest request;
      request.set_topic("t");
      request.set_offset(offset);
      request.set_max_records(1);
      const auto page = Call(Api(1).fetch, &broker::FetchApi::Fetch, request);
      ASSERT_TRUE(page.ok()) << page.status();
      EXPECT_TRUE(page->records_size() == 1 && page->records(0).value() == value_) << offset;
    }
  }

  const std::string value_ = std::string(100'000, 'v');
  const std::string segment_ = "t-0/" + storage::SegmentFileName(Offset(0), storage::kLogSuffix);
};

TEST_F(CanceledMoveTest, TheNewReplicaRepairsTheOldOneBeforeItIsDeleted) {
  ASSERT_TRUE(At(1).disk().FlipBit(segment_, kInFirstValue, 0));
  Cancel();
  Run(60);
  EXPECT_TRUE(IsMoving()) << "broker 2 has the last intact copy";
  At(2).Start([](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
  ASSERT_TRUE(world_.RunUntil([this] { return !IsMoving(); }, seconds(120)));
  EXPECT_TRUE(world_.RunUntil([this] { return !At(2).disk().Stat("t-0").ok(); }, seconds(60)));
  EXPECT_TRUE(HasFirstValue(1));
  ExpectAllRecords();
}

TEST_F(CanceledMoveTest, AnIntactOldReplicaDoesNotWaitForTheNewBroker) {
  Cancel();
  EXPECT_TRUE(world_.RunUntil([this] { return !IsMoving(); }, seconds(10)));
  ExpectAllRecords();
}

}  // namespace
}  // namespace catamaran::sim

// The checker of queues excuses no more than it must.
#include "tests/sim/queues/checker.h"

#include <gtest/gtest.h>

namespace catamaran::sim::queues {
namespace {

// The log starts at offset 3. Offset 2 has a known record, one record was never seen, and lost
// fetches can have used all attempts.
bool TakesBareLetters(const std::vector<int64_t>& offsets) {
  World world(1);
  Plan plan;
  while (!QueuePlan(plan).has_dead_letters) ++plan.seed;
  History history(world, plan);
  Coverage coverage;
  Chronicle chronicle({.world = &world, .history = &history, .coverage = &coverage, .plan = &plan});
  const TopicPlan topic{.name = "jobs", .sync = true};
  chronicle.OnTopic(topic, TopicId{Uuid::FromRandom(1, 2)}, 1);
  Partition& partition = chronicle.partitions.front();
  partition.log_start = 3;
  for (int i = 0; i < chronicle.plan.attempts; ++i) partition.blind_fetches[i] = MonotonicTime();
  chronicle.NewJob(&partition, world.random())->offset = 2;
  const Job* const unseen = chronicle.NewJob(&partition, world.random());

  std::vector<DeadLetter> letters;
  for (const int64_t offset : offsets) {
    const std::map<std::string, std::string> headers = {
        {"topic", "jobs"},
        {"partition", "0"},
        {"offset", std::to_string(offset)},
        {"group", kQueue},
        {"delivery.count", std::to_string(chronicle.plan.attempts)},
        {"message", unseen->reason()}};
    v1::StoredRecord& record = letters.emplace_back().record;
    for (const auto& [name, value] : headers) {
      auto* const header = record.add_headers();
      header->set_key("__dlq.errors." + name);
      header->set_value(value);
    }
  }
  CheckEnds(&chronicle, letters);
  return history.violation().empty();
}

TEST(QueueCheckerTest, AnUnseenRecordExplainsOnlyOneOffsetThatItCanHaveHad) {
  EXPECT_TRUE(TakesBareLetters({1, 1}));
  EXPECT_FALSE(TakesBareLetters({0, 1})) << "one record has one offset";
  EXPECT_FALSE(TakesBareLetters({2})) << "that is another record";
  EXPECT_FALSE(TakesBareLetters({3})) << "the last reader would have seen it";
}

TEST(QueueCheckerTest, ALockIsJudgedByTheLeadersClockToTheMillisecond) {
  const TopicPartitionId id{TopicId{Uuid::FromRandom(1, 2)}, PartitionIndex(0)};
  const auto at = [](int ms) { return MonotonicTime{std::chrono::milliseconds(ms)}; };
  Outlooks outlooks;
  const Rules rules{.obeys_headers = true};
  outlooks.Begin(0, {rules, {id}});
  outlooks.Begin(1, {rules, {}});
  for (int ms = 0; ms < 10; ++ms) {
    outlooks.Note(0, at(ms), 100 + ms);
    outlooks.Note(1, at(ms), 105);  // it doesn't lead
  }
  const Label label{.timestamp = 100, .deliver_at = 105, .expire_at = 107};
  const auto between = [&](int from, int to) {
    return outlooks.ChancesOf(label, id, at(from), at(to));
  };
  EXPECT_FALSE(between(0, 4).lock);
  EXPECT_TRUE(between(0, 5).lock);
  EXPECT_TRUE(between(6, 9).lock);
  EXPECT_FALSE(between(7, 9).lock);
  EXPECT_FALSE(between(0, 6).expire);
  EXPECT_TRUE(between(0, 7).expire);
}

}  // namespace
}  // namespace catamaran::sim::queues

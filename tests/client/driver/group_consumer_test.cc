// Members of consumer groups, with the library, against a real broker on loopback.
#include "client/group_consumer.h"

#include <algorithm>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "client/admin.h"
#include "client/producer.h"
#include "gtest/gtest.h"
#include "tests/harness/broker_group.h"

namespace catamaran::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kPatience = seconds(60);

// A member, and what its listeners and polls have told.
struct Member {
  std::set<int32_t> partitions;  // that it may read now
  std::vector<std::string> values;
  std::vector<absl::Status> errors;
  int lost = 0;
  std::function<void(GroupConsumer&, const std::vector<TopicPartition>&)> at_assignment;
  std::unique_ptr<GroupConsumer> consumer;  // last: its end calls no listener any more
};

class GroupConsumerTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    broker = new cluster::BrokerGroup(CATAMARAND, 1);
    ASSERT_TRUE(broker->StartAll());
  }
  static void TearDownTestSuite() { delete std::exchange(broker, nullptr); }

  void TearDown() override {
    if (HasFailure()) std::cout << broker->LogTails();
  }
  void SetUp() override {
    client.bootstrap = {broker->address(1)};
    auto created = Admin::Create(client);
    ASSERT_TRUE(created.ok());
    admin = *std::move(created);
    topic = absl::StrCat("t", next_topic++);
    const auto made = admin->CreateTopic({.name = topic, .partition_count = 2});
    ASSERT_TRUE(made.ok()) << made.status();
    auto made_producer = Producer::Create(client, {});
    ASSERT_TRUE(made_producer.ok());
    producer = *std::move(made_producer);
    options.group = absl::StrCat("readers-of-", topic);
    options.subscription.topics = {topic};
  }

  // Values `from` to `to`, in turn to both partitions.
  void Produce(int from, int to) {
    for (int i = from; i < to; ++i) {
      const std::string value = std::to_string(i);
      ProducerRecord record;
      record.topic = topic;
      record.partition = PartitionIndex(i % 2);
      record.value = value;
      ASSERT_TRUE(producer->Send(record).ok());
    }
    ASSERT_TRUE(producer->Flush(kPatience).ok());
  }

  std::unique_ptr<Member> Join() {
    auto member = std::make_unique<Member>();
    GroupConsumerOptions wanted = options;
    wanted.on_assigned = [it = member.get()](const std::vector<TopicPartition>& partitions) {
      for (const TopicPartition& each : partitions) it->partitions.insert(each.partition.value());
      if (it->at_assignment) it->at_assignment(*it->consumer, partitions);
    };
    wanted.on_revoked = [it = member.get()](const std::vector<TopicPartition>& partitions) {
      for (const TopicPartition& each : partitions) it->partitions.erase(each.partition.value());
    };
    wanted.on_lost = [it = member.get()](const std::vector<TopicPartition>& partitions) {
      ++it->lost;
      for (const TopicPartition& each : partitions) it->partitions.erase(each.partition.value());
    };
    auto created = GroupConsumer::Create(client, wanted);
    EXPECT_TRUE(created.ok()) << created.status();
    member->consumer = *std::move(created);
    return member;
  }

  // All of them poll in turn.
  static bool Until(const std::vector<Member*>& members, const std::function<bool()>& condition) {
    const MonotonicTime end = SystemClock().Now() + kPatience;
    while (!condition() && SystemClock().Now() < end) {
      for (Member* member : members) {
        auto polled = member->consumer->Poll(milliseconds(10));
        if (!polled.ok()) {
          member->errors.push_back(polled.status());
          continue;
        }
        for (const ConsumedRecord& record : *polled) member->values.emplace_back(*record.value);
      }
    }
    return condition();
  }

  static std::vector<std::string> Numbers(int from, int to) {
    std::vector<std::string> numbers;
    for (int i = from; i < to; ++i) numbers.push_back(std::to_string(i));
    std::sort(numbers.begin(), numbers.end());
    return numbers;
  }
  static std::vector<std::string> Sorted(std::vector<std::string> values) {
    std::sort(values.begin(), values.end());
    return values;
  }

  static cluster::BrokerGroup* broker;
  static int next_topic;
  ClientOptions client;
  std::unique_ptr<Admin> admin;
  std::unique_ptr<Producer> producer;
  GroupConsumerOptions options;
  std::string topic;
};
cluster::BrokerGroup* GroupConsumerTest::broker = nullptr;
int GroupConsumerTest::next_topic = 0;

TEST_F(GroupConsumerTest, MembersShareAndHandOverWithoutReadingTwice) {
  Produce(0, 100);
  const auto first = Join();
  ASSERT_TRUE(Until({first.get()}, [&] { return first->values.size() == 100; }));
  const auto second = Join();
  ASSERT_TRUE(Until({first.get(), second.get()}, [&] {
    return first->partitions.size() == 1 && second->partitions.size() == 1;
  }));
  EXPECT_NE(first->partitions, second->partitions);
  Produce(100, 200);
  ASSERT_TRUE(Until({first.get(), second.get()},
                    [&] { return first->values.size() + second->values.size() == 200; }));
  EXPECT_EQ(second->values.size(), 50u);
  ASSERT_TRUE(first->consumer->Commit().ok());
  first->consumer->Close();
  Produce(200, 300);
  ASSERT_TRUE(Until({second.get()}, [&] { return second->values.size() == 150; }));
  std::vector<std::string> all = first->values;
  all.insert(all.end(), second->values.begin(), second->values.end());
  EXPECT_EQ(Sorted(all), Numbers(0, 300));
  EXPECT_EQ(first->lost + second->lost, 0);
  EXPECT_TRUE(first->errors.empty());
}

TEST_F(GroupConsumerTest, WhatWasCommittedOutlivesAKilledBroker) {
  options.commit_interval = Duration(0);  // only Commit stores
  Produce(0, 10);
  {
    const auto member = Join();
    ASSERT_TRUE(Until({member.get()}, [&] { return member->values.size() == 10; }));
    ASSERT_TRUE(member->consumer->Commit().ok());
    ASSERT_TRUE(broker->Start(1));
    Produce(10, 20);
    // The member goes on by itself. These ten aren't committed.
    ASSERT_TRUE(Until({member.get()}, [&] { return member->values.size() == 20; }));
    member->consumer->Close();
  }
  const auto next = Join();
  ASSERT_TRUE(Until({next.get()}, [&] { return next->values.size() == 10; }));
  EXPECT_EQ(Sorted(next->values), Numbers(10, 20));
}

TEST_F(GroupConsumerTest, WhoDoesNotPollLosesItsPartitionsAndCanStoreNothing) {
  options.poll_interval_max = seconds(1);
  options.commit_interval = Duration(0);
  Produce(0, 10);
  const auto idle = Join();
  ASSERT_TRUE(Until({idle.get()}, [&] { return idle->values.size() == 10; }));
  const auto busy = Join();
  // Only the other one polls from here on.
  ASSERT_TRUE(Until({busy.get()}, [&] { return busy->partitions.size() == 2; }));
  ASSERT_TRUE(Until({busy.get()}, [&] { return busy->values.size() == 10; }));
  const absl::Status late =
      idle->consumer->Commit({{{topic, PartitionIndex(0)}, {.offset = Offset(1)}}});
  EXPECT_EQ(ReasonOf(late), Reason::kFencedMemberEpoch) << late;
  // It's a member again as soon as it polls.
  ASSERT_TRUE(Until({idle.get(), busy.get()},
                    [&] { return idle->partitions.size() == 1 && busy->partitions.size() == 1; }));
  EXPECT_EQ(idle->lost, 1);
}

TEST_F(GroupConsumerTest, AnAssignedPartitionMayBeReadFromElsewhere) {
  Produce(0, 20);
  const auto member = Join();
  member->at_assignment = [](GroupConsumer& consumer,
                             const std::vector<TopicPartition>& partitions) {
    for (const TopicPartition& each : partitions) {
      EXPECT_TRUE(consumer.Seek(each, StartPosition::At(Offset(8))).ok());
    }
  };
  ASSERT_TRUE(Until({member.get()}, [&] { return member->values.size() == 4; }));
  EXPECT_EQ(Sorted(member->values), Numbers(16, 20));
}

TEST_F(GroupConsumerTest, ALastingNameGetsItsPartitionsBackAtOnce) {
  Produce(0, 10);
  const auto other = Join();
  options.subscription.instance_id = "car-7";
  auto named = Join();
  ASSERT_TRUE(Until({other.get(), named.get()}, [&] {
    return other->partitions.size() == 1 && named->partitions.size() == 1;
  }));
  const std::set<int32_t> before = named->partitions;
  named.reset();  // its place waits for it
  named = Join();
  ASSERT_TRUE(Until({other.get(), named.get()}, [&] { return !named->partitions.empty(); }));
  EXPECT_EQ(named->partitions, before);
  EXPECT_EQ(other->partitions.size(), 1u);
}

TEST_F(GroupConsumerTest, ErrorsOfTheGroupComeFromPoll) {
  options.subscription.topics.clear();
  options.subscription.topic_pattern = "(";
  auto created = GroupConsumer::Create(client, options);
  // Where the library sees it itself, it says so at once.
  if (!created.ok()) {
    EXPECT_EQ(ReasonOf(created.status()), Reason::kInvalidArgument) << created.status();
    return;
  }
  const absl::Status refused = (*created)->Poll(kPatience).status();
  EXPECT_EQ(ReasonOf(refused), Reason::kInvalidArgument) << refused;
}

TEST_F(GroupConsumerTest, ErrorsOfTheGroupAlsoComeFromCommit) {
  options.subscription.topic_pattern = "(";
  const std::unique_ptr<GroupConsumer> refused = GroupConsumer::Create(client, options).value();
  const absl::Status error = refused->Poll(kPatience).status();
  ASSERT_EQ(ReasonOf(error), Reason::kInvalidArgument) << error;
  EXPECT_EQ(refused->Commit(), error);
}

TEST_F(GroupConsumerTest, CloseIsBoundedWithoutABroker) {
  const auto member = Join();
  ASSERT_TRUE(Until({member.get()}, [&] { return member->partitions.size() == 2; }));
  broker->Kill(1);
  const MonotonicTime start = SystemClock().Now();
  member->consumer->Close(milliseconds(500));
  EXPECT_LT(SystemClock().Now() - start, seconds(5));
  ASSERT_TRUE(broker->Start(1));
}

}  // namespace
}  // namespace catamaran::client

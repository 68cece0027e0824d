// The client library against a real broker on loopback.
#include <algorithm>
#include <atomic>
#include <future>
#include <iostream>
#include <map>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/thread_executor.h"
#include "client/admin.h"
#include "client/consumer.h"
#include "client/driver/record_failures.h"
#include "client/producer.h"
#include "gtest/gtest.h"
#include "tests/harness/broker_group.h"

namespace catamaran::client {
namespace {

using std::chrono::milliseconds;

class ClientBrokerTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    broker = new cluster::BrokerGroup(CATAMARAND, 1);
    ASSERT_TRUE(broker->StartAll());
  }
  static void TearDownTestSuite() {
    delete broker;
    broker = nullptr;
  }
  void TearDown() override {
    if (HasFailure()) std::cout << broker->LogTails();
  }
  void SetUp() override {
    client.bootstrap = {broker->address(1)};
    auto created = Admin::Create(client);
    ASSERT_TRUE(created.ok());
    admin = *std::move(created);
    topic = absl::StrCat("t", next_topic++);
    NewTopic wanted;
    wanted.name = topic;
    wanted.partition_count = 2;
    auto made = admin->CreateTopic(wanted);
    ASSERT_TRUE(made.ok()) << made.status();
    EXPECT_EQ(made->partitions.size(), 2u);
  }
  std::unique_ptr<Producer> MakeProducer(ProducerOptions options = {}) {
    auto producer = Producer::Create(client, std::move(options));
    EXPECT_TRUE(producer.ok()) << producer.status();
    return *std::move(producer);
  }
  std::unique_ptr<Consumer> MakeConsumer(StartPosition start = {}, ConsumerOptions options = {}) {
    auto consumer = Consumer::Create(client, options);
    EXPECT_TRUE(consumer.ok()) << consumer.status();
    EXPECT_TRUE((*consumer)->Assign({{At(0), start}, {At(1), start}}).ok());
    return *std::move(consumer);
  }
  TopicPartition At(int partition) const { return {topic, PartitionIndex(partition)}; }
  ProducerRecord RecordOf(std::string_view key, std::string_view value) const {
    ProducerRecord record;
    record.topic = topic;
    record.key = key;
    record.value = value;
    return record;
  }
  // Polls until `count` records came, or nothing for a long time.
  static std::vector<std::string> Read(Consumer* consumer, size_t count) {
    std::vector<std::string> values;
    while (values.size() < count) {
      auto polled = consumer->Poll(cluster::kPatience);
      EXPECT_TRUE(polled.ok()) << polled.status();
      if (!polled.ok() || polled->empty()) break;
      for (const ConsumedRecord& record : *polled) values.emplace_back(*record.value);
    }
    return values;
  }

  static cluster::BrokerGroup* broker;
  static int next_topic;
  ClientOptions client;
  std::unique_ptr<Admin> admin;
  std::string topic;
};
cluster::BrokerGroup* ClientBrokerTest::broker = nullptr;
int ClientBrokerTest::next_topic = 0;

TEST_F(ClientBrokerTest, RoundTripWithKeysHeadersNullsAndBinary) {
  auto producer = MakeProducer();
  const std::string binary("\0\xff\n", 3);
  const std::vector<RecordHeader> headers = {{"h", "v"}, {"h", std::nullopt}};
  ProducerRecord record = RecordOf(binary, binary);
  record.headers = headers;
  record.timestamp = TimestampMs(1234567);
  record.partition = PartitionIndex(1);
  auto first = producer->SendFuture(record);
  ProducerRecord null_record;
  null_record.topic = topic;
  null_record.partition = PartitionIndex(1);
  auto second = producer->SendFuture(null_record);
  ASSERT_TRUE(producer->Flush(cluster::kPatience).ok());
  absl::StatusOr<Delivery> delivered = first.get();
  ASSERT_TRUE(delivered.ok()) << delivered.status();
  EXPECT_EQ(delivered->offset, Offset(0));
  EXPECT_EQ(delivered->partition, PartitionIndex(1));
  EXPECT_EQ(second.get()->offset, Offset(1));

  auto consumer = MakeConsumer();
  std::vector<ConsumedRecord> seen;
  std::vector<PolledRecords> kept;
  while (seen.size() < 2) {
    auto polled = consumer->Poll(cluster::kPatience);
    ASSERT_TRUE(polled.ok()) << polled.status();
    ASSERT_FALSE(polled->empty());
    kept.push_back(*std::move(polled));
    for (const ConsumedRecord& r : kept.back()) seen.push_back(r);
  }
  EXPECT_EQ(seen[0].topic, topic);
  EXPECT_EQ(*seen[0].key, binary);
  EXPECT_EQ(*seen[0].value, binary);
  EXPECT_EQ(seen[0].timestamp, TimestampMs(1234567));
  ASSERT_EQ(seen[0].headers.size(), 2u);
  EXPECT_EQ(seen[0].headers[1], (RecordHeader{"h", std::nullopt}));
  EXPECT_FALSE(seen[1].key.has_value());
  EXPECT_FALSE(seen[1].value.has_value());
  auto progress = consumer->Progress(At(1));
  ASSERT_TRUE(progress.ok());
  EXPECT_EQ(progress->position, Offset(2));
}

TEST_F(ClientBrokerTest, ManyRecordsInOrderWithEveryCodec) {
  for (Codec codec : {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    ProducerOptions options;
    options.compression = codec;
    options.batch_bytes = 8 << 10;
    auto producer = MakeProducer(std::move(options));
    auto consumer = MakeConsumer(StartPosition::Latest());
    // The position is looked up before anything is sent.
    const auto progress_known = [&] {
      return consumer->Progress(At(0))->position.has_value() &&
             consumer->Progress(At(1))->position.has_value();
    };
    while (!progress_known()) ASSERT_TRUE(consumer->Poll(milliseconds(1)).ok());
    std::vector<std::string> sent;
    for (int i = 0; i < 20'000; ++i) {
      sent.push_back(absl::StrCat(CodecName(codec).data(), "-", i));
      ASSERT_TRUE(producer->Send(RecordOf("same-key", sent.back())).ok());
    }
    ASSERT_TRUE(producer->Close(cluster::kPatience).ok());
    EXPECT_EQ(producer->stats().records_delivered, sent.size());
    EXPECT_EQ(Read(consumer.get(), sent.size()), sent);
  }
}

TEST_F(ClientBrokerTest, CallbacksComeOnceEachInOrder) {
  auto producer = MakeProducer();
  std::vector<int64_t> offsets;
  for (int i = 0; i < 5'000; ++i) {
    ASSERT_TRUE(producer
                    ->Send(RecordOf("k", "v"),
                           [&](const absl::StatusOr<Delivery>& delivery) {
                             ASSERT_TRUE(delivery.ok()) << delivery.status();
                             offsets.push_back(delivery->offset.value());
                           })
                    .ok());
  }
  ASSERT_TRUE(producer->Flush(cluster::kPatience).ok());
  ASSERT_EQ(offsets.size(), 5'000u);
  for (size_t i = 0; i < offsets.size(); ++i) EXPECT_EQ(offsets[i], static_cast<int64_t>(i));
}

// Senders run the core themselves, beside each other and beside the producer's thread.
TEST_F(ClientBrokerTest, FlushWaitsForCallbacksWhichNeverRunOnASender) {
  constexpr size_t kSenders = 4;
  constexpr size_t kRecords = 100;
  auto producer = MakeProducer();
  auto send_all = [&](const Executor* thread, const std::string& key) {
    std::vector<Offset> offsets;
    auto delivered = [&](const absl::StatusOr<Delivery>& delivery) {
      ASSERT_TRUE(delivery.ok()) << delivery.status();
      EXPECT_FALSE(thread->IsCurrent());
      offsets.push_back(delivery->offset);
    };
    for (size_t sent = 1; sent <= kRecords; ++sent) {
      EXPECT_TRUE(producer->Send(RecordOf(key, "v"), delivered).ok());
      if (sent % 3 == 0) continue;
      EXPECT_TRUE(producer->Flush().ok());
      EXPECT_EQ(offsets.size(), sent);
    }
    EXPECT_TRUE(std::is_sorted(offsets.begin(), offsets.end()));
  };
  std::vector<std::promise<void>> done(kSenders);
  std::vector<std::unique_ptr<Executor>> threads;
  for (size_t i = 0; i < kSenders; ++i) {
    Executor* thread = threads.emplace_back(MakeThreadExecutor("sender", SystemClock())).get();
    thread->Post([&, thread, i] {
      send_all(thread, absl::StrCat(i));
      done[i].set_value();
    });
  }
  for (std::promise<void>& sender : done) sender.get_future().wait();
  EXPECT_EQ(producer->stats().records_delivered, kSenders * kRecords);
  EXPECT_EQ(producer->stats().buffered_bytes, 0u);
}

TEST_F(ClientBrokerTest, ACallbackCanSend) {
  std::promise<std::future<absl::StatusOr<Delivery>>> second;
  auto producer = MakeProducer();
  auto send_second = [&](const absl::StatusOr<Delivery>&) {
    second.set_value(producer->SendFuture(RecordOf("k", "second")));
  };
  ASSERT_TRUE(producer->Send(RecordOf("k", "first"), send_second).ok());
  const absl::StatusOr<Delivery> delivery = second.get_future().get().get();
  ASSERT_TRUE(delivery.ok()) << delivery.status();
  EXPECT_EQ(delivery->offset, Offset(1));
}

// One after the other, with none left between them.
TEST_F(ClientBrokerTest, ClientsComeAndGo) {
  admin.reset();
  for (int i = 0; i < 500; ++i) {
    const auto one = Admin::Create(client);
    ASSERT_TRUE(one.ok());
    const auto cluster = (*one)->DescribeCluster();
    ASSERT_TRUE(cluster.ok()) << cluster.status();
  }
}

TEST_F(ClientBrokerTest, ErrorsAreTyped) {
  auto missing = admin->DescribeTopic("nowhere");
  EXPECT_EQ(ReasonOf(missing.status()), Reason::kUnknownTopic) << missing.status();
  NewTopic again;
  again.name = topic;
  EXPECT_EQ(ReasonOf(admin->CreateTopic(again).status()), Reason::kTopicExists);
  EXPECT_EQ(ReasonOf(admin->DeleteRecords(At(0), Offset(99)).status()), Reason::kOffsetOutOfRange);

  auto producer = MakeProducer();
  ProducerRecord record;
  record.topic = "nowhere";
  record.value = "x";
  EXPECT_EQ(ReasonOf(producer->SendFuture(record).get().status()), Reason::kUnknownTopic);
  EXPECT_TRUE(producer->Flush().ok()) << "the future has told";

  auto consumer = MakeConsumer(StartPosition::At(Offset(1000)));
  auto polled = consumer->Poll(cluster::kPatience);
  EXPECT_EQ(ReasonOf(polled.status()), Reason::kOffsetOutOfRange) << polled.status();
}

TEST_F(ClientBrokerTest, FlushReportsOnceWhatNoCallbackOrFutureHasTold) {
  auto producer = MakeProducer();
  const ProducerRecord lost = {.topic = "nowhere", .value = "x"};
  ASSERT_TRUE(producer->Send(lost).ok());
  ASSERT_TRUE(producer->Send(lost, [](const absl::StatusOr<Delivery>&) {}).ok());
  DeliveryFuture late = producer->SendFuture(lost);
  late.wait();
  producer->SendFuture({.topic = "no spaces"});  // isn't even accepted
  const absl::Status flushed = producer->Flush();
  EXPECT_EQ(ReasonOf(flushed), Reason::kUnknownTopic) << flushed;
  EXPECT_EQ(NumberIn(flushed, "failed_records"), 3);
  EXPECT_EQ(ReasonOf(late.get().status()), Reason::kUnknownTopic);
  EXPECT_TRUE(producer->Close().ok());
}

TEST_F(ClientBrokerTest, ADestroyedProducerStoresItsRecordsAndNamesTheLostOnes) {
  auto producer = MakeProducer();
  ASSERT_TRUE(producer->Send(RecordOf("k", "stored")).ok());
  ASSERT_TRUE(producer->Send({.topic = "nowhere", .value = "lost"}).ok());
  testing::internal::CaptureStderr();
  producer.reset();
  const std::string told = testing::internal::GetCapturedStderr();
  EXPECT_NE(told.find("1 record failed"), std::string::npos) << told;
  EXPECT_EQ(Read(MakeConsumer().get(), 1), std::vector<std::string>{"stored"});
}

TEST(RecordFailuresTest, CountsAllRecordsWithALimitedNumberOfErrors) {
  RecordFailures failures;
  const auto add = [&](size_t number) {
    return failures.Add(MakeError(Reason::kOverloaded, absl::StrCat("error ", number)), 1);
  };
  for (size_t i = 0; i < 2 * kKeptErrorsMax; ++i) --add(i)->untaken;
  std::set<std::shared_ptr<RecordFailures::Entry>> kept;
  for (size_t i = 0; i < 2 * kKeptErrorsMax; ++i) kept.insert(add(i));
  EXPECT_EQ(kept.size(), kKeptErrorsMax);
  EXPECT_EQ(failures.Report().message(), "2000 records failed. The first error: error 0");
  EXPECT_TRUE(failures.Report().ok());
}

TEST_F(ClientBrokerTest, AdminSeesAndChangesTopics) {
  auto cluster = admin->DescribeCluster();
  ASSERT_TRUE(cluster.ok()) << cluster.status();
  EXPECT_EQ(cluster->brokers.size(), 1u);
  EXPECT_EQ(cluster->brokers[0].address, broker->address(1));
  ConfigChange change;
  change.set["retention.ms"] = "3600000";
  auto changed = admin->AlterTopicConfig(topic, change);
  ASSERT_TRUE(changed.ok()) << changed.status();
  auto grown = admin->CreatePartitions(topic, 3);
  ASSERT_TRUE(grown.ok()) << grown.status();
  EXPECT_EQ(grown->partitions.size(), 3u);
  auto listed = admin->ListTopics();
  ASSERT_TRUE(listed.ok());
  EXPECT_TRUE(std::any_of(listed->begin(), listed->end(),
                          [&](const TopicDescription& t) { return t.name == topic; }));

  auto producer = MakeProducer();
  for (int i = 0; i < 10; ++i) {
    ProducerRecord record = RecordOf("k", "v");
    record.partition = PartitionIndex(0);
    record.timestamp = TimestampMs(1'700'000'000'000 + i);
    ASSERT_TRUE(producer->Send(record).ok());
    ASSERT_TRUE(producer->Flush(cluster::kPatience).ok());
  }
  auto offsets = admin->ListOffsets({{At(0), StartPosition::Earliest()},
                                     {At(0), StartPosition::Latest()},
                                     {At(0), StartPosition::AtTime(TimestampMs(1'700'000'000'004))},
                                     {{"nowhere", PartitionIndex(0)}, StartPosition::Latest()}});
  ASSERT_TRUE(offsets.ok()) << offsets.status();
  EXPECT_EQ((*offsets)[0].offset, Offset(0));
  EXPECT_EQ((*offsets)[1].offset, Offset(10));
  EXPECT_EQ((*offsets)[2].offset, Offset(4));
  EXPECT_EQ(ReasonOf((*offsets)[3].status), Reason::kUnknownTopic);
  auto start = admin->DeleteRecords(At(0), Offset(5));
  ASSERT_TRUE(start.ok()) << start.status();
  EXPECT_EQ(*start, Offset(5));
  EXPECT_TRUE(admin->DeleteTopic(topic).ok());
}

// 40 MiB that travel as some KiB: within the broker's bound, beyond this reader's.
TEST_F(ClientBrokerTest, ARecordBeyondTheReadersBoundIsNamedAndPassed) {
  ProducerOptions producer_options;
  producer_options.compression = Codec::kZstd;
  producer_options.buffer_bytes_max = 64u << 20;
  auto producer = MakeProducer(std::move(producer_options));
  const std::string large(40u << 20, 'x');
  for (std::string_view value :
       {std::string_view("before"), std::string_view(large), std::string_view("after")}) {
    ProducerRecord record = RecordOf("k", value);
    record.partition = PartitionIndex(0);
    absl::StatusOr<Delivery> delivery = producer->SendFuture(record).get();
    ASSERT_TRUE(delivery.ok()) << delivery.status();
  }
  EXPECT_EQ(Read(MakeConsumer().get(), 3), (std::vector<std::string>{"before", large, "after"}));

  ConsumerOptions options;
  options.decompressed_bytes_max = 1u << 20;
  // As small as messages may be.
  client.message_bytes_max = 10 << 20;
  auto consumer = MakeConsumer({}, options);
  EXPECT_EQ(Read(consumer.get(), 1), std::vector<std::string>{"before"});
  auto refused = consumer->Poll(cluster::kPatience);
  ASSERT_EQ(ReasonOf(refused.status()), Reason::kRecordTooLarge) << refused.status();
  std::optional<ErrorDetail> detail = GetErrorDetail(refused.status());
  ASSERT_TRUE(detail.has_value());
  std::map<std::string, std::string> where(detail->metadata.begin(), detail->metadata.end());
  EXPECT_EQ(where["topic"], topic);
  EXPECT_EQ(where["partition"], "0");
  EXPECT_EQ(where["offset"], "1");
  ASSERT_EQ(where["next_offset"], "2");
  auto once = consumer->Poll(milliseconds(100));
  ASSERT_TRUE(once.ok()) << once.status();
  EXPECT_TRUE(once->empty());
  ASSERT_TRUE(consumer->Seek(At(0), StartPosition::At(Offset(2))).ok());
  EXPECT_EQ(Read(consumer.get(), 1), std::vector<std::string>{"after"});
}

TEST_F(ClientBrokerTest, AKilledBrokerLosesNothingAcknowledgedAndDuplicatesNothing) {
  auto producer = MakeProducer();
  std::set<std::string> acknowledged;
  int failed = 0, total = 0;
  for (int crash = 0; crash < 3; ++crash) {
    for (int i = 0; i < 3'000; ++i) {
      const std::string value = absl::StrCat("v", total++);
      ASSERT_TRUE(producer
                      ->Send(RecordOf(value, value),
                             [&, value](const absl::StatusOr<Delivery>& delivery) {
                               if (delivery.ok()) {
                                 acknowledged.insert(value);
                               } else {
                                 ++failed;
                               }
                             })
                      .ok());
      if (i == 1'500) {
        ASSERT_TRUE(broker->Start(1));
      }
    }
  }
  EXPECT_TRUE(producer->Flush(cluster::kPatience).ok());
  EXPECT_EQ(failed, 0);
  EXPECT_EQ(acknowledged.size(), static_cast<size_t>(total));
  auto consumer = MakeConsumer();
  std::vector<std::string> values = Read(consumer.get(), acknowledged.size());
  auto more = consumer->Poll(milliseconds(600));
  ASSERT_TRUE(more.ok());
  EXPECT_TRUE(more->empty()) << "stored twice";
  EXPECT_EQ(values.size(), acknowledged.size());
  EXPECT_EQ(std::set<std::string>(values.begin(), values.end()), acknowledged);
}

// A request on the former stream would have an unknown outcome, and couldn't be retried.
TEST_F(ClientBrokerTest, AnIdleProducerNoticesTheEndOfItsStream) {
  ProducerOptions options;
  options.idempotent = false;
  auto producer = MakeProducer(std::move(options));
  ASSERT_TRUE(producer->SendFuture(RecordOf("k", "before")).get().ok());
  ASSERT_TRUE(broker->Start(1));
  ASSERT_TRUE(MakeProducer()->SendFuture(RecordOf("k", "from another producer")).get().ok());
  const absl::StatusOr<Delivery> delivery = producer->SendFuture(RecordOf("k", "after")).get();
  EXPECT_TRUE(delivery.ok()) << delivery.status();
}

TEST(ClientWithoutBroker, SaysSoSoon) {
  ClientOptions client;
  client.bootstrap = {"127.0.0.1:1"};
  client.connect_timeout = milliseconds(300);
  auto admin = Admin::Create(client);
  ASSERT_TRUE(admin.ok());
  auto cluster = (*admin)->DescribeCluster();
  EXPECT_EQ(ReasonOf(cluster.status()), Reason::kLeaderUnknown) << cluster.status();

  ProducerOptions options;
  options.delivery_timeout = milliseconds(500);
  auto producer = Producer::Create(client, std::move(options));
  ASSERT_TRUE(producer.ok());
  ProducerRecord record;
  record.topic = "t";
  auto delivery = (*producer)->SendFuture(record).get();
  EXPECT_EQ(ReasonOf(delivery.status()), Reason::kDeadlineExceeded) << delivery.status();

  auto consumer = Consumer::Create(client, {});
  ASSERT_TRUE(consumer.ok());
  ASSERT_TRUE((*consumer)->Assign({{{"t", PartitionIndex(0)}, {}}}).ok());
  EXPECT_TRUE(cluster::Await([&] {
    EXPECT_TRUE((*consumer)->Poll(milliseconds(10)).ok());
    return !(*consumer)->trouble().ok();
  }));
  client.bootstrap = {"no-port"};
  EXPECT_EQ(ReasonOf(Admin::Create(client).status()), Reason::kInvalidArgument);
}

}  // namespace
}  // namespace catamaran::client

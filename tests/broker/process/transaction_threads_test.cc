// For the thread sanitizer: transactions write to the partitions of two shards and to a group,
// while the workers of a queue take what is committed. There is one broker, since others would be
// called by gRPC. Each client has a thread.
#include <gtest/gtest.h>

#include <set>

#include "base/batch/batch.h"
#include "broker/kafka_wire/admin.h"
#include "broker/kafka_wire/discovery.h"
#include "broker/kafka_wire/groups.h"
#include "broker/kafka_wire/records.h"
#include "broker/kafka_wire/shares.h"
#include "broker/kafka_wire/transactions.h"
#include "tests/broker/process/threaded_broker.h"

namespace catamaran::broker::kafka {
namespace {

class TransactionThreadsTest : public ::testing::Test {
 protected:
  using Places = std::set<std::pair<int32_t, int64_t>>;  // partition and offset

  static constexpr int32_t kPartitions = 4;
  static constexpr int kWriters = 3;
  static constexpr int kWorkers = 2;
  static constexpr int kTransactions = 30;  // of each writer in each run of the broker
  static constexpr int8_t kAccept = 1, kRelease = 2;

  TransactionThreadsTest() {
    CATAMARAN_CHECK(mkdtemp(machine_.directory.data()) != nullptr, "a temporary directory");
  }
  ~TransactionThreadsTest() override { std::filesystem::remove_all(machine_.directory); }

  // The broker stops while the workers wait for more.
  void RunBroker() {
    ThreadedBroker broker(&machine_, {{machine_.id, {machine_.peer.address()}}},
                          {.closed_at_first = true});
    broker.AwaitStart();
    ended_ = false;
    Prepare();
    std::vector<std::unique_ptr<Executor>> threads;
    for (int i = 0; i < kWriters + kWorkers; ++i) {
      threads.push_back(MakeThreadExecutor("client", SystemClock()));
      threads.back()->Post([this, i] { i < kWriters ? Write(Cat("writer", i)) : Work(); });
    }
    {
      MutexLock lock(&mu_);
      const auto is_done = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
        return writers_ended_ == kWriters && std::includes(accepted_.begin(), accepted_.end(),
                                                           committed_.begin(), committed_.end());
      };
      while (!is_done() && running()) changed_.WaitFor(&mu_, deadline_ - SystemClock().Now());
      EXPECT_TRUE(is_done()) << accepted_.size() << " of " << committed_.size();
      writers_ended_ = 0;
    }
    ended_ = true;
    broker.Stop(deadline_ - SystemClock().Now());
  }

  Mutex mu_;
  Places committed_ ABSL_GUARDED_BY(mu_);
  Places aborted_ ABSL_GUARDED_BY(mu_);
  Places accepted_ ABSL_GUARDED_BY(mu_);

 private:
  bool running() const { return !ended_ && SystemClock().Now() < deadline_; }
  // Asks until `part` of the answer has no error, and returns that part.
  template <class Request, class Part>
  auto Insist(KafkaSocket& socket, const Request& request, Part part) {
    while (running()) {
      const auto response = socket.Ask(request);
      if (response.has_value() && part(*response).error_code == ErrorCode::kNone)
        return part(*response);
    }
    return decltype(part(typename Request::Response()))();
  }
  template <class Request>
  auto Insist(KafkaSocket& socket, const Request& request) {
    return Insist(socket, request, [](const auto& whole) { return whole; });
  }

  void Prepare() {
    KafkaSocket socket(machine_.kafka.number());
    socket.Ask(CreateTopicsRequest{{{"t", kPartitions, 1}}});
    topic_ = Insist(socket, MetadataRequest{std::vector{MetadataRequest::Topic{{}, "t"}}},
                    [](const auto& answer) { return answer.topics.at(0); })
                 .topic_id;
    for (const int8_t kind : {0, 1}) {
      Insist(socket, FindCoordinatorRequest{.key_type = kind, .coordinator_keys = {"q"}},
             [](const auto& answer) { return answer.coordinators.at(0); });
    }
    const IncrementalAlterConfigsRequest settings{
        {{32,
          "q",
          {{"share.auto.offset.reset", 0, "earliest"},
           {"share.retry.backoff.ms", 0, "0"},
           {"share.isolation.level", 0, "read_committed"}}}}};
    Insist(socket, settings, [](const auto& answer) { return answer.responses.at(0); });
  }

  // Every third transaction is aborted.
  void Write(const std::string& name) {
    KafkaSocket socket(machine_.kafka.number());
    const auto begun = Insist(socket, InitProducerIdRequest{name, 60'000});
    EndTxnRequest end{name, begun.producer_id, begun.producer_epoch};
    for (int i = 0; i < kTransactions && running(); ++i) {
      Places places;
      for (int32_t partition = 0; partition < kPartitions; ++partition) {
        places.emplace(partition, Produce(socket, end, partition));
      }
      const TxnOffsetCommitRequest offsets{name, name, end.producer_id,  end.producer_epoch, -1,
                                           "",   {},   {{"t", {{0, i}}}}};
      Insist(socket, offsets,
             [](const auto& answer) { return answer.topics.at(0).partitions.at(0); });
      end.committed = i % 3 != 0;
      const EndTxnResponse ended = Insist(socket, end);
      end.producer_epoch = ended.producer_epoch;
      MutexLock lock(&mu_);
      (end.committed ? committed_ : aborted_).merge(places);
    }
    MutexLock lock(&mu_);
    ++writers_ended_;
    changed_.SignalAll();
  }
  int64_t Produce(KafkaSocket& socket, const EndTxnRequest& producer, int32_t partition) {
    BatchBuilder builder({.producer_id = ProducerId(producer.producer_id),
                          .producer_epoch = ProducerEpoch(producer.producer_epoch),
                          .base_sequence = Sequence(0),
                          .transactional = true});
    builder.Add(SystemClock().WallNow(), {}, "job");
    const Records records{{Buffer::FromString(builder.Build().value())}};
    const ProduceRequest request{
        producer.transactional_id, -1, 30'000, {{"t", {{partition, records}}}}};
    return Insist(
               socket, request,
               [](const auto& answer) { return answer.responses.at(0).partition_responses.at(0); })
        .base_offset;
  }

  // Releases each record once, and then accepts it.
  void Work() {
    KafkaSocket socket(machine_.kafka.number());
    const std::string member = Cat("worker", ++workers_);
    Insist(socket, ShareGroupHeartbeatRequest{"q", member, 0, {}, std::vector<std::string>{"t"}});
    ShareFetchRequest request{.group_id = "q",
                              .member_id = member,
                              .share_session_epoch = 0,
                              .max_wait_ms = 50,
                              .max_records = 10,
                              .topics = {{topic_, {}}}};
    auto& partitions = request.topics[0].partitions;
    for (int32_t i = 0; i < kPartitions; ++i) partitions.push_back({i});
    while (running()) {
      const auto response = socket.Ask(request);
      const bool goes_on = response.has_value() && response->error_code == ErrorCode::kNone;
      request.share_session_epoch = goes_on ? request.share_session_epoch + 1 : 0;
      for (auto& partition : partitions) partition.acknowledgement_batches.clear();
      if (!goes_on || response->responses.empty()) continue;
      MutexLock lock(&mu_);
      for (const auto& got : response->responses[0].partitions) {
        auto& settled = partitions.at(static_cast<size_t>(got.partition_index));
        for (const auto& [first, last, count] : got.acquired_records) {
          settled.acknowledgement_batches.push_back(
              {first, last, {count > 1 ? kAccept : kRelease}});
          for (int64_t at = first; at <= last && count > 1; ++at) {
            accepted_.emplace(got.partition_index, at);
          }
        }
      }
      changed_.SignalAll();
    }
  }

  const MonotonicTime deadline_ = SystemClock().Now() + std::chrono::minutes(2);
  BrokerMachine machine_{.id = BrokerId(0),
                         .directory = ::testing::TempDir() + "catamaran-threads.XXXXXX"};
  Uuid topic_;
  std::atomic<bool> ended_{false};
  std::atomic<int> workers_{0};
  CondVar changed_;
  int writers_ended_ ABSL_GUARDED_BY(mu_) = 0;
};

TEST_F(TransactionThreadsTest, AQueueGetsAllThatIsCommittedAndNothingElse) {
  RunBroker();
  RunBroker();  // it loads the state of the transactions and of the queue
  MutexLock lock(&mu_);
  EXPECT_EQ(committed_.size(), 2 * aborted_.size());
  EXPECT_EQ(committed_.size() + aborted_.size(),
            size_t{2 * kWriters * kTransactions * kPartitions});
  EXPECT_EQ(accepted_, committed_);
}

}  // namespace
}  // namespace catamaran::broker::kafka

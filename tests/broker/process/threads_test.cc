// For the thread sanitizer: three brokers in one process serve Kafka producers and a consumer
// group, while one of them restarts. Each client has a thread and retries until the test ends.
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <map>

#include "base/batch/batch.h"
#include "broker/front/kafka/wire/admin.h"
#include "broker/front/kafka/wire/discovery.h"
#include "broker/front/kafka/wire/groups.h"
#include "broker/front/kafka/wire/records.h"
#include "tests/broker/process/threaded_broker.h"

namespace catamaran::broker::kafka {
namespace {

constexpr size_t kBrokers = 3;
constexpr int32_t kPartitionCount = 3;
constexpr size_t kProducers = 6;  // two for each partition, with all five codecs
constexpr size_t kConsumers = 2;
constexpr int32_t kRecordsPerBatch = 4;
constexpr int32_t kWindow = 5;  // batches that a producer sends at once
// Of each producer, between two events. After 32, its connection moves to the partition's shard.
constexpr int32_t kBatchesPerPhase = 40;
// Fewer calls than a window has, so that requests wait. Waiting joins and fetches leave some.
const AdmissionOptions kLimits{
    .inflight_bytes_max = 48 << 10, .calls_max = kWindow - 1, .closed_at_first = true};
constexpr int32_t kFetchBytes = 24 << 10;  // so large that the answer counts in Admission
constexpr Duration kTestTimeMax = std::chrono::minutes(2);

using Values = std::map<std::pair<int32_t, int64_t>, std::string>;  // by partition and offset
using Offsets = std::map<int32_t, int64_t>;                         // by partition

// What the clients have achieved.
struct Progress {
  std::array<int32_t, kProducers> batches{};
  size_t producers_ended = 0;
  Values acknowledged;
  Offsets ends;
  Values consumed;
  Offsets committed;
  std::array<int64_t, kConsumers> commits{};
};

// What the threads of the test share. Thread-safe.
class Board {
 public:
  void Change(absl::FunctionRef<void(Progress&)> change) {
    MutexLock lock(&mu_);
    change(progress_);
    changed_.SignalAll();
  }
  // False: the test's time is over.
  bool Await(absl::FunctionRef<bool(const Progress&)> holds) {
    MutexLock lock(&mu_);
    while (!holds(progress_)) {
      if (!running()) return false;
      changed_.WaitFor(&mu_, deadline_ - SystemClock().Now());
    }
    return true;
  }
  bool running() const { return !ended && SystemClock().Now() < deadline_; }

  std::atomic<bool> produces{true};
  std::atomic<bool> ended{false};

 private:
  const MonotonicTime deadline_ = SystemClock().Now() + kTestTimeMax;
  Mutex mu_;
  CondVar changed_;
  Progress progress_ ABSL_GUARDED_BY(mu_);
};

// Has a connection to each broker, and finds leaders and the coordinator. For one thread.
class ClusterClient {
 public:
  ClusterClient(const std::array<BrokerMachine, kBrokers>& machines, Board* board)
      : board_(*board) {
    for (const BrokerMachine& machine : machines) sockets_.emplace_back(machine.kafka.number());
  }

  // Each asks until it has a usable answer, or the test ends.
  void CreateTopic() {
    AskUntil(CreateTopicsRequest{{{"t", kPartitionCount, kBrokers}}}, [](const auto& response) {
      const ErrorCode code = response.topics.at(0).error_code;
      return code == ErrorCode::kNone || code == ErrorCode::kTopicAlreadyExists;
    });
  }
  void FindLeaders(size_t in_sync_min = 1) {
    AskUntil(MetadataRequest{}, [&](const MetadataResponse& response) {
      leaders_.clear();
      for (const MetadataResponse::Topic& topic : response.topics) {
        for (const MetadataResponse::Partition& each : topic.partitions) {
          if (each.leader_id < 0 || each.isr_nodes.size() < in_sync_min) return false;
          if (topic.name != "t") continue;
          topic_id_ = topic.topic_id;
          leaders_[each.partition_index] = static_cast<size_t>(each.leader_id);
        }
      }
      return !leaders_.empty();
    });
  }
  size_t FindCoordinator() {
    AskUntil(FindCoordinatorRequest{.coordinator_keys = {"g"}}, [&](const auto& response) {
      if (response.coordinators.at(0).error_code != ErrorCode::kNone) return false;
      coordinator_ = static_cast<size_t>(response.coordinators[0].node_id);
      return true;
    });
    return coordinator_;
  }
  void ElectPreferredLeaders() {
    AskUntil(ElectLeadersRequest{}, [](const auto&) { return true; });
  }
  Offsets CommittedOffsets() {
    Offsets offsets;
    AskUntil(OffsetFetchRequest{.groups = {{"g"}}}, [&](const OffsetFetchResponse& response) {
      for (const auto& topic : response.groups.at(0).topics) {
        for (const auto& each : topic.partitions) {
          offsets[each.partition_index] = each.committed_offset;
        }
      }
      return response.groups[0].error_code == ErrorCode::kNone;
    });
    return offsets;
  }

  // Fetches once, and moves `offset` past the records. True: it's at the end of the partition.
  bool Read(int32_t partition, int64_t* offset, Values* values) {
    const FetchRequest::Partition asked{
        .partition = partition, .fetch_offset = *offset, .partition_max_bytes = kFetchBytes};
    const auto response = leader(partition).Ask(
        FetchRequest{.max_wait_ms = 20, .min_bytes = 1, .topics = {{"", topic_id_, {asked}}}});
    const auto* found = response ? &response->responses.at(0).partitions.at(0) : nullptr;
    if (found == nullptr || found->error_code != ErrorCode::kNone) {
      FindLeaders();
      return false;
    }
    for (std::string_view rest = found->records->parts.at(0).view(); !rest.empty();) {
      const std::string_view bytes = rest.substr(0, ParseBatchHeader(rest).value().size_bytes());
      rest.remove_prefix(bytes.size());
      EXPECT_TRUE(BatchCrcMatches(bytes));
      const BatchRecords batch = BatchRecords::Open(bytes, 1 << 20).value();
      const std::vector<Record> records = batch.ReadAll().value();
      for (const Record& record : records) {
        EXPECT_EQ(record.offset.value(), *offset);
        (*values)[{partition, (*offset)++}] = record.value.value();
      }
    }
    return *offset == found->high_watermark;
  }

  // An idempotent producer.
  void Produce(size_t producer) {
    const auto partition = static_cast<int32_t>(producer) % kPartitionCount;
    BatchBuilderOptions options{.codec = static_cast<Codec>(producer % 5),
                                .producer_epoch = ProducerEpoch(0)};
    AskUntil(InitProducerIdRequest{}, [&](const InitProducerIdResponse& response) {
      options.producer_id = ProducerId(response.producer_id);
      return response.error_code == ErrorCode::kNone;
    });
    FindLeaders();
    // After a failure, the window is sent again from its first batch without an acknowledgment.
    for (int32_t next = 0, end = 0; board_.running() && (next < end || board_.produces);) {
      if (next == end) end += kWindow;
      KafkaSocket& socket = leader(partition);
      for (int32_t batch = next; batch < end; ++batch) {
        options.base_sequence = Sequence(batch * kRecordsPerBatch);
        socket.Send(Producing(producer, partition, options));
      }
      while (next < end && AwaitAcknowledgment(socket, producer, next)) ++next;
      if (next == end) continue;
      socket.Close();
      FindLeaders();
    }
    board_.Change([](Progress& progress) { ++progress.producers_ended; });
  }

  // A member of a classic group.
  void Consume(size_t consumer) {
    FindLeaders();
    while (board_.running()) {
      FindCoordinator();
      const std::optional<std::string> assigned = Join();
      if (!assigned.has_value()) continue;
      Offsets offsets = CommittedOffsets();
      for (size_t turn = 0; board_.running() && Heartbeat(); ++turn) {
        const int32_t partition = assigned->at(turn % assigned->size());
        Values values;
        Read(partition, &offsets[partition], &values);
        board_.Change([&](Progress& progress) { progress.consumed.merge(values); });
        if (!Commit(partition, offsets[partition])) break;
        board_.Change([&](Progress& progress) {
          progress.committed[partition] =
              std::max(progress.committed[partition], offsets[partition]);
          ++progress.commits[consumer];
        });
      }
    }
  }

 private:
  KafkaSocket& leader(int32_t partition) { return sockets_[leaders_[partition]]; }
  KafkaSocket& coordinator() { return sockets_[coordinator_]; }

  // Asks one broker after the other.
  template <class Request, class IsUsable>
  void AskUntil(const Request& request, IsUsable is_usable) {
    while (board_.running()) {
      const auto response = sockets_[asked_++ % kBrokers].Ask(request);
      if (response.has_value() && is_usable(*response)) return;
    }
  }

  static std::string ValueOf(size_t producer, int32_t sequence) {
    return Cat(producer, "/", sequence, std::string(200, '.'));
  }
  static ProduceRequest Producing(size_t producer, int32_t partition,
                                  const BatchBuilderOptions& options) {
    BatchBuilder builder(options);
    for (int32_t i = 0; i < kRecordsPerBatch; ++i) {
      builder.Add(SystemClock().WallNow(), {},
                  ValueOf(producer, options.base_sequence.value() + i));
    }
    const Records records{{Buffer::FromString(builder.Build().value())}};
    return {.acks = -1, .topic_data = {{"t", {{partition, records}}}}};
  }
  bool AwaitAcknowledgment(KafkaSocket& socket, size_t producer, int32_t batch) {
    const auto response = socket.Receive<ProduceRequest>();
    if (!response.has_value()) return false;
    const auto& result = response->responses.at(0).partition_responses.at(0);
    if (result.error_code != ErrorCode::kNone) return false;
    board_.Change([&](Progress& progress) {
      for (int32_t i = 0; i < kRecordsPerBatch; ++i) {
        std::string& value = progress.acknowledged[{result.index, result.base_offset + i}];
        EXPECT_EQ(std::exchange(value, ValueOf(producer, batch * kRecordsPerBatch + i)), "");
      }
      int64_t& end = progress.ends[result.index];
      end = std::max(end, result.base_offset + kRecordsPerBatch);
      ++progress.batches[producer];
    });
    return true;
  }

  // Returns the member's partitions, a byte for each. None: try again.
  std::optional<std::string> Join() {
    const auto joined = coordinator().Ask(JoinGroupRequest{.group_id = "g",
                                                           .session_timeout_ms = 30'000,
                                                           .member_id = member_,
                                                           .protocol_type = "test",
                                                           .protocols = {{"in turn"}}});
    if (!joined.has_value()) return std::nullopt;
    if (joined->error_code == ErrorCode::kUnknownMemberId) member_.clear();
    if (joined->error_code == ErrorCode::kMemberIdRequired) member_ = joined->member_id;
    if (joined->error_code != ErrorCode::kNone) return std::nullopt;
    generation_ = joined->generation_id;
    SyncGroupRequest sync{"g", generation_, member_};
    for (const auto& member : joined->members) sync.assignments.push_back({member.member_id});
    for (size_t i = 0; i < kPartitionCount && !sync.assignments.empty(); ++i) {
      sync.assignments[i % sync.assignments.size()].assignment.value += static_cast<char>(i);
    }
    const auto synced = coordinator().Ask(sync);
    if (!synced.has_value() || synced->error_code != ErrorCode::kNone) return std::nullopt;
    return synced->assignment.value;
  }
  bool Heartbeat() {
    const auto response = coordinator().Ask(HeartbeatRequest{"g", generation_, member_});
    return response.has_value() && response->error_code == ErrorCode::kNone;
  }
  bool Commit(int32_t partition, int64_t offset) {
    OffsetCommitRequest request{"g", generation_, member_};
    request.topics = {{"t", {{partition, offset}}}};
    const auto response = coordinator().Ask(request);
    return response && response->topics.at(0).partitions.at(0).error_code == ErrorCode::kNone;
  }

  Board& board_;
  std::vector<KafkaSocket> sockets_;  // by broker
  size_t asked_ = 0;
  Uuid topic_id_;
  std::map<int32_t, size_t> leaders_;  // by partition
  size_t coordinator_ = 0;
  std::string member_;
  int32_t generation_ = -1;
};

class BrokerThreadsTest : public ::testing::Test {
 protected:
  BrokerThreadsTest() {
    CATAMARAN_CHECK(mkdtemp(root_.data()) != nullptr, "a temporary directory");
    for (size_t i = 0; i < kBrokers; ++i) {
      machines_[i].id = BrokerId(static_cast<int32_t>(i));
      machines_[i].directory = Cat(root_, "/", i);
      founders_.push_back({machines_[i].id, {machines_[i].peer.address()}});
    }
    for (size_t i = 0; i < kBrokers; ++i) Start(i);
    for (const auto& broker : brokers_) broker->AwaitStart();
  }
  // The consumers are still connected, and end with their connections.
  ~BrokerThreadsTest() override {
    board_.ended = true;
    for (const auto& broker : brokers_) {
      if (broker != nullptr) broker->Stop(Duration(0));
    }
    for (auto& broker : brokers_) broker = nullptr;
    threads_.clear();
    std::filesystem::remove_all(root_);
  }

  void Start(size_t broker) {
    brokers_[broker] = std::make_unique<ThreadedBroker>(&machines_[broker], founders_, kLimits);
  }
  void StartClient(void (ClusterClient::*run)(size_t), size_t number) {
    threads_.push_back(MakeThreadExecutor("client", SystemClock()));
    threads_.back()->Post([=, this] { (ClusterClient(machines_, &board_).*run)(number); });
  }
  // Until each producer has stored more batches, and each consumer has committed.
  bool AwaitPhase() {
    std::array<int32_t, kProducers> batches{};
    std::array<int64_t, kConsumers> commits{};
    board_.Change([&](const Progress& now) {
      batches = now.batches;
      commits = now.commits;
    });
    return board_.Await([&](const Progress& now) {
      for (size_t i = 0; i < kProducers; ++i) {
        if (now.batches[i] < batches[i] + kBatchesPerPhase) return false;
      }
      return std::equal(commits.begin(), commits.end(), now.commits.begin(), std::less<>());
    });
  }

  std::string root_ = ::testing::TempDir() + "catamaran-threads.XXXXXX";
  Board board_;
  std::array<BrokerMachine, kBrokers> machines_;
  std::vector<raft::FounderSeed> founders_;
  std::array<std::unique_ptr<ThreadedBroker>, kBrokers> brokers_;
  std::vector<std::unique_ptr<Executor>> threads_;
};

TEST_F(BrokerThreadsTest, KafkaClientsLoseNothingWhileTheirCoordinatorRestarts) {
  ClusterClient client(machines_, &board_);
  client.CreateTopic();
  for (size_t i = 0; i < kProducers; ++i) StartClient(&ClusterClient::Produce, i);
  for (size_t i = 0; i < kConsumers; ++i) StartClient(&ClusterClient::Consume, i);
  ASSERT_TRUE(AwaitPhase());

  client.FindLeaders(/*in_sync_min=*/kBrokers);
  const size_t restarted = client.FindCoordinator();
  brokers_[restarted]->Stop(kTestTimeMax);
  brokers_[restarted] = nullptr;
  ASSERT_TRUE(AwaitPhase());

  Start(restarted);
  brokers_[restarted]->AwaitStart();
  client.FindLeaders(/*in_sync_min=*/kBrokers);
  client.ElectPreferredLeaders();
  ASSERT_TRUE(AwaitPhase());

  board_.produces = false;
  Progress end;
  ASSERT_TRUE(board_.Await([&](const Progress& now) {
    if (now.producers_ended < kProducers || now.committed != now.ends) return false;
    end = now;
    return true;
  }));
  Values stored;
  for (int32_t partition = 0; partition < kPartitionCount; ++partition) {
    for (int64_t offset = 0; !client.Read(partition, &offset, &stored);) {
      ASSERT_TRUE(board_.running());
    }
  }
  EXPECT_TRUE(stored == end.acknowledged) << stored.size() << " of " << end.acknowledged.size();
  EXPECT_TRUE(end.consumed == stored) << end.consumed.size() << " of " << stored.size();
  EXPECT_EQ(client.CommittedOffsets(), end.ends);
}

}  // namespace
}  // namespace catamaran::broker::kafka

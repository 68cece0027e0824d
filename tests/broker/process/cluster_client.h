// Kafka producers and a consumer group for the topic "t" on brokers with real threads. Each client
// retries until the test ends.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <map>
#include <span>

#include "base/batch/batch.h"
#include "broker/kafka_wire/admin.h"
#include "broker/kafka_wire/discovery.h"
#include "broker/kafka_wire/groups.h"
#include "broker/kafka_wire/records.h"
#include "tests/broker/process/threaded_broker.h"

namespace catamaran::broker::kafka {

inline constexpr int32_t kPartitionCount = 3;
inline constexpr size_t kProducers = 6;  // two for each partition, with all five codecs
inline constexpr size_t kConsumers = 2;
inline constexpr int32_t kRecordsPerBatch = 4;
inline constexpr int32_t kWindow = 5;  // batches that a producer sends at once
// Of each producer, between two events. After 32, its connection moves to the partition's shard.
inline constexpr int32_t kBatchesPerPhase = 40;
inline constexpr int32_t kFetchBytes = 24 << 10;  // so large that the answer counts in Admission
inline constexpr Duration kTestTimeMax = std::chrono::minutes(2);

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
  ClusterClient(std::span<const BrokerMachine> machines, Board* board) : board_(*board) {
    for (const BrokerMachine& machine : machines) sockets_.emplace_back(machine.kafka.number());
  }

  // Each asks until it has a usable answer, or the test ends.
  void CreateTopic() {
    const auto replicas = static_cast<int16_t>(sockets_.size());
    AskUntil(CreateTopicsRequest{{{"t", kPartitionCount, replicas}}}, [](const auto& response) {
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
  // For a group without members.
  void SetOffset(const std::string& group, int32_t partition, int64_t offset) {
    OffsetCommitRequest request{group, -1};
    request.topics = {{"t", {{partition, offset}}}};
    AskUntil(request, [](const OffsetCommitResponse& response) {
      return response.topics.at(0).partitions.at(0).error_code == ErrorCode::kNone;
    });
  }
  Offsets CommittedOffsets(const std::string& group = "g") {
    Offsets offsets;
    AskUntil(OffsetFetchRequest{.groups = {{group}}}, [&](const OffsetFetchResponse& response) {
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
      const auto response = sockets_[asked_++ % sockets_.size()].Ask(request);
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

}  // namespace catamaran::broker::kafka

// A member of a share group, with real frames. It writes into the chronicle what it sends and gets.
#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/kafka_wire/groups.h"
#include "broker/kafka_wire/shares.h"
#include "tests/sim/kafka/client.h"
#include "tests/sim/queues/worker.h"

namespace catamaran::sim::queues {
namespace {

using kafka::ErrorCode;

constexpr Duration kShareBeatInterval = std::chrono::seconds(2);
constexpr size_t kShareBatchBytesMax = 1 << 20;

// Kafka has the same numbers, and no return.
int8_t AcknowledgeType(Verdict verdict) { return static_cast<int8_t>(verdict); }

class KafkaWorker final : public Worker, public KafkaClient {
 public:
  KafkaWorker(Chronicle* chronicle, std::string name)
      : KafkaClient(chronicle->world, std::move(name), std::chrono::milliseconds(300),
                    &chronicle->plan.topics),
        chronicle_(*chronicle),
        limits_records_(random_.OneIn(2)) {}
  ~KafkaWorker() override { Stop(); }

 private:
  // The last delivery of an offset. An acknowledgment can't name an earlier one of its session.
  struct Held {
    const Job* job = nullptr;
    Delivery* delivery = nullptr;
    Verdict verdict = kAccept;
    MonotonicTime due;
  };
  struct Session {
    int32_t epoch = 0;
    std::set<TopicPartitionId> partitions;
    std::map<std::pair<TopicPartitionId, int64_t>, Held> held;
  };
  using Sent = std::map<TopicPartitionId, std::vector<Settlement*>>;

  void Tick() override {
    if (!chronicle_.has_queue) return;
    if (!chronicle_.is_calm && random_.OneIn(150)) {
      chronicle_.Count("worker crashed");
      Disconnect();
      sessions_.clear();
      member_epoch_ = 0;
    }
    if (!is_beating_ && (member_epoch_ == 0 || Now() >= beat_at_)) Beat();
    for (int32_t broker = 1; broker <= world_.plan->brokers; ++broker) {
      if (InFlight({broker}) == 0) Exchange(broker);
    }
  }

  void Beat() {
    is_beating_ = true;
    if (coordinator_ < 0) {
      return Call({AnyBroker(), true}, kafka::FindCoordinatorRequest{.coordinator_keys = {kQueue}},
                  [this](const kafka::FindCoordinatorResponse* response) {
                    is_beating_ = false;
                    if (response != nullptr) coordinator_ = response->coordinators.at(0).node_id;
                  });
    }
    Call({coordinator_, true},
         kafka::ShareGroupHeartbeatRequest{.group_id = kQueue,
                                           .member_id = name_,
                                           .member_epoch = member_epoch_,
                                           .subscribed_topic_names = topics_},
         [this](const kafka::ShareGroupHeartbeatResponse* response) {
           is_beating_ = false;
           if (response != nullptr) return OnBeat(*response);
           coordinator_ = -1;
         });
  }

  void OnBeat(const kafka::ShareGroupHeartbeatResponse& response) {
    const ErrorCode error = response.error_code;
    if (error == ErrorCode::kUnknownMemberId || error == ErrorCode::kFencedMemberEpoch) {
      member_epoch_ = 0;
    } else if (error != ErrorCode::kNone) {
      coordinator_ = -1;
      Retry(error, "ShareGroupHeartbeat");
    } else {
      member_epoch_ = response.member_epoch;
      beat_at_ = Now() + kShareBeatInterval;
      if (!response.assignment.has_value()) return;
      assigned_.clear();
      for (const auto& topic : response.assignment->topic_partitions) {
        for (int32_t index : topic.partitions) {
          assigned_.insert({TopicId{topic.topic_id}, PartitionIndex(index)});
        }
      }
    }
  }

  // ---- requests ----

  void Exchange(int32_t broker) {
    Session& session = sessions_[broker];
    std::set<TopicPartitionId> wanted;
    for (const auto& [name, leader] : leaders_) {
      if (leader.broker == broker && assigned_.contains(leader.id)) wanted.insert(leader.id);
    }
    bool is_due = false;
    bool renews = false;
    for (const auto& [place, held] : session.held) {
      is_due |= held.due <= Now();
      renews |= held.due <= Now() && held.verdict == kExtend;
    }
    const bool closes = session.epoch > 0 && !chronicle_.is_calm && random_.OneIn(60);
    if (closes ||
        (is_due && (renews || wanted.empty() || chronicle_.is_silent || random_.OneIn(3)))) {
      if (closes) session.epoch = -1;
      return Ask(broker, kafka::ShareAcknowledgeRequest{.is_renew_ack = renews}, {});
    }
    if (wanted.empty() || chronicle_.is_silent) return;
    const int64_t most = chronicle_.is_calm ? 200 : 2 * chronicle_.plan.burst_max;
    kafka::ShareFetchRequest request{.max_wait_ms = static_cast<int32_t>(random_.Between(0, 500)),
                                     .min_bytes = 1,
                                     .max_records = static_cast<int32_t>(random_.Between(1, most)),
                                     .share_acquire_mode = limits_records_};
    for (const TopicPartitionId& id : std::exchange(session.partitions, wanted)) {
      if (wanted.contains(id)) continue;
      request.forgotten_topics_data.push_back({id.topic.uuid, {id.partition.value()}});
    }
    Ask(broker, std::move(request), wanted);
  }

  // Adds the partitions, and the acknowledgments that are due.
  template <class Request>
  Sent Fill(Session* session, const std::set<TopicPartitionId>& partitions, Request* request) {
    std::map<TopicPartitionId, typename Request::Partition> entries;
    for (const TopicPartitionId& id : partitions) entries[id];
    Sent sent;
    for (auto& [place, held] : session->held) {
      if (held.due > Now()) continue;
      const auto& [id, offset] = place;
      auto& batches = entries[id].acknowledgement_batches;
      if (batches.empty() || batches.back().last_offset + 1 != offset) batches.push_back({offset});
      batches.back().last_offset = offset;
      batches.back().acknowledge_types.push_back(AcknowledgeType(held.verdict));
      sent[id].push_back(&held.delivery->settlements.emplace_back(
          Settlement{.verdict = held.verdict, .span = {chronicle_.Now()}}));
      held.due = kNever;
      // After any other verdict, that makes an acknowledgment without a lock.
      if (held.verdict == kExtend || (!chronicle_.is_calm && random_.OneIn(40))) Plan(&held);
    }
    for (auto& [id, entry] : entries) {
      entry.partition_index = id.partition.value();
      auto& topics = request->topics;
      if (topics.empty() || topics.back().topic_id != id.topic.uuid)
        topics.push_back({id.topic.uuid});
      topics.back().partitions.push_back(std::move(entry));
    }
    return sent;
  }

  template <class Request>
  void Ask(int32_t broker, Request request, const std::set<TopicPartitionId>& fetched) {
    Session& session = sessions_[broker];
    request.group_id = kQueue;
    request.member_id = name_;
    request.share_session_epoch = session.epoch;
    const Sent sent = Fill(&session, fetched, &request);
    const MonotonicTime asked_at = chronicle_.Now();
    const auto number = static_cast<int64_t>(random_.Next());
    for (queues::Partition& partition : chronicle_.partitions) {
      if (fetched.contains(partition.id)) partition.blind_fetches[number] = asked_at;
    }
    const auto done = [=, this](const typename Request::Response* response) {
      if (response == nullptr) return static_cast<void>(sessions_.erase(broker));
      for (queues::Partition& partition : chronicle_.partitions) {
        partition.blind_fetches.erase(number);
      }
      if (response->error_code != ErrorCode::kNone) {
        sessions_.erase(broker);
        // It ends with its connection.
        if (response->error_code == ErrorCode::kShareSessionNotFound) return;
        return Retry(response->error_code, Request::kApi.name);
      }
      for (const auto& topic : response->responses) {
        for (const auto& answer : topic.partitions) {
          const TopicPartitionId id{{topic.topic_id}, PartitionIndex(answer.partition_index)};
          OnAnswer(broker, id, answer, sent, asked_at);
        }
      }
      if (++sessions_[broker].epoch == 0) sessions_.erase(broker);
    };
    Call({broker}, std::move(request), done, std::chrono::milliseconds(500));
  }

  void Plan(Held* held) {
    const Decision decision = Decide(chronicle_, *held->job, random_);
    held->verdict = decision.verdict == kReturn ? kRelease : decision.verdict;
    held->due = Now() + decision.after;
  }

  // ---- answers ----

  // An error doesn't say which of the partition's acknowledgments have failed.
  void OnAcknowledged(TopicPartitionId id, ErrorCode error, const Sent& sent) {
    if (!sent.contains(id)) return;
    const std::vector<Settlement*>& settlements = sent.at(id);
    if (error == ErrorCode::kNone) {
      for (Settlement* settlement : settlements) settlement->span.to = chronicle_.Now();
    } else if (error == ErrorCode::kInvalidRecordState) {
      settlements.front()->is_refused = settlements.size() == 1;
    } else {
      Retry(error, "an acknowledgment");
    }
  }

  void OnAnswer(int32_t, TopicPartitionId id,
                const kafka::ShareAcknowledgeResponse::Partition& answer, const Sent& sent,
                MonotonicTime) {
    OnAcknowledged(id, answer.error_code, sent);
  }

  void OnAnswer(int32_t broker, TopicPartitionId id,
                const kafka::ShareFetchResponse::Partition& answer, const Sent& sent,
                MonotonicTime asked_at) {
    OnAcknowledged(id, answer.acknowledge_error_code, sent);
    if (answer.error_code != ErrorCode::kNone) return Retry(answer.error_code, "ShareFetch");
    const std::map<int64_t, v1::StoredRecord> records = RecordsOf(JoinParts(answer.records.parts));
    for (const auto& range : answer.acquired_records) {
      for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
        if (!records.contains(offset)) {
          return Violate(absl::StrCat("has acquired offset ", offset, " without its record"));
        }
        chronicle_.Count("delivery by ShareFetch");
        // The broker can lose the connection, and release the record, before the worker knows.
        Delivery* const delivery =
            chronicle_.OnDelivered(chronicle_.FindPartition(id), records.at(offset),
                                   {.way = "ShareFetch",
                                    .count = range.delivery_count,
                                    .locked = {asked_at, chronicle_.Now()},
                                    .let_go = asked_at,
                                    .is_repeatable = false});
        if (delivery == nullptr) return;
        Held& held = sessions_[broker].held[{id, offset}];
        held = {chronicle_.JobOf(records.at(offset).value()), delivery};
        Plan(&held);
      }
    }
  }

  static std::map<int64_t, v1::StoredRecord> RecordsOf(const Buffer& batches) {
    std::map<int64_t, v1::StoredRecord> records;
    for (std::string_view rest = batches.view(); !rest.empty();) {
      const size_t size = ParseBatchHeader(rest).value().size_bytes();
      const BatchRecords batch =
          BatchRecords::Open(rest.substr(0, size), kShareBatchBytesMax).value();
      rest.remove_prefix(size);
      if (batch.header().is_control()) continue;
      const std::vector<Record> read = batch.ReadAll().value();
      for (const Record& record : read) {
        v1::StoredRecord& stored = records[record.offset.value()];
        stored.set_offset(record.offset.value());
        if (record.key.has_value()) stored.set_key(std::string(*record.key));
        stored.set_value(std::string(record.value.value_or("")));
      }
    }
    return records;
  }

  Chronicle& chronicle_;
  const bool limits_records_;
  int32_t coordinator_ = -1;
  int32_t member_epoch_ = 0;
  bool is_beating_ = false;
  MonotonicTime beat_at_;
  std::set<TopicPartitionId> assigned_;
  std::map<int32_t, Session> sessions_;  // by broker
};

}  // namespace

std::unique_ptr<Worker> MakeKafkaWorker(Chronicle* chronicle, std::string name) {
  return std::make_unique<KafkaWorker>(chronicle, std::move(name));
}

}  // namespace catamaran::sim::queues

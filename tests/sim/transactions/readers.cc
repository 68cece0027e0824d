#include "tests/sim/transactions/readers.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/batch/marker.h"
#include "base/error.h"
#include "broker/kafka_wire/groups.h"
#include "broker/kafka_wire/records.h"
#include "catamaran/v1/consumer_service.pb.h"
#include "catamaran/v1/group_service.pb.h"
#include "catamaran/v1/transaction_service.pb.h"

namespace catamaran::sim {
namespace {

constexpr Duration kAuditTimeout = std::chrono::seconds(3);
constexpr Duration kAuditRetryPause = std::chrono::milliseconds(100);
constexpr int32_t kAuditWaitMs = 200;
constexpr int64_t kFinalReadBytes = 64 << 10;

// First offset and producer id.
using AbortedList = std::set<std::pair<int64_t, int64_t>>;

// Fills in `next` and `records` as Java's consumer would.
void TakeCommitted(std::string_view batches, AbortedList aborted, Ledger::Reading* reading) {
  std::set<int64_t> skipped;
  while (!batches.empty()) {
    const BatchHeader header = *ParseBatchHeader(batches);
    const std::string_view batch = batches.substr(0, header.size_bytes());
    batches.remove_prefix(header.size_bytes());
    reading->next = header.next_offset().value();
    while (!aborted.empty() && aborted.begin()->first <= header.last_offset().value()) {
      skipped.insert(aborted.extract(aborted.begin()).value().second);
    }
    if (header.is_control()) {
      const std::optional<Marker> marker = ParseMarker(batch);
      if (marker.has_value() && !marker->commits) skipped.erase(header.producer_id.value());
      continue;
    }
    if (header.is_transactional() && skipped.contains(header.producer_id.value())) continue;
    for (const History::FinalRecord& record : History::RecordsOf(batch)) {
      if (record.offset < reading->from) continue;
      reading->records.emplace_back(record.offset, record.value);
    }
  }
}

Duration ReadPauseMax(const Stage& stage) { return stage.world.plan->transactions.pause_max / 3; }

}  // namespace

// ---- Kafka's protocol ----

KafkaAuditor::KafkaAuditor(Stage* stage)
    : KafkaClient(stage->world, "kafka-auditor", ReadPauseMax(*stage),
                  &stage->world.plan->transactions.topics),
      stage_(stage) {
  topics_ = {kAccounts};  // it needs no leaders
}

void KafkaAuditor::Tick() {
  if (stage_->act != Stage::Act::kFaults || !stage_->ledger.has_accounts()) return;
  if (const int32_t broker = AnyBroker(); InFlight({broker}) == 0) Fetch(broker);
  if (random_.OneIn(2)) FetchOffsets();
}

void KafkaAuditor::Fetch(int32_t broker) {
  const Ledger::Reading wish = stage_->ledger.ChooseReading(&random_);
  kafka::FetchRequest request{.max_wait_ms = kAuditWaitMs, .min_bytes = 1, .isolation_level = 1};
  request.topics.push_back({.topic_id = wish.partition->id.topic.uuid});
  request.topics[0].partitions.push_back(
      {.partition = wish.partition->index(),
       .fetch_offset = wish.from,
       .partition_max_bytes = static_cast<int32_t>(wish.bytes_max)});
  const auto done = [this, wish, broker](const kafka::FetchResponse* response) {
    if (response == nullptr) return;
    if (response->error_code != kafka::ErrorCode::kNone)
      return Retry(response->error_code, "Fetch");
    const kafka::FetchResponse::Partition& data = response->responses.at(0).partitions.at(0);
    if (data.error_code == kafka::ErrorCode::kOffsetOutOfRange) return;
    if (data.error_code != kafka::ErrorCode::kNone) return Retry(data.error_code, "Fetch");
    AbortedList aborted;
    if (data.aborted_transactions.has_value()) {
      for (const auto& each : *data.aborted_transactions) {
        aborted.emplace(each.first_offset, each.producer_id);
      }
    }
    if (!aborted.empty()) stage_->ledger.Count("Kafka's Fetch listed an aborted transaction");
    Ledger::Reading reading = wish;
    reading.log_start = data.log_start_offset;
    reading.last_stable = data.last_stable_offset;
    TakeCommitted(JoinParts(data.records.value_or(kafka::Records()).parts).view(), aborted,
                  &reading);
    stage_->ledger.OnRead(absl::StrCat("Kafka's Fetch from ", wish.from, " at broker ", broker),
                          reading);
  };
  Call({broker}, std::move(request), done, std::chrono::milliseconds(kAuditWaitMs));
}

// It stays with a broker while that answers: a deposed coordinator must not.
void KafkaAuditor::FetchOffsets() {
  const std::string group = kLedgerGroups[random_.Below(std::size(kLedgerGroups))];
  const Route route{coordinators_.try_emplace(group, AnyBroker()).first->second, true};
  if (InFlight(route) > 0) return;
  const bool is_stable = !random_.OneIn(4);
  kafka::OffsetFetchRequest request{.require_stable = is_stable};
  request.groups.push_back({.group_id = group});
  request.groups[0].topics.emplace().push_back({kAccounts, {0, 1, 2}});
  const auto done = [this, group, is_stable,
                     asked_at = stage_->ledger.Now()](const kafka::OffsetFetchResponse* response) {
    if (response == nullptr || response->groups.at(0).error_code != kafka::ErrorCode::kNone) {
      coordinators_.erase(group);
      if (response != nullptr) Retry(response->groups[0].error_code, "OffsetFetch");
      return;
    }
    for (const auto& found : response->groups[0].topics.at(0).partitions) {
      if (is_stable && found.error_code == kafka::ErrorCode::kUnstableOffsetCommit) {
        stage_->ledger.Count("offset was unstable");
      } else if (found.error_code != kafka::ErrorCode::kNone) {
        Retry(found.error_code, "OffsetFetch");
      } else {
        stage_->ledger.OnOffset({group, found.partition_index}, found.committed_offset,
                                found.committed_offset < 0 ? std::nullopt : found.metadata,
                                is_stable, asked_at);
      }
    }
  };
  Call(route, std::move(request), done);
}

// ---- gRPC ----

Auditor::Auditor(Stage* stage)
    : SimClient(stage->world, "auditor", {}), stage_(stage), ledger_(stage->ledger) {
  ReadLater();
}

void Auditor::ReadLater() {
  executor_->PostAt(Now() + Duration(random_.Between(0, ReadPauseMax(*stage_).count())), [this] {
    if (stage_->act != Stage::Act::kFaults) return;
    ReadLater();
    if (!ledger_.has_accounts()) return;
    if (random_.OneIn(5)) {
      return FetchOffsets(kLedgerGroups[random_.Below(std::size(kLedgerGroups))],
                          [](const absl::Status&) {});
    }
    if (random_.OneIn(2)) return Fetch();
    FetchBatches(ledger_.ChooseReading(&random_), [](int64_t) {});
  });
}

void Auditor::Fetch() {
  Ledger::Reading reading = ledger_.ChooseReading(&random_);
  v1::FetchRequest request;
  request.set_topic(reading.partition->topic->name);
  request.set_partition(reading.partition->index());
  request.set_offset(reading.from);
  request.set_max_bytes(reading.bytes_max);
  request.set_max_records(static_cast<int32_t>(random_.Between(0, 5)));
  request.set_max_wait_ms(kAuditWaitMs);
  carrier_->Call<v1::FetchResponse>(
      AnyBroker(), Method::kFetch, request, kAuditTimeout,
      [this, reading](absl::StatusOr<v1::FetchResponse> response) mutable {
        if (!response.ok()) return;
        reading.next = response->next_offset();
        reading.log_start = response->log_start_offset();
        reading.last_stable = response->last_stable_offset();
        for (const v1::StoredRecord& record : response->records()) {
          reading.records.emplace_back(record.offset(), DecodeValue(record.value()));
        }
        ledger_.OnRead(absl::StrCat("Fetch from ", reading.from), reading);
      });
}

void Auditor::FetchBatches(Ledger::Reading reading, std::function<void(int64_t next)> then) {
  const auto broker = static_cast<int>(random_.Between(1, world_.plan->brokers));
  v1::FetchBatchesRequest request;
  request.set_rack(BrokerRack(broker));
  auto* wanted = request.add_partitions();
  wanted->mutable_partition()->set_topic_id(reading.partition->id.topic.uuid.ToBytes());
  wanted->mutable_partition()->set_partition(reading.partition->index());
  wanted->set_offset(reading.from);
  wanted->set_max_bytes(reading.bytes_max);
  carrier_->Call<v1::FetchBatchesResponse>(
      BrokerAddress(broker), Method::kFetchBatches, request, kAuditTimeout,
      [this, reading, broker, then](absl::StatusOr<v1::FetchBatchesResponse> response) mutable {
        if (!response.ok()) return then(reading.from);
        const v1::PartitionData& data = response->partitions(0);
        AbortedList aborted;
        for (const v1::AbortedTransaction& each : data.aborted_transactions()) {
          aborted.emplace(each.first_offset(), each.producer_id());
        }
        TakeCommitted(data.batches(), aborted, &reading);
        if (!data.has_error()) reading.next = data.next_offset();
        reading.log_start = data.log_start_offset();
        reading.last_stable = data.last_stable_offset();
        ledger_.OnRead(absl::StrCat("FetchBatches from ", reading.from, " at broker ", broker),
                       reading);
        then(std::max(reading.from, reading.next));
      });
}

void Auditor::FetchOffsets(const std::string& group, Answered answered) {
  v1::FetchOffsetsRequest request;
  request.set_group(group);
  carrier_->Call<v1::FetchOffsetsResponse>(
      AnyBroker(), Method::kFetchOffsets, request, kAuditTimeout,
      [this, group, answered,
       asked_at = ledger_.Now()](absl::StatusOr<v1::FetchOffsetsResponse> response) {
        if (!response.ok() && ReasonOf(response.status()) != Reason::kUnknownGroup) {
          return answered(response.status());
        }
        std::set<int32_t> missing = {0, 1, 2};
        for (int i = 0; response.ok() && i < response->offsets_size(); ++i) {
          const v1::PartitionOffset& found = response->offsets(i);
          missing.erase(found.partition());
          ledger_.OnOffset({group, found.partition()}, found.offset(), found.metadata(), true,
                           asked_at);
        }
        for (const int32_t partition : missing) {
          ledger_.OnOffset({group, partition}, -1, std::nullopt, true, asked_at);
        }
        answered(absl::OkStatus());
      });
}

void Auditor::AskWhetherAllEnded(Answered answered) {
  const auto listed = [this, answered](absl::StatusOr<v1::ListTransactionsResponse> list) {
    if (!list.ok()) return answered(list.status());
    if (list->has_incomplete() || !list->transactions().empty()) {
      return answered(absl::UnavailableError(list->ShortDebugString()));
    }
    FetchOffsets(kLedgerGroups[0], [this, answered](const absl::Status& status) {
      return status.ok() ? FetchOffsets(kLedgerGroups[1], answered) : answered(status);
    });
  };
  executor_->Post([this, listed] {
    carrier_->Call<v1::ListTransactionsResponse>(AnyBroker(), Method::kListTransactions,
                                                 v1::ListTransactionsRequest(), kAuditTimeout,
                                                 listed);
  });
}

void Auditor::ReadAll(Ledger::Partition* partition, int64_t from, int64_t end) {
  from = std::max(from, partition->log_start);
  if (from >= end) return;
  ++scans_;
  executor_->PostAt(Now() + kAuditRetryPause, [this, partition, from, end] {
    FetchBatches({partition, ledger_.Now(), from, kFinalReadBytes, /*is_final=*/true},
                 [this, partition, end](int64_t next) {
                   --scans_;
                   ReadAll(partition, next, end);
                 });
  });
}

}  // namespace catamaran::sim

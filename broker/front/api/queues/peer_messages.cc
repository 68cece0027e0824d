#include "broker/front/api/queues/peer_messages.h"

#include <chrono>
#include <utility>

#include "broker/coordinator/group/types.h"
#include "broker/front/api/api_error.h"
#include "broker/queue/page_codec.h"

namespace catamaran::broker::queue_messages {
namespace {

namespace wire = internal::v1;
using PageList = google::protobuf::RepeatedPtrField<wire::QueuePage>;

void Put(const TopicPartitionId& id, wire::QueuePlace* place) {
  place->set_topic_id(id.topic.uuid.ToBytes());
  place->set_partition(id.partition.value());
}

void Put(const absl::Status& status, v1::Error* error) {
  if (!status.ok()) ToProto(status, error);
}

void Put(const std::vector<QueuePage>& pages, PageList* list) {
  for (const QueuePage& page : pages) {
    wire::QueuePage* const added = list->Add();
    added->set_index(page.index);
    EncodeRuns(page, added->mutable_runs());
  }
}

int64_t Ms(Duration duration) {
  return std::chrono::ceil<std::chrono::milliseconds>(duration).count();
}

absl::Status StatusOf(const v1::Error& error) {
  return error.reason().empty() ? absl::OkStatus() : FromProto(error);
}

QueueRecord RecordOf(v1::StoredRecord& stored, int32_t delivery_count) {
  QueueRecord record = {.offset = Offset(stored.offset()),
                        .leader_epoch = LeaderEpoch(stored.leader_epoch()),
                        .timestamp = TimestampMs(stored.timestamp_ms()),
                        .delivery_count = delivery_count};
  if (stored.has_key()) record.key = std::move(*stored.mutable_key());
  if (stored.has_value()) record.value = std::move(*stored.mutable_value());
  for (const v1::RecordHeader& header : stored.headers()) {
    record.headers.emplace_back(header.key(),
                                header.has_value() ? std::optional(header.value()) : std::nullopt);
  }
  return record;
}

// Reads fields, and remembers whether all were valid.
class Reader {
 public:
  template <class Value>
  std::optional<Value> Result(Value value) const {
    return is_valid_ ? std::optional(std::move(value)) : std::nullopt;
  }
  void Demand(bool condition) { is_valid_ &= condition; }

  const std::string& Name(const std::string& name) {
    Demand(IsPrintableName(name));
    return name;
  }
  TopicPartitionId Place(const wire::QueuePlace& place) {
    const std::optional<Uuid> topic = Uuid::FromBytes(place.topic_id());
    Demand(topic.has_value() && place.partition() >= 0);
    return {TopicId{topic.value_or(Uuid())}, PartitionIndex(place.partition())};
  }
  Offset Position(int64_t offset) {
    Demand(offset >= 0);
    return Offset(offset);
  }
  Duration Time(int64_t ms) {
    Demand(ms >= 0 && ms <= Ms(kQueueDurationMax));
    return std::chrono::milliseconds(is_valid_ ? ms : 0);
  }
  std::vector<QueuePage> Pages(const PageList& list, int64_t end) {
    std::vector<QueuePage> pages;
    for (const wire::QueuePage& each : list) {
      std::optional<QueuePage> page = ParseRuns(each.index(), each.runs());
      Demand(page.has_value() && (pages.empty() || pages.back().index < page->index) &&
             (page->runs.empty() || page->runs.back().end <= Offset(end)));
      if (page.has_value()) pages.push_back(*std::move(page));
    }
    return pages;
  }

 private:
  bool is_valid_ = true;
};

}  // namespace

void MoveRecord(QueueRecord record, v1::StoredRecord* out) {
  out->set_offset(record.offset.value());
  out->set_leader_epoch(record.leader_epoch.value());
  out->set_timestamp_ms(record.timestamp.value());
  if (record.key.has_value()) out->set_key(*std::move(record.key));
  if (record.value.has_value()) out->set_value(*std::move(record.value));
  for (auto& [key, value] : record.headers) {
    v1::RecordHeader* const header = out->add_headers();
    header->set_key(std::move(key));
    if (value.has_value()) header->set_value(*std::move(value));
  }
}

// ---- StoreQueue ----

wire::StoreQueueRequest Encode(const StoreQueueCommand& command) {
  wire::StoreQueueRequest message;
  message.set_queue(command.group);
  message.set_broker(command.broker.value());
  for (const QueueLoad& load : command.loads) {
    auto* const out = message.add_loads();
    Put(load.partition, out->mutable_place());
    out->set_leader_epoch(load.leader_epoch.value());
    out->set_session(load.session);
    out->set_partition_count(load.partition_count);
    out->set_log_start(load.log_start.value());
    out->set_start(load.start.value());
  }
  for (const QueueWrite& write : command.writes) {
    auto* const out = message.add_writes();
    Put(write.partition, out->mutable_place());
    out->set_session(write.session);
    out->set_number(write.number);
    out->set_end(write.end.value());
    out->set_deleted(write.deleted);
    Put(write.pages, out->mutable_pages());
  }
  return message;
}

std::optional<StoreQueueCommand> Parse(const wire::StoreQueueRequest& message) {
  Reader read;
  StoreQueueCommand command = {read.Name(message.queue()), BrokerId(message.broker())};
  for (const auto& load : message.loads()) {
    read.Demand(load.session() != 0 && load.leader_epoch() >= 0 &&
                load.partition_count() > load.place().partition());
    command.loads.push_back({read.Place(load.place()), LeaderEpoch(load.leader_epoch()),
                             load.session(), load.partition_count(),
                             read.Position(load.log_start()), read.Position(load.start())});
  }
  for (const auto& write : message.writes()) {
    read.Demand(write.session() != 0 && write.number() >= 0 && write.deleted() >= 0);
    command.writes.push_back({read.Place(write.place()), write.session(), write.number(),
                              read.Position(write.end()), write.deleted(),
                              read.Pages(write.pages(), write.end())});
  }
  return read.Result(std::move(command));
}

wire::StoreQueueResponse Encode(const StoreQueueAnswer& answer) {
  wire::StoreQueueResponse message;
  for (const absl::StatusOr<LoadedQueue>& loaded : answer.loaded) {
    auto* const out = message.add_loaded();
    Put(loaded.status(), out->mutable_error());
    if (!loaded.ok()) continue;
    out->set_state_epoch(loaded->state_epoch);
    out->set_end(loaded->end.value());
    out->set_end_epoch(loaded->end_epoch.value());
    out->set_deleted(loaded->deleted);
    Put(loaded->pages, out->mutable_pages());
    out->set_quiet_ms(Ms(loaded->quiet));
  }
  for (const absl::Status& written : answer.written) Put(written, message.add_written());
  message.set_is_crowded(answer.is_crowded);
  return message;
}

std::optional<StoreQueueAnswer> Parse(const wire::StoreQueueResponse& message) {
  Reader read;
  StoreQueueAnswer answer = {.is_crowded = message.is_crowded()};
  for (const auto& loaded : message.loaded()) {
    if (absl::Status error = StatusOf(loaded.error()); !error.ok()) {
      answer.loaded.emplace_back(std::move(error));
      continue;
    }
    answer.loaded.emplace_back(LoadedQueue{
        loaded.state_epoch(), read.Position(loaded.end()), LeaderEpoch(loaded.end_epoch()),
        loaded.deleted(), read.Pages(loaded.pages(), loaded.end()), read.Time(loaded.quiet_ms())});
  }
  for (const v1::Error& written : message.written()) answer.written.push_back(StatusOf(written));
  return read.Result(std::move(answer));
}

// ---- AcquireRecords ----

wire::AcquireRecordsRequest Encode(const AcquireRequest& request) {
  wire::AcquireRecordsRequest message;
  message.set_queue(request.queue);
  message.set_holder(request.holder.value());
  for (const TopicPartitionId& id : request.partitions) Put(id, message.add_places());
  message.set_records_max(request.records_max);
  message.set_bytes_max(request.bytes_max);
  message.set_wait_ms(Ms(request.wait));
  message.set_patience_ms(Ms(request.patience));
  return message;
}

std::optional<AcquireRequest> Parse(const wire::AcquireRecordsRequest& message) {
  Reader read;
  read.Demand(message.records_max() >= 0);
  AcquireRequest request = {.queue = read.Name(message.queue()),
                            .holder = Holder(message.holder()),
                            .records_max = message.records_max(),
                            .bytes_max = message.bytes_max(),
                            .wait = read.Time(message.wait_ms()),
                            .patience = read.Time(message.patience_ms())};
  for (const auto& place : message.places()) request.partitions.push_back(read.Place(place));
  return read.Result(std::move(request));
}

wire::AcquireRecordsResponse Encode(AcquireAnswer answer) {
  wire::AcquireRecordsResponse message;
  for (AcquiredPartition& part : answer.partitions) {
    auto* const out = message.add_partitions();
    Put(part.partition, out->mutable_place());
    Put(part.status, out->mutable_error());
    for (QueueRecord& record : part.records) {
      out->add_delivery_counts(record.delivery_count);
      MoveRecord(std::move(record), out->add_records());
    }
    out->set_deleted(part.deleted);
    out->set_deleted_before(part.deleted_before.value());
  }
  message.set_lock_duration_ms(Ms(answer.lock_duration));
  message.set_has_ready(answer.has_ready);
  Put(answer.delay, message.mutable_delay());
  return message;
}

std::optional<AcquireAnswer> Parse(wire::AcquireRecordsResponse message) {
  Reader read;
  AcquireAnswer answer = {.lock_duration = read.Time(message.lock_duration_ms()),
                          .has_ready = message.has_ready(),
                          .delay = StatusOf(message.delay())};
  for (auto& in : *message.mutable_partitions()) {
    if (in.records_size() != in.delivery_counts_size()) return std::nullopt;
    AcquiredPartition part = {.partition = read.Place(in.place()),
                              .status = StatusOf(in.error()),
                              .deleted = in.deleted(),
                              .deleted_before = Offset(in.deleted_before())};
    for (int i = 0; i < in.records_size(); ++i) {
      const QueueRecord& record =
          part.records.emplace_back(RecordOf(*in.mutable_records(i), in.delivery_counts(i)));
      part.ranges.push_back({record.offset, record.offset + 1, record.delivery_count});
    }
    answer.partitions.push_back(std::move(part));
  }
  return read.Result(std::move(answer));
}

// ---- SettleRecords ----

wire::SettleRecordsRequest Encode(const SettleRequest& request) {
  wire::SettleRecordsRequest message;
  message.set_queue(request.queue);
  for (const SettledRange& range : request.ranges) {
    auto* const out = message.add_ranges();
    Put(range.partition, out->mutable_place());
    out->set_first(range.first.value());
    out->set_end(range.end.value());
    out->set_holder(range.holder.value());
    out->set_verdict(static_cast<int32_t>(range.verdict));
    if (range.duration.has_value()) out->set_duration_ms(Ms(*range.duration));
    if (!range.reason.empty()) out->set_reason(range.reason);
  }
  return message;
}

std::optional<SettleRequest> Parse(const wire::SettleRecordsRequest& message) {
  Reader read;
  SettleRequest request = {.queue = read.Name(message.queue()), .is_repeatable = true};
  for (const auto& range : message.ranges()) {
    read.Demand(range.first() < range.end() && range.reason().size() <= kDeathReasonBytesMax &&
                range.verdict() >= static_cast<int32_t>(Verdict::kAccept) &&
                range.verdict() <= static_cast<int32_t>(Verdict::kReturn));
    request.ranges.push_back(
        {read.Place(range.place()), read.Position(range.first()), Offset(range.end()),
         Holder(range.holder()), static_cast<Verdict>(range.verdict()),
         range.has_duration_ms() ? std::optional(read.Time(range.duration_ms())) : std::nullopt,
         range.reason()});
  }
  return read.Result(std::move(request));
}

wire::SettleRecordsResponse Encode(const std::vector<absl::Status>& outcomes) {
  wire::SettleRecordsResponse message;
  for (const absl::Status& outcome : outcomes) Put(outcome, message.add_outcomes());
  return message;
}

std::optional<std::vector<absl::Status>> Parse(const wire::SettleRecordsResponse& message) {
  std::vector<absl::Status> outcomes;
  for (const v1::Error& outcome : message.outcomes()) outcomes.push_back(StatusOf(outcome));
  return outcomes;
}

// ---- InspectQueues ----

wire::InspectQueuesRequest Encode(const std::vector<QueueInspection>& inspections) {
  wire::InspectQueuesRequest message;
  for (const QueueInspection& inspection : inspections) {
    auto* const out = message.add_inspections();
    out->set_queue(inspection.queue);
    Put(inspection.partition, out->mutable_place());
    out->set_state_epoch(inspection.state_epoch);
    out->set_redrive_first(inspection.redrive_first.value());
    out->set_redrive_end(inspection.redrive_end.value());
    out->set_validate_only(inspection.validate_only);
  }
  return message;
}

std::optional<std::vector<QueueInspection>> Parse(const wire::InspectQueuesRequest& message) {
  Reader read;
  std::vector<QueueInspection> inspections;
  for (const auto& in : message.inspections()) {
    inspections.push_back({read.Name(in.queue()), read.Place(in.place()), in.state_epoch(),
                           read.Position(in.redrive_first()), read.Position(in.redrive_end()),
                           in.validate_only()});
  }
  return read.Result(std::move(inspections));
}

wire::InspectQueuesResponse Encode(const QueueReports& reports) {
  wire::InspectQueuesResponse message;
  for (const absl::StatusOr<QueueReport>& report : reports) {
    auto* const out = message.add_reports();
    Put(report.status(), out->mutable_error());
    if (!report.ok()) continue;
    out->set_start(report->start.value());
    out->set_end(report->end.value());
    out->set_leader_epoch(report->leader_epoch.value());
    out->set_waiting(report->counts.waiting);
    out->set_locked(report->counts.locked);
    out->set_delayed(report->counts.delayed);
    out->set_dying(report->counts.dying);
    out->set_dead(report->counts.dead);
    out->set_deleted(report->counts.deleted);
    out->set_oldest_age_ms(report->counts.oldest_age_ms);
    out->set_redriven(report->redriven);
    Put(report->dead_letter_error, out->mutable_dead_letter_error());
  }
  return message;
}

std::optional<QueueReports> Parse(const wire::InspectQueuesResponse& message) {
  QueueReports reports;
  for (const auto& in : message.reports()) {
    if (absl::Status error = StatusOf(in.error()); !error.ok()) {
      reports.emplace_back(std::move(error));
      continue;
    }
    reports.emplace_back(QueueReport{Offset(in.start()),
                                     Offset(in.end()),
                                     LeaderEpoch(in.leader_epoch()),
                                     {in.waiting(), in.locked(), in.delayed(), in.dying(),
                                      in.dead(), in.deleted(), in.oldest_age_ms()},
                                     in.redriven(),
                                     StatusOf(in.dead_letter_error())});
  }
  return reports;
}

}  // namespace catamaran::broker::queue_messages

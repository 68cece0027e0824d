#include "broker/queue/service/peer_calls.h"

#include <utility>

#include "broker/coordinator/group/types.h"
#include "broker/queue/page_codec.h"

namespace catamaran::broker {
namespace {

void MapPlace(FieldMap<internal::v1::QueuePlace> map, TopicPartitionId& id) {
  map(id.topic, CATAMARAN_FIELD(topic_id));
  map(id.partition, CATAMARAN_FIELD(partition));
  map.Require(id.partition.value() >= 0);
}

// Pages are also stored, and their codec checks them.
void MapPage(FieldMap<internal::v1::QueuePage> map, QueuePage& page) {
  map(page.index, CATAMARAN_FIELD(index));
  if (!map.reads()) return EncodePage(page, &map.message());
  std::optional<QueuePage> parsed = ParsePage(page.index, map.message());
  map.Require(parsed.has_value());
  if (parsed.has_value()) page = *std::move(parsed);
}

// Of a QueueWrite or a LoadedQueue.
template <class Message, class State>
void MapState(FieldMap<Message> map, State& state) {
  map(state.end, CATAMARAN_FIELD(end));
  map(state.deleted, CATAMARAN_FIELD(deleted));
  map(state.pages, CATAMARAN_FIELD(pages), MapPage);
  map.Require(state.end >= Offset(0));
  map.reads() ? map.Require(ParseJobsOf(map.message(), &state))
              : EncodeJobsOf(state, &map.message());
  for (size_t i = 0; i < state.pages.size(); ++i) {
    const QueuePage& page = state.pages[i];
    map.Require((i == 0 || state.pages[i - 1].index < page.index) &&
                (page.runs.empty() || page.runs.back().end <= state.end));
  }
}

void MapLoad(FieldMap<internal::v1::StoreQueueRequest::Load> map, QueueLoad& load) {
  map(load.partition, CATAMARAN_FIELD(place), MapPlace);
  map(load.leader_epoch, CATAMARAN_FIELD(leader_epoch));
  map(load.session, CATAMARAN_FIELD(session));
  map(load.partition_count, CATAMARAN_FIELD(partition_count));
  map(load.log_start, CATAMARAN_FIELD(log_start));
  map(load.start, CATAMARAN_FIELD(start));
  map(load.awaits_handover, CATAMARAN_FIELD(awaits_handover));
  map.Require(load.session != 0 && load.leader_epoch.value() >= 0 &&
              load.partition_count > load.partition.partition.value() &&
              load.log_start >= Offset(0) && load.start >= Offset(0));
}

void MapWrite(FieldMap<internal::v1::StoreQueueRequest::Write> map, QueueWrite& write) {
  map(write.partition, CATAMARAN_FIELD(place), MapPlace);
  map(write.session, CATAMARAN_FIELD(session));
  map(write.number, CATAMARAN_FIELD(number));
  MapState(map, write);
  map.Require(write.session != 0 && write.number >= 0 && write.deleted >= 0);
}

void MapLoaded(FieldMap<internal::v1::StoreQueueResponse::Loaded> map,
               absl::StatusOr<LoadedQueue>& outcome) {
  LoadedQueue* const loaded = MapOutcome(map, outcome);
  if (loaded == nullptr) return;
  map(loaded->state_epoch, CATAMARAN_FIELD(state_epoch));
  map(loaded->end_epoch, CATAMARAN_FIELD(end_epoch));
  map(loaded->quiet, CATAMARAN_FIELD(quiet_ms));
  map(loaded->owner, CATAMARAN_FIELD(owner));
  MapState(map, *loaded);
  map.Require(loaded->quiet <= kQueueDurationMax);
}

void MapAcquired(FieldMap<internal::v1::AcquireRecordsResponse::Partition> map,
                 AcquiredPartition& part) {
  map(part.partition, CATAMARAN_FIELD(place), MapPlace);
  map(part.status, CATAMARAN_FIELD(error), MapError);
  map(part.deleted, CATAMARAN_FIELD(deleted));
  map(part.deleted_before, CATAMARAN_FIELD(deleted_before));
  std::vector<int32_t> counts;
  for (const QueueRecord& record : part.records) counts.push_back(record.delivery_count);
  map(counts, CATAMARAN_FIELD(delivery_counts));
  map(part.records, CATAMARAN_FIELD(records), MapQueueRecord);
  map.Require(counts.size() == part.records.size());
  if (!map.reads() || counts.size() != part.records.size()) return;
  for (size_t i = 0; i < counts.size(); ++i) {
    QueueRecord& record = part.records[i];
    record.delivery_count = counts[i];
    part.ranges.push_back({record.offset, record.offset + 1, counts[i]});
  }
}

void MapSettled(FieldMap<internal::v1::SettleRecordsRequest::Range> map, SettledRange& range) {
  map(range.partition, CATAMARAN_FIELD(place), MapPlace);
  map(range.first, CATAMARAN_FIELD(first));
  map(range.end, CATAMARAN_FIELD(end));
  map(range.holder, CATAMARAN_FIELD(holder));
  map(range.verdict, CATAMARAN_FIELD(verdict));
  map(range.duration, CATAMARAN_FIELD(duration_ms));
  map(range.reason, CATAMARAN_FIELD(reason));
  map.Require(range.first >= Offset(0) && range.first < range.end &&
              range.verdict >= Verdict::kAccept && range.verdict <= Verdict::kLinger &&
              range.duration <= kQueueDurationMax && range.reason.size() <= kDeathReasonBytesMax);
}

void MapInspection(FieldMap<internal::v1::InspectQueuesRequest::Inspection> map,
                   QueueInspection& inspection) {
  map(inspection.queue, CATAMARAN_FIELD(queue));
  map(inspection.partition, CATAMARAN_FIELD(place), MapPlace);
  map(inspection.state_epoch, CATAMARAN_FIELD(state_epoch));
  map(inspection.redrive_first, CATAMARAN_FIELD(redrive_first));
  map(inspection.redrive_end, CATAMARAN_FIELD(redrive_end));
  map(inspection.validate_only, CATAMARAN_FIELD(validate_only));
  map(inspection.discards, CATAMARAN_FIELD(discards));
  map.Require(IsPrintableName(inspection.queue) && inspection.redrive_first >= Offset(0) &&
              inspection.redrive_end >= Offset(0));
}

void MapFinishedJobs(FieldMap<v1::FinishedJobs> map, FinishedJobs& jobs) {
  map(jobs.below, CATAMARAN_FIELD(below_offset));
  map(jobs.before, CATAMARAN_FIELD(before_ms));
}

void MapReport(FieldMap<internal::v1::InspectQueuesResponse::Report> map,
               absl::StatusOr<QueueReport>& outcome) {
  QueueReport* const report = MapOutcome(map, outcome);
  if (report == nullptr) return;
  map(report->start, CATAMARAN_FIELD(start));
  map(report->end, CATAMARAN_FIELD(end));
  map(report->leader_epoch, CATAMARAN_FIELD(leader_epoch));
  MapQueueCounts(map, report->counts);
  map(report->redriven, CATAMARAN_FIELD(redriven));
  map(report->dead_letter_error, CATAMARAN_FIELD(dead_letter_error), MapError);
  if (report->counts.behind_transactions > 0) {
    map(report->unstable_producer, CATAMARAN_FIELD(unstable_producer));
    map(report->unstable_age_ms, CATAMARAN_FIELD(unstable_age_ms));
  }
  if (map.reads() || !report->limit.ok()) map(report->limit, CATAMARAN_FIELD(limit), MapError);
  if (map.reads() || report->finished_jobs != FinishedJobs())
    map(report->finished_jobs, CATAMARAN_FIELD(finished_jobs), MapFinishedJobs);
  map(report->jobs_at_risk, CATAMARAN_FIELD(jobs_at_risk));
  map(report->has_recent_deletion, CATAMARAN_FIELD(has_recent_deletion));
}

void MapWorkers(FieldMap<internal::v1::ListQueueWorkersResponse::Queue> map,
                QueueWorkers& workers) {
  map(workers.streams, CATAMARAN_FIELD(streams));
  map(workers.pullers, CATAMARAN_FIELD(pullers));
  map(workers.listed, CATAMARAN_FIELD(listed), MapQueueWorker);
}

}  // namespace

void MapQueueRecord(FieldMap<v1::StoredRecord> map, QueueRecord& record) {
  map(record.offset, CATAMARAN_FIELD(offset));
  map(record.leader_epoch, CATAMARAN_FIELD(leader_epoch));
  map(record.timestamp, CATAMARAN_FIELD(timestamp_ms));
  map(record.key, CATAMARAN_FIELD(key));
  map(record.value, CATAMARAN_FIELD(value));
  map(record.headers, CATAMARAN_FIELD(headers), [](auto entry, auto& header) {
    entry(header.first, CATAMARAN_FIELD(key));
    entry(header.second, CATAMARAN_FIELD(value));
  });
}

void MapQueueWorker(FieldMap<v1::QueueWorker> map, QueueWorker& worker) {
  map(worker.client_id, CATAMARAN_FIELD(client_id));
  map(worker.client_host, CATAMARAN_FIELD(client_host));
  map(worker.broker, CATAMARAN_FIELD(broker_id));
  map(worker.pulls, CATAMARAN_FIELD(pulls));
  map(worker.unsettled, CATAMARAN_FIELD(unsettled));
}

constinit const decltype(kStoreQueueCall) kStoreQueueCall = {
    Method::kStoreQueue,
    [](auto map, StoreQueueCommand& command) {
      map(command.group, CATAMARAN_FIELD(queue));
      map(command.broker, CATAMARAN_FIELD(broker));
      map(command.loads, CATAMARAN_FIELD(loads), MapLoad);
      map(command.writes, CATAMARAN_FIELD(writes), MapWrite);
      map.Require(IsPrintableName(command.group));
    },
    [](auto map, StoreQueueAnswer& answer) {
      map(answer.loaded, CATAMARAN_FIELD(loaded), MapLoaded);
      map(answer.written, CATAMARAN_FIELD(written), MapError);
      map(answer.is_over_memory_limit, CATAMARAN_FIELD(is_crowded));
    }};

constinit const decltype(kAcquireRecordsCall) kAcquireRecordsCall = {
    Method::kAcquireRecords,
    [](auto map, AcquireRequest& request) {
      map(request.queue, CATAMARAN_FIELD(queue));
      map(request.holder, CATAMARAN_FIELD(holder));
      map(request.partitions, CATAMARAN_FIELD(places), MapPlace);
      map(request.records_max, CATAMARAN_FIELD(records_max));
      map(request.bytes_max, CATAMARAN_FIELD(bytes_max));
      map(request.wait, CATAMARAN_FIELD(wait_ms));
      map(request.patience, CATAMARAN_FIELD(patience_ms));
      map.Require(IsPrintableName(request.queue) && request.records_max >= 0 &&
                  request.wait <= kQueueDurationMax && request.patience <= kQueueDurationMax);
    },
    [](auto map, AcquireAnswer& answer) {
      map(answer.partitions, CATAMARAN_FIELD(partitions), MapAcquired);
      map(answer.lock_duration, CATAMARAN_FIELD(lock_duration_ms));
      map(answer.has_ready, CATAMARAN_FIELD(has_ready));
      map(answer.delay, CATAMARAN_FIELD(delay), MapError);
      map.Require(answer.lock_duration <= kQueueDurationMax);
    }};

constinit const decltype(kSettleRecordsCall) kSettleRecordsCall = {
    Method::kSettleRecords,
    [](auto map, SettleRequest& request) {
      map(request.queue, CATAMARAN_FIELD(queue));
      map(request.ranges, CATAMARAN_FIELD(ranges), MapSettled);
      map.Require(IsPrintableName(request.queue));
      request.is_repeatable = true;
    },
    [](auto map, auto& outcomes) { map(outcomes, CATAMARAN_FIELD(outcomes), MapError); }};

constinit const decltype(kInspectQueuesCall) kInspectQueuesCall = {
    Method::kInspectQueues,
    [](auto map, auto& all) { map(all, CATAMARAN_FIELD(inspections), MapInspection); },
    [](auto map, QueueReports& reports) { map(reports, CATAMARAN_FIELD(reports), MapReport); }};

constinit const decltype(kListQueueWorkersCall) kListQueueWorkersCall = {
    Method::kListQueueWorkers,
    [](auto map, WorkersQuestion& question) {
      map(question.queues, CATAMARAN_FIELD(queues));
      map(question.lists, CATAMARAN_FIELD(lists));
    },
    [](auto map, auto& all) { map(all, CATAMARAN_FIELD(queues), MapWorkers); }};

}  // namespace catamaran::broker

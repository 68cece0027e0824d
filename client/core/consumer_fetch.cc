// ConsumerCore: requests to the brokers and their answers.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/batch/loss.h"
#include "base/check.h"
#include "base/error.h"
#include "client/core/consumer_core.h"

namespace catamaran::client::core {
namespace {

// If a position is past the log end, the broker might be a former leader that lacks the latest
// records. After this time, the consumer assumes that the log was truncated.
constexpr Duration kDoubtMax = std::chrono::minutes(1);

ErrorMetadata Where(const TopicPartition& name) {
  return {{"topic", name.topic}, {"partition", absl::StrCat(name.partition.value())}};
}

// The same error, with the partition's name.
absl::Status Locate(const TopicPartition& name, const absl::Status& status) {
  ErrorMetadata metadata = Where(name);
  if (std::optional<ErrorDetail> detail = GetErrorDetail(status); detail.has_value()) {
    for (auto& [key, value] : detail->metadata) {
      if (key != "topic" && key != "partition") metadata.emplace_back(key, value);
    }
  }
  return MakeError(ReasonOf(status),
                   absl::StrCat(name.topic, "-", name.partition.value(), ": ", status.message()),
                   std::move(metadata));
}

// Whether a read can simply be repeated: it changes nothing, so an unknown outcome doesn't matter.
bool IsWaitedOut(const absl::Status& status) {
  std::optional<ErrorDetail> detail = GetErrorDetail(status);
  if (!detail.has_value() || IsRetriable(detail->reason)) return true;
  switch (detail->reason) {
    case Reason::kInternal:
    case Reason::kStorageFailed:
    case Reason::kOutcomeUnknown:
    case Reason::kCancelled:
    case Reason::kUnknownTopic:  // the metadata decides, see LeaderOf
    case Reason::kUnknownPartition:
    case Reason::kTopicIdMismatch:
      return true;
    default:
      return false;
  }
}

// The leader epoch of the last of these complete batches.
LeaderEpoch LastEpochIn(std::string_view batches, LeaderEpoch otherwise) {
  while (!batches.empty()) {
    const absl::StatusOr<BatchHeader> header = ParseBatchHeader(batches);
    if (!header.ok() || header->size_bytes() > batches.size()) return kNoLeaderEpoch;
    otherwise = header->leader_epoch;
    batches.remove_prefix(header->size_bytes());
  }
  return otherwise;
}

}  // namespace

// ---- requests ----

ConsumerCore::Output ConsumerCore::Advance(MonotonicTime now) {
  Output output;
  GiveUpRequests(now);
  LeaveSilentBrokers(now);
  AddNewPartitions(now);
  const size_t buffered = buffered_bytes();
  const size_t buffered_max = options_.consumer.prefetch_bytes_max;
  Targets lookups, time_lookups, fetches;
  MonotonicTime wake = kNever;
  for (auto& [name, partition] : partitions_) {
    if (partition.request != kNoCorrelation || !partition.error.ok()) continue;
    if (partition.failed_epoch.has_value() &&
        metadata_.IsLedAfter(name.topic, name.partition, *partition.failed_epoch)) {
      partition.retry_at = MonotonicTime();
      partition.failed_epoch.reset();
      partition.failures = 0;
    }
    if (partition.retry_at > now) {
      wake = std::min(wake, partition.retry_at);
      continue;
    }
    const BrokerId leader = LeaderOf(name, &partition, now);
    if (leader == kNoBroker) continue;
    if (partition.start.has_value()) {
      const bool by_time = partition.start->kind == StartPosition::Kind::kTimestamp;
      (by_time ? time_lookups : lookups)[leader].emplace_back(&name, &partition);
      continue;
    }
    // If more than half of the buffer is used, fetches only partitions without buffered records: a
    // partition that is read slowly or paused must not use up the space of the others.
    const size_t limit = partition.reader.buffered_bytes() == 0 ? buffered_max : buffered_max / 2;
    const bool paused_and_full = partition.paused && !partition.reader.empty();
    if (buffered >= limit || paused_and_full) continue;
    const bool near = partition.near != kNoBroker && !metadata_.AddressOf(partition.near).empty();
    fetches[near ? partition.near : leader].emplace_back(&name, &partition);
  }
  SendLookups(lookups, options_.consumer.isolation_level, now, &output);
  // A time can lie behind an open transaction, whose older records aren't wanted.
  SendLookups(time_lookups, IsolationLevel::kReadUncommitted, now, &output);
  SendFetches(std::move(fetches), now, &output);
  if (std::optional<SendMetadata> send = metadata_.TakeRequest(now); send.has_value()) {
    output.metadata.push_back(*std::move(send));
  }
  if (std::optional<SendWatch> watch = metadata_.TakeWatch(now); watch.has_value()) {
    output.watches.push_back(*std::move(watch));
  }
  wake = std::min(wake, metadata_.next_wake());
  for (const auto& [correlation, request] : requests_) {
    wake = std::min({wake, request.deadline, request.patience.next_wake()});
  }
  output.wake_at = wake;
  return output;
}

BrokerId ConsumerCore::LeaderOf(const TopicPartition& name, Partition* partition,
                                MonotonicTime now) {
  const TopicInfo* topic = metadata_.Find(name.topic);
  if (topic == nullptr) {
    if (absl::Status status = metadata_.TopicStatus(name.topic); !status.ok()) {
      Stop(partition, Locate(name, status));
    }
    return kNoBroker;
  }
  if (!partition->topic_id.has_value()) partition->topic_id = topic->id;
  if (*partition->topic_id != topic->id) {
    Stop(partition,
         Locate(name, MakeError(Reason::kTopicIdMismatch,
                                absl::StrCat(
                                    "Topic '", name.topic,
                                    "' was deleted and recreated, so its offsets start at 0 again. "
                                    "Seek to the position from which to read the new topic."))));
    return kNoBroker;
  }
  const auto index = static_cast<size_t>(name.partition.value());
  if (index >= topic->partitions.size()) {
    // The partition might have just been added.
    if (!partition->missing_since.has_value()) partition->missing_since = now;
    if (now - *partition->missing_since < options_.metadata.unknown_topic_wait) {
      metadata_.Refresh(name.topic, now);
      return kNoBroker;
    }
    Stop(partition,
         Locate(name,
                MakeError(Reason::kUnknownPartition,
                          absl::StrCat("Topic '", name.topic, "' has partitions 0 to ",
                                       topic->partitions.size() - 1, ". Assign one of them."))));
    return kNoBroker;
  }
  partition->missing_since.reset();
  const BrokerId leader = topic->partitions[index].leader;
  if (leader == kNoBroker || metadata_.AddressOf(leader).empty()) {
    metadata_.Refresh(name.topic, now);
    return kNoBroker;
  }
  return leader;
}

LeaderEpoch ConsumerCore::EpochOf(const TopicPartition& name) const {
  const TopicInfo* topic = metadata_.Find(name.topic);
  return topic->partitions[static_cast<size_t>(name.partition.value())].leader_epoch;
}

CorrelationId ConsumerCore::NewRequest(Request request, Duration wait_max, MonotonicTime now) {
  last_correlation_ = CorrelationId(last_correlation_.value() + 1);
  request.sent_at = now;
  request.deadline = now + wait_max + options_.request_timeout;
  request.patience = Patience(now + wait_max);
  requests_.emplace(last_correlation_, std::move(request));
  return last_correlation_;
}

StartPosition ConsumerCore::LookupOf(const Partition& partition) const {
  const bool by_time = partition.start->kind == StartPosition::Kind::kTimestamp;
  return by_time && !partition.end_before.has_value() ? StartPosition::Latest() : *partition.start;
}

void ConsumerCore::SendLookups(const Targets& targets, IsolationLevel isolation, MonotonicTime now,
                               Output* output) {
  for (const auto& [broker, partitions] : targets) {
    for (size_t at = 0; at < partitions.size(); at += kPartitionsPerFetchMax) {
      SendListOffsets send;
      Request request;
      request.broker = broker;
      const size_t end = std::min(partitions.size(), at + kPartitionsPerFetchMax);
      for (size_t i = at; i < end; ++i) {
        const auto& [name, partition] = partitions[i];
        send.lookups.push_back({TopicPartitionId{*partition->topic_id, name->partition},
                                EpochOf(*name), LookupOf(*partition)});
        request.partitions.push_back(*name);
      }
      send.broker = broker;
      send.address = metadata_.AddressOf(broker);
      send.isolation_level = isolation;
      send.timeout = options_.request_timeout;
      send.correlation = NewRequest(std::move(request), Duration(0), now);
      for (size_t i = at; i < end; ++i) partitions[i].second->request = send.correlation;
      output->list_offsets.push_back(std::move(send));
    }
  }
}

int ConsumerCore::FetchesTo(BrokerId broker) const {
  return static_cast<int>(std::count_if(requests_.begin(), requests_.end(), [&](const auto& item) {
    return item.second.is_fetch && item.second.broker == broker;
  }));
}

void ConsumerCore::SendFetches(Targets targets, MonotonicTime now, Output* output) {
  for (auto& [broker, partitions] : targets) {
    // The partitions that haven't been requested for the longest time come first: an answer's size
    // is limited, and the first partitions fill it.
    std::stable_sort(partitions.begin(), partitions.end(), [](const auto& a, const auto& b) {
      return a.second->last_request < b.second->last_request;
    });
    for (size_t at = 0; at < partitions.size() && FetchesTo(broker) < kFetchesPerBrokerMax;
         at += kPartitionsPerFetchMax) {
      SendFetch send;
      Request request;
      request.broker = broker;
      request.is_fetch = true;
      const size_t end = std::min(partitions.size(), at + kPartitionsPerFetchMax);
      for (size_t i = at; i < end; ++i) {
        const auto& [name, partition] = partitions[i];
        send.entries.push_back({TopicPartitionId{*partition->topic_id, name->partition},
                                EpochOf(*name), partition->fetch_offset, partition->epoch,
                                options_.consumer.fetch_bytes_per_partition_max});
        request.partitions.push_back(*name);
      }
      send.broker = broker;
      send.address = metadata_.AddressOf(broker);
      send.isolation_level = options_.consumer.isolation_level;
      send.wait_max = options_.consumer.fetch_wait_max;
      // A fetch continues to wait at the broker even if its partitions were moved to another
      // request. So one request always stays free.
      if (FetchesTo(broker) + 1 == kFetchesPerBrokerMax) {
        send.wait_max = std::min(send.wait_max, kLastFetchWait);
      }
      send.bytes_min = options_.consumer.fetch_bytes_min;
      send.bytes_max = options_.consumer.fetch_bytes_max;
      send.rack = options_.consumer.rack;
      send.timeout = send.wait_max + options_.request_timeout;
      send.correlation = NewRequest(std::move(request), send.wait_max, now);
      for (size_t i = at; i < end; ++i) {
        partitions[i].second->asked_epoch = EpochOf(*partitions[i].first);
        partitions[i].second->request = send.correlation;
        partitions[i].second->last_request = static_cast<uint64_t>(send.correlation.value());
      }
      output->fetches.push_back(std::move(send));
    }
  }
}

// ---- answers ----

void ConsumerCore::OnMetadata(CorrelationId correlation, absl::StatusOr<MetadataAnswer> answer,
                              MonotonicTime now) {
  metadata_.OnAnswer(correlation, std::move(answer), now);
}

std::optional<ConsumerCore::Request> ConsumerCore::TakeRequest(CorrelationId correlation) {
  auto it = requests_.find(correlation);
  if (it == requests_.end()) return std::nullopt;
  Request request = std::move(it->second);
  requests_.erase(it);
  return request;
}

ConsumerCore::Partition* ConsumerCore::Claim(const TopicPartition& name,
                                             CorrelationId correlation) {
  auto it = partitions_.find(name);
  if (it == partitions_.end() || it->second.request != correlation) return nullptr;
  it->second.request = kNoCorrelation;
  return &it->second;
}

void ConsumerCore::GiveUpRequests(MonotonicTime now) {
  std::vector<std::pair<CorrelationId, bool>> late;
  for (const auto& [correlation, request] : requests_) {
    if (request.deadline <= now) late.emplace_back(correlation, request.is_fetch);
  }
  for (const auto& [correlation, is_fetch] : late) {
    const absl::Status status = absl::DeadlineExceededError(absl::StrCat(
        "no answer from broker ", requests_.at(correlation).broker.value(), " in time"));
    if (is_fetch) {
      OnFetch(correlation, status, now);
    } else {
      OnListOffsets(correlation, status, now);
    }
  }
}

// Takes the partitions that another broker leads out of overdue requests. The requests stay, since
// they still count for kFetchesPerBrokerMax.
void ConsumerCore::LeaveSilentBrokers(MonotonicTime now) {
  for (auto& [correlation, request] : requests_) {
    if (!request.patience.IsOverdue(now)) continue;
    const bool asks = request.patience.TakeTurn(now);
    for (const TopicPartition& name : request.partitions) {
      const auto it = partitions_.find(name);
      if (it == partitions_.end() || it->second.request != correlation) continue;
      if (metadata_.IsLedByOther(name.topic, name.partition, request.broker)) {
        it->second.request = kNoCorrelation;
        if (it->second.near == request.broker) LeaveNear(&it->second, now);
      } else if (asks) {
        metadata_.AskOtherThan(request.broker, name.topic, now);
      }
    }
  }
}

void ConsumerCore::LeaveNear(Partition* partition, MonotonicTime now) {
  partition->near = kNoBroker;
  partition->near_again_at = now + kNearAgainAfter;
}

void ConsumerCore::OnFetch(CorrelationId correlation, FetchAnswer answer, MonotonicTime now) {
  std::optional<Request> request = TakeRequest(correlation);
  if (!request.has_value()) return;
  if (answer.ok() && answer->size() != request->partitions.size()) {
    answer = absl::InternalError("the broker returned a wrong number of partitions");
  }
  bool any = !answer.ok();
  for (size_t i = 0; i < request->partitions.size(); ++i) {
    const TopicPartition& name = request->partitions[i];
    Partition* partition = Claim(name, correlation);
    if (partition == nullptr) continue;
    if (!answer.ok()) {
      HandleError(name, partition, request->broker, answer.status(), Duration(0), now);
      continue;
    }
    FetchResult& result = (*answer)[i];
    any |= !result.status.ok() || !result.batches.empty();
    AcceptFetch(name, partition, request->broker, std::move(result), now);
  }
  const bool asked_to_wait = options_.consumer.fetch_wait_max > kEmptyFetchPause;
  if (any || (asked_to_wait && now - request->sent_at >= kEmptyFetchPause)) return;
  for (const TopicPartition& name : request->partitions) {
    auto it = partitions_.find(name);
    if (it == partitions_.end()) continue;
    it->second.retry_at = std::max(it->second.retry_at, now + kEmptyFetchPause);
  }
}

void ConsumerCore::AcceptFetch(const TopicPartition& name, Partition* partition, BrokerId asked,
                               FetchResult result, MonotonicTime now) {
  if (result.log_start_offset.value() >= 0) partition->log_start_offset = result.log_start_offset;
  if (result.high_watermark.value() >= 0) partition->high_watermark = result.high_watermark;
  if (result.last_stable_offset.value() >= 0) {
    partition->last_stable_offset = result.last_stable_offset;
  }
  if (!result.status.ok()) {
    HandleError(name, partition, asked, result.status, result.retry_delay, now);
    return;
  }
  partition->failures = 0;
  partition->doubted_since.reset();
  partition->failed_epoch.reset();
  partition->trouble = absl::OkStatus();
  if (result.preferred_replica != kNoBroker && partition->near_again_at <= now) {
    partition->near = result.preferred_replica;
  }
  if (result.next_offset < partition->fetch_offset ||
      (result.next_offset == partition->fetch_offset && !result.batches.empty())) {
    HandleError(name, partition, asked,
                absl::InternalError("the broker's answer has no new records or offsets"),
                Duration(0), now);
    return;
  }
  if (result.tombstones_from.has_value()) {
    TellOfTombstones(name, partition, *result.tombstones_from);
  }
  if (result.next_offset == partition->fetch_offset) return;
  const Offset from = std::exchange(partition->fetch_offset, result.next_offset);
  if (BeginsWithLoss(result.batches.view())) {
    partition->epoch = kNoLeaderEpoch;
    const Offset to = result.next_offset;
    return partition->reader.Skip({name, ReadGap::Cause::kDeleted, from, to, to - from});
  }
  partition->epoch = LastEpochIn(result.batches.view(), partition->epoch);
  // Its next turn comes after partitions that got no records.
  if (!result.batches.empty()) {
    partition->last_request = static_cast<uint64_t>(last_correlation_.value()) + 1;
  }
  // Followers don't report it.
  if (!result.tombstones_from.has_value()) result.tombstones_from = partition->tombstones_from;
  partition->reader.Add(std::move(result));
}

void ConsumerCore::OnListOffsets(CorrelationId correlation, ListOffsetsAnswer answer,
                                 MonotonicTime now) {
  std::optional<Request> request = TakeRequest(correlation);
  if (!request.has_value()) return;
  if (answer.ok() && answer->size() != request->partitions.size()) {
    answer = absl::InternalError("the broker returned a wrong number of partitions");
  }
  for (size_t i = 0; i < request->partitions.size(); ++i) {
    const TopicPartition& name = request->partitions[i];
    Partition* partition = Claim(name, correlation);
    if (partition == nullptr) continue;
    if (answer.ok()) {
      AcceptLookup(name, partition, request->broker, (*answer)[i], now);
    } else {
      HandleError(name, partition, request->broker, answer.status(), Duration(0), now);
    }
  }
}

void ConsumerCore::AcceptLookup(const TopicPartition& name, Partition* partition, BrokerId asked,
                                const OffsetFound& found, MonotonicTime now) {
  if (!found.status.ok()) {
    HandleError(name, partition, asked, found.status, found.retry_delay, now);
    return;
  }
  partition->failures = 0;
  partition->failed_epoch.reset();
  partition->trouble = absl::OkStatus();
  if (partition->start->kind == StartPosition::Kind::kTimestamp && !partition->end_before) {
    partition->end_before = found.offset;
    return;
  }
  Offset offset = found.offset.value() < 0 ? *partition->end_before : found.offset;
  if (partition->jump) offset = std::max(offset, partition->not_before);
  partition->start.reset();
  partition->end_before.reset();
  const Offset before = std::exchange(partition->fetch_offset, offset);
  if (!std::exchange(partition->jump, false)) {
    partition->reader.Reset(offset);
  } else if (offset != before) {
    const bool deleted = offset > before;
    partition->reader.Skip(
        {name, deleted ? ReadGap::Cause::kDeleted : ReadGap::Cause::kLost, before, offset,
         deleted ? offset.value() - before.value() : before.value() - offset.value()});
  }
}

// ---- errors ----

void ConsumerCore::HandleError(const TopicPartition& name, Partition* partition, BrokerId asked,
                               const absl::Status& status, Duration retry_delay,
                               MonotonicTime now) {
  if (partition->near == asked && asked != kNoBroker) {
    LeaveNear(partition, now);
    return;
  }
  const TopicPartitionId id = {partition->topic_id.value_or(TopicId()), name.partition};
  if (metadata_.Redirect(name.topic, id, asked, status)) return;
  const bool deposed = MayBeDeposed(partition, status, now);
  if (ReasonOf(status) == Reason::kOffsetOutOfRange && !deposed) {
    HandleOutOfRange(name, partition, status);
    return;
  }
  if (!deposed && !IsWaitedOut(status)) {
    Stop(partition, Locate(name, status));
    return;
  }
  partition->trouble = status;
  metadata_.AwaitLeader(name.topic, name.partition, now);
  BackOff(partition, retry_delay, now);
  const TopicInfo* topic = metadata_.Find(name.topic);
  if (topic != nullptr && static_cast<size_t>(name.partition.value()) < topic->partitions.size()) {
    partition->failed_epoch = EpochOf(name);
  }
}

// Whether the broker might be a former leader that doesn't know about its successor yet. Such a
// broker lacks the records that the new leader has accepted, and that this consumer might have
// read.
bool ConsumerCore::MayBeDeposed(Partition* partition, const absl::Status& status,
                                MonotonicTime now) {
  if (partition->start.has_value() || partition->asked_epoch >= partition->epoch) return false;
  const int64_t end = NumberIn(status, "log_end");
  const bool lacks_it = ReasonOf(status) == Reason::kOffsetOutOfRange && end >= 0 &&
                        end < partition->fetch_offset.value();
  // A broker that is asked for records after a later epoch reports this itself.
  if (!lacks_it && ReasonOf(status) != Reason::kLeaderUnknown) return false;
  if (!partition->doubted_since.has_value()) partition->doubted_since = now;
  if (now - *partition->doubted_since < kDoubtMax) return true;
  partition->epoch = kNoLeaderEpoch;  // that epoch never existed, or the metadata was restored
  return false;
}

void ConsumerCore::HandleOutOfRange(const TopicPartition& name, Partition* partition,
                                    const absl::Status& status) {
  const OffsetReset reset = options_.consumer.auto_reset;
  if (reset == OffsetReset::kError) {
    Stop(partition, Locate(name, status));
    return;
  }
  const int64_t parted = NumberIn(status, "diverged_at");
  if (parted >= 0 && parted < partition->fetch_offset.value()) {
    const int64_t epoch = NumberIn(status, "diverged_epoch");
    ResumeWhereParted(name, partition, Offset(parted), LeaderEpoch(static_cast<int32_t>(epoch)));
    return;
  }
  // Unless the log ends before this offset, the offset was deleted. The next leader might still
  // have it.
  const int64_t end = NumberIn(status, "log_end");
  const bool is_cut = end >= 0 && end < partition->fetch_offset.value();
  const bool at_start = reset == OffsetReset::kEarliest || (options_.in_group && !is_cut);
  if (is_cut && !at_start) {
    // Resumes at the current log end, not at the one when the offset is requested: records written
    // until then are new.
    ResumeWhereParted(name, partition, Offset(end), kNoLeaderEpoch);
    return;
  }
  partition->start = at_start ? StartPosition::Earliest() : StartPosition::Latest();
  partition->jump = true;
  partition->epoch = kNoLeaderEpoch;
  partition->not_before = is_cut ? Offset(0) : partition->fetch_offset;
}

// From `parted` on, the log has other records than the fetched ones. Those that weren't returned
// yet are dropped, and the user doesn't have to know about them.
void ConsumerCore::ResumeWhereParted(const TopicPartition& name, Partition* partition,
                                     Offset parted, LeaderEpoch epoch) {
  PartitionReader& reader = partition->reader;
  const Offset position = reader.position();
  const std::optional<Offset> untold = reader.UntoldLoss();
  if (reader.position_epoch() == kNoLeaderEpoch && untold.has_value() && *untold < parted) {
    parted = *untold;
    epoch = kNoLeaderEpoch;
  }
  // The buffer might begin with a loss that wasn't reported yet, and continue with the newer log.
  // Then the log is checked again with the position that the user has read up to.
  const bool is_behind =
      position <= parted || (!reader.empty() && reader.position_epoch() != kNoLeaderEpoch);
  partition->fetch_offset = is_behind ? position : parted;
  partition->epoch = is_behind ? reader.position_epoch() : epoch;
  partition->tombstones_from = reader.tombstones_from();
  reader.Reset(position, reader.position_epoch(), reader.tombstones_from());
  if (is_behind) return;
  const int64_t lost = position.value() - parted.value();
  reader.Skip({name, ReadGap::Cause::kLost, position, parted, lost}, epoch);
}

// Compaction has removed tombstones before `from` since the last report. If the consumer has read
// records but isn't past `from` yet, it might have a value that one of these tombstones deletes.
void ConsumerCore::TellOfTombstones(const TopicPartition& name, Partition* partition, Offset from) {
  const Offset before = partition->tombstones_from.value_or(from);
  partition->tombstones_from = std::max(before, from);
  const Offset at = partition->fetch_offset;
  if (from <= before || at >= from || partition->epoch == kNoLeaderEpoch) return;
  const int64_t missed = from.value() - at.value();
  partition->reader.Skip({name, ReadGap::Cause::kTombstones, at, at, missed}, partition->epoch);
}

void ConsumerCore::Stop(Partition* partition, const absl::Status& status) {
  partition->error = status;
  partition->error_reported = false;
  partition->request = kNoCorrelation;  // pending answers don't count
}

void ConsumerCore::BackOff(Partition* partition, Duration asked, MonotonicTime now) {
  ++partition->failures;
  partition->retry_at =
      now + std::max(asked, BackoffAfter(options_.backoff, partition->failures, random_));
}

void ConsumerCore::CheckInvariants() const {
  for (const auto& [name, partition] : partitions_) {
    CATAMARAN_CHECK(partition.reader.position() <= partition.fetch_offset || partition.jump ||
                        partition.start.has_value() || !partition.reader.empty() ||
                        !partition.reader.status().ok(),
                    name.topic);
    CATAMARAN_CHECK(partition.request == kNoCorrelation || requests_.contains(partition.request),
                    name.topic);
  }
}

}  // namespace catamaran::client::core

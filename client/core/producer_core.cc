#include "client/core/producer_core.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "client/member/access_error.h"

namespace catamaran::client::core {
namespace {

constexpr size_t kBatchesPerRequestMax = 1'000;  // BatchService's limit

bool IsIdempotent(const ProducerOptions& options) {
  return options.idempotent && options.acks != Acks::kNone;
}

PartitionQueue::Options QueueOptions(const ProducerCoreOptions& options) {
  PartitionQueue::Options queue;
  queue.idempotent = IsIdempotent(options.producer);
  // Without sequence numbers, a retry keeps the order only if a single batch is in flight.
  queue.in_flight_max = queue.idempotent ? options.producer.in_flight_per_partition_max : 1;
  queue.delivery_timeout = options.producer.delivery_timeout;
  queue.backoff = options.backoff;
  return queue;
}

absl::Status NoSuchPartition(const std::string& topic, PartitionIndex partition) {
  return MakeError(Reason::kUnknownPartition,
                   absl::StrCat("Topic '", topic, "' has no partition ", partition.value(),
                                ". Use an existing partition, or let the producer choose one."),
                   {{"topic", topic}, {"partition", absl::StrCat(partition.value())}});
}

absl::Status NeverPlaced(const std::string& topic, const absl::Status& cause) {
  return MakeError(
      Reason::kDeadlineExceeded,
      absl::StrCat("The record wasn't stored: no broker returned the partitions of topic '", topic,
                   "' within delivery_timeout. Check the addresses, and that a broker is running. "
                   "Last error: ",
                   cause.ok() ? "no answer" : std::string(cause.message())),
      {{"topic", topic}});
}

}  // namespace

ProducerCore::ProducerCore(ProducerCoreOptions options, Random random)
    : options_(std::move(options)),
      idempotent_(IsIdempotent(options_.producer)),
      random_(random),
      metadata_(options_.metadata, random_.Fork()) {}

// ---- from the accumulator ----

void ProducerCore::Pull(RecordAccumulator& accumulator, MonotonicTime now) {
  PullTopics(accumulator, now);
  const MonotonicTime limit = now - options_.producer.delivery_timeout;
  for (SealedBatch& sealed : accumulator.TakeUnplacedBefore(limit)) {
    const absl::Status status = NeverPlaced(sealed.topic, metadata_.last_error());
    Drop(std::move(sealed), status, now);
  }
  linger_wake_ = accumulator.oldest_unplaced();
  if (linger_wake_ != kNever) linger_wake_ = linger_wake_ + options_.producer.delivery_timeout;
  std::vector<SealedBatch> ready;
  accumulator.TakeReady(
      [&](const std::string& topic, PartitionIndex partition, MonotonicTime opened_at) {
        return WantsBatch(topic, partition, opened_at, now);
      },
      &ready);
  for (SealedBatch& sealed : ready) Enqueue(std::move(sealed), now);
}

void ProducerCore::PullTopics(RecordAccumulator& accumulator, MonotonicTime now) {
  for (const std::string& name : accumulator.TakeNewTopics()) {
    metadata_.Want(name, now);
    topics_.try_emplace(name);
    pulled_version_ = UINT64_MAX;  // the topic might be known already
  }
  if (pulled_version_ == metadata_.version()) return;
  pulled_version_ = metadata_.version();
  std::vector<std::pair<std::string, absl::Status>> unknown;
  for (auto& [name, topic] : topics_) {
    if (const TopicInfo* info = metadata_.Find(name); info != nullptr) {
      UpdateTopic(&topic, *info, accumulator);
    } else if (absl::Status status = metadata_.TopicStatus(name); !status.ok()) {
      unknown.emplace_back(name, status);
    }
  }
  for (const auto& [name, status] : unknown) DropTopic(name, status, accumulator, now);
}

void ProducerCore::UpdateTopic(Topic* topic, const TopicInfo& info,
                               RecordAccumulator& accumulator) {
  // If only the leader has acknowledged records, they're lost with it, including their sequence
  // numbers.
  const bool may_forget = idempotent_ && options_.producer.acks != Acks::kAll;
  for (size_t i = 0; may_forget && i < topic->queues.size(); ++i) {
    if (i >= info.partitions.size() || i >= topic->leaders.size()) break;
    if (topic->leaders[i].leader_epoch == info.partitions[i].leader_epoch) continue;
    topic->queues[i]->OnForgetfulLeader();
  }
  for (size_t i = 0; i < std::min(topic->leaders.size(), topic->queues.size()); ++i) {
    if (i < info.partitions.size() && info.partitions[i].leader != kNoBroker &&
        info.partitions[i].leader_epoch > topic->leaders[i].leader_epoch) {
      topic->queues[i]->OnNewLeader();
    }
  }
  topic->id = info.id;
  topic->leaders = info.partitions;
  const PartitionQueue::Options queue_options = QueueOptions(options_);
  while (topic->queues.size() < info.partitions.size()) {
    const PartitionIndex partition(static_cast<int32_t>(topic->queues.size()));
    topic->queues.push_back(std::make_shared<PartitionQueue>(queue_options, info.name, partition));
  }
  std::vector<PartitionIndex> available;
  for (size_t i = 0; i < topic->queues.size(); ++i) {
    topic->queues[i]->SetTopicId(info.id);
    if (i >= info.partitions.size()) {
      topic->queues[i]->FailAll(NoSuchPartition(info.name, topic->queues[i]->partition()));
    } else if (info.partitions[i].leader != kNoBroker) {
      available.push_back(topic->queues[i]->partition());
    }
  }
  accumulator.SetTopic(info.name, static_cast<int32_t>(info.partitions.size()),
                       std::move(available));
}

void ProducerCore::DropTopic(const std::string& name, const absl::Status& status,
                             RecordAccumulator& accumulator, MonotonicTime now) {
  for (SealedBatch& sealed : accumulator.DropTopic(name)) Drop(std::move(sealed), status, now);
  for (const auto& queue : topics_[name].queues) queue->FailAll(status);
  // The topic can return with the same id, when the client gets its access back. A broker would
  // then take new batches, whose sequences start over, for duplicates.
  if (!topics_[name].queues.empty()) {
    const ProducerIdentity used = identity_;
    RaiseEpoch();
    if (identity_ == used) identity_ = ProducerIdentity();
  }
  metadata_.Forget(name);
  topics_.erase(name);
}

bool ProducerCore::WantsBatch(const std::string& topic, PartitionIndex partition,
                              MonotonicTime opened_at, MonotonicTime now) {
  auto it = topics_.find(topic);
  const auto index = static_cast<size_t>(partition.value());
  if (flushing_ || it == topics_.end() || index >= it->second.queues.size()) return true;
  const PartitionQueue& queue = *it->second.queues[index];
  // A waiting batch is sent first. Until then, the open one can grow.
  if (queue.has_waiting()) return false;
  if (queue.in_flight() == 0) return true;
  const MonotonicTime linger_end = opened_at + options_.producer.linger;
  if (linger_end > now) {
    linger_wake_ = std::min(linger_wake_, linger_end);
    return false;
  }
  return queue.in_flight() < options_.producer.in_flight_per_partition_max;
}

void ProducerCore::Enqueue(SealedBatch sealed, MonotonicTime now) {
  auto it = topics_.find(sealed.topic);
  const auto index = static_cast<size_t>(sealed.partition.value());
  if (it == topics_.end() || index >= it->second.leaders.size() || !sealed.builder.has_value()) {
    const absl::Status status = NoSuchPartition(sealed.topic, sealed.partition);
    Drop(std::move(sealed), status, now);
    return;
  }
  const auto& queue = it->second.queues[index];
  active_.try_emplace(QueueKey(sealed.topic, sealed.partition), queue);
  incomplete_.insert(sealed.first_record);
  queue->Enqueue(std::move(sealed));
}

void ProducerCore::Drop(SealedBatch sealed, const absl::Status& status, MonotonicTime now) {
  incomplete_.insert(sealed.first_record);
  completed_.push_back(FailedBatch(std::move(sealed), status, now));
}

// ---- events ----

void ProducerCore::OnMetadata(CorrelationId correlation, absl::StatusOr<MetadataAnswer> answer,
                              MonotonicTime now) {
  metadata_.OnAnswer(correlation, std::move(answer), now);
}

void ProducerCore::OnInitProducerId(CorrelationId correlation,
                                    absl::StatusOr<ProducerIdentity> answer, MonotonicTime now) {
  if (correlation != identity_request_) return;
  identity_request_ = kNoCorrelation;
  identity_deadline_ = kNever;
  if (answer.ok()) {
    identity_ = *answer;
    identity_lost_ = false;
    identity_wanted_ = false;
    identity_failures_ = 0;
    return;
  }
  // If a broker returns no replacement for the id, it doesn't know the id: get a new one.
  if (std::optional<ErrorDetail> detail = GetErrorDetail(answer.status());
      detail.has_value() && !IsRetriable(detail->reason)) {
    identity_lost_ = true;
  }
  if (IsAccessError(answer.status())) {
    for (auto& [key, queue] : active_) queue->FailAll(answer.status());
  }
  metadata_.AddressFailed();
  identity_not_before_ = now + BackoffAfter(options_.backoff, ++identity_failures_, random_);
}

void ProducerCore::OnAppend(CorrelationId correlation, AppendAnswer answer, MonotonicTime now) {
  auto it = requests_.find(correlation);
  if (it == requests_.end()) return;
  Request request = std::move(it->second);
  requests_.erase(it);
  Settle(std::move(request), answer, now);
}

void ProducerCore::Settle(Request request, const AppendAnswer& answer, MonotonicTime now) {
  AppendResult failed;
  if (!answer.ok()) {
    failed.status = answer.status();
  } else if (answer->size() != request.batches.size()) {
    failed.status = absl::InternalError("the broker returned a wrong number of answers");
  }
  for (size_t i = 0; i < request.batches.size(); ++i) {
    const auto& [queue, batch_id] = request.batches[i];
    const AppendResult& result = failed.status.ok() ? (*answer)[i] : failed;
    const bool redirected = metadata_.Redirect(
        queue->topic(), {queue->topic_id(), queue->partition()}, request.broker, result.status);
    PartitionQueue::Verdict verdict = queue->OnResult(batch_id, result, redirected, now, random_);
    if (verdict.refresh_metadata) {
      metadata_.AwaitLeader(queue->topic(), queue->partition(), now);
    }
    if (verdict.fenced && queue->identity() == identity_) identity_lost_ = true;
    if (verdict.split) incomplete_.insert(verdict.first_record);
  }
}

void ProducerCore::AskAboutOverdue(MonotonicTime now) {
  for (auto& [correlation, request] : requests_) {
    if (!request.patience.TakeTurn(now)) continue;
    for (const auto& [queue, batch_id] : request.batches) {
      metadata_.AskOtherThan(request.broker, queue->topic(), now);
    }
  }
}

// Without idempotence, batches that are given up fail. So only the timeout ends their request.
bool ProducerCore::IsHopeless(const Request& request, MonotonicTime now) const {
  if (request.deadline <= now) return true;
  if (!idempotent_ || !request.patience.IsOverdue(now)) return false;
  return std::any_of(request.batches.begin(), request.batches.end(), [&](const auto& batch) {
    return metadata_.IsLedByOther(batch.first->topic(), batch.first->partition(), request.broker);
  });
}

void ProducerCore::GiveUpRequests(MonotonicTime now) {
  std::set<std::string> stuck;
  for (const auto& [correlation, request] : requests_) {
    if (IsHopeless(request, now)) stuck.insert(request.address);
  }
  if (stuck.empty()) return;
  for (auto it = requests_.begin(); it != requests_.end();) {
    // Answers on one connection arrive in order, so requests after a stuck one are stuck, too.
    if (!stuck.contains(it->second.address)) {
      ++it;
      continue;
    }
    Request request = std::move(it->second);
    it = requests_.erase(it);
    const AppendAnswer answer =
        absl::DeadlineExceededError(absl::StrCat("no answer from ", request.address, " in time"));
    Settle(std::move(request), answer, now);
  }
  resets_.insert(resets_.end(), stuck.begin(), stuck.end());
}

void ProducerCore::Abandon(RecordAccumulator& accumulator, const absl::Status& status,
                           MonotonicTime now) {
  std::vector<SealedBatch> left = accumulator.TakeUnplacedBefore(kNever);
  const auto all = [](const std::string&, PartitionIndex, MonotonicTime) { return true; };
  accumulator.TakeReady(all, &left);
  for (SealedBatch& sealed : left) Drop(std::move(sealed), status, now);
  for (auto& [key, queue] : active_) queue->FailAll(status);
  for (auto& [key, queue] : active_) queue->TakeDone(now, &completed_);
  active_.clear();
}

// ---- actions ----

ProducerCore::Output ProducerCore::Advance(MonotonicTime now) {
  Output output;
  GiveUpRequests(now);
  AskAboutOverdue(now);
  for (auto& [key, queue] : active_) queue->Expire(now);
  Restarts();
  RequestIdentity(now, &output);
  SendBatches(now, &output);
  for (auto it = active_.begin(); it != active_.end();) {
    it->second->TakeDone(now, &completed_);
    it = it->second->empty() ? active_.erase(it) : std::next(it);
  }
  if (std::optional<SendMetadata> send = metadata_.TakeRequest(now); send.has_value()) {
    output.metadata.push_back(*std::move(send));
  }
  if (std::optional<SendWatch> watch = metadata_.TakeWatch(now); watch.has_value()) {
    output.watches.push_back(*std::move(watch));
  }
  for (const CompletedBatch& batch : completed_) {
    incomplete_.erase(incomplete_.find(batch.first_record));
  }
  output.completed = std::exchange(completed_, {});
  output.resets = std::exchange(resets_, {});
  // A batch that timed out makes space for the next one, which the accumulator still has.
  const bool gave_up = std::any_of(output.completed.begin(), output.completed.end(),
                                   [](const CompletedBatch& batch) { return !batch.status.ok(); });
  output.wake_at = gave_up ? now : NextWake(now);
  return output;
}

void ProducerCore::Restarts() {
  for (auto& [key, queue] : active_) {
    if (!queue->WantsRestart()) continue;
    if (!identity_lost_ && !queue->CanRestartWith(identity_)) RaiseEpoch();
    if (!identity_lost_ && queue->CanRestartWith(identity_)) {
      queue->Restart(identity_);
    } else {
      identity_wanted_ = true;
    }
  }
}

// Only this client uses the id, so it needs no broker to raise the epoch (KIP-360). Every broker
// fences the old epoch on partitions where the new one has written. After the last epoch, a broker
// returns a new id.
void ProducerCore::RaiseEpoch() {
  if (!identity_.is_set() || identity_.epoch.value() == std::numeric_limits<int16_t>::max()) return;
  identity_.epoch = ProducerEpoch(static_cast<int16_t>(identity_.epoch.value() + 1));
}

void ProducerCore::RequestIdentity(MonotonicTime now, Output* output) {
  if (!idempotent_ || active_.empty()) return;
  if (identity_request_ != kNoCorrelation) {
    if (now < identity_deadline_) return;
    OnInitProducerId(identity_request_, absl::DeadlineExceededError("no answer in time"), now);
  }
  const bool needed = !identity_.is_set() || identity_wanted_;
  if (!needed || now < identity_not_before_) return;
  last_correlation_ = CorrelationId(last_correlation_.value() + 1);
  identity_request_ = last_correlation_;
  identity_deadline_ = now + options_.metadata.request_timeout;
  SendInitProducerId send;
  send.correlation = identity_request_;
  send.address = metadata_.AnyAddress();
  if (identity_.is_set() && !identity_lost_) send.current = identity_;
  send.timeout = options_.metadata.request_timeout;
  output->init_producer_ids.push_back(std::move(send));
}

void ProducerCore::SendBatches(MonotonicTime now, Output* output) {
  std::map<BrokerId, std::vector<PartitionQueue*>> by_broker;
  for (auto& [key, queue] : active_) {
    if (!queue->CanSend(now, identity_)) continue;
    auto topic = topics_.find(key.first);
    const auto index = static_cast<size_t>(key.second.value());
    if (topic == topics_.end() || index >= topic->second.leaders.size()) continue;
    const BrokerId leader = topic->second.leaders[index].leader;
    if (leader == kNoBroker || metadata_.AddressOf(leader).empty()) {
      metadata_.Refresh(key.first, now);
      continue;
    }
    by_broker[leader].push_back(queue.get());
  }
  for (const auto& [broker, queues] : by_broker) {
    const auto is_its = [id = broker](const auto& request) { return request.second.broker == id; };
    if (std::count_if(requests_.begin(), requests_.end(), is_its) >= kBusyBrokerRequests) continue;
    SendTo(broker, queues, now, output);  // all that is ready, so that no partition starves
  }
}

void ProducerCore::SendTo(BrokerId broker, const std::vector<PartitionQueue*>& queues,
                          MonotonicTime now, Output* output) {
  SendAppend send;
  Request request;
  size_t bytes = 0;
  auto flush = [&] {
    if (send.entries.empty()) return;
    last_correlation_ = CorrelationId(last_correlation_.value() + 1);
    send.correlation = last_correlation_;
    request.broker = send.broker = broker;
    request.address = send.address = metadata_.AddressOf(broker);
    send.acks = options_.producer.acks;
    send.durability = options_.producer.durability;
    send.ack_timeout =
        std::chrono::duration_cast<Duration>(options_.request_timeout * kAckTimeoutShare);
    request.deadline = now + options_.request_timeout;
    request.patience = Patience(now);
    requests_.emplace(send.correlation, std::exchange(request, {}));
    output->appends.push_back(std::exchange(send, {}));
    bytes = 0;
  };
  // Each round takes at most one batch per partition, as required for a request.
  for (bool any = true; any;) {
    any = false;
    for (PartitionQueue* queue : queues) {
      if (!queue->CanSend(now, identity_)) continue;
      any = true;
      std::optional<PartitionQueue::Sending> sending = queue->Send(identity_);
      if (!sending.has_value()) continue;
      if (bytes + sending->bytes.size() > options_.producer.request_bytes_max ||
          send.entries.size() == kBatchesPerRequestMax) {
        flush();
      }
      bytes += sending->bytes.size();
      ++stats_.batches_sent;
      stats_.batches_retried += sending->retry ? 1 : 0;
      stats_.batch_bytes_sent += sending->bytes.size();
      const Topic& topic = topics_.find(queue->topic())->second;
      const auto index = static_cast<size_t>(queue->partition().value());
      send.entries.push_back({TopicPartitionId{queue->topic_id(), queue->partition()},
                              topic.leaders[index].leader_epoch, std::move(sending->bytes)});
      request.batches.emplace_back(active_.at(QueueKey(queue->topic(), queue->partition())),
                                   sending->batch_id);
    }
    flush();
  }
}

MonotonicTime ProducerCore::NextWake(MonotonicTime now) const {
  MonotonicTime wake = std::min(metadata_.next_wake(), linger_wake_);
  if (identity_request_ != kNoCorrelation) {
    wake = std::min(wake, identity_deadline_);
  } else if (identity_not_before_ > now) {
    wake = std::min(wake, identity_not_before_);
  }
  for (const auto& [correlation, request] : requests_) {
    wake = std::min({wake, request.deadline, request.patience.next_wake()});
  }
  for (const auto& [key, queue] : active_) wake = std::min(wake, queue->next_wake(now));
  return wake;
}

uint64_t ProducerCore::oldest_record() const {
  return incomplete_.empty() ? UINT64_MAX : *incomplete_.begin();
}

void ProducerCore::CheckInvariants() const {
  for (const auto& [key, queue] : active_) queue->CheckInvariants();
}

}  // namespace catamaran::client::core

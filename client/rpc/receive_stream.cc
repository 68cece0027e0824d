#include "client/rpc/receive_stream.h"

#include <utility>

#include "client/rpc/credentials.h"
#include "client/rpc/rpc_client.h"
#include "client/rpc/rpc_status.h"

namespace catamaran::client::rpc {
namespace {

int64_t WholeMilliseconds(Duration duration) {
  return std::chrono::ceil<std::chrono::milliseconds>(duration).count();
}

// The record's views point into it.
struct DeliveryMemory {
  v1::Delivery delivery;
  std::vector<RecordHeader> headers;
};

QueueRecord TakeQueueRecord(v1::Delivery* from) {
  const auto memory = std::make_shared<DeliveryMemory>();
  memory->delivery = std::move(*from);
  const v1::Delivery& delivery = memory->delivery;
  const v1::StoredRecord& stored = delivery.record();
  for (const v1::RecordHeader& header : stored.headers()) {
    memory->headers.push_back({header.key(), std::nullopt});
    if (header.has_value()) memory->headers.back().value = header.value();
  }
  QueueRecord record;
  record.topic = delivery.topic();
  record.partition = PartitionIndex(delivery.partition());
  record.leader_epoch = LeaderEpoch(stored.leader_epoch());
  record.offset = Offset(stored.offset());
  record.timestamp = TimestampMs(stored.timestamp_ms());
  if (stored.has_key()) record.key = stored.key();
  if (stored.has_value()) record.value = stored.value();
  record.headers = memory->headers;
  record.delivery_count = delivery.delivery_count();
  record.receipt = delivery.receipt();
  record.memory = memory;
  return record;
}

// Absent: a kind of a newer broker.
std::optional<core::QueueEvent> TakeQueueEvent(v1::ReceiveResponse* response) {
  if (response->has_alive()) {
    const v1::ReceiveResponse::Alive& alive = response->alive();
    return core::QueueAlive{std::chrono::milliseconds(alive.interval_ms()),
                            alive.has_delay() ? FromProtoError(alive.delay()) : absl::OkStatus()};
  }
  if (response->has_deliveries()) {
    core::QueueDelivered delivered;
    for (v1::Delivery& delivery : *response->mutable_deliveries()->mutable_deliveries()) {
      delivered.records.push_back(TakeQueueRecord(&delivery));
    }
    return delivered;
  }
  if (response->has_settled()) {
    core::QueueSettled settled{response->settled().settle_id()};
    for (const v1::SettleFailure& failure : response->settled().failures()) {
      settled.failures[static_cast<size_t>(failure.index())] = FromProtoError(failure.error());
    }
    return settled;
  }
  if (response->has_lost()) {
    const auto& receipts = response->lost().receipts();
    return core::QueueLost{std::vector<std::string>(receipts.begin(), receipts.end())};
  }
  if (!response->has_deleted()) return std::nullopt;
  const v1::DeletedRecords& deleted = response->deleted();
  return core::QueueDeleted{{deleted.topic(), PartitionIndex(deleted.partition())},
                            Offset(deleted.before_offset()),
                            deleted.records()};
}

}  // namespace

Tag* ReceiveStream::Operation::Begin() {
  is_running_ = true;
  return this;
}

void ReceiveStream::Operation::Proceed(bool ok) {
  is_running_ = false;
  (stream_->*done_)(ok);
  stream_->Continue();
}

void ReceiveStream::Send(const core::OpenQueue& open) {
  address_ = open.address;
  cluster_->Name(address_, &context_);
  cluster_->Name(address_, &brokers_context_);
  if (absl::Status status = Identify(client_, &context_); !status.ok()) {
    is_finishing_ = true;
    return PostEnd(std::move(status));
  }
  v1::ReceiveRequest::Open* request = unwritten_.emplace_back().mutable_open();
  request->set_queue(options_.queue);
  for (const std::string& topic : options_.topics) request->add_topics(topic);
  request->mutable_credit()->set_records(open.credit);
  request->set_processing_timeout_ms(WholeMilliseconds(options_.processing_timeout));
  request->set_resumes(true);
  for (const auto& [receipt, age] : open.held) {
    v1::ReceiveRequest::Held* held = request->add_held();
    held->set_receipt(receipt);
    held->set_held_ms(WholeMilliseconds(age));
  }
  channel_ = MakeChannel(client_, address_);
  call_ = v1::QueueService::Stub(channel_).PrepareAsyncReceive(&context_, executor_->queue());
  call_->StartCall(writing_.Begin());
  AskForBrokers();
}

void ReceiveStream::Send(const core::QueueCredit& credit) {
  unwritten_.emplace_back().mutable_credit()->set_records(credit.records);
  Continue();
}

void ReceiveStream::Send(const core::QueueSettle& settle) {
  v1::ReceiveRequest::Settle* request = unwritten_.emplace_back().mutable_settle();
  request->set_settle_id(settle.settle_id);
  for (const core::Settlement& each : settle.settlements) {
    v1::Settlement* added = request->add_settlements();
    added->set_receipt(each.receipt);
    added->set_outcome(static_cast<v1::Settlement::Outcome>(each.kind));
    if (each.duration.has_value()) added->set_duration_ms(WholeMilliseconds(*each.duration));
    added->set_reason(each.reason);
  }
  Continue();
}

void ReceiveStream::Send(const core::HalfCloseQueue&) {
  wants_half_close_ = true;
  Continue();
}

void ReceiveStream::Send(const core::CancelQueue&) { context_.TryCancel(); }

void ReceiveStream::AskForBrokers() {
  if (!Identify(client_, &brokers_context_).ok()) return;
  brokers_call_ = v1::ClusterService::Stub(channel_).AsyncGetMetadata(
      &brokers_context_, v1::GetMetadataRequest(), executor_->queue());
  brokers_call_->Finish(&brokers_, &brokers_status_, asking_.Begin());
}

void ReceiveStream::OnBrokers(bool) {
  if (!brokers_status_.ok()) return;
  cluster_->Learn(address_, brokers_.cluster_id());
  core::QueueBrokers brokers;
  for (const v1::Broker& broker : brokers_.brokers()) brokers.addresses.push_back(broker.address());
  listener_(std::move(brokers));
}

void ReceiveStream::OnRead(bool ok) {
  if (!ok) {
    can_read_ = can_write_ = false;
    return brokers_context_.TryCancel();
  }
  std::optional<core::QueueEvent> event = TakeQueueEvent(&response_);
  if (event.has_value()) listener_(*std::move(event));
}

// After a failure, reading ends, too.
void ReceiveStream::OnWritten(bool ok) { can_write_ &= ok; }

void ReceiveStream::OnFinished(bool) { PostEnd(FromGrpcStatus(status_, address_)); }

void ReceiveStream::Continue() {
  if (is_finishing_) return;
  if (can_read_ && !reading_.is_running()) call_->Read(&response_, reading_.Begin());
  if (writing_.is_running()) return;
  if (can_write_ && !unwritten_.empty()) {
    call_->Write(unwritten_.front(), writing_.Begin());
    unwritten_.pop_front();
  } else if (can_write_ && wants_half_close_) {
    can_write_ = false;
    call_->WritesDone(writing_.Begin());
  } else if (!can_read_ && !asking_.is_running()) {
    is_finishing_ = true;
    call_->Finish(&status_, finishing_.Begin());
  }
}

// In a task of its own, so that the listener can destroy this stream.
void ReceiveStream::PostEnd(absl::Status status) {
  executor_->Post(
      [listener = listener_, status = std::move(status)] { listener(core::QueueEnded{status}); });
}

}  // namespace catamaran::client::rpc

#include "client/cli/backup/leaders.h"

#include "catamaran/v1/batch_service.grpc.pb.h"
#include "catamaran/v1/cluster_service.pb.h"
#include "catamaran/v1/mirror_service.grpc.pb.h"
#include "client/cli/text.h"
#include "client/rpc/credentials.h"
#include "client/rpc/rpc_client.h"
#include "client/rpc/rpc_status.h"

namespace catamaran::cli::backup {
namespace {

constexpr int32_t kFetchWaitMs = 200;
// For a topic that the metadata lacks, and once another partition has used up the timeout.
constexpr Duration kShortPatience = std::chrono::seconds(1);

}  // namespace

std::string PartitionName::Text() const { return Cat(topic, "-", partition); }

absl::StatusOr<v1::PartitionData> Leaders::Fetch(const PartitionName& name,
                                                 const FetchOrder& order) {
  v1::FetchBatchesRequest request;
  request.set_isolation_level(v1::ISOLATION_LEVEL_READ_COMMITTED);
  request.set_min_bytes(order.waits ? 1 : 0);
  request.set_max_wait_ms(order.waits ? kFetchWaitMs : 0);
  auto* const asked = request.add_partitions();
  asked->mutable_partition()->set_topic_id(name.topic_id.ToBytes());
  asked->mutable_partition()->set_partition(name.partition);
  asked->set_offset(order.offset.value());
  asked->set_max_bytes(order.bytes_max);
  asked->set_last_read_epoch(order.last_read_epoch.value());
  v1::FetchBatchesResponse response;
  CATAMARAN_RETURN_IF_ERROR(
      Call(name, [&](const auto& channel, auto* context, const auto& address) {
        const grpc::Status status =
            v1::BatchService::NewStub(channel)->FetchBatches(context, request, &response);
        if (!status.ok()) return client::rpc::FromGrpcStatus(status, address);
        if (response.partitions_size() != 1) return absl::InternalError("The answer is malformed.");
        const v1::PartitionData& data = response.partitions(0);
        return data.has_error() ? client::rpc::FromProtoError(data.error()) : absl::OkStatus();
      }));
  return std::move(*response.mutable_partitions(0));
}

absl::StatusOr<Offset> Leaders::Append(const PartitionName& name, Offset from, Offset next,
                                       std::string* batches) {
  v1::RestoreBatchesRequest request;
  request.set_topic(name.topic);
  request.set_topic_id(name.topic_id.ToBytes());
  request.set_partition(name.partition);
  request.set_offset(from.value());
  request.set_next_offset(next.value());
  request.mutable_batches()->swap(*batches);
  v1::RestoreBatchesResponse response;
  const absl::Status status =
      Call(name, [&](const auto& channel, auto* context, const auto& address) {
        const grpc::Status answer =
            v1::MirrorService::NewStub(channel)->RestoreBatches(context, request, &response);
        return answer.ok() ? absl::OkStatus() : client::rpc::FromGrpcStatus(answer, address);
      });
  request.mutable_batches()->swap(*batches);  // its memory serves the next call
  batches->clear();
  if (!status.ok()) return status;
  return Offset(response.end_offset());
}

// Both calls can be repeated, whatever became of an attempt.
absl::Status Leaders::Call(const PartitionName& name, Attempt attempt) {
  for (MonotonicTime failing_since = kNever;;) {
    const absl::StatusOr<std::string> address = AddressOf(name);
    const absl::Status status = address.ok() ? TryOnce(*address, attempt) : address.status();
    if (status.ok()) return status;
    const Reason reason = ReasonOf(status);
    const bool is_unknown = reason == Reason::kUnknownTopic || reason == Reason::kUnknownPartition;
    if (!is_unknown && !IsRetriable(reason) && OutcomeOf(status) != catamaran::Outcome::kUnknown)
      return status;
    // A leader that doesn't know a topic of the metadata is only behind.
    const bool is_deleted = is_unknown && !address.ok();
    const MonotonicTime now = SystemClock().Now();
    failing_since = std::min(failing_since, now);
    MutexLock lock(&mu_);
    addresses_.erase(name.topic_id);
    if (activity_->stops || deleted_.contains(name.topic_id)) return status;
    if (now - failing_since >
        (is_deleted || has_given_up_ ? kShortPatience : options_.request_timeout)) {
      if (is_deleted) deleted_.insert(name.topic_id);
      has_given_up_ |= !is_deleted;
      if (is_deleted || !is_unknown) return status;
      return MakeError(Reason::kLeaderUnknown,
                       Cat("The leader of ", name.Text(), " doesn't know this partition yet."));
    }
    never_.WaitFor(&mu_, kTick);
  }
}

absl::Status Leaders::TryOnce(const std::string& address, Attempt attempt) {
  std::shared_ptr<grpc::Channel> channel;
  {
    MutexLock lock(&mu_);
    std::shared_ptr<grpc::Channel>& known = channels_[address];
    if (known == nullptr) known = client::rpc::MakeChannel(options_, address);
    channel = known;
  }
  grpc::ClientContext context;
  context.set_deadline(
      gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                   gpr_time_from_nanos(options_.request_timeout.count(), GPR_TIMESPAN)));
  CATAMARAN_RETURN_IF_ERROR(client::rpc::Identify(options_, &context));
  const absl::Status status = attempt(channel, &context, address);
  if (status.ok() || GetErrorDetail(status).has_value()) return status;
  // A new connection looks the broker's name up again, and doesn't wait for gRPC's backoff.
  MutexLock lock(&mu_);
  if (channels_[address] == channel) channels_.erase(address);
  return status;
}

absl::StatusOr<std::string> Leaders::AddressOf(const PartitionName& name) {
  const auto index = static_cast<size_t>(name.partition);
  {
    MutexLock lock(&mu_);
    const std::vector<std::string>& known = addresses_[name.topic_id];
    if (index < known.size() && !known[index].empty()) return known[index];
  }
  v1::GetMetadataRequest request;
  request.add_topic_ids(name.topic_id.ToBytes());
  CATAMARAN_ASSIGN_OR_RETURN(const auto metadata, admin_->Call<v1::GetMetadataResponse>(request));
  if (metadata.topics().empty())
    return MakeError(Reason::kUnknownTopic, Cat("Topic ", name.topic, " was deleted."));
  std::map<int32_t, std::string> brokers;
  for (const v1::Broker& each : metadata.brokers()) brokers[each.broker_id()] = each.address();
  std::vector<std::string> addresses;
  for (const v1::Partition& each : metadata.topics(0).partitions())
    addresses.push_back(brokers[each.leader()]);
  MutexLock lock(&mu_);
  addresses_[name.topic_id] = addresses;
  if (index < addresses.size() && !addresses[index].empty()) return addresses[index];
  return MakeError(Reason::kLeaderUnknown, Cat("Partition ", name.Text(), " has no leader."));
}

}  // namespace catamaran::cli::backup

#include "broker/front/kafka/admin/changes.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "metadata/image/topic_places.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker::kafka {
namespace {

// How many partitions the command's topic has now. None: the command doesn't change that number.
std::optional<size_t> PartitionsBefore(const Call& call, const AdminCommand& command) {
  const auto present = [&](const std::string& name) {
    const auto topic = FindTopicOfCluster(call, name);
    return topic.ok() ? (*topic)->partitions.size() : 0;
  };
  if (std::holds_alternative<metadata::CreateTopicCommand>(command)) return 0;
  if (auto* one = std::get_if<metadata::DeleteTopicCommand>(&command)) return present(one->name);
  if (auto* one = std::get_if<metadata::CreatePartitionsCommand>(&command)) {
    return present(one->name);
  }
  return std::nullopt;
}

void ChargeMutations(const Call& call, size_t before, const metadata::Answer& answer) {
  const auto* kept = std::get_if<metadata::TopicAnswer>(&answer);
  const size_t after = kept == nullptr ? 0 : kept->topic->partitions.size();
  Charge(call, metadata::QuotaKind::kMutations, std::max(before, after) - std::min(before, after));
}

// Lives on the connection's shard, as long as one of its commands is in flight.
class ChangeQueue : public std::enable_shared_from_this<ChangeQueue> {
 public:
  ChangeQueue(Call call, std::vector<MetadataChange> changes, metadata::CommandOptions options)
      : call_(std::move(call)), options_(std::move(options)), changes_(std::move(changes)) {}

  // As a task of its own: a long list of rejected changes must not hold up the shard.
  void BeginNext() {
    if (next_ == changes_.size()) return;
    call_.executor->Post([self = shared_from_this(), index = next_++] { self->Begin(index); });
  }

 private:
  void Begin(size_t index) {
    if (call_.context->service->clock->Now() >= options_.caller_deadline) return;
    absl::StatusOr<AdminCommand> command = changes_[index].plan();
    if (!command.ok()) return End(index, command.status());
    const auto before = options_.validate_only ? std::nullopt : PartitionsBefore(call_, *command);
    SubmitChange(*call_.context->service, call_.caller, *std::move(command), options_,
                 OnShard<ChangeOutcome>(call_, [self = shared_from_this(), index,
                                                before](const ChangeOutcome& outcome) {
                   if (before && outcome.ok()) ChargeMutations(self->call_, *before, *outcome);
                   self->End(index, outcome);
                 }));
  }

  void End(size_t index, const ChangeOutcome& outcome) {
    if (!outcome.ok() && ReasonOf(outcome.status()) == Reason::kVersionMismatch) {
      return call_.context->metadata->Refresh(
          OnShard<bool>(call_, [self = shared_from_this(), index](bool) { self->Begin(index); }));
    }
    changes_[index].done(outcome);
    changes_[index] = {};
    BeginNext();
  }

  const Call call_;
  const metadata::CommandOptions options_;
  std::vector<MetadataChange> changes_;
  size_t next_ = 0;
};

}  // namespace

MonotonicTime AdminDeadline(const Call& call, int32_t timeout_ms) {
  return call.context->service->clock->Now() +
         std::chrono::milliseconds(std::clamp(timeout_ms, kAdminTimeoutMsMin, kAdminTimeoutMsMax));
}

metadata::CommandOptions OptionsWithoutTimeout(const Call& call) {
  return {.caller_deadline = AdminDeadline(call, kAdminTimeoutMsDefault)};
}

void SubmitChanges(const Call& call, std::vector<MetadataChange> changes, int32_t timeout_ms,
                   bool validate_only) {
  metadata::CommandOptions options;
  options.validate_only = validate_only;
  options.caller_deadline = AdminDeadline(call, timeout_ms);
  const auto queue = std::make_shared<ChangeQueue>(call, std::move(changes), std::move(options));
  for (size_t i = 0; i < kChangesInFlightMax; ++i) queue->BeginNext();
}

ErrorCode CodeOfChange(const absl::Status& status, ErrorCode invalid) {
  if (status.ok()) return ErrorCode::kNone;
  switch (ReasonOf(status)) {
    case Reason::kInvalidArgument:
    case Reason::kUnknownBroker:
      return invalid;
    case Reason::kNotEnoughReplicas:
      return invalid == ErrorCode::kInvalidReplicaAssignment ? invalid
                                                             : ErrorCode::kInvalidReplicationFactor;
    case Reason::kLeaderUnknown:
    case Reason::kNotLeader:
    case Reason::kOverloaded:
    case Reason::kShuttingDown:  // Nothing was changed, and admin clients retry after this code.
      return ErrorCode::kNotController;
    case Reason::kTopicInUse: {
      const ErrorMetadata::value_type disabled("config", metadata::kDeletionEnabledName);
      return absl::c_linear_search(GetErrorDetail(status)->metadata, disabled)
                 ? ErrorCode::kTopicDeletionDisabled
                 : CodeOf(status);
    }
    default:
      return CodeOf(status);
  }
}

std::vector<BrokerId> ToBrokerIds(const std::vector<int32_t>& numbers) {
  std::vector<BrokerId> brokers;
  for (int32_t number : numbers) brokers.emplace_back(number);
  return brokers;
}

std::vector<int32_t> ToBrokerNumbers(const metadata::BrokerList& brokers) {
  std::vector<int32_t> numbers;
  for (BrokerId id : brokers) numbers.push_back(id.value());
  return numbers;
}

absl::StatusOr<metadata::TopicRef> FindNamedTopic(const Call& call, Operation operation,
                                                  const std::string& name) {
  return FindValidTopic(*call.context->service, *call.context->metadata->image(), call.caller,
                        operation, name);
}

absl::StatusOr<metadata::TopicRef> FindTopicOfCluster(const Call& call, const std::string& name) {
  return FindValidTopic(*call.context->service, *call.context->metadata->image(), BrokerItself(),
                        Operation::kDescribe, name);
}

}  // namespace catamaran::broker::kafka

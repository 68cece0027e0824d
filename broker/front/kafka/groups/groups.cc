#include "broker/front/kafka/groups/groups.h"

#include "base/error.h"
#include "base/text.h"
#include "broker/coordinator/group/refusal.h"
#include "broker/front/kafka/groups/parts.h"
#include "broker/front/kafka/transactions/transactions.h"
#include "broker/service/transactions/transactions.h"

namespace catamaran::broker::kafka {
namespace {

using FoundCoordinator = FindCoordinatorResponse::Coordinator;

constexpr int8_t kGroupKey = 0;
constexpr int8_t kTransactionKey = 1;
constexpr size_t kLabelBytesMax = 200;

void SetCoordinator(const metadata::MetadataImage& image, const absl::StatusOr<BrokerId>& broker,
                    const std::string& listener, FoundCoordinator* out) {
  const std::optional<HostPort> address = AddressOf(image, broker.value_or(kNoBroker), listener);
  if (address.has_value()) {
    out->node_id = broker->value();
    out->host = address->host;
    out->port = address->port;
    out->error_code = ErrorCode::kNone;
    return;
  }
  out->error_code = DeniedOr(broker.status(), out->error_code);
  const std::string key = listener.empty() ? "listen.kafka" : Cat("listeners.", listener);
  out->error_message = broker.ok() ? Cat("Broker ", broker->value(),
                                         " is the coordinator, but has no such listener for "
                                         "Kafka's protocol. Set `",
                                         key, "` on all brokers.")
                                   : MessageOf(broker.status());
}

// Versions before 4 have one coordinator, in fields of the response itself.
FindCoordinatorResponse WithOneCoordinator(const FoundCoordinator& one) {
  return {.error_code = one.error_code,
          .error_message = one.error_message,
          .node_id = one.node_id,
          .host = one.host,
          .port = one.port};
}

void ServeFindCoordinator(const Call& call, FindCoordinatorRequest request,
                          Respond<FindCoordinatorResponse> respond) {
  if (call.version < 4) {
    request.coordinator_keys = {request.key};
    respond = [send = std::move(respond)](const FindCoordinatorResponse& all) mutable {
      send(WithOneCoordinator(all.coordinators.front()));
    };
  }
  const auto response = Gather(std::move(respond));
  response->coordinators.resize(
      request.coordinator_keys.size(),
      {.node_id = -1, .port = -1, .error_code = ErrorCode::kCoordinatorNotAvailable});
  for (size_t i = 0; i < response->coordinators.size(); ++i) {
    FoundCoordinator* out = &response->coordinators[i];
    out->key = std::move(request.coordinator_keys[i]);
    auto found = [response, out, context = call.context,
                  listener = call.caller.listener](const absl::StatusOr<BrokerId>& broker) {
      SetCoordinator(*context->metadata->image(), broker, listener, out);
    };
    Transactions* const transactions = call.context->service->transactions;
    if (i >= kGroupsPerRequestMax) {
      out->error_code = kAskAgain;
    } else if (request.key_type == kGroupKey) {
      call.context->groups->Locate(call, Operation::kDescribe, out->key, /*create=*/true, found);
    } else if (request.key_type != kTransactionKey) {
      out->error_code = ErrorCode::kInvalidRequest;
      out->error_message = "Catamaran has coordinators only for groups and transactions.";
    } else if (const absl::Status allowed =
                   transactions->Authorize(call, Operation::kDescribe, out->key);
               !allowed.ok()) {
      const ErrorCode code = TransactionCodeOf(allowed);
      if (code != ErrorCode::kNotCoordinator) out->error_code = code;
      out->error_message = MessageOf(allowed);
    } else {
      transactions->Locate(call, Operation::kDescribe, out->key, /*create=*/true, found);
    }
  }
}

}  // namespace

void AddGroupHandlers(std::vector<Handler>* handlers) {
  handlers->push_back(Row(ServeFindCoordinator, Operation::kDescribe, Resource::kGroup));
  AddClassicHandlers(handlers);
  AddConsumerHandlers(handlers);
  AddCommitHandlers(handlers);
  AddGroupAdminHandlers(handlers);
}

ErrorCode GroupCodeOf(const absl::Status& status) {
  if (status.ok() || absl::IsPermissionDenied(status)) return CodeOf(status);
  if (const std::optional<Refusal> refusal = RefusalOf(status)) {
    switch (*refusal) {
      case Refusal::kOtherProtocol:
        return ErrorCode::kInconsistentGroupProtocol;
      case Refusal::kFencedInstance:
        return ErrorCode::kFencedInstanceId;
      case Refusal::kInstanceInUse:
        return ErrorCode::kUnreleasedInstanceId;
      case Refusal::kOtherGeneration:
        return ErrorCode::kIllegalGeneration;
      case Refusal::kRebalancing:
        return ErrorCode::kRebalanceInProgress;
    }
  }
  switch (ReasonOf(status)) {
    case Reason::kInvalidArgument:
      return ErrorCode::kInvalidRequest;
    case Reason::kUnknownGroup:
    case Reason::kUnknownQueue:
    case Reason::kWrongGroupType:
      return ErrorCode::kGroupIdNotFound;
    case Reason::kUnknownMember:
      return ErrorCode::kUnknownMemberId;
    case Reason::kFencedMemberEpoch:
      return ErrorCode::kFencedMemberEpoch;
    case Reason::kGroupNotEmpty:
      return ErrorCode::kNonEmptyGroup;
    case Reason::kLimitExceeded:
      return ErrorCode::kGroupMaxSizeReached;
    case Reason::kLeaderUnknown:
    case Reason::kShuttingDown:
      return ErrorCode::kNotCoordinator;
    default:  // Clients retry this one in every API of groups.
      return ErrorCode::kCoordinatorNotAvailable;
  }
}

std::string NewMemberId(const Context& context) {
  const uint64_t high = context.random();
  return Uuid::FromRandom(high, context.random()).ToString();
}

std::string AsLabel(const std::string& text) {
  const std::string cut = text.substr(0, kLabelBytesMax);
  return IsPrintableName(cut) ? cut : Shown(cut);
}

}  // namespace catamaran::broker::kafka

#include "broker/front/kafka/translate.h"

#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker::kafka {
namespace {

using metadata::AclOperation;

constexpr int32_t BitOf(AclOperation operation) { return 1 << static_cast<int>(operation); }

// In the order of Operation.
constexpr AclOperation kAclOperations[] = {AclOperation::kRead,
                                           AclOperation::kWrite,
                                           AclOperation::kCreate,
                                           AclOperation::kDelete,
                                           AclOperation::kAlter,
                                           AclOperation::kDescribe,
                                           AclOperation::kDescribeConfigs,
                                           AclOperation::kAlterConfigs,
                                           AclOperation::kIdempotentWrite};
static_assert(std::size(kAclOperations) == static_cast<size_t>(Operation::kIdempotentWrite) + 1);
// The operations that Kafka has for each Resource, in its order.
constexpr int32_t kOperationsOf[] = {0b1101'1111'1000, 0b1101'0100'1000, 0b1'1111'1010'0000,
                                     0b1'0001'0000};
constexpr ErrorCode kDenials[] = {
    ErrorCode::kTopicAuthorizationFailed, ErrorCode::kGroupAuthorizationFailed,
    ErrorCode::kClusterAuthorizationFailed, ErrorCode::kTransactionalIdAuthorizationFailed};
static_assert(std::size(kDenials) == static_cast<size_t>(Resource::kTransactionalId) + 1);
static_assert(std::size(kOperationsOf) == std::size(kDenials));

}  // namespace

std::string EndpointOf(const std::string& listener) {
  return listener.empty() ? kKafkaEndpoint : Cat(kKafkaEndpoint, "/", listener);
}

std::string TlsKeyOf(const std::string& listener) {
  return listener.empty() ? "tls.kafka" : Cat("listeners.", listener, ".tls");
}

ErrorCode CodeOf(const absl::Status& status) {
  if (status.ok()) return ErrorCode::kNone;
  if (absl::IsPermissionDenied(status)) return kDenials[static_cast<size_t>(DeniedKind(status))];
  switch (ReasonOf(status)) {
    case Reason::kInvalidArgument:
    case Reason::kUnknownBroker:
    case Reason::kNotSupported:
      return ErrorCode::kInvalidRequest;
    case Reason::kInvalidTopicName:
      return ErrorCode::kInvalidTopic;
    case Reason::kInvalidConfig:
      return ErrorCode::kInvalidConfig;
    case Reason::kInvalidRecord:
      return ErrorCode::kInvalidRecord;
    case Reason::kInvalidTimestamp:
      return ErrorCode::kInvalidTimestamp;
    case Reason::kCorruptBatch:
      return ErrorCode::kCorruptMessage;
    case Reason::kUnsupportedCompression:
      return ErrorCode::kUnsupportedCompressionType;
    case Reason::kRecordTooLarge:
    case Reason::kRequestTooLarge:
      return ErrorCode::kMessageTooLarge;
    case Reason::kUnknownTopic:
    case Reason::kUnknownPartition:
    case Reason::kTopicIdMismatch:
      return ErrorCode::kUnknownTopicOrPartition;
    case Reason::kTopicExists:
      return ErrorCode::kTopicAlreadyExists;
    case Reason::kReassignmentInProgress:
      return ErrorCode::kReassignmentInProgress;
    case Reason::kLeaderUnknown:
      if (NumberIn(status, "request_epoch") >= 0) return ErrorCode::kUnknownLeaderEpoch;
      return ErrorCode::kNotLeaderOrFollower;
    case Reason::kNotLeader:
    case Reason::kShuttingDown:
      return ErrorCode::kNotLeaderOrFollower;
    case Reason::kFencedEpoch:
      return ErrorCode::kFencedLeaderEpoch;
    case Reason::kProducerFenced:
      return ErrorCode::kInvalidProducerEpoch;
    case Reason::kUnknownProducer:
      return ErrorCode::kUnknownProducerId;
    case Reason::kUnknownTransaction:
      return ErrorCode::kInvalidProducerIdMapping;
    case Reason::kInvalidTransactionState:
      return ErrorCode::kInvalidTxnState;
    case Reason::kOutOfOrderSequence:
      return ErrorCode::kOutOfOrderSequenceNumber;
    case Reason::kOffsetOutOfRange:
      return ErrorCode::kOffsetOutOfRange;
    case Reason::kNotEnoughReplicas:
      return ErrorCode::kNotEnoughReplicas;
    case Reason::kReplicationUnavailable:
      return ErrorCode::kInvalidReplicationFactor;
    case Reason::kLimitExceeded:
    case Reason::kTopicInUse:
    case Reason::kUnsupportedVersion:
      return ErrorCode::kPolicyViolation;
    case Reason::kStorageFull:
    case Reason::kStorageFailed:
    case Reason::kCorruptLog:
      return ErrorCode::kKafkaStorageError;
    default:  // Kafka's code for an unknown outcome. UNKNOWN_SERVER_ERROR would end Streams.
      return ErrorCode::kRequestTimedOut;
  }
}

ErrorCode DeniedOr(const absl::Status& status, ErrorCode otherwise) {
  return absl::IsPermissionDenied(status) ? CodeOf(status) : otherwise;
}

std::optional<std::string> MessageOf(const absl::Status& status) {
  if (status.ok()) return std::nullopt;
  return Shown(FromAbsl(status.message()));
}

std::optional<HostPort> AddressOf(const metadata::MetadataImage& image, BrokerId broker,
                                  const std::string& listener) {
  const auto known = image.brokers().find(broker);
  if (known == image.brokers().end() || known->second.fenced) return std::nullopt;
  return AddressOf(known->second, listener);
}

std::optional<HostPort> AddressOf(const metadata::BrokerInfo& broker, const std::string& listener) {
  const auto endpoint = broker.endpoints.find(EndpointOf(listener));
  if (endpoint == broker.endpoints.end()) return std::nullopt;
  absl::StatusOr<HostPort> address = ParseHostPort(endpoint->second);
  if (!address.ok()) return std::nullopt;
  return *std::move(address);
}

BrokerId ControllerFor(const metadata::MetadataImage& image, BrokerId self,
                       const std::string& listener) {
  return AddressOf(image, image.controller(), listener).has_value() ? image.controller() : self;
}

std::string ClusterIdOf(const metadata::MetadataImage& image) {
  return absl::WebSafeBase64Escape(ToAbsl(image.cluster_id().uuid.ToBytes()));
}

int32_t AuthorizedOperations(const Authorizer& authorizer, const Caller& caller,
                             const NamedResource& resource) {
  const int32_t all = kOperationsOf[static_cast<size_t>(resource.kind)];
  int32_t allowed = 0;
  for (size_t i = 0; i < std::size(kAclOperations); ++i) {
    const int32_t bit = BitOf(kAclOperations[i]) & all;
    if (bit != 0 && authorizer.May(caller, static_cast<Operation>(i), resource)) allowed |= bit;
  }
  // No API here needs ClusterAction. A caller that can do everything else has it.
  return allowed == (all & ~BitOf(AclOperation::kClusterAction)) ? all : allowed;
}

}  // namespace catamaran::broker::kafka

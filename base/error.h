// Typed errors. Every error that can reach a user is an absl::Status with a Reason from the table
// below, a message that says what happened and what to do next, and the values in the message as
// metadata. So a program doesn't need to parse the message (AIP-193).
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"

namespace catamaran {

// Whether a failed request might have had an effect, which decides whether it can be retried.
enum class Outcome : uint8_t {
  kRejected,  // Nothing was changed. Retry the same request after its cause is fixed.
  kUnknown,   // It might have taken effect. Retry only with a producer id and sequence, or read
              // first.
};

// X(enumerator, NAME on the wire, canonical status code, retriable by a client as it is, outcome)
// Part of the public API (google.rpc.ErrorInfo.reason, domain "catamaran"): names are never
// changed.
#define CATAMARAN_ERROR_REASONS(X)                                                                \
  X(kInternal, "INTERNAL", kInternal, false, kUnknown)                                            \
  X(kInvalidArgument, "INVALID_ARGUMENT", kInvalidArgument, false, kRejected)                     \
  X(kInvalidTopicName, "INVALID_TOPIC_NAME", kInvalidArgument, false, kRejected)                  \
  X(kInvalidConfig, "INVALID_CONFIG", kInvalidArgument, false, kRejected)                         \
  X(kInvalidRecord, "INVALID_RECORD", kInvalidArgument, false, kRejected)                         \
  X(kInvalidTimestamp, "INVALID_TIMESTAMP", kInvalidArgument, false, kRejected)                   \
  X(kCorruptBatch, "CORRUPT_BATCH", kInvalidArgument, false, kRejected)                           \
  X(kUnsupportedCompression, "UNSUPPORTED_COMPRESSION", kInvalidArgument, false, kRejected)       \
  X(kRecordTooLarge, "RECORD_TOO_LARGE", kInvalidArgument, false, kRejected)                      \
  X(kRequestTooLarge, "REQUEST_TOO_LARGE", kInvalidArgument, false, kRejected)                    \
  X(kUnknownTopic, "UNKNOWN_TOPIC", kNotFound, false, kRejected)                                  \
  X(kUnknownPartition, "UNKNOWN_PARTITION", kNotFound, false, kRejected)                          \
  X(kUnknownBroker, "UNKNOWN_BROKER", kNotFound, false, kRejected)                                \
  X(kUnknownGroup, "UNKNOWN_GROUP", kNotFound, false, kRejected)                                  \
  X(kUnknownMember, "UNKNOWN_MEMBER", kNotFound, false, kRejected)                                \
  X(kTopicIdMismatch, "TOPIC_ID_MISMATCH", kFailedPrecondition, false, kRejected)                 \
  X(kTopicExists, "TOPIC_EXISTS", kAlreadyExists, false, kRejected)                               \
  X(kTopicInUse, "TOPIC_IN_USE", kFailedPrecondition, false, kRejected)                           \
  X(kGroupNotEmpty, "GROUP_NOT_EMPTY", kFailedPrecondition, false, kRejected)                     \
  X(kBrokerNotEmpty, "BROKER_NOT_EMPTY", kFailedPrecondition, false, kRejected)                   \
  X(kReassignmentInProgress, "REASSIGNMENT_IN_PROGRESS", kFailedPrecondition, false, kRejected)   \
  X(kVersionMismatch, "VERSION_MISMATCH", kAborted, false, kRejected)                             \
  X(kNotLeader, "NOT_LEADER", kFailedPrecondition, true, kRejected)                               \
  X(kLeaderUnknown, "LEADER_UNKNOWN", kUnavailable, true, kRejected)                              \
  X(kFencedEpoch, "FENCED_EPOCH", kAborted, true, kRejected)                                      \
  X(kFencedMemberEpoch, "FENCED_MEMBER_EPOCH", kAborted, false, kRejected)                        \
  X(kProducerFenced, "PRODUCER_FENCED", kAborted, false, kRejected)                               \
  X(kUnknownProducer, "UNKNOWN_PRODUCER", kFailedPrecondition, false, kRejected)                  \
  X(kOutOfOrderSequence, "OUT_OF_ORDER_SEQUENCE", kOutOfRange, false, kRejected)                  \
  X(kOffsetOutOfRange, "OFFSET_OUT_OF_RANGE", kOutOfRange, false, kRejected)                      \
  X(kNotEnoughReplicas, "NOT_ENOUGH_REPLICAS", kUnavailable, true, kRejected)                     \
  X(kReplicationUnavailable, "REPLICATION_UNAVAILABLE", kUnimplemented, false, kRejected)         \
  X(kOverloaded, "OVERLOADED", kResourceExhausted, true, kRejected)                               \
  X(kQuotaExceeded, "QUOTA_EXCEEDED", kResourceExhausted, true, kRejected)                        \
  X(kLimitExceeded, "LIMIT_EXCEEDED", kResourceExhausted, false, kRejected)                       \
  X(kStorageFull, "STORAGE_FULL", kResourceExhausted, true, kRejected)                            \
  X(kStorageFailed, "STORAGE_FAILED", kUnavailable, false, kUnknown)                              \
  X(kCorruptLog, "CORRUPT_LOG", kDataLoss, false, kRejected)                                      \
  X(kOutcomeUnknown, "OUTCOME_UNKNOWN", kDeadlineExceeded, false, kUnknown)                       \
  X(kDeadlineExceeded, "DEADLINE_EXCEEDED", kDeadlineExceeded, true, kRejected)                   \
  X(kShuttingDown, "SHUTTING_DOWN", kUnavailable, true, kRejected)                                \
  X(kWatchExpired, "WATCH_EXPIRED", kOutOfRange, false, kRejected)                                \
  X(kDirectoryInUse, "DIRECTORY_IN_USE", kFailedPrecondition, false, kRejected)                   \
  X(kDirectoryMismatch, "DIRECTORY_MISMATCH", kFailedPrecondition, false, kRejected)              \
  X(kAddressInUse, "ADDRESS_IN_USE", kFailedPrecondition, false, kRejected)                       \
  X(kUnsupportedVersion, "UNSUPPORTED_VERSION", kFailedPrecondition, false, kRejected)            \
  X(kNotSupported, "NOT_SUPPORTED", kUnimplemented, false, kRejected)                             \
  X(kCancelled, "CANCELLED", kCancelled, false, kUnknown)                                         \
  X(kUnauthenticated, "UNAUTHENTICATED", kUnauthenticated, false, kRejected)                      \
  X(kLoginExpired, "LOGIN_EXPIRED", kUnauthenticated, true, kRejected)                            \
  X(kPermissionDenied, "PERMISSION_DENIED", kPermissionDenied, false, kRejected)                  \
  X(kTlsFailed, "TLS_FAILED", kUnavailable, false, kRejected)                                     \
  X(kUnknownUser, "UNKNOWN_USER", kNotFound, false, kRejected)                                    \
  X(kUserExists, "USER_EXISTS", kAlreadyExists, false, kRejected)                                 \
  X(kUnknownTransaction, "UNKNOWN_TRANSACTION", kNotFound, false, kRejected)                      \
  X(kTransactionPending, "TRANSACTION_PENDING", kUnavailable, true, kRejected)                    \
  X(kInvalidTransactionState, "INVALID_TRANSACTION_STATE", kFailedPrecondition, false, kRejected) \
  X(kUnknownSchema, "UNKNOWN_SCHEMA", kNotFound, false, kRejected)                                \
  X(kInvalidSchema, "INVALID_SCHEMA", kInvalidArgument, false, kRejected)                         \
  X(kIncompatibleSchema, "INCOMPATIBLE_SCHEMA", kFailedPrecondition, false, kRejected)            \
  X(kSchemaConflict, "SCHEMA_CONFLICT", kFailedPrecondition, false, kRejected)                    \
  X(kUnknownQueue, "UNKNOWN_QUEUE", kNotFound, false, kRejected)                                  \
  X(kQueueExists, "QUEUE_EXISTS", kAlreadyExists, false, kRejected)                               \
  X(kWrongGroupType, "WRONG_GROUP_TYPE", kFailedPrecondition, false, kRejected)                   \
  X(kLockLost, "LOCK_LOST", kFailedPrecondition, false, kRejected)                                \
  X(kNotATable, "NOT_A_TABLE", kFailedPrecondition, false, kRejected)                             \
  X(kKeyAmbiguous, "KEY_AMBIGUOUS", kFailedPrecondition, false, kRejected)

enum class Reason : uint8_t {
#define X(enumerator, name, code, retriable, outcome) enumerator,
  CATAMARAN_ERROR_REASONS(X)
#undef X
};

std::string_view ReasonName(Reason reason);
std::optional<Reason> ReasonFromName(std::string_view name);
absl::StatusCode ReasonCode(Reason reason);
bool IsRetriable(Reason reason);
Outcome OutcomeOf(Reason reason);

using ErrorMetadata = std::vector<std::pair<std::string, std::string>>;

struct ErrorDetail {
  Reason reason = Reason::kInternal;
  ErrorMetadata metadata;  // in the order given; keys are unique, lower_snake_case
};

// An error of the reason's canonical code. `message` is a sentence for a person: what happened, and
// what to do next. At most kErrorMessageBytesMax bytes of it are kept, so that the status always
// fits into gRPC's metadata limits.
inline constexpr size_t kErrorMessageBytesMax = 1024;
absl::Status MakeError(Reason reason, std::string_view message, ErrorMetadata metadata = {});

// nullopt for an OK status and for one that MakeError didn't make (its outcome is then unknown).
std::optional<ErrorDetail> GetErrorDetail(const absl::Status& status);

// A number that isn't negative, such as "log_end", from the metadata of `status`; -1: there is
// none.
int64_t NumberIn(const absl::Status& status, std::string_view key);

// The reason of `status`, or kInternal if it has none.
Reason ReasonOf(const absl::Status& status);
// Whether a change that failed with `status` might have taken effect. Pass only errors. A status
// without a Reason (made by gRPC when a connection broke) is unknown.
Outcome OutcomeOf(const absl::Status& status);

}  // namespace catamaran

// Returns from the enclosing function when `expr` is not OK.
#define CATAMARAN_RETURN_IF_ERROR(expr)                 \
  do {                                                  \
    if (absl::Status _status = (expr); !_status.ok()) { \
      return _status;                                   \
    }                                                   \
  } while (false)

#define CATAMARAN_CONCAT_INNER(a, b) a##b
#define CATAMARAN_CONCAT(a, b) CATAMARAN_CONCAT_INNER(a, b)
// CATAMARAN_ASSIGN_OR_RETURN(auto value, StatusOrExpression());
#define CATAMARAN_ASSIGN_OR_RETURN(lhs, expr) \
  CATAMARAN_ASSIGN_OR_RETURN_IMPL(CATAMARAN_CONCAT(_status_or_, __LINE__), lhs, expr)
#define CATAMARAN_ASSIGN_OR_RETURN_IMPL(result, lhs, expr) \
  auto result = (expr);                                    \
  if (!result.ok()) return std::move(result).status();     \
  lhs = std::move(result).value()

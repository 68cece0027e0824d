package catamaran

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// ErrClosed is the error of calls after Close.
var ErrClosed = errors.New("catamaran: the client is closed")

// Outcome tells what a failed request did.
type Outcome string

const (
	// Rejected means that nothing was changed or stored.
	Rejected Outcome = "rejected"
	// Unknown means that the change might have been made, or the record might have been stored.
	Unknown Outcome = "unknown"
)

// Reasons that programs often handle. docs/errors.md lists all reasons.
const (
	ReasonDeadlineExceeded  = "DEADLINE_EXCEEDED"
	ReasonFencedMemberEpoch = "FENCED_MEMBER_EPOCH"
	ReasonLoginExpired      = "LOGIN_EXPIRED"
	ReasonOffsetOutOfRange  = "OFFSET_OUT_OF_RANGE"
	ReasonOutcomeUnknown    = "OUTCOME_UNKNOWN"
	ReasonPermissionDenied  = "PERMISSION_DENIED"
	ReasonRecordTooLarge    = "RECORD_TOO_LARGE"
	ReasonTLSFailed         = "TLS_FAILED"
	ReasonTopicExists       = "TOPIC_EXISTS"
	ReasonUnauthenticated   = "UNAUTHENTICATED"
	ReasonUnknownTopic      = "UNKNOWN_TOPIC"

	ReasonInvalidTransactionState = "INVALID_TRANSACTION_STATE"
	ReasonTransactionPending      = "TRANSACTION_PENDING"
	ReasonUnknownTransaction      = "UNKNOWN_TRANSACTION"
	ReasonVersionMismatch         = "VERSION_MISMATCH"

	ReasonLockLost     = "LOCK_LOST"
	ReasonQueueExists  = "QUEUE_EXISTS"
	ReasonUnknownQueue = "UNKNOWN_QUEUE"

	ReasonKeyAmbiguous = "KEY_AMBIGUOUS"
	ReasonNotATable    = "NOT_A_TABLE"

	ReasonIncompatibleSchema = "INCOMPATIBLE_SCHEMA"
	ReasonInvalidSchema      = "INVALID_SCHEMA"
	ReasonSchemaConflict     = "SCHEMA_CONFLICT"
	ReasonUnknownSchema      = "UNKNOWN_SCHEMA"
)

// Error is an error of a broker, or of the connection to it. Get it with errors.As.
type Error struct {
	Reason     string            // A stable code, such as "UNKNOWN_TOPIC".
	Message    string            // What happened and what to do next, for people.
	Outcome    Outcome           // Whether the request might have changed something.
	Retriable  bool              // Whether the same request can succeed later without a change.
	RetryDelay time.Duration     // How long to wait before a retry. 0 if the broker gave no time.
	Metadata   map[string]string // The values in the message, such as "topic" and "partition".
}

func (e *Error) Error() string { return fmt.Sprintf("catamaran: %s: %s", e.Reason, e.Message) }

// isFinal returns whether the request was rejected, and would be rejected again.
func (e *Error) isFinal() bool { return !e.Retriable && e.Outcome == Rejected }

// The "retriable" and "outcome" columns of docs/errors.md: repository_test.go compares them.
var (
	retriableReasons = map[string]bool{
		"NOT_LEADER": true, "LEADER_UNKNOWN": true, "FENCED_EPOCH": true, "NOT_ENOUGH_REPLICAS": true, "OVERLOADED": true,
		"QUOTA_EXCEEDED": true, "STORAGE_FULL": true, "DEADLINE_EXCEEDED": true, "SHUTTING_DOWN": true, "LOGIN_EXPIRED": true,
		"TRANSACTION_PENDING": true,
	}
	unknownReasons = map[string]bool{
		"INTERNAL": true, "STORAGE_FAILED": true, "OUTCOME_UNKNOWN": true, "CANCELLED": true,
	}
)

func newError(reason, message string, metadata map[string]string) *Error {
	outcome := Rejected
	if unknownReasons[reason] {
		outcome = Unknown
	}
	return &Error{
		Reason: reason, Message: message, Outcome: outcome, Retriable: retriableReasons[reason], Metadata: metadata,
	}
}

func invalid(field, message string) *Error {
	return newError("INVALID_ARGUMENT", message, map[string]string{"field": field})
}

func errorFromProto(e *v1.Error) *Error {
	result := newError(e.GetReason(), e.GetMessage(), e.GetMetadata())
	result.RetryDelay = time.Duration(e.GetRetryDelayMs()) * time.Millisecond
	return result
}

// errorFromCall converts the error of a call. An error without details comes from gRPC: then the broker might have
// processed the request.
func errorFromCall(err error) *Error {
	answer := status.Convert(err)
	var result *Error
	var delay time.Duration
	for _, detail := range answer.Details() {
		switch detail := detail.(type) {
		case *errdetails.ErrorInfo:
			result = newError(detail.GetReason(), answer.Message(), detail.GetMetadata())
		case *errdetails.RetryInfo:
			delay = detail.GetRetryDelay().AsDuration()
		}
	}
	if result == nil {
		result = errorWithoutDetails(answer.Code(), answer.Message())
	}
	result.RetryDelay = delay
	return result
}

// gRPC tells these causes apart only in its texts.
var (
	handshakeFailed = regexp.MustCompile(`handshake failed: tls:|remote error: tls:`)
	closedAtOnce    = regexp.MustCompile(`handshake failed|preface|write: (broken pipe|connection reset)`)
)

func errorWithoutDetails(code codes.Code, message string) *Error {
	switch {
	case code == codes.Unimplemented:
		return newError("NOT_SUPPORTED", strings.TrimSpace("The broker is too old for this call. Upgrade the cluster. "+message), nil)
	case code == codes.Unauthenticated:
		return newError(ReasonUnauthenticated, message, nil)
	case code == codes.PermissionDenied:
		return newError(ReasonPermissionDenied, message, nil)
	case handshakeFailed.MatchString(message):
		return newError(ReasonTLSFailed,
			"The TLS handshake failed. Check the CA, the server name and that the port uses TLS. Cause: "+message, nil)
	case closedAtOnce.MatchString(message):
		message += ". Check that both sides use TLS or neither does, and the client's certificate."
	}
	return newError(ReasonOutcomeUnknown, message, nil)
}

package catamaran

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

const (
	// A table remembers a request id for two minutes. A later attempt could be stored a second time.
	tableWriteTimeMax = 90 * time.Second
	askedWaitMax      = time.Minute // Brokers refuse a longer max_wait_ms.
)

// Call makes any call of the API that isn't a stream, with the messages of the package catamaranv1. The request's type
// says which one. "Administration" in client/README.md says when it's retried. If no such call has these two messages,
// the error has the reason INVALID_ARGUMENT.
func (a *Admin) Call(ctx context.Context, request, response proto.Message) error {
	input, output := request.ProtoReflect().Descriptor(), response.ProtoReflect().Descriptor()
	method := methodOf(input)
	if method == nil || method.Output().FullName() != output.FullName() {
		return invalid("request", fmt.Sprintf("No call without a stream takes %s and returns %s.", input.Name(), output.Name()))
	}
	options, _ := method.Options().(*descriptorpb.MethodOptions)
	kind := changeOnce
	switch dry := input.Fields().ByName("validate_only"); {
	case options.GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS,
		dry != nil && request.ProtoReflect().Get(dry).Bool():
		kind = repeatable
	case options.GetIdempotencyLevel() == descriptorpb.MethodOptions_IDEMPOTENT:
		kind = idempotent
	}
	if id := input.Fields().ByName("request_id"); id != nil {
		withID := request.ProtoReflect().New()
		withID.Set(id, protoreflect.ValueOfString(newRequestID()))
		proto.Merge(withID.Interface(), request) // The caller's own id wins.
		request, kind = withID.Interface(), repeatable
	}
	if method.Name() == "WriteKeys" {
		kind = tableWrite
	}
	path := fmt.Sprintf("/%s/%s", method.Parent().FullName(), method.Name())
	wait := askedWaitOf(request)
	return a.retry(ctx, kind, wait, func(ctx context.Context, connection *grpc.ClientConn, option grpc.CallOption) error {
		return connection.Invoke(ctx, path, wait.shorten(request), response, option)
	})
}

// askedWait is the time for which a request lets the broker wait for news. All attempts of a call share it.
type askedWait struct {
	field protoreflect.FieldDescriptor // nil: the request doesn't wait.
	end   time.Time
}

func askedWaitOf(request proto.Message) askedWait {
	field := request.ProtoReflect().Descriptor().Fields().ByName("max_wait_ms")
	if field == nil {
		return askedWait{}
	}
	asked := time.Duration(request.ProtoReflect().Get(field).Int()) * time.Millisecond
	if asked <= 0 || asked > askedWaitMax {
		return askedWait{}
	}
	return askedWait{field, time.Now().Add(asked)}
}

func (w askedWait) left() time.Duration { return max(time.Until(w.end), 0) }

// shorten returns the request for an attempt that begins now.
func (w askedWait) shorten(request proto.Message) proto.Message {
	if w.field == nil {
		return request
	}
	request = proto.Clone(request)
	request.ProtoReflect().Set(w.field, protoreflect.ValueOfInt32(toInt32((w.left() + time.Millisecond - 1).Milliseconds())))
	return request
}

// call is Call that returns the response, or nil with an error.
func call[Response any, Pointer interface {
	*Response
	proto.Message
}](ctx context.Context, a *Admin, request proto.Message) (*Response, error) {
	response := new(Response)
	if err := a.Call(ctx, request, Pointer(response)); err != nil {
		return nil, err
	}
	return response, nil
}

// methodOf returns the call without streams that takes this request, or nil. A request is in its service's file.
func methodOf(request protoreflect.MessageDescriptor) protoreflect.MethodDescriptor {
	file := request.ParentFile()
	if file.Package() != "catamaran.v1" || file.Services().Len() == 0 {
		return nil
	}
	methods := file.Services().Get(0).Methods()
	for i := range methods.Len() {
		method := methods.Get(i)
		if method.Input().FullName() == request.FullName() && !method.IsStreamingClient() && !method.IsStreamingServer() {
			return method
		}
	}
	return nil
}

// callKind says what follows an attempt with an unknown outcome.
type callKind int

const (
	changeOnce callKind = iota // Nothing: a second request could make a second change.
	idempotent                 // Another attempt, whose refusal says nothing about the first.
	repeatable                 // Another attempt, which decides. The call changes nothing, or has a request id.
	tableWrite                 // Another attempt, which decides only if it succeeds: the first can still arrive.
)

// limit returns the context of all attempts.
func (k callKind) limit(ctx context.Context, wait askedWait) (context.Context, context.CancelFunc) {
	deadline, isLimited := ctx.Deadline()
	if !isLimited {
		deadline = time.Now().Add(callTimeout + wait.left())
	}
	if latest := time.Now().Add(tableWriteTimeMax); k == tableWrite && deadline.After(latest) {
		deadline = latest
	}
	return context.WithDeadline(ctx, deadline)
}

// retry repeats an attempt until it has a result.
func (a *Admin) retry(ctx context.Context, kind callKind, wait askedWait, attempt unaryAttempt) error {
	ctx, cancel := kind.limit(ctx, wait)
	defer cancel()
	route := newRoute(a.connections)
	limitMax := route.attemptLimit(ctx)
	var uncertain *Error // The last error with an unknown outcome.
	inDoubt := false     // An attempt with such an error was sent, so it might have made the change.
	for {
		route.transferTime = wait.left()
		failure, sent := route.try(ctx, limitMax+route.transferTime, attempt)
		if failure == nil {
			return nil
		}
		if route.isClosed() {
			return ErrClosed
		}
		if failure.Outcome == Unknown {
			uncertain, inDoubt = failure, inDoubt || sent
		} else if inDoubt && kind == tableWrite && !failure.Retriable {
			route.reached()
			return newError(ReasonOutcomeUnknown, "An earlier attempt got no answer, and might be stored. Last error: "+failure.Message, nil)
		} else if inDoubt && (deniesAccess[failure.Reason] || kind == idempotent && !failure.Retriable) {
			// For example, the change was the caller's own password.
			failure.Outcome = Unknown
			failure.Message += " An earlier attempt got no answer, and might have succeeded."
		}
		if !failure.Retriable && failure.Reason != ReasonOutcomeUnknown {
			if failure.Reason != ReasonTLSFailed {
				route.reached()
			}
			return failure
		}
		if failure.Reason == "NOT_LEADER" { // Only the controller serves the quorum's calls, so the others must be learned.
			route.reached()
		}
		if inDoubt && kind == changeOnce {
			route.moveOn(failure) // For the next call.
			return failure
		}
		if !route.failed(ctx, failure) {
			if uncertain != nil && failure.Reason == ReasonLoginExpired {
				return newError(uncertain.Reason, uncertain.Message+" Last error: "+failure.Message, uncertain.Metadata)
			}
			return cmp.Or(uncertain, failure)
		}
	}
}

func newRequestID() string {
	var id [16]byte
	_, _ = rand.Read(id[:]) // Never fails.
	return hex.EncodeToString(id[:])
}

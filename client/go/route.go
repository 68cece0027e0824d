package catamaran

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

// The longest series of failed streams at a broker that doesn't ask the client to leave.
const stayTime = 10 * time.Second

// route chooses the broker for each attempt: the same one as long as it works, then the next one.
type route struct {
	connections *connections
	current     *grpc.ClientConn
	isPinned    bool // It goes only to the endpoint of `borrowing`, which might not be a broker of this cluster.
	failures    int  // Since the last success.
	unreached   int  // Brokers in a row that couldn't be reached.
	silences    int  // Attempts that ran out of time since the last progress.

	stayUntil time.Duration // See clock. Unless it's 0, moveOn keeps the broker.

	transferTime time.Duration // What an attempt gets beyond the usual time, since its request is large or waits.
	isConsumer   bool          // Its stream is the only one of its connections, so many bytes are a large response of that stream.
}

func newRoute(c *connections) *route { return &route{connections: c, current: c.first()} }

func newConsumerRoute(c *connections) *route {
	return &route{connections: c, current: c.first(), isConsumer: true}
}

// received returns a number that grows with the bytes of the stream's responses. It stays 0 if they can't be told from others.
func (r *route) received() int64 {
	if !r.isConsumer {
		return 0
	}
	return r.connections.received.Load()
}

// reached notes that the broker has responded.
func (r *route) reached() {
	r.unreached = 0
	if !r.isPinned {
		r.connections.contacted(r.current)
	}
}

// borrowing runs an attempt of a pinned route at this endpoint.
func (r *route) borrowing(to endpoint, attempt func() *Error) *Error {
	connection, err := r.connections.borrow(to)
	if err != nil {
		return invalid("address", err.Error())
	}
	defer r.connections.giveBack(to)
	r.current = connection
	return attempt()
}

// avoid makes the next attempt go to another broker than the one at this endpoint, which has given no answer.
func (r *route) avoid(silent endpoint) {
	r.connections.noteSilence(silent)
	r.current = r.connections.first()
}

// patience returns how long the broker can be silent: the usual limit, doubled for each time that it wasn't enough.
func (r *route) patience(usual time.Duration) time.Duration {
	return max(usual, min(min(usual, silenceMax)<<min(r.silences, 16), silenceMax))
}

// unaryAttempt makes one call on the connection, with the option.
type unaryAttempt func(context.Context, *grpc.ClientConn, grpc.CallOption) error

// attemptLimit returns the longest time for one attempt of a call that starts now. ctx must have a deadline.
func (r *route) attemptLimit(ctx context.Context) time.Duration {
	deadline, _ := ctx.Deadline()
	if len(r.connections.list()) > 1 {
		return time.Until(deadline)/2 + r.transferTime // A broker that hangs must leave time for another one.
	}
	return time.Until(deadline)
}

// try makes one attempt at the current broker. After a failure, `sent` says whether the request might have reached it.
func (r *route) try(ctx context.Context, limitMax time.Duration, attempt unaryAttempt) (failure *Error, sent bool) {
	ctx, cancel := context.WithTimeout(ctx, min(r.patience(r.connections.firstResponseTimeout+r.transferTime), limitMax))
	defer cancel()
	var sentTo peer.Peer
	err := attempt(ctx, r.current, grpc.Peer(&sentTo))
	if err == nil {
		r.reached()
		return nil, true
	}
	if ctx.Err() != nil {
		r.silences++ // The call might just need longer.
	}
	// The broker's gRPC library doesn't read a request that is far above the limit.
	if answer := status.Convert(err); answer.Code() == codes.ResourceExhausted && strings.Contains(answer.Message(), "larger than max") {
		return newError("REQUEST_TOO_LARGE", answer.Message(), nil), true
	}
	return r.explain(err), sentTo.Addr != nil
}

func (r *route) isClosed() bool { return r.current.GetState() == connectivity.Shutdown }

// explain converts the error of an attempt. A broker with a bad certificate is like one that is down, unless no other
// broker can be reached.
func (r *route) explain(err error) *Error {
	e := errorFromCall(err)
	if e.Reason != ReasonTLSFailed && e.Reason != ReasonOutcomeUnknown {
		r.unreached = 0
		return e
	}
	if r.unreached++; r.unreached < len(r.connections.list()) && e.Reason == ReasonTLSFailed {
		return newError(ReasonOutcomeUnknown, e.Message, nil)
	}
	return e
}

// decideToStay follows each stream of a session. A broker that reports the failure of a leader works, while the next address
// might be silent. So it's tried again, but not for ever: it might be the only one that can't reach that leader.
func (r *route) decideToStay(mayStay bool, now time.Duration) {
	r.stayUntil = cmp.Or(r.stayUntil, now+stayTime)
	if !mayStay || now >= r.stayUntil {
		r.stayUntil = 0
	}
}

// failed prepares the next attempt. Returns false if ctx is done.
func (r *route) failed(ctx context.Context, e *Error) bool {
	return ctx.Err() == nil && sleep(ctx, r.moveOn(e))
}

// moveOn chooses the next broker, and returns the pause before it. There is none until all brokers have failed, or a
// broker asks for less load.
func (r *route) moveOn(e *Error) time.Duration {
	all := r.connections.list()
	if r.isPinned || e.Reason == ReasonLoginExpired { // A login isn't the broker's fault.
		all = []*grpc.ClientConn{r.current}
	} else if r.stayUntil == 0 {
		r.connections.failed(r.current, e)
		r.current = all[(slices.Index(all, r.current)+1)%len(all)]
	}
	rounds := r.failures / len(all)
	r.failures++
	if r.failures%len(all) != 0 && e.Reason != "OVERLOADED" && e.Reason != "QUOTA_EXCEEDED" {
		return 0
	}
	return max(retryDelay(rounds), e.RetryDelay)
}

// retryDelay returns a random pause that grows with the number of earlier pauses.
func retryDelay(pauses int) time.Duration {
	delay := min(retryDelayMin<<min(pauses, 10), retryDelayMax)
	return delay/2 + rand.N(delay/2)
}

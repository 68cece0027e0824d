package catamaran

import (
	"cmp"
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc"
)

const (
	// A broker that misses so many signs of life in a row counts as hanging.
	silentIntervalsMax = 5
	// The limit for silence doubles up to this time, for a slow link.
	silenceMax = 30 * time.Second
	// Silence is counted in so many steps, not by the clock. A pause of this process is then only one step.
	silenceSteps = 10
	// So many bytes within one step show that a large response is arriving, which no sign of life can pass.
	arrivingBytesMin = 16 << 10
)

// signal wakes one goroutine. It stays raised until that goroutine looks.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// streamLogic decides what is sent on a stream: a session, a member or a ledger. Its methods never wait.
type streamLogic[Request, Response any] interface {
	// open returns the first request. A call of interrupt ends this stream with that error.
	open(interrupt func(error)) *Request
	// next returns a later request, or nil if there is none now. With halfClose, there will be no more.
	next() (request *Request, halfClose bool)
	// receive handles a response. An error ends the stream.
	receive(*Response) (liveness, *Error)
}

// liveness is what a response shows about its broker.
type liveness struct {
	interval  time.Duration // The next response is due within this time. 0: the broker hasn't said yet.
	intervals int           // So many can pass without a response. 0: silentIntervalsMax.
	progress  bool          // The response has records or the result of a request.
}

// errEnded is how a stream ends without an error of the broker.
var errEnded = newError(ReasonOutcomeUnknown, "The broker ended the stream.", nil)

var errSilent = newError(ReasonOutcomeUnknown, "The broker didn't answer in time.", nil)

// errBrokerTooOld ends a stream whose first response lacks what every supported broker sends.
var errBrokerTooOld = newError("NOT_SUPPORTED",
	"The broker is older than version 0.5.0. Upgrade it, or use the library of its version.", nil)

// exchange runs one stream to the route's broker, and returns why it ended. By then, it has stopped calling logic.
// `sendable` is raised when logic might have another request.
func exchange[Request, Response any](
	ctx context.Context, r *route, logic streamLogic[Request, Response], sendable signal,
	call func(context.Context, ...grpc.CallOption) (grpc.BidiStreamingClient[Request, Response], error),
) *Error {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	start := func(work func()) {
		running.Add(1)
		go func() {
			defer running.Done()
			work()
		}()
	}
	limit, limits := r.patience(r.connections.firstResponseTimeout), make(chan time.Duration)
	start(func() { watch(ctx, limit, limits, r.received, cancel) })

	stream, err := call(ctx, grpc.ForceCodecV2(streamCodec{}))
	if err == nil {
		first := logic.open(cancel)
		start(func() { write(ctx, stream, first, logic, sendable) })
		err = read(ctx, r, stream, logic, limits)
	}
	var own *Error
	if errors.As(err, &own) || errors.As(context.Cause(ctx), &own) {
		return own
	}
	return r.explain(err)
}

// write ignores errors: Recv returns their cause.
func write[Request, Response any](
	ctx context.Context, stream grpc.BidiStreamingClient[Request, Response], request *Request,
	logic streamLogic[Request, Response], sendable signal,
) {
	for halfClose := false; !halfClose; request, halfClose = logic.next() {
		if request != nil {
			if stream.Send(request) != nil {
				return
			}
			continue
		}
		select {
		case <-sendable:
		case <-ctx.Done():
			return
		}
	}
	_ = stream.CloseSend()
}

func read[Request, Response any](
	ctx context.Context, r *route, stream grpc.BidiStreamingClient[Request, Response],
	logic streamLogic[Request, Response], limits chan<- time.Duration,
) error {
	var openedAt time.Time
	hasProgress := false
	for {
		response, err := stream.Recv()
		if err == io.EOF {
			return errEnded
		}
		if err != nil {
			if !openedAt.IsZero() && context.Cause(ctx) == errSilent {
				r.silences++
			}
			return err
		}
		if openedAt.IsZero() {
			openedAt = time.Now()
			r.reached()
		}
		alive, failure := logic.receive(response)
		if alive.progress {
			r.silences, hasProgress = 0, true
		}
		if hasProgress && time.Since(openedAt) >= retryDelayMax {
			r.stayUntil = 0 // The series of failed streams is over.
		}
		// Streams that open and then fail at once must be slowed down like those that don't open.
		if alive.progress || time.Since(openedAt) >= retryDelayMax {
			r.failures = 0
		}
		if failure != nil {
			return failure
		}
		limit := time.Duration(cmp.Or(alive.intervals, silentIntervalsMax)) * alive.interval
		select {
		case limits <- r.patience(cmp.Or(limit, r.connections.firstResponseTimeout)):
		case <-ctx.Done():
		}
	}
}

// watch ends a stream whose broker is silent. After each response, `limits` has the time for the next one.
func watch(ctx context.Context, limit time.Duration, limits <-chan time.Duration, received func() int64, cancel func(error)) {
	for steps := 0; steps < silenceSteps; {
		before := received()
		select {
		case <-time.After(limit / silenceSteps):
			if steps++; received()-before >= arrivingBytesMin {
				steps = 0
			}
		case limit = <-limits:
			steps = 0
		case <-ctx.Done():
			return
		}
	}
	cancel(errSilent)
}

// sleep returns false if ctx is done first.
func sleep(ctx context.Context, delay time.Duration) bool {
	timer := time.NewTimer(delay)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

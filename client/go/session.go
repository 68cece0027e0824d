package catamaran

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"google.golang.org/grpc"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// The shortest time between two warnings that no broker takes the records.
const outageWarningInterval = time.Minute

// session sends batches under one producer id, on one stream after another. This file has its goroutine and its batches,
// session_stream.go the messages of a stream, and session_leader.go what only a leader's session does. Its router owns it,
// and the router's mutex guards it.
//
// Each message of a stream has one batch. The broker numbers the records of each partition, continuing from `resume`. By
// these sequence numbers, it recognizes a batch that is sent again. So a batch in doubt must be sent again, unchanged and
// before anything new for its partition, even if its records have already failed because of the delivery timeout. Batches
// for different partitions can be reordered.
type session struct {
	router   *router
	leader   *leader // Nil in the shared session.
	sendable signal

	resume          *v1.ProduceSessionResume // From the last answer. Nil: the next stream starts a new session.
	messageBytesMax int64                    // sendableBytesMax of the last answer to `open`.
	stream          sessionStream
	batches         []*batch // Those that are sent on the stream come first, in the order of their message ids.
	lastError       *Error
	unknownAt       time.Duration // When the topic was first reported as unknown. 0: it wasn't.
}

// destination is where a stream goes.
type destination struct {
	leaderAddress string // Empty: any broker.
	isLearned     bool   // A broker has named the address, so another cluster might have it by now.
}

// run sends the batches of the session until ctx is done.
func (s *session) run(ctx context.Context, c *connections) {
	anyBroker, toLeader := newRoute(c), &route{connections: c, isPinned: true}
	var warnedAt time.Time
	for {
		address, ok := s.awaitWork(ctx)
		if !ok {
			return
		}
		s.aim(destination{leaderAddress: address, isLearned: address != "" || !slices.Contains(c.given, anyBroker.current)})
		leaderEndpoint := c.namedBy(s.router.cluster(), address)
		var failure *Error
		route := anyBroker
		if address == "" {
			failure = s.exchange(ctx, route)
		} else {
			route = toLeader
			failure = route.borrowing(leaderEndpoint, func() *Error { return s.exchange(ctx, route) })
		}
		route.decideToStay(s.mayStay(), clock())
		atOnce := s.ended(failure, clock())
		if address != "" && failure.Reason == ReasonOutcomeUnknown && failure != errEnded {
			anyBroker.avoid(leaderEndpoint)
		}
		if atOnce || !route.failed(ctx, failure) {
			continue
		}
		isOutage := route.failures > len(c.list()) && failure.Reason != ReasonUnknownTopic
		if isOutage && s.hasWork() && time.Since(warnedAt) >= outageWarningInterval {
			warnedAt = time.Now()
			slog.Warn("catamaran: records can't be sent, and will be retried", "topic", s.router.topic, "cause", failure.Message)
		}
	}
}

// awaitWork waits until the session needs a stream, and returns its destination's leaderAddress. False: ctx is done.
func (s *session) awaitWork(ctx context.Context) (leaderAddress string, ok bool) {
	for ctx.Err() == nil {
		address, wait := s.plan(clock())
		if wait == 0 {
			return address, true
		}
		select {
		case <-s.sendable:
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
	return "", false
}

// plan returns where the next stream goes, or how long the session needs none unless `sendable` is raised.
func (s *session) plan(now time.Duration) (leaderAddress string, wait time.Duration) {
	s.router.mu.Lock()
	defer s.router.mu.Unlock()
	switch l := s.leader; {
	case l != nil && l.trusted && !s.isEmpty():
		return l.address, 0
	case !s.isEmpty(): // For a leader's session, this is a detour.
		return "", 0
	case l != nil && !l.trusted && l.needed && l.address != "":
		return l.address, max(l.retryAt-now, 0)
	}
	return "", forever
}

func (s *session) exchange(ctx context.Context, r *route) *Error {
	type stream = grpc.BidiStreamingClient[encoded, v1.ProduceSessionResponse]
	return exchange(ctx, r, s, s.sendable, func(ctx context.Context, options ...grpc.CallOption) (stream, error) {
		plain, err := v1.NewProducerServiceClient(r.current).ProduceSession(ctx, options...)
		return &grpc.GenericClientStream[encoded, v1.ProduceSessionResponse]{ClientStream: plain}, err
	})
}

// mayStay returns whether the broker has ended the stream with a notice that doesn't ask for another broker.
func (s *session) mayStay() bool {
	s.router.mu.Lock()
	defer s.router.mu.Unlock()
	return s.stream.end != nil && !s.stream.end.GetUseAnotherBroker()
}

func (s *session) hasWork() bool {
	s.router.mu.Lock()
	defer s.router.mu.Unlock()
	return !s.isEmpty()
}

func (s *session) isEmpty() bool { return len(s.batches)+len(s.unplaced()) == 0 }

// unplaced returns the records that wait for this session's answer to `open`.
func (s *session) unplaced() []*pending {
	if s.leader != nil {
		return nil
	}
	return s.router.unplaced
}

// each calls f for all records without a result, and says whether their batch is busy.
func (s *session) each(f func(p *pending, isBusy bool)) {
	visit := func(records []*pending, isBusy bool) {
		for _, p := range records {
			if !p.finished {
				f(p, isBusy)
			}
		}
	}
	for _, b := range s.batches {
		visit(b.records, b.isBusy())
	}
	visit(s.unplaced(), false)
}

// startOver gives up the producer id, between two streams. Records in doubt fail, and the others wait for a new one.
func (s *session) startOver(e *Error) {
	r := s.router
	s.batches = slices.DeleteFunc(s.batches, func(b *batch) bool {
		if b.inDoubt {
			r.newestSettled = max(r.newestSettled, b.newest())
			for _, p := range b.records {
				r.fail(p, true, e)
			}
		}
		return b.inDoubt
	})
	s.resume = nil
}

// failAll gives up the producer id and all records.
func (s *session) failAll(e *Error) {
	s.startOver(e)
	s.each(func(p *pending, _ bool) { s.router.finish(p, e) })
	s.dropFinished()
	s.lastError, s.unknownAt = nil, 0
}

// dropFinished removes records that have failed and were surely not stored.
func (s *session) dropFinished() {
	if s.leader == nil {
		s.router.unplaced = slices.DeleteFunc(s.router.unplaced, isFinished)
	}
	s.batches = slices.DeleteFunc(s.batches, func(b *batch) bool {
		if !b.isBusy() {
			b.setRecords(slices.DeleteFunc(b.records, isFinished))
		}
		if len(b.records) == 0 {
			s.router.seal(b)
		}
		return len(b.records) == 0
	})
}

func (s *session) timeoutError() *Error {
	if e := s.lastError; e != nil && e.Retriable {
		return e
	}
	message := "No broker stored the record within the delivery timeout."
	if s.lastError != nil {
		message += " Last error: " + s.lastError.Message
	}
	return newError(ReasonDeadlineExceeded, message, nil)
}

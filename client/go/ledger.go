package catamaran

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

const (
	// In one message. With their reasons, they stay below 1 MiB.
	settlementsMax = 2_000
	// Between two warnings of partitions that deliver nothing.
	delayWarningInterval = time.Minute
	// Fewer than on other streams, since they are longer.
	queueSilentIntervalsMax = 3
)

// ledger is the logic of a QueueConsumer: its deliveries and settlements, across its streams. No method waits.
//
//   - The caller gets no delivery of a stream that has ended. Those are returned, so that they keep their attempts.
//   - A settlement is sent until it has an answer that a retry can't change, or the ledger has ended.
//   - A stream's credit leaves out the unsettled deliveries of earlier streams, so MaxUnsettled holds across streams.
//   - A stream names those of them whose locks aren't known to be lost, so that its broker renews the locks.
type ledger struct {
	options  *QueueConsumerOptions
	sendable signal
	changed  signal // There might be something for Next.

	mu       sync.Mutex
	failure  error // What Next and new settlements return from now on.
	draining bool  // The caller takes no more deliveries.
	closing  bool
	warnedAt time.Time

	credit   int           // That this stream has.
	interval time.Duration // Of this stream's signs of life. 0 before the first one.

	ready     []*QueueDelivery
	taken     map[*QueueDelivery]bool // And not settled.
	inherited map[*QueueDelivery]bool // Those of them that came on earlier streams.

	unsent []*settlement
	sent   map[int64][]*settlement // By the id of their message.
	paused []*settlement           // Until retry.
	lastID int64
}

type settlement struct {
	delivery *QueueDelivery
	message  *v1.Settlement
	waiters  int           // Without any, a failure is logged.
	done     chan struct{} // Closed when err is set.
	err      error
}

func (s *settlement) rank() int {
	if s == s.delivery.last {
		return 1
	}
	return 0
}

func newLedger(options *QueueConsumerOptions) *ledger {
	return &ledger{
		options: options, sendable: newSignal(), changed: newSignal(),
		taken: map[*QueueDelivery]bool{}, inherited: map[*QueueDelivery]bool{}, sent: map[int64][]*settlement{},
	}
}

// ---- the stream ----

func (l *ledger) open(func(error)) *v1.ReceiveRequest {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.credit = l.wantedCredit()
	var held []*v1.ReceiveRequest_Held
	for d := range l.inherited {
		if d.lock.Err() == nil {
			held = append(held, &v1.ReceiveRequest_Held{Receipt: d.receipt, HeldMs: time.Since(d.deliveredAt).Milliseconds()})
		}
	}
	return &v1.ReceiveRequest{Kind: &v1.ReceiveRequest_Open_{Open: &v1.ReceiveRequest_Open{
		Queue: l.options.Queue, Topics: l.options.Topics, Credit: &v1.ReceiveRequest_Credit{Records: toInt32(l.credit)},
		ProcessingTimeoutMs: milliseconds(l.options.ProcessingTimeout), Resumes: true, Held: held,
	}}}
}

func (l *ledger) wantedCredit() int {
	if l.draining {
		return 0
	}
	return l.options.MaxUnsettled - len(l.inherited)
}

// next is called when the last request was sent, so the settlements that wait share a message.
func (l *ledger) next() (*v1.ReceiveRequest, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	// The credit is first, since a released record must not come back to a consumer that closes.
	if credit := l.wantedCredit(); credit != l.credit {
		l.credit = credit
		return &v1.ReceiveRequest{Kind: &v1.ReceiveRequest_Credit_{Credit: &v1.ReceiveRequest_Credit{Records: toInt32(credit)}}}, false
	}
	if len(l.unsent) == 0 {
		return nil, l.isFinished()
	}
	count := min(len(l.unsent), settlementsMax)
	l.lastID++
	l.sent[l.lastID], l.unsent = l.unsent[:count], l.unsent[count:]
	// A repeated extension is invalid behind the last settlement of its delivery.
	slices.SortStableFunc(l.sent[l.lastID], func(a, b *settlement) int { return cmp.Compare(a.rank(), b.rank()) })
	return &v1.ReceiveRequest{Kind: &v1.ReceiveRequest_Settle_{Settle: &v1.ReceiveRequest_Settle{
		SettleId: l.lastID, Settlements: convert(l.sent[l.lastID], func(s *settlement) *v1.Settlement { return s.message }),
	}}}, false
}

// isFinished returns whether the ledger is closing and needs no more answers.
func (l *ledger) isFinished() bool {
	return l.closing && len(l.unsent)+len(l.sent)+len(l.paused) == 0
}

func (l *ledger) receive(response *v1.ReceiveResponse) (liveness, *Error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch kind := response.GetKind().(type) {
	case *v1.ReceiveResponse_Alive_:
		l.interval = time.Duration(max(kind.Alive.GetIntervalMs(), 1)) * time.Millisecond
		if delay := kind.Alive.GetDelay(); delay != nil && time.Since(l.warnedAt) >= delayWarningInterval {
			l.warnedAt = time.Now()
			slog.Warn("catamaran: some partitions of the queue deliver nothing at present",
				"queue", l.options.Queue, "reason", delay.GetReason(), "cause", delay.GetMessage())
		}
	case *v1.ReceiveResponse_Deleted:
		slog.Warn("catamaran: records were deleted before the queue had finished them", "queue", l.options.Queue,
			"topic", kind.Deleted.GetTopic(), "partition", kind.Deleted.GetPartition(),
			"before_offset", kind.Deleted.GetBeforeOffset(), "records_max", kind.Deleted.GetRecords())
	case *v1.ReceiveResponse_Deliveries_:
		l.delivered(kind.Deliveries.GetDeliveries())
	case *v1.ReceiveResponse_Settled_:
		l.settled(kind.Settled)
	case *v1.ReceiveResponse_Lost_:
		l.lost(kind.Lost.GetReceipts())
	}
	progress := response.GetDeliveries() != nil || response.GetSettled() != nil
	return liveness{interval: l.interval, intervals: queueSilentIntervalsMax, progress: progress}, nil
}

func (l *ledger) delivered(deliveries []*v1.Delivery) {
	if l.isFinished() {
		return // The half-close returns them.
	}
	for _, d := range deliveries {
		l.ready = append(l.ready, &QueueDelivery{
			StoredRecord:  *storedRecord(d.GetTopic(), d.GetPartition(), d.GetRecord()),
			DeliveryCount: int(d.GetDeliveryCount()), ledger: l, receipt: d.GetReceipt(), deliveredAt: time.Now(),
		})
	}
	if l.draining {
		l.returnReady()
	}
	l.changed.raise()
}

func (l *ledger) settled(answer *v1.ReceiveResponse_Settled) {
	failures := map[int]*Error{}
	for _, failure := range answer.GetFailures() {
		failures[int(failure.GetIndex())] = errorFromProto(failure.GetError())
	}
	wasPausing := len(l.paused) > 0
	for i, s := range l.sent[answer.GetSettleId()] {
		switch e := failures[i]; {
		case e == nil:
			close(s.done)
		case e.Retriable || e.Reason == ReasonOutcomeUnknown:
			l.paused = append(l.paused, s)
		default:
			l.fail(s, e)
		}
	}
	delete(l.sent, answer.GetSettleId())
	if !wasPausing && len(l.paused) > 0 {
		time.AfterFunc(retryDelay(2), l.retry)
	}
	if l.isFinished() {
		l.sendable.raise()
	}
}

func (l *ledger) lost(receipts []string) {
	isLost := map[string]bool{}
	for _, receipt := range receipts {
		isLost[receipt] = true
	}
	for d := range l.taken {
		if isLost[d.receipt] {
			d.loseLock()
		}
	}
	// The caller doesn't get a record whose lock is lost. Its settlement frees the credit.
	l.ready = slices.DeleteFunc(l.ready, func(d *QueueDelivery) bool {
		if isLost[d.receipt] {
			l.add(d, &v1.Settlement{Outcome: v1.Settlement_OUTCOME_RETURN})
		}
		return isLost[d.receipt]
	})
}

func (l *ledger) retry() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unsent, l.paused = append(l.unsent, l.paused...), nil
	l.sendable.raise()
}

func (l *ledger) fail(s *settlement, e *Error) {
	s.err = e
	close(s.done)
	if e.Reason == ReasonLockLost && l.taken[s.delivery] {
		s.delivery.loseLock()
	}
	if d := s.delivery; s.waiters == 0 && s.message.GetOutcome() != v1.Settlement_OUTCOME_RETURN {
		slog.Warn("catamaran: a settlement has failed, so its record might be delivered again", "queue", l.options.Queue,
			"topic", d.Topic, "partition", d.Partition, "offset", d.Offset, "reason", e.Reason, "cause", e.Message)
	}
}

// ended prepares the next stream. `joined` says whether the broker has served the one that has ended.
func (l *ledger) ended(e *Error) streamEnd {
	l.mu.Lock()
	defer l.mu.Unlock()
	end := streamEnd{joined: l.interval > 0, leaving: l.closing}
	for _, sent := range l.sent {
		l.unsent = slices.Concat(sent, l.unsent)
	}
	clear(l.sent)
	for d := range l.taken {
		l.inherited[d] = true
	}
	l.interval = 0
	l.returnReady()
	if e.isFinal() && l.failure == nil {
		l.failure = e
		l.changed.raise()
	}
	end.over = e.isFinal() || l.isFinished()
	return end
}

// giveUp fails all settlements after the last stream. It returns their error, unless all only returned records.
func (l *ledger) giveUp(cause string) (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := newError(ReasonOutcomeUnknown, "No broker confirmed the settlement. Cause: "+cause, nil)
	for _, s := range slices.Concat(l.unsent, l.paused) {
		l.fail(s, e)
		if s.message.GetOutcome() != v1.Settlement_OUTCOME_RETURN {
			err = e
		}
	}
	l.unsent, l.paused = nil, nil
	for d := range l.taken {
		d.loseLock()
	}
	return err
}

func (l *ledger) returnReady() {
	for _, d := range l.ready {
		l.add(d, &v1.Settlement{Outcome: v1.Settlement_OUTCOME_RETURN})
	}
	l.ready = nil
}

func (l *ledger) add(d *QueueDelivery, message *v1.Settlement) *settlement {
	message.Receipt = d.receipt
	s := &settlement{delivery: d, message: message, done: make(chan struct{})}
	l.unsent = append(l.unsent, s)
	if message.GetOutcome() != v1.Settlement_OUTCOME_EXTEND {
		d.last = s
		delete(l.taken, d)
		delete(l.inherited, d)
	}
	l.sendable.raise()
	return s
}

// ---- the caller ----

// take returns nothing if no delivery has arrived. The delivery's context has the values of ctx.
func (l *ledger) take(ctx context.Context) (d *QueueDelivery, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failure == nil && len(l.ready) > 0 {
		d, l.ready[0], l.ready = l.ready[0], nil, l.ready[1:]
		d.lock, d.endLock = context.WithCancelCause(context.WithoutCancel(ctx))
		l.taken[d] = true
	}
	if l.failure != nil || len(l.ready) > 0 {
		l.changed.raise() // For the next goroutine that waits.
	}
	return d, l.failure
}

// settle starts a settlement, or finds the earlier one with the same outcome. The caller waits for it until `abandon`.
func (l *ledger) settle(d *QueueDelivery, message *v1.Settlement) (*settlement, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := d.last
	switch {
	case s != nil && s.message.GetOutcome() == message.GetOutcome():
	case l.failure != nil:
		return nil, l.failure
	case s != nil:
		return nil, invalid("outcome", "The delivery is already settled with another outcome.")
	default:
		s = l.add(d, message)
	}
	s.waiters++
	return s, nil
}

func (l *ledger) abandon(s *settlement) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s.waiters--
}

// conclude starts a settlement that no caller waits for, unless the delivery has one.
func (l *ledger) conclude(d *QueueDelivery, message *v1.Settlement) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d.last == nil && l.failure == nil {
		l.add(d, message)
	}
}

// drain asks for no more deliveries, and returns those that weren't taken.
func (l *ledger) drain() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.draining = true
	l.returnReady()
	l.sendable.raise()
}

// close returns whether a stream is needed for the end.
func (l *ledger) close() bool {
	l.drain()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failure != nil {
		return false
	}
	l.closing, l.failure = true, ErrClosed
	for d := range l.taken {
		d.loseLock()
		l.add(d, &v1.Settlement{
			Outcome: v1.Settlement_OUTCOME_RELEASE, Reason: "The consumer was closed before it had settled the record.",
		})
	}
	l.sendable.raise()
	l.changed.raise()
	return true
}

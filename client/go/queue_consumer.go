package catamaran

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

const (
	unsettledMax     = 10_000
	queueDurationMax = 12 * time.Hour
	reasonBytesMax   = 256
)

// QueueConsumerOptions are the settings of a QueueConsumer. Brokers and Queue are required.
type QueueConsumerOptions struct {
	Brokers []string // Addresses of one or more brokers, such as "127.0.0.1:7400".
	Queue   string   // It must exist. See Admin.CreateQueue.
	Topics  []string // Empty: those of the queue.

	MaxUnsettled      int           // The most records that are locked for this consumer, taken or not. 0: 1.
	ProcessingTimeout time.Duration // For how long the broker renews the lock of a record that it has sent. 0: 5 minutes.

	ClientID string    // The name of this client for the brokers' quotas. Empty: "catamaran-go".
	Security *Security // TLS and the login. Nil: neither.
}

// QueueConsumer takes the records of a queue, which it shares with the queue's other consumers. Each delivery must be
// settled: while MaxUnsettled of them aren't, no other one comes. All methods are safe for concurrent use.
type QueueConsumer struct {
	connections *connections
	ledger      *ledger
	cancel      context.CancelFunc
	done        chan struct{} // Closed when the goroutines have ended.
	unconfirmed error         // Of the settlements that had no answer by then.
}

// NewQueueConsumer returns a consumer and starts to connect it.
func NewQueueConsumer(options QueueConsumerOptions) (*QueueConsumer, error) {
	if options.Queue == "" {
		return nil, invalid("queue", "Queue is empty. Set the name of the queue.")
	}
	if err := checkCount("MaxUnsettled", "credit", options.MaxUnsettled); err != nil {
		return nil, err
	}
	if err := checkDuration("ProcessingTimeout", "processing_timeout_ms", options.ProcessingTimeout); err != nil {
		return nil, err
	}
	options.Topics, options.MaxUnsettled = slices.Clone(options.Topics), max(options.MaxUnsettled, 1)
	connections, err := connect(options.Brokers, options.ClientID, options.Security)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	c := &QueueConsumer{connections: connections, ledger: newLedger(&options), cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(c.done)
		c.unconfirmed = c.ledger.giveUp(c.run(ctx).Message)
	}()
	return c, nil
}

// Next returns the next delivery. If ctx is done, it returns the error of ctx, even if deliveries are waiting, and can be
// called again. After an *Error, such as UNKNOWN_QUEUE, the consumer can't continue.
func (c *QueueConsumer) Next(ctx context.Context) (*QueueDelivery, error) {
	for ctx.Err() == nil {
		if delivery, err := c.ledger.take(ctx); delivery != nil || err != nil {
			return delivery, err
		}
		select {
		case <-c.ledger.changed:
		case <-ctx.Done():
		}
	}
	c.ledger.changed.raise() // In case this call has used up the signal for another one.
	return nil, ctx.Err()
}

// Close releases the deliveries that were taken and not settled. It returns the others, which keep their attempts. Then it
// waits for at most 15 seconds, or until ctx is done, and returns an error if a settlement has no answer.
func (c *QueueConsumer) Close(ctx context.Context) error {
	defer c.connections.close()
	if c.ledger.close() {
		select {
		case <-c.done:
		case <-time.After(closeTimeout):
		case <-ctx.Done():
		}
	}
	c.cancel()
	<-c.done
	return c.unconfirmed
}

// run keeps a stream to one of the brokers, and returns how the last one has ended.
func (c *QueueConsumer) run(ctx context.Context) *Error {
	route, l := newConsumerRoute(c.connections), c.ledger
	openFailures, closeFailures := 0, 0
	for {
		failure := exchange(ctx, route, l, l.sendable, v1.NewQueueServiceClient(route.current).Receive)
		end, brokers := l.ended(failure), len(c.connections.list())
		if end.leaving {
			closeFailures++
		} else if end.joined {
			openFailures = 0
		} else if openFailures++; !end.over && openFailures >= brokers && (openFailures-brokers)%joinFailuresPerWarning == 0 {
			slog.Warn("catamaran: no broker serves the queue consumer, which will retry", "queue", l.options.Queue, "cause", failure.Message)
		}
		if end.over || closeFailures > brokers || !route.failed(ctx, failure) {
			return failure
		}
	}
}

// QueueDelivery is a record that is locked for a consumer. Its methods are safe for concurrent use.
//
// Each method waits until its settlement is stored. The reason LOCK_LOST means that the lock had ended: the record is
// delivered again, and the consumer continues. If ctx has no deadline, the wait ends after 30 seconds with
// OUTCOME_UNKNOWN. The settlement is still sent after the wait has ended, and the same call waits for it again.
type QueueDelivery struct {
	StoredRecord
	DeliveryCount int // 1 at its first delivery.

	ledger      *ledger
	receipt     string
	deliveredAt time.Time
	lock        context.Context // From when it's taken.
	endLock     context.CancelCauseFunc
	last        *settlement // The one that ends it. Guarded by the ledger.
}

// Context is canceled when the lock or the consumer ends before the delivery is settled. Its cause is then an *Error with
// the reason LOCK_LOST. Another worker can get the record, so work on it should stop. Settle the delivery anyway: it counts
// towards MaxUnsettled until then. The context has the values of the one that Next or Work got, but doesn't end with it.
func (d *QueueDelivery) Context() context.Context { return d.lock }

func (d *QueueDelivery) loseLock() {
	d.endLock(newError(ReasonLockLost, "The record's lock is lost, so another worker can get the record.", nil))
}

// Accept finishes the record.
func (d *QueueDelivery) Accept(ctx context.Context) error {
	return d.settle(ctx, newSettlement(v1.Settlement_OUTCOME_ACCEPT, ""))
}

// Release fails this attempt. The record comes again after the queue's backoff. After its last attempt, it is dead, and
// its dead letter has the reason.
func (d *QueueDelivery) Release(ctx context.Context, reason string) error {
	return d.settle(ctx, newSettlement(v1.Settlement_OUTCOME_RELEASE, reason))
}

// ReleaseAfter is like Release, with a delay instead of the queue's backoff.
func (d *QueueDelivery) ReleaseAfter(ctx context.Context, delay time.Duration, reason string) error {
	return d.settleWith(ctx, newSettlement(v1.Settlement_OUTCOME_RELEASE, reason), delay)
}

// Reject makes the record dead at once. Its dead letter has the first 256 bytes of the reason.
func (d *QueueDelivery) Reject(ctx context.Context, reason string) error {
	return d.settle(ctx, newSettlement(v1.Settlement_OUTCOME_REJECT, reason))
}

// Extend keeps the lock for at least this long from now on. 0: the queue's lock duration.
func (d *QueueDelivery) Extend(ctx context.Context, duration time.Duration) error {
	message := newSettlement(v1.Settlement_OUTCOME_EXTEND, "")
	if duration == 0 {
		return d.settle(ctx, message)
	}
	return d.settleWith(ctx, message, duration)
}

func (d *QueueDelivery) settleWith(ctx context.Context, message *v1.Settlement, duration time.Duration) error {
	if err := checkDuration("duration", "duration_ms", duration); err != nil {
		return err
	}
	durationMs := milliseconds(duration)
	message.DurationMs = &durationMs
	return d.settle(ctx, message)
}

func (d *QueueDelivery) settle(ctx context.Context, message *v1.Settlement) error {
	s, err := d.ledger.settle(d, message)
	if err != nil {
		return err
	}
	defer d.ledger.abandon(s)
	limited, cancel := withDefaultTimeout(ctx)
	defer cancel()
	select {
	case <-s.done:
	case <-limited.Done():
	}
	select {
	case <-s.done: // This comes first, since an answer with LOCK_LOST also cancels the delivery's context.
		return s.err
	default:
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return newError(ReasonOutcomeUnknown, "No broker confirmed the settlement within 30 s. It's still being sent.", nil)
}

// newSettlement repairs the reason, since a message with invalid UTF-8 can't be sent.
func newSettlement(outcome v1.Settlement_Outcome, reason string) *v1.Settlement {
	reason = strings.ToValidUTF8(reason, "?")
	return &v1.Settlement{Outcome: outcome, Reason: strings.ToValidUTF8(reason[:min(len(reason), reasonBytesMax)], "")}
}

func checkCount(name, field string, count int) error {
	if count < 0 || count > unsettledMax {
		return invalid(field, fmt.Sprintf("%d isn't a valid %s. Use 0 to %d.", count, name, unsettledMax))
	}
	return nil
}

func checkDuration(name, field string, duration time.Duration) error {
	if duration < 0 || duration > queueDurationMax {
		return invalid(field, fmt.Sprintf("%v isn't a valid %s. Use 0 to 12 hours.", duration, name))
	}
	return nil
}

// milliseconds rounds up, since 0 can mean a default.
func milliseconds(duration time.Duration) int64 {
	return (duration + time.Millisecond - 1).Milliseconds()
}

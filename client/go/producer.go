package catamaran

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	deliveryTimeoutDefault = 2 * time.Minute
	bufferBytesDefault     = 32 << 20
	batchBytesLimit        = 4 << 20
	// Approximate memory that a record or header needs besides its bytes.
	recordOverheadBytes = 64
)

// ProducerOptions are the settings of a Producer. Only Brokers is required.
type ProducerOptions struct {
	Brokers         []string      // Addresses of one or more brokers, such as "127.0.0.1:7400".
	DeliveryTimeout time.Duration // The longest time from Send to the record's result. 0: 2 minutes.
	BufferBytes     int64         // The limit for records without a result. Send waits when it is reached. 0: 32 MiB.

	// A batch has at most this many bytes, or a single record. At most 4 MiB. 0: as many as the topic's max.message.bytes
	// allows.
	BatchBytes int64

	// Send a topic's records through one broker, which forwards them. Default: straight to each leader that can be reached.
	ThroughOneBroker bool

	ClientID string    // The name of this client for the brokers' quotas. Empty: "catamaran-go".
	Security *Security // TLS and the login. Nil: neither.
}

// Producer stores records. It sends them in batches, retries them when a broker fails, and stores none of them twice. The
// records for one partition are stored in the order in which they were sent. All methods are safe for concurrent use.
type Producer struct {
	options     ProducerOptions
	connections *connections
	buffer      buffer
	failures    failures
	ctx         context.Context
	cancel      context.CancelFunc
	running     sync.WaitGroup // The goroutines of the sessions.

	mu      sync.Mutex
	closed  bool
	routers map[string]*router // By topic.
}

// Delivery is the result of a record, once there is one.
type Delivery struct {
	done      atomic.Pointer[chan struct{}] // Nil until there is a result or a caller waits: most records need no channel.
	partition int32
	offset    int64
	err       *Error
	untaken   atomic.Pointer[failureRun] // Counts the failure until Wait returns it.
}

// Done returns a channel that is closed when the result is known.
func (d *Delivery) Done() <-chan struct{} {
	if d.done.Load() == nil {
		done := make(chan struct{})
		d.done.CompareAndSwap(nil, &done)
	}
	return *d.done.Load()
}

var alreadyDone = func() chan struct{} {
	done := make(chan struct{})
	close(done)
	return done
}()

// complete publishes the result. It must be called only once.
func (d *Delivery) complete() {
	if !d.done.CompareAndSwap(nil, &alreadyDone) {
		close(*d.done.Load())
	}
}

// Wait waits for the result and returns the partition and offset of the stored record. The offset is -1 if the broker no
// longer knows it, which can happen after a retry. If the record wasn't stored, or if that isn't known, the error is an *Error,
// which Flush and Close then don't report any more.
func (d *Delivery) Wait(ctx context.Context) (partition int32, offset int64, err error) {
	select {
	case <-d.Done():
	default:
		select {
		case <-d.Done():
		case <-ctx.Done():
			return 0, 0, ctx.Err()
		}
	}
	if d.err == nil {
		return d.partition, d.offset, nil
	}
	if run := d.untaken.Swap(nil); run != nil {
		run.take()
	}
	return d.partition, d.offset, d.err
}

// NewProducer returns a producer. It connects when the first record is sent.
func NewProducer(options ProducerOptions) (*Producer, error) {
	if options.DeliveryTimeout <= 0 {
		options.DeliveryTimeout = deliveryTimeoutDefault
	}
	if options.BufferBytes <= 0 {
		options.BufferBytes = bufferBytesDefault
	}
	if options.BatchBytes < 0 || options.BatchBytes > batchBytesLimit {
		return nil, invalid("batch_bytes", "BatchBytes isn't valid. Use at most 4 MiB, or 0 for the topic's limit.")
	}
	connections, err := connect(options.Brokers, options.ClientID, options.Security)
	if err != nil {
		return nil, err
	}
	p := &Producer{options: options, connections: connections, routers: map[string]*router{}}
	p.buffer = buffer{limit: options.BufferBytes, timeout: options.DeliveryTimeout, freed: make(chan struct{})}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p, nil
}

// Send accepts a record and returns without waiting for its result. It waits only while the buffer is full, for at most
// the delivery timeout. The record's bytes must not be changed before the result is known. After an error, the record
// wasn't accepted and isn't stored.
func (p *Producer) Send(ctx context.Context, record Record) (*Delivery, error) {
	if err := record.check(); err != nil {
		return nil, err
	}
	size := record.size()
	if err := p.buffer.take(ctx, p.ctx, size); err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		p.buffer.give(size)
		return nil, ErrClosed
	}
	r := p.routers[record.Topic]
	if r == nil {
		r = newRouter(p, record.Topic, p.start)
		p.routers[record.Topic] = r
	}
	return r.add(&record, clock()+min(p.options.DeliveryTimeout, forever/2)), nil
}

// start runs a session. Its caller is Send before Close, or another session, so Close waits for this one too.
func (p *Producer) start(s *session) {
	p.running.Add(1)
	go func() {
		defer p.running.Done()
		s.run(p.ctx, p.connections)
	}()
}

// Flush waits until all records that were sent before have a result. If records have failed whose errors neither Wait nor
// an earlier Flush has returned, it returns the first of these errors, with their number as the metadata "failed_records".
// The producer stays usable. If ctx is done first, Flush returns its error, and leaves the failures to the next call.
func (p *Producer) Flush(ctx context.Context) error {
	if err := p.awaitResults(ctx); err != nil {
		return err
	}
	return p.failures.report()
}

func (p *Producer) awaitResults(ctx context.Context) error {
	for _, delivery := range p.outstanding() {
		select {
		case <-delivery.Done():
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// Close rejects new records, waits for the results, closes the connections, and reports failed records like Flush. If ctx
// is done first, the remaining records fail, and the error also matches that of ctx. Close logs failed records too,
// since `defer` drops its error. A program that ends without Close loses the records that have no result yet.
func (p *Producer) Close(ctx context.Context) error {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	err := p.awaitResults(ctx)
	p.cancel()
	p.running.Wait()
	for _, r := range p.routers { // Send adds none after `closed`.
		r.abandon()
	}
	p.connections.close()
	failure := p.failures.report()
	if failure == nil {
		return err
	}
	slog.Error("catamaran: the producer is closed, and some of its records have failed", "cause", failure)
	if err == nil {
		return failure
	}
	return errors.Join(failure, err)
}

func (p *Producer) outstanding() []*Delivery {
	p.mu.Lock()
	defer p.mu.Unlock()
	var all []*Delivery
	for _, r := range p.routers {
		all = r.outstanding(all)
	}
	return all
}

// buffer limits the bytes of records without a result.
type buffer struct {
	limit   int64
	timeout time.Duration // The longest wait for room.

	mu    sync.Mutex
	used  int64
	freed chan struct{} // Closed and replaced when room becomes free.
	waits bool          // Whether a call to take waits for that.
	line  []*turn       // Of the calls to take that wait, in the order of their arrival.
}

// turn is a place in the line: for one large record, or for small ones that have arrived in a row.
type turn struct {
	isLarge bool // Above half the limit.
	waiters int
}

// take waits for room. While at most half the limit is used, there is room for a record of any size. So a stalled partition
// with a few records keeps none out, and the limit is exceeded by only one record.
func (b *buffer) take(ctx, closed context.Context, size int64) error {
	isLarge := size > b.limit/2
	var own *turn
	defer func() {
		if own != nil {
			b.leave(own)
		}
	}()
	var timeout <-chan time.Time
	for {
		b.mu.Lock()
		if (b.used+size <= b.limit || b.used <= b.limit/2) && b.isDue(own, isLarge) {
			b.used += size
			b.mu.Unlock()
			return nil
		}
		if own == nil {
			own = b.join(isLarge)
		}
		b.waits = true
		freed := b.freed
		b.mu.Unlock()
		if timeout == nil {
			timeout = time.After(b.timeout)
		}
		select {
		case <-freed:
		case <-timeout:
			return newError(ReasonDeadlineExceeded,
				"The producer's buffer had no room for the record within the delivery timeout. The record wasn't sent.", nil)
		case <-ctx.Done():
			return ctx.Err()
		case <-closed.Done():
			return ErrClosed
		}
	}
}

func (b *buffer) give(size int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used -= size
	b.wake()
}

// isDue says whether a record with this turn, or without one, can go. Only a small one passes, and only small ones:
// otherwise a series of one kind could keep the other out.
func (b *buffer) isDue(own *turn, isLarge bool) bool {
	for _, earlier := range b.line {
		if earlier == own {
			break
		}
		if isLarge || earlier.isLarge {
			return false
		}
	}
	return true
}

func (b *buffer) join(isLarge bool) *turn {
	if isLarge || len(b.line) == 0 || b.line[len(b.line)-1].isLarge {
		b.line = append(b.line, &turn{isLarge: isLarge})
	}
	last := b.line[len(b.line)-1]
	last.waiters++
	return last
}

func (b *buffer) leave(own *turn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if own.waiters--; own.waiters == 0 {
		b.line = slices.DeleteFunc(b.line, func(t *turn) bool { return t == own })
		b.wake()
	}
}

func (b *buffer) wake() {
	if b.waits {
		b.waits = false
		close(b.freed)
		b.freed = make(chan struct{})
	}
}

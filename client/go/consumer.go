package catamaran

import (
	"context"
	"log/slog"
	"sync"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// A consumer that can't join logs a warning when it has tried all brokers, and again after so many failures.
const joinFailuresPerWarning = 100

// ConsumerOptions are the settings of a Consumer. Brokers, Group and Topics are required.
type ConsumerOptions struct {
	Brokers []string // Addresses of one or more brokers, such as "127.0.0.1:7400".
	Group   string
	Topics  []string // A topic that doesn't exist yet is read as soon as it is created.

	StartAtEnd     bool          // A new group reads only new records. Default: it starts at the first record.
	InstanceID     string        // A name that this member keeps across restarts, so that it keeps its partitions.
	SessionTimeout time.Duration // If the connection is broken for this long, other members get the partitions. 0: 45 s.
	OnGap          func(Gap)     // Called by Next when records can't be read any more. Default: logs a warning.

	ClientID string    // The name of this client for the brokers' quotas. Empty: "catamaran-go".
	Security *Security // TLS and the login. Nil: neither.
}

// Gap reports records that the group can't read any more. docs/consuming.md explains the causes.
type Gap struct {
	Topic     string
	Partition int32
	Cause     string // "deleted", "lost" or "tombstones".
	Position  int64  // The next offset without the gap.
	ResumesAt int64  // The offset at which reading resumes.
	Records   int64  // The maximum number of affected records.
}

var gapCauses = map[v1.ConsumeResponse_Gap_Cause]string{
	v1.ConsumeResponse_Gap_CAUSE_DELETED:    "deleted",
	v1.ConsumeResponse_Gap_CAUSE_LOST:       "lost",
	v1.ConsumeResponse_Gap_CAUSE_TOMBSTONES: "tombstones",
}

// Consumer reads records as a member of a consumer group. A record counts as processed when the next one is requested, so
// a crash repeats records and loses none. Next, Commit and Close must not be called at the same time.
type Consumer struct {
	options     ConsumerOptions
	connections *connections
	cancel      context.CancelFunc
	done        chan struct{} // Closed when the goroutine has ended.
	wake        chan struct{} // Has a value when there might be something for Next or Commit.

	mu      sync.Mutex
	closing bool
	failure error   // Why the consumer has ended.
	member  *member // The current stream. Nil while there is none.
	missed  bool    // A stream broke before the offsets of processed records were committed.
}

// NewConsumer returns a consumer and starts to join the group.
func NewConsumer(options ConsumerOptions) (*Consumer, error) {
	if options.Group == "" || len(options.Topics) == 0 {
		return nil, invalid("group", "Group or Topics is empty. Set both.")
	}
	if options.OnGap == nil {
		options.OnGap = func(gap Gap) { slog.Warn("catamaran: records can't be read any more", "gap", gap) }
	}
	connections, err := connect(options.Brokers, options.ClientID, options.Security)
	if err != nil {
		return nil, err
	}
	c := &Consumer{
		options: options, connections: connections, done: make(chan struct{}), wake: make(chan struct{}, 1),
	}
	ctx, cancel := context.WithCancel(context.Background())
	c.cancel = cancel
	go c.run(ctx)
	return c, nil
}

// Next returns the next record. It counts the previous one as processed. If ctx is done first, it returns the error of
// ctx, and can be called again.
//
// An *Error with the metadata "offset" means that this partition can't be read any further, for example because its data
// is damaged. Other partitions continue with the next call. After any other *Error, the consumer can't continue.
func (c *Consumer) Next(ctx context.Context) (*StoredRecord, error) {
	c.mu.Lock()
	c.member.processLast()
	c.mu.Unlock()
	for {
		c.mu.Lock()
		record, gap, err := c.member.take()
		if c.failure != nil {
			record, gap, err = nil, nil, c.failure
		}
		c.mu.Unlock()
		if record != nil || err != nil {
			return record, err
		}
		if gap != nil {
			c.options.OnGap(*gap)
			continue
		}
		select {
		case <-c.wake:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// Commit counts the last record as processed, and waits until the offsets of all processed records are committed. After
// an error, the group might read some records again.
func (c *Consumer) Commit(ctx context.Context) error {
	c.mu.Lock()
	m := c.member
	m.processLast()
	commit := m.commit()
	c.mu.Unlock()
	for {
		c.mu.Lock()
		missed, answered := c.missed, commit == nil || commit.answered
		c.missed = false
		c.mu.Unlock()
		switch {
		case missed:
			return newError(ReasonOutcomeUnknown,
				"Some offsets might not have been committed. The group might read these records again.", nil)
		case answered && commit != nil && commit.err != nil:
			return commit.err
		case answered:
			return nil
		}
		select {
		case <-c.wake:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Close commits the offsets of all processed records and leaves the group, so that other members get the partitions at
// once. The last record that Next returned isn't counted as processed: call Commit first if it is. If ctx is done before
// the group has answered, the partitions stay assigned until the session timeout.
func (c *Consumer) Close(ctx context.Context) error {
	c.mu.Lock()
	c.closing, c.failure = true, ErrClosed
	if c.member != nil {
		c.member.commit()
		_ = c.member.stream.CloseSend()
	} else {
		c.cancel()
	}
	c.mu.Unlock()
	var err error
	select {
	case <-c.done:
	case <-ctx.Done():
		err = ctx.Err()
	}
	c.cancel()
	<-c.done
	c.connections.close()
	return err
}

func (c *Consumer) notify() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// run keeps a stream to one of the brokers.
func (c *Consumer) run(ctx context.Context) {
	defer close(c.done)
	route := newRoute(c.connections)
	for {
		err := c.read(ctx, &route)
		failure := route.explain(err)
		c.mu.Lock()
		c.missed = c.member.end() || c.missed
		c.member = nil
		ended := c.closing || ctx.Err() != nil
		if !ended && c.isFinal(failure) {
			c.failure = failure
			ended = true
		}
		c.mu.Unlock()
		c.notify()
		if ended {
			return
		}
		if extra := route.failures - len(c.connections.list()); extra >= 0 && extra%joinFailuresPerWarning == 0 {
			slog.Warn("catamaran: the consumer can't join its group, and will retry", "group", c.options.Group, "cause", failure.Message)
		}
		if !route.failed(ctx, failure) {
			return
		}
	}
}

func (c *Consumer) isFinal(e *Error) bool {
	switch e.Reason {
	case "FENCED_MEMBER_EPOCH", "UNKNOWN_MEMBER":
		return c.options.InstanceID != "" // Another process uses this name.
	}
	return !e.Retriable && e.Outcome == Rejected
}

// read joins the group on a new stream, and receives records until the stream ends.
func (c *Consumer) read(ctx context.Context, route *route) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := v1.NewGroupServiceClient(route.connection()).Consume(ctx)
	if err != nil {
		return err
	}
	c.mu.Lock()
	if c.closing {
		c.mu.Unlock()
		return ErrClosed
	}
	c.member = newMember(stream)
	c.member.send(&v1.ConsumeRequest{Kind: &v1.ConsumeRequest_Open_{Open: c.options.open()}})
	c.mu.Unlock()
	for {
		message, err := stream.Recv()
		if err != nil {
			return err
		}
		route.succeeded()
		c.mu.Lock()
		c.missed = !c.member.receive(message) || c.missed
		c.mu.Unlock()
		c.notify()
	}
}

func (o *ConsumerOptions) open() *v1.ConsumeRequest_Open {
	reset := v1.OffsetReset_OFFSET_RESET_EARLIEST
	if o.StartAtEnd {
		reset = v1.OffsetReset_OFFSET_RESET_LATEST
	}
	return &v1.ConsumeRequest_Open{
		Group: o.Group, Topics: o.Topics, InstanceId: o.InstanceID, OffsetReset: reset,
		SessionTimeoutMs: int32(o.SessionTimeout.Milliseconds()), ReportGaps: true,
	}
}

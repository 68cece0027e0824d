package catamaran

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

const (
	// A consumer that can't join logs a warning when it has tried all brokers, and again after so many failures.
	joinFailuresPerWarning = 100
	closeTimeout           = 15 * time.Second
	// A topic that was just created might not be known to every broker yet.
	topicCheckDelay    = 2 * time.Second
	topicCheckInterval = time.Minute
	prefetchRecordsMax = 1_000_000
)

// ConsumerOptions are the settings of a Consumer. Brokers, Group and Topics are required.
type ConsumerOptions struct {
	Brokers []string // Addresses of one or more brokers, such as "127.0.0.1:7400".
	Group   string
	Topics  []string // A topic that doesn't exist yet is read as soon as it is created.

	StartAtEnd     bool          // A new group reads only new records. Default: it starts at the first record.
	InstanceID     string        // A name that this member keeps across restarts, so that it keeps its partitions.
	SessionTimeout time.Duration // If the connection is broken for this long, other members get the partitions. 0: 45 s.
	OnGap          func(Gap)     // Called by Next when records can't be read any more. Default: Next returns an error, once.

	// If Next isn't called for this long, the consumer commits what was processed and leaves the group, so that other members
	// get its partitions. The next call of Next reports them as lost, and joins again. The time in which Next waits for records
	// doesn't count. From 1 s to 24 h, or NoPollIntervalMax. 0: 5 minutes.
	PollIntervalMax time.Duration

	// The broker sends ahead until it reaches one of these limits, and always one record. A rebalance waits until all is
	// processed, which must take less than SessionTimeout. 0: as much as was processed in the last second.
	PrefetchRecords int32 // At most 1,000,000. 0: from 1,000 to 1,000,000.
	PrefetchBytes   int64 // At most 64 MiB. 0: from 4 to 32 MiB.

	// Next calls these when partitions move. OnAssigned runs before their first record, and can call Seek. OnRevoked runs
	// after their last record and in Close, and can call Commit. OnLost runs instead if offsets can't be committed any more.
	// Without OnLost, OnRevoked runs then, too.
	OnAssigned, OnRevoked, OnLost RebalanceFunc

	// Also read the records of open and aborted transactions. Default: only committed records, so an open transaction
	// holds back the later records of its partitions.
	ReadUncommitted bool

	ClientID string    // The name of this client for the brokers' quotas. Empty: "catamaran-go".
	Security *Security // TLS and the login. Nil: neither.
}

// RebalanceFunc gets the context of Next or Close, and partitions by topic. It must call neither of these two.
type RebalanceFunc func(ctx context.Context, consumer *Consumer, partitions map[string][]int32)

func (o *ConsumerOptions) hasRebalanceFuncs() bool {
	return o.OnAssigned != nil || o.OnRevoked != nil || o.OnLost != nil
}

// Gap reports records that the group can't read any more. docs/develop/consuming.md explains the causes.
type Gap struct {
	Topic     string
	Partition int32
	Cause     string // "deleted", "lost" or "tombstones".
	Position  int64  // The next offset without the gap.
	ResumesAt int64  // The offset at which reading resumes.
	Records   int64  // The maximum number of affected records.
}

// asError is the report for a program without OnGap.
func (g *Gap) asError() *Error {
	message := fmt.Sprintf("Up to %d records of %s-%d can't be read any more (cause: %s), and reading resumes at offset %d. "+
		"Read again to continue behind the gap, or set a handler for gaps. Process needs that handler, OnGap.",
		g.Records, g.Topic, g.Partition, g.Cause, g.ResumesAt)
	return newError(ReasonOffsetOutOfRange, message, map[string]string{
		"topic": g.Topic, "partition": strconv.Itoa(int(g.Partition)), "cause": g.Cause,
		"position": strconv.FormatInt(g.Position, 10), "resumes_at": strconv.FormatInt(g.ResumesAt, 10),
		"records": strconv.FormatInt(g.Records, 10),
	})
}

var gapCauses = map[v1.ConsumeResponse_Gap_Cause]string{
	v1.ConsumeResponse_Gap_CAUSE_DELETED:    "deleted",
	v1.ConsumeResponse_Gap_CAUSE_LOST:       "lost",
	v1.ConsumeResponse_Gap_CAUSE_TOMBSTONES: "tombstones",
}

// Consumer reads records as a member of a consumer group. A record counts as processed when the next one is requested, so
// a crash repeats records and loses none. If its broker stops or fails, it resumes at another one and keeps its partitions.
// Next, Seek, Commit and Close must not be called at the same time. Any goroutine can call the other methods.
type Consumer struct {
	connections   *connections
	member        *member
	commitTimeout time.Duration
	closeTimeout  time.Duration
	cancel        context.CancelFunc
	done          chan struct{} // Closed when the goroutines have ended.
}

// NewConsumer returns a consumer and starts to join the group.
func NewConsumer(options ConsumerOptions) (*Consumer, error) {
	return newConsumer(options, topicCheckDelay)
}

func newConsumer(options ConsumerOptions, checkDelay time.Duration) (*Consumer, error) {
	connections, err := options.prepare()
	if err != nil {
		return nil, err
	}
	return startConsumer(connections, newMember(&options), checkDelay), nil
}

// prepare checks the options, adds their defaults, and returns the connections that they describe.
func (o *ConsumerOptions) prepare() (*connections, error) {
	if o.Group == "" || len(o.Topics) == 0 {
		return nil, invalid("group", "Group or Topics is empty. Set both.")
	}
	if o.PrefetchRecords < 0 || o.PrefetchRecords > prefetchRecordsMax || o.PrefetchBytes < 0 || o.PrefetchBytes > 64<<20 {
		return nil, invalid("prefetch", "PrefetchRecords or PrefetchBytes isn't valid. Use 0 to 1,000,000 records, and 0 to 64 MiB.")
	}
	if o.PollIntervalMax == 0 {
		o.PollIntervalMax = DefaultPollIntervalMax
	}
	if o.PollIntervalMax != NoPollIntervalMax && (o.PollIntervalMax < pollIntervalMin || o.PollIntervalMax > pollIntervalLimit) {
		return nil, invalid("poll_interval_max",
			fmt.Sprintf("%v isn't a valid PollIntervalMax. Use 1 s to 24 h, or NoPollIntervalMax.", o.PollIntervalMax))
	}
	o.Topics = slices.Clone(o.Topics)
	return connect(o.Brokers, o.ClientID, o.Security)
}

func startConsumer(connections *connections, m *member, checkDelay time.Duration) *Consumer {
	ctx, cancel := context.WithCancel(context.Background())
	c := &Consumer{
		connections: connections, member: m, commitTimeout: callTimeout, closeTimeout: closeTimeout,
		cancel: cancel, done: make(chan struct{}),
	}
	var watching sync.WaitGroup
	watching.Add(2)
	go func() {
		defer watching.Done()
		c.watchTopics(ctx, checkDelay)
	}()
	go func() {
		defer watching.Done()
		m.watchCaller(ctx)
	}()
	go func() {
		defer close(c.done)
		for c.run(ctx).isAbsence {
			if m.endMembership(); !m.awaitReturn(ctx) {
				break
			}
		}
		cancel()
		watching.Wait()
	}()
	return c
}

// Next returns the next record. It counts the previous one as processed. If ctx is done, it returns the error of ctx, even
// if records are waiting, and can be called again.
//
// Without OnGap, a gap is an *Error with OFFSET_OUT_OF_RANGE and the metadata "resumes_at". It counts like a record: the next
// call continues behind it, but after Close the group gets it again.
//
// An *Error with the metadata "offset" means that this partition can't be read any further, for example because its data
// is damaged. Other partitions continue with the next call. After any other *Error, the consumer can't continue, and Next
// and Commit return that error again. That is also the case if another consumer has taken its InstanceID.
func (c *Consumer) Next(ctx context.Context) (*StoredRecord, error) {
	for {
		record, gap, err := c.member.take(ctx)
		if record != nil || err != nil {
			return record, err
		}
		if gap != nil && c.member.options.OnGap == nil {
			return nil, gap.asError()
		}
		if gap != nil {
			c.member.options.OnGap(*gap)
			continue
		}
		if c.report(ctx, c.member.takeRebalance()) {
			continue
		}
		c.member.awaitChange(ctx)
	}
}

// report returns false if there is no rebalance.
func (c *Consumer) report(ctx context.Context, r *rebalance) bool {
	if r != nil && r.report != nil {
		r.report(ctx, c, r.partitions)
	}
	return r != nil
}

// Assignment returns the partitions that are assigned to this member, by topic. While it reconnects: those that it had.
func (c *Consumer) Assignment() map[string][]int32 { return c.member.assignedPartitions() }

// Seek continues an assigned partition at another offset, which is committed soon after. It doesn't wait.
func (c *Consumer) Seek(topic string, partition int32, offset int64) error {
	return c.member.seek(topicPartition{topic, partition}, offset)
}

// Pause makes Next return no more records of these partitions, not even those that have arrived. A partition stays paused
// until Resume, also if it's assigned only later, or leaves and comes back.
func (c *Consumer) Pause(partitions map[string][]int32) error {
	return c.member.setPaused(partitions, true)
}

// Resume continues paused partitions with the first record that Next hasn't returned.
func (c *Consumer) Resume(partitions map[string][]int32) error {
	return c.member.setPaused(partitions, false)
}

// Paused returns the partitions that are paused, by topic.
func (c *Consumer) Paused() map[string][]int32 { return c.member.pausedPartitions() }

// Commit counts the last record as processed, and waits until the offsets of all processed records are committed, also
// while the consumer moves to another broker. After an error, the group might read some records again.
//
// If the member has lost partitions before their offsets were committed, one Commit fails with FENCED_MEMBER_EPOCH, and the
// consumer continues. If ctx has no deadline, Commit fails with OUTCOME_UNKNOWN after 30 seconds.
func (c *Consumer) Commit(ctx context.Context) error {
	var timeout <-chan time.Time
	if _, limited := ctx.Deadline(); !limited {
		timeout = time.After(c.commitTimeout)
	}
	c.member.startCommit()
	for {
		if done, err := c.member.commitResult(); done {
			return err
		}
		select {
		case <-c.member.changed:
		case <-timeout:
			return commitUnconfirmed()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Close commits the offsets of all processed records and leaves the group, so that other members get the partitions at
// once. The last record that Next returned isn't counted as processed: call Commit first if it is. Close returns an error
// if that commit fails. After OnRevoked, it waits for at most 15 seconds, or until ctx is done. If the group hasn't answered
// by then, the partitions stay assigned until the session timeout.
func (c *Consumer) Close(ctx context.Context) error {
	defer c.connections.close()
	for c.report(ctx, c.member.giveUp()) {
	}
	return c.leave(ctx)
}

// leave is Close, but leaves the connections open.
func (c *Consumer) leave(ctx context.Context) error {
	wasRunning := c.member.leave()
	var err error
	if wasRunning && c.member.mightBeMember() {
		select {
		case <-c.done:
		case <-time.After(c.closeTimeout):
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	c.cancel()
	<-c.done
	if err == nil && wasRunning {
		err = c.member.uncommitted()
	}
	return err
}

// watchTopics warns of topics that don't exist: the broker just assigns nothing.
func (c *Consumer) watchTopics(ctx context.Context, delay time.Duration) {
	for pause := delay; sleep(ctx, pause); {
		pause = delay
		topics := c.member.unassignedTopics()
		if len(topics) == 0 {
			continue
		}
		callCtx, cancel := context.WithTimeout(ctx, firstResponseTimeout)
		answer, err := v1.NewClusterServiceClient(c.connections.first()).GetMetadata(callCtx, &v1.GetMetadataRequest{Topics: topics})
		cancel()
		if err != nil { // run warns if no broker answers.
			continue
		}
		pause = topicCheckInterval
		for _, topic := range topics {
			if !slices.ContainsFunc(answer.GetTopics(), func(found *v1.Topic) bool { return found.GetName() == topic }) {
				slog.Warn("catamaran: the consumer waits for a topic that doesn't exist, or on which the user has no right",
					"group", c.member.options.Group, "topic", topic)
			}
		}
	}
}

// run keeps a stream to one of the brokers for one membership, and returns how the last stream has ended.
func (c *Consumer) run(ctx context.Context) streamEnd {
	route, m := newConsumerRoute(c.connections), c.member
	joinFailures, leaveFailures := 0, 0
	for {
		failure := exchange(ctx, route, m, m.sendable, v1.NewGroupServiceClient(route.current).Consume)
		end, brokers := m.ended(failure), len(c.connections.list())
		if end.over || ctx.Err() != nil {
			return end
		}
		if end.leaving {
			if leaveFailures++; leaveFailures > brokers {
				slog.Warn("catamaran: the consumer can't leave its group", "group", m.options.Group, "cause", failure.Message)
				return end
			}
		} else if end.joined {
			joinFailures = 0
		} else if joinFailures++; joinFailures >= brokers && (joinFailures-brokers)%joinFailuresPerWarning == 0 {
			slog.Warn("catamaran: the consumer can't join its group, and will retry", "group", m.options.Group, "cause", failure.Message)
		}
		if !route.failed(ctx, failure) {
			return end
		}
	}
}

package catamaran

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// The offsets of a message that is only partly processed are committed so often.
const partialCommitInterval = time.Second

// member is the logic of a Consumer. This file has the caller's side: which records it gets, and how far it has processed
// them. member_stream.go has the broker's side. No method waits.
//
// Progress is counted in versions: each processed record or gap makes a new one. A commit covers all progress up to a
// version, which is also its id.
type member struct {
	options   *ConsumerOptions
	transacts bool // Transactions commit its offsets, so its own commits can fail without harm.
	sendable  signal
	changed   signal // There might be something for Next or Commit.

	mu      sync.Mutex
	token   []byte // Resumes the membership. Nil until a broker has responded.
	stream  memberStream
	claims  claims
	told    claims // With callbacks for rebalances: those that the caller knows as assigned.
	paused  map[topicPartition]bool
	inHand  []step // What the caller got last, until it counts as processed.
	failure error  // Why the member has ended, for all later calls.
	leaving bool   // For Close.

	decompressor *decompressor // Nil after a batch that couldn't be decoded: from then on, the brokers decode them.

	partialTimer *time.Timer // Runs since the first record of a message was returned, or since the last commit for it.
	isPartialDue atomic.Bool // It has fired.

	presence    presence
	steps       int  // Of PollIntervalMax, since the caller asked for records.
	isWaitedFor bool // The caller waits inside the library, so no steps are counted.

	version   int64
	committed int64  // Progress up to this version is committed, or lost.
	wanted    int64  // A commit must cover this version. 0: no commit is waiting.
	refusal   *Error // Why the last commit failed.
	lost      *Error // Some progress can't be committed any more. The next Commit reports it.
}

type topicPartition struct {
	topic     string
	partition int32
}

type claims map[topicPartition]*claim

// claim is the member's right to a partition. If the partition leaves and comes back, that is another claim, so that old
// records can't move its offset. A revoked claim lasts until its records are acknowledged: the broker waits for that.
type claim struct {
	topicPartition
	topicID  string
	isHeld   bool // It's in the member's `claims`.
	revoked  bool
	lost     bool // It has ended between two streams, so it's too late for a commit.
	messages int  // With records, that arrived on this stream and aren't acknowledged.

	version      int64 // Of the last progress. 0: none, and the fields below aren't set.
	offset       int64 // Of the next record to process.
	leaderEpoch  int32 // Of the last processed record. -1: not known.
	acknowledged bool  // An Acknowledge or a Seek on this stream covers the progress.

	mustSeek   bool   // The caller's seek waits for a stream.
	generation int64  // Of the last Seek on this stream.
	sought     *int64 // Its offset, until a message from there is taken.
}

func (c *claim) hasProcessed(record *StoredRecord) bool {
	return c.version > 0 && record.Offset < c.offset && record.LeaderEpoch <= c.leaderEpoch
}

// step is the progress that one record or gap makes.
type step struct {
	claim       *claim
	offset      int64
	leaderEpoch int32
	isGap       bool
	isRepeated  bool  // The record was processed before, or a seek has passed it, so the step only completes its message.
	completes   int64 // The id of the message that it is the end of, if that is from this stream. Otherwise 0.
}

func newMember(options *ConsumerOptions) *member {
	return &member{
		options: options, sendable: newSignal(), changed: newSignal(), claims: claims{},
		paused: map[topicPartition]bool{}, decompressor: &decompressor{bytesMax: decompressedBytesMax},
	}
}

// take counts what it returned last as processed. It returns the next record or gap, or nothing if none has arrived, or
// if takeRebalance has something first.
func (m *member) take(ctx context.Context) (*StoredRecord, *Gap, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.failure != nil && len(m.told) > 0 {
		return nil, nil, nil
	}
	if err := m.beginTake(ctx); err != nil {
		return nil, nil, err
	}
	for len(m.stream.queue) > 0 && m.stream.queue[0].message != nil {
		if record, gap, err := m.takeFirst(); record != nil || gap != nil || err != nil {
			return record, gap, err
		}
	}
	return nil, nil, nil
}

// takeBunch is like take, but returns as much as one transaction can process. Nil: nothing has arrived. Without
// OnGap, a bunch ends before a gap, which is then the error of the next call.
func (m *member) takeBunch(ctx context.Context, recordsMax int) (*bunch, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.beginTake(ctx); err != nil {
		return nil, err
	}
	var b *bunch
	for len(m.stream.queue) > 0 && (b == nil || len(b.records) < recordsMax && b.accepts(m.stream.queue[0])) {
		first := m.stream.queue[0]
		isError := first.message.GetGap() != nil && m.options.OnGap == nil
		if isError && b != nil {
			break
		}
		record, gap, err := m.takeFirst()
		if err != nil {
			return nil, err
		}
		if isError && gap != nil {
			return nil, gap.asError()
		}
		if record == nil && gap == nil {
			continue
		}
		if b == nil {
			b = newBunch(m.options.Group, first.assignment)
		}
		if record != nil {
			b.addRecord(record, first.message.GetRecords().GetTopicId())
		} else {
			b.addGap(gap, first.message.GetGap().GetTopicId(), m.inHand[len(m.inHand)-1].leaderEpoch)
		}
	}
	return b, nil
}

func (m *member) beginTake(ctx context.Context) error {
	if m.failure != nil {
		return m.failure
	}
	m.process()
	m.noteRequest()
	return ctx.Err()
}

// takeFirst takes from the first message in the queue. It returns nothing for a record or a gap that is skipped.
func (m *member) takeFirst() (*StoredRecord, *Gap, error) {
	first := m.stream.queue[0]
	if records := first.message.GetRecords(); records != nil {
		if m.skipFirst(records, first.claim) {
			return nil, nil, nil
		}
		return m.takeRecord(records, first.claim), nil, nil
	}
	m.stream.dropFirst()
	if gap := first.message.GetGap(); gap != nil {
		return nil, m.takeGap(gap, first.claim), nil
	}
	return nil, nil, stoppedError(first.message.GetStopped())
}

// peekRecord returns the next record of the first message. If its batch can't be decoded, it returns nil and ends the
// stream. The next one resumes before that batch.
func (m *member) peekRecord(message *v1.ConsumeResponse_Records, c *claim) *StoredRecord {
	stream := &m.stream
	var err error
	switch {
	case len(stream.decoded) > 0:
	case len(message.Records) > 0:
		stream.decoded = convert(message.Records, func(r *v1.StoredRecord) StoredRecord { return *storedRecord(c.topic, c.partition, r) })
		message.Records = nil
	default:
		stream.decoded, message.Batches, err = decodeBatch(m.decompressor, c.topicPartition, message.Batches)
	}
	if err == nil {
		return &stream.decoded[0]
	}
	slog.Warn("catamaran: a batch can't be decoded, so the consumer lets the brokers decode all batches",
		"group", m.options.Group, "topic", c.topic, "partition", c.partition, "cause", err)
	m.decompressor = nil
	stream.discard()
	stream.interrupt(newError("INTERNAL", "A batch can't be decoded: "+err.Error(), nil))
	return nil
}

// takeRecord takes what peekRecord has returned. It returns nil for a record that was processed before the membership was
// resumed.
func (m *member) takeRecord(message *v1.ConsumeResponse_Records, c *claim) *StoredRecord {
	stream := &m.stream
	if stream.returned == 0 {
		m.startPartialInterval()
	}
	record := &stream.decoded[0]
	stream.decoded = stream.decoded[1:]
	stream.returned++
	next := step{claim: c, offset: record.Offset + 1, leaderEpoch: record.LeaderEpoch}
	if len(stream.decoded)+len(message.Batches) == 0 {
		next.completes = message.GetMessageId()
		stream.dropFirst()
	}
	next.isRepeated = c.hasProcessed(record)
	if next.isRepeated {
		m.skip(next)
		return nil
	}
	m.inHand = append(m.inHand, next)
	return record
}

// skip passes a repeated step. It waits for what the caller has in hand, since an acknowledgment covers all earlier messages.
func (m *member) skip(repeated step) {
	if len(m.inHand) == 0 {
		m.acknowledge(repeated)
	} else {
		m.inHand = append(m.inHand, repeated)
	}
}

// takeGap returns nil for deleted records that the caller has already passed: by a seek, or by this gap on an earlier stream.
func (m *member) takeGap(gap *v1.ConsumeResponse_Gap, c *claim) *Gap {
	next := step{claim: c, offset: gap.GetResumesAt(), leaderEpoch: -1, isGap: true, completes: gap.GetMessageId()}
	if c.version > 0 && c.offset == gap.GetResumesAt() {
		next.leaderEpoch = c.leaderEpoch
	}
	if c.sought != nil && *c.sought != gap.GetPosition() { // A gap has no generation.
		next.isRepeated, next.offset = true, c.offset
	} else {
		c.sought = nil
	}
	if gap.GetCause() == v1.ConsumeResponse_Gap_CAUSE_DELETED && c.version > 0 && c.offset >= gap.GetResumesAt() {
		next.isRepeated, next.offset = true, c.offset
		m.skip(next)
		return nil
	}
	m.inHand = append(m.inHand, next)
	return &Gap{
		Topic: gap.GetTopic(), Partition: gap.GetPartition(), Cause: gapCauses[gap.GetCause()],
		Position: gap.GetPosition(), ResumesAt: gap.GetResumesAt(), Records: gap.GetRecords(),
	}
}

func stoppedError(stopped *v1.ConsumeResponse_Stopped) *Error {
	e := errorFromProto(stopped.GetError())
	metadata := map[string]string{
		"topic":     stopped.GetTopic(),
		"partition": strconv.Itoa(int(stopped.GetPartition())),
		"offset":    strconv.FormatInt(stopped.GetOffset(), 10),
	}
	maps.Copy(metadata, e.Metadata)
	e.Metadata = metadata
	return e
}

// process counts what the caller has in hand as processed.
func (m *member) process() {
	if len(m.inHand) == 0 {
		return
	}
	for _, done := range m.inHand {
		switch c := done.claim; {
		case done.isRepeated:
		case c.isHeld:
			m.version++
			c.version, c.offset, c.leaderEpoch, c.acknowledged = m.version, done.offset, done.leaderEpoch, false
		case !done.isGap:
			m.lose()
		}
		m.acknowledge(done)
	}
	m.inHand = m.inHand[:0]
	if m.stream.returned > 0 && m.isPartialDue.Load() {
		m.startPartialInterval()
		m.commit()
	}
}

// startPartialInterval uses a timer, so that no record costs a look at the clock.
func (m *member) startPartialInterval() {
	if m.partialTimer == nil {
		m.partialTimer = time.AfterFunc(partialCommitInterval, func() { m.isPartialDue.Store(true) })
	}
	m.partialTimer.Reset(partialCommitInterval)
	m.isPartialDue.Store(false)
}

// acknowledge does nothing unless the step completes a message.
func (m *member) acknowledge(done step) {
	if done.completes == 0 {
		return
	}
	m.send(&v1.ConsumeRequest{Kind: &v1.ConsumeRequest_Acknowledge_{
		Acknowledge: &v1.ConsumeRequest_Acknowledge{MessageId: done.completes},
	}})
	c := done.claim
	c.acknowledged = c.offset == done.offset
	if !done.isGap {
		c.messages--
	}
	if c.revoked && c.messages == 0 {
		m.forget(c)
		m.advance()
	}
}

// forget ends a claim. The broker commits acknowledged progress before another member gets the partition, unless it fails
// first. So a commit must confirm that progress.
func (m *member) forget(c *claim) {
	if !c.isHeld {
		return
	}
	c.isHeld = false
	delete(m.claims, c.topicPartition)
	if c.version <= m.committed {
		return
	}
	if c.acknowledged {
		m.stream.released, m.wanted = max(m.stream.released, c.version), m.version
	} else {
		m.lose()
	}
}

func (m *member) lose() {
	if m.lost != nil {
		return
	}
	m.lost = newError(ReasonFencedMemberEpoch,
		"The member lost partitions before their offsets were committed. The group might read these records again.", nil)
	m.warn(m.lost)
}

// startCommit counts what the caller has in hand as processed, and commits all progress.
func (m *member) startCommit() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.failure == nil {
		m.process()
		m.commit()
	}
}

// commitResult returns whether the commit that was started last has ended, and how.
func (m *member) commitResult() (done bool, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.failure != nil {
		return true, m.failure
	}
	if m.wanted != 0 {
		return false, nil
	}
	lost := m.lost
	m.lost = nil
	if m.refusal != nil {
		return true, m.refusal
	}
	if lost != nil {
		return true, lost
	}
	return true, nil
}

// leave commits all progress, without what the caller has in hand, and then leaves the group. Returns false if the member
// had ended before.
func (m *member) leave() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	running := m.failure == nil
	m.failure = ErrClosed
	if running {
		m.leaving, m.lost = true, nil
		m.commit()
	}
	return running
}

// mightBeMember returns whether the group can have a member of this consumer that a stream can still reach.
func (m *member) mightBeMember() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.token != nil || m.stream.isOpen
}

// unassignedTopics returns the topics of which the member has no partition.
func (m *member) unassignedTopics() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	assigned := map[string]bool{}
	for partition := range m.claims {
		assigned[partition.topic] = true
	}
	return slices.DeleteFunc(slices.Clone(m.options.Topics), func(topic string) bool { return assigned[topic] })
}

// uncommitted returns an error unless the commit of leave has succeeded.
func (m *member) uncommitted() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.lost != nil:
		return m.lost
	case m.version <= m.committed:
		return nil
	case m.refusal != nil:
		return m.refusal
	}
	return commitUnconfirmed()
}

func commitUnconfirmed() *Error {
	return newError(ReasonOutcomeUnknown,
		"No broker confirmed the commit in time. The group might read these records again.", nil)
}

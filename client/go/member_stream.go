package catamaran

import (
	"cmp"
	"log/slog"
	"maps"
	"slices"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// The most offsets that a broker accepts in one message.
const offsetsMax = 10_000

// memberStream is what a member knows about its current stream. It's zero between two streams.
type memberStream struct {
	isOpen    bool
	interrupt func(error)
	openedAt  int64         // The version that Open.processed covers.
	interval  time.Duration // Of the broker's signs of life. 0 before the first one.
	joined    bool          // The first assignment has arrived.
	asked     int64         // The version of the commit without an answer. 0: none. There is at most one.
	released  int64         // The last version of the claims that have ended with acknowledged progress.
	seeks     int64         // Their number, which is the generation of the last one.
	outbox    []*v1.ConsumeRequest
	halfClose bool // After the outbox.

	assignment *v1.ConsumeResponse_Assignment // The last one.

	queue    []arrival      // Not completely returned yet. The credit of the stream limits it.
	returned int            // Records of the first one.
	decoded  []StoredRecord // Its next records: those of one batch. They are removed from the message.
	discards bool           // The stream is about to end, and its queue stays empty.
}

// arrival is a message with records, a gap or a stopped partition. One without a message has the claims after an
// assignment, for the callbacks. Two of these never follow each other.
type arrival struct {
	message    *v1.ConsumeResponse
	claim      *claim
	assignment *v1.ConsumeResponse_Assignment // The last one before the message.
	assigned   claims
}

func (s *memberStream) dropFirst() {
	s.queue[0], s.queue, s.returned, s.decoded = arrival{}, s.queue[1:], 0, nil
}

func (s *memberStream) discard() { s.queue, s.returned, s.decoded, s.discards = nil, 0, nil, true }

func (m *member) open(interrupt func(error)) *v1.ConsumeRequest {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stream = memberStream{isOpen: true, interrupt: interrupt, openedAt: m.version, discards: m.presence != present}
	open := &v1.ConsumeRequest_Open{
		Group: m.options.Group, Topics: m.options.Topics, InstanceId: m.options.InstanceID,
		OffsetReset: v1.OffsetReset_OFFSET_RESET_EARLIEST, SessionTimeoutMs: toInt32(m.options.SessionTimeout.Milliseconds()),
		ReportGaps: true, Resumable: true, ResumeToken: m.token,
		Credit: &v1.ConsumeRequest_Credit{Records: m.options.PrefetchRecords, Bytes: m.options.PrefetchBytes},
	}
	if m.decompressor != nil {
		open.BatchCodecs = batchCodecs
	}
	if m.transacts && m.options.InstanceID == "" {
		open.ResumeTimeoutMs = loopResumeTimeoutMs
	}
	if m.options.StartAtEnd {
		open.OffsetReset = v1.OffsetReset_OFFSET_RESET_LATEST
	}
	if m.options.ReadUncommitted {
		open.IsolationLevel = v1.IsolationLevel_ISOLATION_LEVEL_READ_UNCOMMITTED
	}
	if m.token != nil {
		open.Processed = m.offsets(func(c *claim) bool { return c.version > 0 })
	}
	m.advance()
	return &v1.ConsumeRequest{Kind: &v1.ConsumeRequest_Open_{Open: open}}
}

// offsets returns the progress of some claims. If they are too many for a message, it gives up the oldest progress.
func (m *member) offsets(of func(*claim) bool) []*v1.PartitionOffset {
	claims := slices.DeleteFunc(slices.Collect(maps.Values(m.claims)), func(c *claim) bool { return !of(c) })
	slices.SortFunc(claims, func(a, b *claim) int { return cmp.Compare(b.version, a.version) })
	if len(claims) > offsetsMax && claims[offsetsMax].version > m.committed {
		m.lose()
	}
	return convert(claims[:min(len(claims), offsetsMax)], func(c *claim) *v1.PartitionOffset {
		leaderEpoch := c.leaderEpoch
		return &v1.PartitionOffset{
			Topic: c.topic, TopicId: []byte(c.topicID), Partition: c.partition, Offset: c.offset, LeaderEpoch: &leaderEpoch,
		}
	})
}

func (m *member) send(request *v1.ConsumeRequest) {
	if !m.stream.halfClose {
		m.stream.outbox = append(m.stream.outbox, request)
		m.sendable.raise()
	}
}

func (m *member) next() (*v1.ConsumeRequest, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.stream.outbox) == 0 {
		return nil, m.stream.halfClose
	}
	request := m.stream.outbox[0]
	m.stream.outbox = m.stream.outbox[1:]
	return request, false
}

// commit asks for a commit of all progress. It waits for a stream if there is none.
func (m *member) commit() {
	m.wanted, m.refusal = m.version, nil
	m.advance()
}

func (m *member) isLeaving() bool { return m.leaving || m.presence != present }

// advance sends the commit that is wanted as soon as it can. After the last commit, it leaves the group.
func (m *member) advance() {
	stream := &m.stream
	if m.wanted > m.committed && stream.joined && stream.asked == 0 {
		offsets := m.offsets(func(c *claim) bool { return c.version > m.committed && !c.acknowledged })
		stream.asked = m.version
		m.send(&v1.ConsumeRequest{Kind: &v1.ConsumeRequest_Commit_{
			Commit: &v1.ConsumeRequest_Commit{Offsets: offsets, CommitId: m.version, Acknowledged: true},
		}})
	}
	if m.wanted <= m.committed {
		m.wanted = 0
	}
	// Without a token, there is no earlier membership that this stream must take over first.
	if m.isLeaving() && (stream.joined && m.wanted == 0 || !stream.joined && m.token == nil) {
		stream.halfClose = true
		m.sendable.raise()
	}
}

func (m *member) receive(response *v1.ConsumeResponse) (liveness, *Error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	defer m.changed.raise()
	if m.stream.interval == 0 && response.GetAlive() == nil && response.GetStopping() == nil {
		return liveness{}, errBrokerTooOld
	}
	progress := false
	switch kind := response.GetKind().(type) {
	case *v1.ConsumeResponse_Alive_:
		m.stream.interval = time.Duration(max(kind.Alive.GetIntervalMs(), 1)) * time.Millisecond
		if token := kind.Alive.GetResumeToken(); len(token) > 0 {
			m.token = token
		}
		m.send(&v1.ConsumeRequest{Kind: &v1.ConsumeRequest_Alive_{Alive: &v1.ConsumeRequest_Alive{}}})
	case *v1.ConsumeResponse_Stopping_:
		return liveness{}, newError("SHUTTING_DOWN", "The broker is stopping, or is cut off from its cluster.", nil)
	case *v1.ConsumeResponse_Assignment_:
		m.assign(kind.Assignment)
	case *v1.ConsumeResponse_Committed_:
		m.answered(kind.Committed)
		progress = true
	case *v1.ConsumeResponse_Records_:
		if len(kind.Records.GetBatches()) > 0 && m.decompressor == nil && !m.stream.discards {
			return liveness{}, errUnexpectedAnswer
		}
		if len(kind.Records.GetRecords())+len(kind.Records.GetBatches()) > 0 {
			m.enqueue(response, topicPartition{kind.Records.GetTopic(), kind.Records.GetPartition()}).messages++
		}
		progress = true
	case *v1.ConsumeResponse_Gap_:
		m.enqueue(response, topicPartition{kind.Gap.GetTopic(), kind.Gap.GetPartition()})
	case *v1.ConsumeResponse_Stopped_:
		m.enqueue(response, topicPartition{kind.Stopped.GetTopic(), kind.Stopped.GetPartition()})
	}
	m.advance()
	return liveness{interval: m.stream.interval, progress: progress}, nil
}

func (m *member) enqueue(message *v1.ConsumeResponse, partition topicPartition) *claim {
	c := m.claims[partition]
	if c == nil {
		c = &claim{topicPartition: partition}
	}
	if !m.stream.discards {
		m.stream.queue = append(m.stream.queue, arrival{message: message, claim: c, assignment: m.stream.assignment})
	}
	return c
}

func (m *member) assign(assignment *v1.ConsumeResponse_Assignment) {
	m.token = assignment.GetResumeToken()
	assigned, revoked := topicIDs(assignment.GetPartitions()), topicIDs(assignment.GetRevoked())
	isFirst := !m.stream.joined
	m.stream.joined, m.stream.assignment = true, assignment
	for partition, c := range m.claims {
		_, isRevoked := revoked[partition]
		c.revoked = c.revoked || isRevoked || isFirst && !assignment.GetResumed()
		if isFirst && c.revoked {
			m.forget(c) // Before its offset in Open.processed counts as committed.
		}
	}
	if isFirst && assignment.GetResumed() {
		m.committed = max(m.committed, m.stream.openedAt)
	} else if isFirst {
		m.committed = m.version
	}
	for partition, c := range m.claims {
		topicID, isAssigned := assigned[partition]
		c.revoked = c.revoked || !isAssigned || topicID != c.topicID
		if c.revoked && (c.messages == 0 || isAssigned) {
			m.forget(c)
		}
	}
	for partition, topicID := range assigned {
		if m.claims[partition] == nil {
			m.claims[partition] = &claim{topicPartition: partition, topicID: topicID, isHeld: true}
		}
	}
	m.afterAssignment(isFirst)
}

func topicIDs(topics []*v1.TopicPartitions) map[topicPartition]string {
	all := map[topicPartition]string{}
	for _, topic := range topics {
		for _, partition := range topic.GetPartitions() {
			all[topicPartition{topic.GetTopic(), partition}] = string(topic.GetTopicId())
		}
	}
	return all
}

// answered handles the answer to a commit, or a report that the broker failed to commit acknowledged records.
func (m *member) answered(answer *v1.ConsumeResponse_Committed) {
	var refusal *Error
	for _, result := range answer.GetResults() {
		if result.GetError() == nil {
			continue
		}
		e, c := errorFromProto(result.GetError()), m.claims[topicPartition{result.GetTopic(), result.GetPartition()}]
		switch {
		case c == nil:
			m.lose()
		case c.revoked && e.Reason == ReasonFencedMemberEpoch:
			m.lose()
			m.forget(c)
		default:
			refusal = e
		}
	}
	if refusal != nil {
		m.warn(refusal)
	}
	asked := m.stream.asked
	if asked == 0 || answer.GetCommitId() != asked {
		return
	}
	m.stream.asked = 0
	if refusal == nil {
		m.committed = max(m.committed, asked)
	} else if m.wanted <= asked {
		m.wanted, m.refusal = 0, refusal
	}
}

func (m *member) warn(e *Error) {
	if m.transacts {
		return
	}
	slog.Warn("catamaran: offsets might not be committed", "group", m.options.Group, "reason", e.Reason, "cause", e.Message)
}

// streamEnd says how a member continues after a stream.
type streamEnd struct {
	joined    bool // The stream had an assignment.
	leaving   bool // Another stream is only needed to commit and leave.
	over      bool // The member must not open another stream.
	isAbsence bool // Leaving is only for the time in which the caller hangs.
}

// ended drops the records of a stream that has ended.
func (m *member) ended(e *Error) streamEnd {
	m.mu.Lock()
	defer m.mu.Unlock()
	defer m.changed.raise()
	stream := m.stream
	m.stream = memberStream{}
	for i := range m.inHand {
		m.inHand[i].completes = 0
	}
	for _, c := range m.claims {
		c.messages, c.acknowledged, c.generation, c.sought = 0, false, 0, nil
	}
	if stream.released > m.committed {
		m.lose()
	}
	// A member that the group has removed joins again on the next stream.
	final := e.isFinal() && e.Reason != ReasonFencedMemberEpoch && e.Reason != "UNKNOWN_MEMBER"
	if final && m.failure == nil {
		m.failure = e
	}
	left := m.isLeaving() && (m.token == nil || stream.halfClose && e == errEnded)
	isAbsence := m.presence != present && m.failure == nil
	return streamEnd{joined: stream.joined, leaving: m.isLeaving(), over: final || left, isAbsence: isAbsence}
}

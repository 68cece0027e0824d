package catamaran

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"google.golang.org/grpc"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// The offsets of a message that is only partly processed are committed so often.
const partialCommitInterval = time.Second

// member is what a Consumer knows about its current stream. Consumer.mu guards it. All methods accept nil: no stream.
type member struct {
	stream      grpc.BidiStreamingClient[v1.ConsumeRequest, v1.ConsumeResponse]
	queue       []*v1.ConsumeResponse       // Not returned yet. The credit of the stream limits its size.
	records     *v1.ConsumeResponse_Records // The message whose records are being returned.
	returned    int                         // Number of its records that were returned.
	last        bool                        // The last one of these isn't processed yet.
	gap         int64                       // The message_id of a gap that was just reported, or 0.
	processed   map[topicPartition]progress // Until the offsets are committed for sure.
	revoked     map[topicPartition]bool     // Partitions that the member has to release, or has released.
	commits     []*commit                   // Without an answer.
	committedAt time.Time
}

type topicPartition struct {
	topic     string
	partition int32
}

// progress is the committed offset that a partition should have.
type progress struct {
	offset       int64
	leaderEpoch  int32
	topicID      string
	acknowledged bool // The broker commits the offset, at the latest before it assigns the partition to another member.
}

type commit struct {
	progress map[topicPartition]progress
	answered bool
	err      error
}

func newMember(stream grpc.BidiStreamingClient[v1.ConsumeRequest, v1.ConsumeResponse]) *member {
	return &member{stream: stream, processed: map[topicPartition]progress{}, revoked: map[topicPartition]bool{}, committedAt: time.Now()}
}

// send ignores errors: then Recv returns the cause, and the stream ends.
func (m *member) send(request *v1.ConsumeRequest) { _ = m.stream.Send(request) }

func (m *member) acknowledge(id int64) {
	m.send(&v1.ConsumeRequest{Kind: &v1.ConsumeRequest_Acknowledge_{
		Acknowledge: &v1.ConsumeRequest_Acknowledge{MessageId: id},
	}})
}

// take returns the next record or gap, or nothing if none has arrived.
func (m *member) take() (*StoredRecord, *Gap, error) {
	if m == nil {
		return nil, nil, nil
	}
	if m.gap != 0 {
		m.acknowledge(m.gap)
		m.gap = 0
	}
	for m.records == nil || m.returned == len(m.records.GetRecords()) {
		if len(m.queue) == 0 {
			return nil, nil, nil
		}
		message := m.queue[0]
		m.queue = m.queue[1:]
		switch kind := message.GetKind().(type) {
		case *v1.ConsumeResponse_Records_:
			m.records, m.returned = kind.Records, 0
		case *v1.ConsumeResponse_Gap_:
			gap := kind.Gap
			m.gap = gap.GetMessageId()
			return nil, &Gap{
				Topic: gap.GetTopic(), Partition: gap.GetPartition(), Cause: gapCauses[gap.GetCause()],
				Position: gap.GetPosition(), ResumesAt: gap.GetResumesAt(), Records: gap.GetRecords(),
			}, nil
		case *v1.ConsumeResponse_Stopped_:
			return nil, nil, stoppedError(kind.Stopped)
		}
	}
	record := storedRecord(m.records.GetTopic(), m.records.GetPartition(), m.records.GetRecords()[m.returned])
	m.returned++
	m.last = true
	return record, nil, nil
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

// processLast counts the record that was returned last as processed.
func (m *member) processLast() {
	if m == nil || !m.last {
		return
	}
	m.last = false
	record := m.records.GetRecords()[m.returned-1]
	partition := topicPartition{m.records.GetTopic(), m.records.GetPartition()}
	now := progress{
		offset: record.GetOffset() + 1, leaderEpoch: record.GetLeaderEpoch(), topicID: string(m.records.GetTopicId()),
		acknowledged: m.returned == len(m.records.GetRecords()),
	}
	m.processed[partition] = now
	if now.acknowledged {
		m.acknowledge(m.records.GetMessageId())
		m.forgetReleased(partition)
	} else if time.Since(m.committedAt) >= partialCommitInterval {
		m.commit()
	}
}

// forgetReleased removes a partition that the broker has revoked and released. The broker has committed its offset, and
// the member can't commit offsets for it any more.
func (m *member) forgetReleased(partition topicPartition) {
	if m.revoked[partition] && m.processed[partition].acknowledged {
		delete(m.processed, partition)
	}
}

// commit sends the offsets that aren't committed for sure. Returns nil if there are none.
func (m *member) commit() *commit {
	if m == nil || len(m.processed) == 0 {
		return nil
	}
	m.committedAt = time.Now()
	c := &commit{progress: maps.Clone(m.processed)}
	request := &v1.ConsumeRequest_Commit{}
	for partition, p := range c.progress {
		request.Offsets = append(request.Offsets, &v1.PartitionOffset{
			Topic: partition.topic, TopicId: []byte(p.topicID), Partition: partition.partition, Offset: p.offset,
			LeaderEpoch: &p.leaderEpoch,
		})
	}
	m.commits = append(m.commits, c)
	m.send(&v1.ConsumeRequest{Kind: &v1.ConsumeRequest_Commit_{Commit: request}})
	return c
}

// receive handles a message of the broker. Returns false if it reports that acknowledged offsets weren't committed.
func (m *member) receive(message *v1.ConsumeResponse) bool {
	switch kind := message.GetKind().(type) {
	case *v1.ConsumeResponse_Assignment_:
		for _, partition := range partitionsOf(kind.Assignment.GetPartitions()) {
			delete(m.revoked, partition)
		}
		for _, partition := range partitionsOf(kind.Assignment.GetRevoked()) {
			m.revoked[partition] = true
			m.forgetReleased(partition)
		}
	case *v1.ConsumeResponse_Committed_:
		return m.committed(kind.Committed.GetResults())
	default:
		m.queue = append(m.queue, message)
	}
	return true
}

func partitionsOf(topics []*v1.TopicPartitions) []topicPartition {
	var all []topicPartition
	for _, topic := range topics {
		for _, partition := range topic.GetPartitions() {
			all = append(all, topicPartition{topic.GetTopic(), partition})
		}
	}
	return all
}

func (m *member) committed(results []*v1.PartitionOffsetResult) bool {
	at := slices.IndexFunc(m.commits, func(c *commit) bool { return c.isAnsweredBy(results) })
	if at < 0 {
		return false
	}
	c := m.commits[at]
	m.commits = slices.Delete(m.commits, at, at+1)
	c.answered = true
	for _, result := range results {
		partition := topicPartition{result.GetTopic(), result.GetPartition()}
		now, found := m.processed[partition]
		switch {
		case !found: // Released since then.
		case result.GetError() != nil:
			c.err = errorFromProto(result.GetError())
		case now.offset == c.progress[partition].offset:
			delete(m.processed, partition)
		}
	}
	return true
}

// isAnsweredBy tells the answer to a commit from a report about acknowledged records.
func (c *commit) isAnsweredBy(results []*v1.PartitionOffsetResult) bool {
	for _, result := range results {
		if _, found := c.progress[topicPartition{result.GetTopic(), result.GetPartition()}]; !found {
			return false
		}
	}
	return len(results) == len(c.progress)
}

// end notes that the stream has ended. Returns whether offsets of returned records might not be committed.
func (m *member) end() bool {
	if m == nil {
		return false
	}
	for _, c := range m.commits {
		c.answered = true
	}
	return m.last || len(m.processed) > 0
}

package catamaran

import v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"

const (
	// A bunch ends with the record that reaches this size, so that an output of a similar size fits into a request.
	bunchBytesMax = 1 << 20
	// The most partitions whose offsets one transaction can commit.
	bunchPartitionsMax = 1000
)

// bunch is the records and gaps that one transaction processes. They have all arrived under one assignment, since the
// broker checks that the member has had each of their partitions since the epoch in the progress.
type bunch struct {
	records  []*StoredRecord
	gaps     []Gap
	progress Progress

	assignment *v1.ConsumeResponse_Assignment
	indexes    map[topicPartition]int // In progress.Partitions.
	bytes      int
}

func newBunch(group string, assignment *v1.ConsumeResponse_Assignment) *bunch {
	return &bunch{
		progress:   Progress{Group: group, MemberID: assignment.GetMemberId(), MemberEpoch: assignment.GetMemberEpoch()},
		assignment: assignment, indexes: map[topicPartition]int{},
	}
}

// accepts returns whether the bunch can take from this message.
func (b *bunch) accepts(next arrival) bool {
	return next.assignment == b.assignment && next.message.GetStopped() == nil &&
		b.bytes < bunchBytesMax && len(b.indexes) < bunchPartitionsMax
}

func (b *bunch) addRecord(record *StoredRecord, topicID []byte) {
	b.records = append(b.records, record)
	b.bytes += len(record.Key) + len(record.Value)
	for _, header := range record.Headers {
		b.bytes += len(header.Key) + len(header.Value)
	}
	b.advance(topicPartition{record.Topic, record.Partition}, topicID, record.Offset, record.Offset+1, record.LeaderEpoch)
}

func (b *bunch) addGap(gap *Gap, topicID []byte, leaderEpoch int32) {
	b.gaps = append(b.gaps, *gap)
	b.advance(topicPartition{gap.Topic, gap.Partition}, topicID, gap.Position, gap.ResumesAt, leaderEpoch)
}

func (b *bunch) advance(partition topicPartition, topicID []byte, from, to int64, leaderEpoch int32) {
	index, isKnown := b.indexes[partition]
	if !isKnown {
		index = len(b.indexes)
		b.indexes[partition] = index
		b.progress.Partitions = append(b.progress.Partitions,
			Processed{Topic: partition.topic, Partition: partition.partition, TopicID: topicID, FirstOffset: &from})
	}
	processed := &b.progress.Partitions[index]
	processed.Offset, processed.LeaderEpoch = to, &leaderEpoch
	if processed.FirstOffset != nil && to < *processed.FirstOffset { // A gap of lost records leads back.
		processed.FirstOffset = nil
	}
}

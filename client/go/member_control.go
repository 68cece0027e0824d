package catamaran

import (
	"fmt"
	"maps"
	"slices"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// This file has how the caller steers a member, with seeks and pauses, and how it learns of rebalances.
//
// An acknowledgment covers all earlier messages. So records of a paused partition can't wait in the queue: when it's
// their turn, a seek goes back to the first one, and they are dropped.

func (m *member) seek(partition topicPartition, offset int64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.told[partition] // The caller might not know yet that it has left.
	if c == nil {
		c = m.claims[partition]
	}
	switch {
	case m.failure != nil:
		return m.failure
	case c == nil:
		return invalid("partition", fmt.Sprintf("%s-%d isn't assigned to this member.", partition.topic, partition.partition))
	case offset < 0:
		return invalid("offset", fmt.Sprintf("%d isn't a valid offset. Use 0 or more.", offset))
	case !c.isHeld:
		return nil
	}
	for i := range m.inHand {
		if held := &m.inHand[i]; held.claim == c {
			held.isRepeated, held.offset = true, offset
		}
	}
	m.version++
	c.version, c.offset, c.leaderEpoch, c.mustSeek = m.version, offset, -1, true
	if m.stream.joined {
		m.sendSeek(c, offset, -1)
	}
	return nil
}

func (m *member) sendSeek(c *claim, offset int64, leaderEpoch int32) {
	m.stream.seeks++
	c.generation, c.sought, c.mustSeek, c.acknowledged = m.stream.seeks, &offset, false, true
	m.send(&v1.ConsumeRequest{Kind: &v1.ConsumeRequest_Seek_{Seek: &v1.ConsumeRequest_Seek{
		Generation: c.generation,
		Offsets: []*v1.PartitionOffset{
			{Topic: c.topic, TopicId: []byte(c.topicID), Partition: c.partition, Offset: offset, LeaderEpoch: &leaderEpoch},
		},
	}}})
}

// skipFirst drops the rest of the first message if it's from before a seek, if its partition is paused, or if it can't be
// decoded.
func (m *member) skipFirst(message *v1.ConsumeResponse_Records, c *claim) bool {
	if message.GetGeneration() >= c.generation {
		c.sought = nil
		record := m.peekRecord(message, c)
		if record == nil {
			return true
		}
		if !m.paused[c.topicPartition] || c.hasProcessed(record) {
			return false
		}
		m.sendSeek(c, record.Offset, record.LeaderEpoch)
	}
	m.stream.dropFirst()
	m.acknowledge(step{claim: c, offset: c.offset, completes: message.GetMessageId()})
	return true
}

func (m *member) setPaused(partitions map[string][]int32, paused bool) error {
	var named []topicPartition
	for topic, numbers := range partitions {
		for _, number := range numbers {
			if number < 0 || !slices.Contains(m.options.Topics, topic) {
				return invalid("partitions", fmt.Sprintf("%s-%d isn't a valid partition of the topics %v.", topic, number, m.options.Topics))
			}
			named = append(named, topicPartition{topic, number})
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.failure != nil {
		return m.failure
	}
	named = slices.DeleteFunc(named, func(partition topicPartition) bool { return m.paused[partition] == paused })
	for _, partition := range named {
		if m.paused[partition] = true; !paused {
			delete(m.paused, partition)
		}
	}
	m.sendPause(named, !paused)
	return nil
}

// sendPause can name any partitions: the broker skips those that aren't assigned.
func (m *member) sendPause(partitions []topicPartition, resume bool) {
	if len(partitions) == 0 || !m.stream.joined {
		return
	}
	pause := &v1.ConsumeRequest_Pause{Resume: resume}
	for topic, numbers := range byTopic(partitions) {
		pause.Partitions = append(pause.Partitions, &v1.TopicPartitions{Topic: topic, Partitions: numbers})
	}
	m.send(&v1.ConsumeRequest{Kind: &v1.ConsumeRequest_Pause_{Pause: pause}})
}

func (m *member) pausedPartitions() map[string][]int32 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return byTopic(slices.Collect(maps.Keys(m.paused)))
}

func (m *member) assignedPartitions() map[string][]int32 {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.failure != nil || m.presence != present {
		return byTopic(nil)
	}
	return byTopic(missingIn(m.assigned(), nil))
}

func (m *member) assigned() claims {
	assigned := maps.Clone(m.claims)
	maps.DeleteFunc(assigned, func(_ topicPartition, c *claim) bool { return c.revoked })
	return assigned
}

// afterAssignment repeats what the broker doesn't know for this stream or for new partitions, and queues the news.
func (m *member) afterAssignment(isFirst bool) {
	m.sendPause(slices.Collect(maps.Keys(m.paused)), false)
	for _, c := range m.claims {
		if c.mustSeek {
			m.sendSeek(c, c.offset, -1)
		}
	}
	if !m.options.hasRebalanceFuncs() || m.stream.discards {
		return
	}
	assigned, queue := m.assigned(), m.stream.queue
	if isFirst {
		for _, partition := range missingIn(m.told, assigned) {
			m.told[partition].lost = true
		}
	}
	if len(queue) > 0 && queue[len(queue)-1].message == nil {
		queue = queue[:len(queue)-1]
	}
	m.stream.queue = append(queue, arrival{assigned: assigned})
}

// rebalance is a call of a callback. `report` is nil if the caller has set none.
type rebalance struct {
	report     RebalanceFunc
	partitions map[string][]int32
}

// takeRebalance returns what the caller must learn before its next record or its failure. Nil: nothing.
func (m *member) takeRebalance() *rebalance {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.failure != nil || m.presence == absent {
		return m.stepTo(nil)
	}
	if len(m.stream.queue) == 0 || m.stream.queue[0].message != nil {
		return nil
	}
	next := m.stepTo(m.stream.queue[0].assigned)
	if next == nil {
		m.stream.dropFirst()
		m.changed.raise()
	}
	return next
}

// giveUp is takeRebalance before leave. What the caller has in hand won't count as processed, even if a callback commits.
func (m *member) giveUp() *rebalance {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.inHand = nil
	return m.stepTo(nil)
}

// stepTo returns the next report on the way from `told` to these claims, or nil if the caller knows them.
func (m *member) stepTo(target claims) *rebalance {
	report, gone := m.options.OnRevoked, missingIn(m.told, target)
	isKept := func(partition topicPartition) bool { return m.failure == nil && !m.told[partition].lost }
	if lost := slices.DeleteFunc(slices.Clone(gone), isKept); len(lost) > 0 {
		if gone = lost; m.options.OnLost != nil {
			report = m.options.OnLost
		}
	}
	for _, partition := range gone {
		delete(m.told, partition)
	}
	if len(gone) > 0 {
		return &rebalance{report, byTopic(gone)}
	}
	added := missingIn(target, m.told)
	if len(added) == 0 {
		return nil
	}
	m.told = maps.Clone(target)
	return &rebalance{m.options.OnAssigned, byTopic(added)}
}

// missingIn returns the partitions of those claims that `others` doesn't have.
func missingIn(some, others claims) []topicPartition {
	var missing []topicPartition
	for partition, c := range some {
		if others[partition] != c {
			missing = append(missing, partition)
		}
	}
	return missing
}

func byTopic(partitions []topicPartition) map[string][]int32 {
	topics := map[string][]int32{}
	for _, one := range partitions {
		topics[one.topic] = append(topics[one.topic], one.partition)
	}
	for _, numbers := range topics {
		slices.Sort(numbers)
	}
	return topics
}

package catamaran

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

const (
	// See ProducerOptions.BatchBytes.
	batchBytesDefault = 256 << 10
	// Then records without a key go to the next partition.
	keylessBytesMax = 16 << 10
)

// session has the records for one topic that have no result yet. This file puts them into batches and gives them their
// results. session_stream.go sends the batches.
//
// Each message of the stream has one batch: records for one partition. The broker numbers the records of each partition,
// continuing from `resume`. By these sequence numbers, it recognizes a batch that is sent again. So a batch in doubt must
// be sent again, unchanged and before anything new for its partition, even if its records have already failed because of
// the delivery timeout. Batches for different partitions can be reordered.
type session struct {
	producer *Producer
	topic    string
	sendable signal

	mu         sync.Mutex
	resume     *v1.ProduceSessionResume // From the last answer. Nil: the next stream starts a new session.
	layout     layout                   // Zero while resume is nil.
	stream     sessionStream
	unplaced   []*pending       // Records that wait for the layout.
	batches    []*batch         // Those that were sent on the stream come first, in the order of their message ids.
	filling    map[int32]*batch // The last batch of a partition, while it can get more records.
	count      int64            // Records that were accepted.
	newestSent int64            // The highest number of a record that this session has sent.
	batchBytes int64            // Lower than the option once the topic has refused a batch for its size.
	lastError  *Error
	unknownAt  time.Time // When the topic was first reported as unknown.
	expiration *time.Timer

	keyless      int32 // The partition for records without a key.
	keylessBytes int64 // Bytes of records that it got since it was chosen.
}

// layout is what the brokers say about the shape of batches.
type layout struct {
	partitions      int32
	messageBytesMax int64
	batchBytesMax   int64
}

// pending is a record without a result.
type pending struct {
	delivery  *Delivery
	record    *v1.Record
	number    int64 // In the order of Send.
	size      int64 // More than it adds to a message, even as its only record.
	deadline  time.Time
	partition int32
	named     bool // The caller has chosen the partition.
	finished  bool
}

type batch struct {
	partition int32
	records   []*pending
	size      int64
	wasSent   bool // On any stream of the session.
	inDoubt   bool // An earlier stream might have stored it, or still can. Then the partition's earlier ones are, too.
}

func newSession(p *Producer, topic string) *session {
	return &session{
		producer: p, topic: topic, sendable: newSignal(), filling: map[int32]*batch{},
		batchBytes: cmp.Or(p.options.BatchBytes, batchBytesDefault),
	}
}

func (s *session) add(p *pending) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p.number = s.count
	s.count++
	p.deadline = time.Now().Add(s.producer.options.DeliveryTimeout)
	if s.expiration == nil {
		s.expireAfter(s.producer.options.DeliveryTimeout)
	}
	s.place(p)
}

// place puts a record into a batch.
func (s *session) place(p *pending) {
	if s.resume == nil {
		s.unplaced = append(s.unplaced, p)
		s.sendable.raise()
		return
	}
	if p.size > s.layout.messageBytesMax {
		s.finish(p, tooLarge(p.size, s.layout.messageBytesMax))
		return
	}
	p.partition = s.choosePartition(p)
	b := s.filling[p.partition]
	if b == nil || b.size+p.size > min(s.layout.batchBytesMax, s.layout.messageBytesMax) {
		b = &batch{partition: p.partition}
		s.batches, s.filling[p.partition] = append(s.batches, b), b
		s.sendable.raise()
	}
	b.records = append(b.records, p)
	b.size += p.size
}

func (s *session) choosePartition(p *pending) int32 {
	// In another partition, a record could come behind a later one that was already sent.
	if p.named || p.number < s.newestSent {
		return p.partition
	}
	if p.record.Key != nil {
		return partitionOf(p.record.Key, int(s.layout.partitions))
	}
	if s.keylessBytes >= keylessBytesMax {
		s.keyless, s.keylessBytes = (s.keyless+1)%s.layout.partitions, 0
	}
	s.keylessBytes += p.size
	return s.keyless
}

// setLayout places all records again that were never sent.
func (s *session) setLayout(l layout) {
	if l == s.layout {
		return
	}
	s.layout, s.keyless = l, rand.Int32N(l.partitions)
	for _, p := range s.takeRecords(func(b *batch) bool { return !b.wasSent }) {
		s.place(p)
	}
}

// takeRecords removes the unplaced records and some batches, which must include those that are filling. Returns the
// records without a result, in the order of Send.
func (s *session) takeRecords(of func(*batch) bool) []*pending {
	records := s.unplaced
	for _, b := range s.batches {
		if of(b) {
			records = append(records, b.records...)
		}
	}
	s.unplaced, s.batches = nil, slices.DeleteFunc(s.batches, of)
	clear(s.filling)
	slices.SortFunc(records, func(a, b *pending) int { return cmp.Compare(a.number, b.number) })
	return slices.DeleteFunc(records, isFinished)
}

// startOver gives up the session, between two streams. Records in doubt fail, and the others wait for a new session.
func (s *session) startOver(e *Error) {
	s.each(func(p *pending, inDoubt bool) {
		if inDoubt {
			s.fail(p, true, e)
		}
	})
	s.unplaced = s.takeRecords(func(*batch) bool { return true })
	s.resume, s.layout, s.newestSent = nil, layout{}, 0
}

// failAll gives up the session and all its records.
func (s *session) failAll(e *Error) {
	s.startOver(e)
	for _, p := range s.unplaced {
		s.finish(p, e)
	}
	s.unplaced, s.lastError, s.unknownAt = nil, nil, time.Time{}
}

func (s *session) hasWork() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.unplaced)+len(s.batches) > 0
}

func (s *session) outstanding(all []*Delivery) []*Delivery {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.each(func(p *pending, _ bool) { all = append(all, p.delivery) })
	return all
}

// each calls f for all records without a result, and says whether they might have been stored.
func (s *session) each(f func(p *pending, inDoubt bool)) {
	visit := func(records []*pending, inDoubt bool) {
		for _, p := range records {
			if !p.finished {
				f(p, inDoubt)
			}
		}
	}
	for i, b := range s.batches {
		visit(b.records, b.inDoubt || i < s.stream.sent)
	}
	visit(s.unplaced, false)
}

func (s *session) expireAfter(delay time.Duration) {
	s.expiration = time.AfterFunc(delay, func() { s.expire(time.Now()) })
}

// expire fails the records whose delivery timeout is over.
func (s *session) expire(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var next time.Time
	timeout := s.timeoutError()
	s.each(func(p *pending, inDoubt bool) {
		if !p.deadline.After(now) {
			if inDoubt { // It's sent again, but with its result the caller gets its bytes back.
				p.record = proto.CloneOf(p.record)
			}
			s.fail(p, inDoubt, timeout)
		} else if next.IsZero() || p.deadline.Before(next) {
			next = p.deadline
		}
	})
	s.dropFinished()
	s.stream.interruptOlderBroker(now, s.producer.options.DeliveryTimeout)
	s.expiration = nil
	if !next.IsZero() {
		s.expireAfter(next.Sub(now))
	}
}

// dropFinished removes records that have failed and were surely not stored.
func (s *session) dropFinished() {
	s.unplaced = slices.DeleteFunc(s.unplaced, isFinished)
	for _, b := range s.batches[s.stream.sent:] {
		if !b.inDoubt {
			b.setRecords(slices.DeleteFunc(b.records, isFinished))
		}
		if len(b.records) == 0 && s.filling[b.partition] == b {
			delete(s.filling, b.partition)
		}
	}
	s.batches = slices.DeleteFunc(s.batches, func(b *batch) bool { return len(b.records) == 0 })
}

func isFinished(p *pending) bool { return p.finished }

func (b *batch) setRecords(records []*pending) {
	b.records, b.size = records, 0
	for _, p := range records {
		b.size += p.size
	}
}

func (s *session) timeoutError() *Error {
	if e := s.lastError; e != nil && e.Retriable {
		return e
	}
	message := "No broker stored the record within the delivery timeout."
	if s.lastError != nil {
		message += " Last error: " + s.lastError.Message
	}
	return newError(ReasonDeadlineExceeded, message, nil)
}

func tooLarge(size, limit int64) *Error {
	return newError("REQUEST_TOO_LARGE",
		fmt.Sprintf("A request with about %d bytes exceeds the broker's limit of %d bytes. Send smaller records.", size, limit),
		map[string]string{"limit": fmt.Sprint(limit)})
}

// abandon fails all records when the producer is closed.
func (s *session) abandon() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failAll(newError(ReasonDeadlineExceeded, "The producer was closed before the record was stored.", nil))
	if s.expiration != nil {
		s.expiration.Stop()
	}
}

func (s *session) fail(p *pending, inDoubt bool, e *Error) {
	if inDoubt {
		e = newError(ReasonOutcomeUnknown, fmt.Sprintf(
			"The record for topic %s might have been stored. Read the topic before you send it again. Last error: %s",
			s.topic, e.Message), map[string]string{"topic": s.topic})
	}
	s.finish(p, e)
}

func (s *session) finish(p *pending, e *Error) {
	if p.finished {
		return
	}
	p.finished = true
	if e != nil {
		p.delivery.err = e
	}
	p.delivery.complete()
	s.producer.buffer.give(p.size)
}

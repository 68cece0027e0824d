package catamaran

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

const (
	// A batch has at most this many bytes, or a single record.
	batchBytesMax = 256 << 10
	// The number of batches whose offsets a broker remembers, for each producer and partition.
	unansweredBatchesMax = 5
	// Then records without a key go to the next partition.
	keylessBytesMax = 16 << 10
	// A new topic might not be known to every broker yet.
	unknownTopicTime = 2 * time.Second
)

// session has the records for one topic that have no result yet. It decides which batches are sent,
// and handles answers and errors. session_stream.go has the streams.
//
// Each message of the stream has one batch: records for one partition. The broker numbers the records of each partition,
// continuing from `resume`. By these sequence numbers, it recognizes a batch that is sent again. So a batch that might
// have been stored must be sent again, unchanged and in its order, before anything new for its partition. This is also
// the case if its records have already failed because of the delivery timeout. Batches for different partitions can be
// reordered.
type session struct {
	producer *Producer
	topic    string
	wake     chan struct{} // Has a value when there might be something to send.

	mu         sync.Mutex
	resume     *v1.ProduceSessionResume // From the last answer. Nil: the next stream starts a new session.
	window     int64
	streaming  bool                      // Whether a stream is open and nothing was refused on it.
	interrupt  context.CancelFunc        // Ends the current stream.
	heardAt    time.Time                 // When the last answer arrived on it.
	arrived    []*pending                // Records without a partition: the number of partitions isn't known yet.
	queues     map[int32]*partitionQueue // Records that aren't in a batch yet.
	batches    []*batch                  // Without an answer. The first one has the id resume.next_message_id.
	sent       int                       // Number of these batches that were sent on the current stream.
	sentBytes  int64
	count      int64 // Records that were accepted.
	lastError  *Error
	unknownAt  time.Time // When the topic was first reported as unknown.
	expiration *time.Timer

	keyless      int32 // The partition for records without a key.
	keylessBytes int64 // Bytes of records that it got since it was chosen.
}

// pending is a record without a result.
type pending struct {
	delivery *Delivery
	record   *v1.Record
	chosen   *int32
	number   int64 // In the order of Send.
	size     int64
	deadline time.Time
	finished bool
}

type partitionQueue struct {
	records    []*pending
	size       int64
	unanswered int // Batches.
}

type batch struct {
	partition int32
	records   []*pending
	size      int64
	uncertain bool // An earlier stream might have stored it.
}

func newSession(p *Producer, topic string) *session {
	return &session{producer: p, topic: topic, wake: make(chan struct{}, 1), queues: map[int32]*partitionQueue{}}
}

func (s *session) notify() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

func (s *session) add(p *pending) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p.number = s.count
	s.count++
	p.deadline = time.Now().Add(s.producer.options.DeliveryTimeout)
	if s.expiration == nil {
		s.expiration = s.expireAfter(s.producer.options.DeliveryTimeout)
	}
	s.place(p)
	s.notify()
}

// place chooses the partition of a record.
func (s *session) place(p *pending) {
	var partition int32
	switch {
	case s.resume == nil:
		s.arrived = append(s.arrived, p)
		return
	case p.chosen != nil:
		partition = *p.chosen
	case p.record.Key != nil:
		partition = partitionOf(p.record.Key, int(s.resume.GetPartitionCount()))
	default:
		partition = s.keyless
		if s.keylessBytes += p.size; s.keylessBytes >= keylessBytesMax {
			s.keyless, s.keylessBytes = (partition+1)%s.resume.GetPartitionCount(), 0
		}
	}
	queue := s.queue(partition)
	queue.records = append(queue.records, p)
	queue.size += p.size
}

func (s *session) queue(partition int32) *partitionQueue {
	queue := s.queues[partition]
	if queue == nil {
		queue = &partitionQueue{}
		s.queues[partition] = queue
	}
	return queue
}

func (s *session) hasWork() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.arrived)+len(s.batches) > 0 {
		return true
	}
	for _, queue := range s.queues {
		if len(queue.records) > 0 {
			return true
		}
	}
	return false
}

func (s *session) outstanding(all []*Delivery) []*Delivery {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.each(func(p *pending, _ bool) { all = append(all, p.delivery) })
	return all
}

// each calls f for all records without a result. `doubtful` tells whether the record might have been stored.
func (s *session) each(f func(p *pending, doubtful bool)) {
	visit := func(records []*pending, doubtful bool) {
		for _, p := range records {
			if !p.finished {
				f(p, doubtful)
			}
		}
	}
	for i, b := range s.batches {
		visit(b.records, b.uncertain || i < s.sent)
	}
	for _, queue := range s.queues {
		visit(queue.records, false)
	}
	visit(s.arrived, false)
}

// opened notes the first answer of a stream.
func (s *session) opened(answer *v1.ProduceSessionResponse, interrupt context.CancelFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.resume == nil {
		s.keyless = rand.Int32N(answer.GetResume().GetPartitionCount())
	}
	s.resume, s.window, s.interrupt, s.streaming = answer.GetResume(), answer.GetWindowBytes(), interrupt, true
	s.heardAt, s.unknownAt = time.Now(), time.Time{}
	arrived := s.arrived
	s.arrived = nil
	for _, p := range arrived {
		s.place(p)
	}
}

// next returns the next message, or nil if nothing can be sent before an answer or another record arrives.
func (s *session) next() *v1.ProduceSessionRequest {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.streaming || s.sent > 0 && s.sentBytes+batchBytesMax > s.window {
		return nil
	}
	if s.sent == len(s.batches) && !s.fillBatch() {
		return nil
	}
	b := s.batches[s.sent]
	// A large record travels alone: if the broker can't accept a message of this size, it ends the stream, and the error
	// must belong to this record.
	if s.sent > 0 && (b.size > batchBytesMax || s.batches[0].size > batchBytesMax) {
		return nil
	}
	send := &v1.ProduceSessionRequest_Send{MessageId: s.resume.GetNextMessageId() + int64(s.sent), Partition: &b.partition}
	for _, p := range b.records {
		send.Records = append(send.Records, p.record)
	}
	s.sent++
	s.sentBytes += b.size
	return &v1.ProduceSessionRequest{Kind: &v1.ProduceSessionRequest_Send_{Send: send}}
}

// fillBatch adds a batch from the queues. While a batch of a partition has no answer, records gather until they fill
// the next one.
func (s *session) fillBatch() bool {
	for partition, queue := range s.queues {
		ready := queue.unanswered == 0 || queue.unanswered < unansweredBatchesMax && queue.size >= batchBytesMax
		if len(queue.records) == 0 || !ready {
			continue
		}
		b := &batch{partition: partition}
		for _, p := range queue.records {
			if len(b.records) > 0 && b.size+p.size > batchBytesMax {
				break
			}
			b.records = append(b.records, p)
			b.size += p.size
		}
		queue.records = queue.records[len(b.records):]
		queue.size -= b.size
		queue.unanswered++
		s.batches = append(s.batches, b)
		return true
	}
	return false
}

// takeFirst removes the first batch.
func (s *session) takeFirst() *batch {
	b := s.batches[0]
	s.batches = s.batches[1:]
	s.release(b)
	return b
}

func (s *session) release(b *batch) {
	queue := s.queues[b.partition]
	queue.unanswered--
	if queue.unanswered == 0 && len(queue.records) == 0 {
		delete(s.queues, b.partition)
	}
}

// answered handles the answer to the first batch. Returns false if the stream is over: the broker ends it after a refusal.
func (s *session) answered(answer *v1.ProduceSessionResponse) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sent == 0 || len(answer.GetResults()) != 1 {
		return false
	}
	b := s.takeFirst()
	s.sent--
	s.sentBytes -= b.size
	s.resume = answer.GetResume()
	s.heardAt, s.lastError = time.Now(), nil
	result := answer.GetResults()[0]
	if result.GetError() != nil {
		s.endStream(b.partition)
		s.refuse(b, errorFromProto(result.GetError()))
		return false
	}
	for i, p := range b.records {
		p.delivery.partition = b.partition
		if base := result.GetReceipt().GetBaseOffset(); base >= 0 {
			p.delivery.offset = base + int64(i)
		}
		s.finish(p, nil)
	}
	return true
}

// endStream notes that the batches without an answer might have been stored. The exceptions are batches for the partition
// `refused` (-1: none), which were sent behind a refused one: the broker accepts no gaps in the sequence numbers.
func (s *session) endStream(refused int32) {
	for _, b := range s.batches[:s.sent] {
		b.uncertain = b.uncertain || b.partition != refused
	}
	s.sent, s.sentBytes, s.streaming = 0, 0, false
}

// refuse handles a batch that the broker will never accept, and that was removed from the batches.
func (s *session) refuse(b *batch, e *Error) {
	switch e.Reason {
	case "RECORD_TOO_LARGE", "REQUEST_TOO_LARGE", "INVALID_RECORD", "INVALID_TIMESTAMP":
		if half := len(b.records) / 2; half > 0 && !b.uncertain { // Only the records that are the cause must fail.
			s.putFirst(b.partition, b.records[half:])
			s.putFirst(b.partition, b.records[:half])
			return
		}
	case "OUT_OF_ORDER_SEQUENCE", "PRODUCER_FENCED", "UNKNOWN_PRODUCER":
		s.putFirst(b.partition, b.records)
		s.batches[0].uncertain = b.uncertain
		s.startOver(e)
		return
	}
	for _, p := range b.records {
		s.fail(p, b.uncertain, e)
	}
	if b.uncertain { // Its sequence numbers might be in use.
		s.startOver(e)
	}
}

func (s *session) putFirst(partition int32, records []*pending) {
	b := &batch{partition: partition, records: records}
	for _, p := range records {
		b.size += p.size
	}
	s.batches = slices.Insert(s.batches, 0, b)
	s.queue(partition).unanswered++
}

// startOver gives up the session. Records that might have been stored fail, and the others are sent in a new session.
func (s *session) startOver(e *Error) {
	var again []*pending
	s.each(func(p *pending, doubtful bool) {
		if doubtful {
			s.fail(p, true, e)
		} else {
			again = append(again, p)
		}
	})
	slices.SortFunc(again, func(a, b *pending) int { return int(a.number - b.number) })
	s.resume, s.batches, s.queues, s.arrived = nil, nil, map[int32]*partitionQueue{}, again
}

// broke handles the error of a stream. Returns true if the next one can start without a pause.
func (s *session) broke(e *Error) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	wasOpen := s.streaming
	s.lastError = e
	if deniesAccess[e.Reason] {
		if e.Reason != ReasonTLSFailed { // The broker has answered all batches that it has stored.
			s.sent = 0
		}
		s.endStream(-1)
		s.startOver(e)
		s.failArrived(e)
		s.lastError = nil
		return false
	}
	final := !e.Retriable && e.Outcome == Rejected
	if s.sent > 0 && (final || refusesFirst[e.Reason]) {
		first := s.batches[0]
		s.endStream(first.partition)
		if final {
			s.refuse(s.takeFirst(), e)
			return true
		}
		// Other partitions needn't wait for this one.
		slices.SortStableFunc(s.batches, func(a, b *batch) int {
			return boolToInt(a.partition == first.partition) - boolToInt(b.partition == first.partition)
		})
		return false
	}
	s.endStream(-1)
	if wasOpen || !final {
		return false
	}
	if e.Reason == ReasonUnknownTopic {
		if s.unknownAt.IsZero() {
			s.unknownAt = time.Now()
		}
		if time.Since(s.unknownAt) < unknownTopicTime {
			return false
		}
	}
	if s.resume != nil { // For example, the number of partitions has changed.
		s.startOver(e)
		return true
	}
	s.unknownAt = time.Time{}
	s.failArrived(e)
	return true
}

// failArrived fails all records while there is no session.
func (s *session) failArrived(e *Error) {
	for _, p := range s.arrived {
		s.finish(p, e)
	}
	s.arrived = nil
}

// Errors about the client, not about a batch.
var deniesAccess = map[string]bool{ReasonUnauthenticated: true, ReasonPermissionDenied: true, ReasonTLSFailed: true}

// Retriable errors that a stream ends with only if its first batch without an answer wasn't stored.
var refusesFirst = map[string]bool{
	"NOT_LEADER": true, "LEADER_UNKNOWN": true, "FENCED_EPOCH": true, "NOT_ENOUGH_REPLICAS": true, "STORAGE_FULL": true,
}

func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}

func (s *session) expireAfter(delay time.Duration) *time.Timer {
	return time.AfterFunc(delay, func() { s.expire(time.Now()) })
}

// expire fails the records whose delivery timeout is over.
func (s *session) expire(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var next time.Time
	s.each(func(p *pending, doubtful bool) {
		if !p.deadline.After(now) {
			s.fail(p, doubtful, s.timeoutError())
		} else if next.IsZero() || p.deadline.Before(next) {
			next = p.deadline
		}
	})
	s.dropFinished()
	if s.sent > 0 && now.Sub(s.heardAt) >= min(answerTimeout, s.producer.options.DeliveryTimeout) {
		s.interrupt() // The broker might be unreachable: try another one.
	}
	s.expiration = nil
	if !next.IsZero() {
		s.expiration = s.expireAfter(next.Sub(now))
	}
}

// dropFinished removes records that have failed and were surely not stored.
func (s *session) dropFinished() {
	finished := func(p *pending) bool { return p.finished }
	s.arrived = slices.DeleteFunc(s.arrived, finished)
	for _, queue := range s.queues {
		queue.records = slices.DeleteFunc(queue.records, finished)
		queue.size = sizeOf(queue.records)
	}
	kept := s.batches[:s.sent:s.sent]
	for _, b := range s.batches[s.sent:] {
		if !b.uncertain {
			b.records = slices.DeleteFunc(b.records, finished)
			b.size = sizeOf(b.records)
		}
		if len(b.records) > 0 {
			kept = append(kept, b)
		} else {
			s.release(b)
		}
	}
	s.batches = kept
}

func sizeOf(records []*pending) int64 {
	var size int64
	for _, p := range records {
		size += p.size
	}
	return size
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

// abandon fails all records when the producer is closed.
func (s *session) abandon() {
	s.mu.Lock()
	defer s.mu.Unlock()
	closed := newError(ReasonDeadlineExceeded, "The producer was closed before the record was stored.", nil)
	s.each(func(p *pending, doubtful bool) { s.fail(p, doubtful, closed) })
	if s.expiration != nil {
		s.expiration.Stop()
	}
}

func (s *session) fail(p *pending, doubtful bool, e *Error) {
	if doubtful {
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
	close(p.delivery.done)
	s.producer.buffer.give(p.size)
}

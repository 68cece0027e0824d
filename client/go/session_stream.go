package catamaran

import (
	"cmp"
	"log/slog"
	"math"
	"slices"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

const (
	// The number of batches whose offsets a broker remembers, for each producer and partition.
	unansweredBatchesMax = 5
	// A new topic might not be known to every broker yet.
	unknownTopicTime = 2 * time.Second
	// The longest time that a broker waits for the replicas before it ends the stream.
	acknowledgmentTimeout = 30 * time.Second
	// The shortest time between two warnings that no broker takes the records.
	outageWarningInterval = time.Minute
)

// What the reason of an error says about a session.
var (
	// One record of the batch is the cause.
	refusesRecord = map[string]bool{
		"RECORD_TOO_LARGE": true, "REQUEST_TOO_LARGE": true, "INVALID_RECORD": true, "INVALID_TIMESTAMP": true,
	}
	// The session can't continue.
	losesSession = map[string]bool{"OUT_OF_ORDER_SEQUENCE": true, "PRODUCER_FENCED": true, "UNKNOWN_PRODUCER": true}
	// No session of this client can continue.
	deniesAccess = map[string]bool{ReasonUnauthenticated: true, ReasonPermissionDenied: true, ReasonTLSFailed: true}
)

// sessionStream is what a session knows about its current stream. It's zero between two streams.
type sessionStream struct {
	interrupt  func(error)
	opened     *v1.ProduceSessionResponse // The answer to `open`.
	sent       int                        // Batches without an answer. The first has the id resume.next_message_id.
	sentBytes  int64
	unanswered map[int32]int            // The same batches by partition.
	heardAt    time.Time                // When the last response arrived.
	refusal    *Error                   // The answer to the first batch. It's handled when the stream has ended.
	refusedAt  *v1.ProduceSessionResume // Of that answer.
	end        *v1.ProduceSessionResponse_End
}

// run sends the records of the session until the producer is closed.
func (s *session) run() {
	defer s.abandon()
	ctx := s.producer.ctx
	route := newRoute(s.producer.connections)
	var warnedAt time.Time
	for ctx.Err() == nil {
		if !s.hasWork() {
			select {
			case <-s.sendable:
			case <-ctx.Done():
			}
			continue
		}
		failure := exchange(ctx, route, s, s.sendable, v1.NewProducerServiceClient(route.current).ProduceSession)
		if s.ended(failure, time.Now()) || !route.failed(ctx, failure) {
			continue
		}
		isOutage := route.failures > len(route.connections.list()) && failure.Reason != ReasonUnknownTopic
		if isOutage && s.hasWork() && time.Since(warnedAt) >= outageWarningInterval {
			warnedAt = time.Now()
			slog.Warn("catamaran: records can't be sent, and will be retried", "topic", s.topic, "cause", failure.Message)
		}
	}
}

func (s *session) open(interrupt func(error)) *v1.ProduceSessionRequest {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stream = sessionStream{interrupt: interrupt, unanswered: map[int32]int{}}
	timeout := min(s.producer.options.DeliveryTimeout, acknowledgmentTimeout)
	return &v1.ProduceSessionRequest{Kind: &v1.ProduceSessionRequest_Open_{Open: &v1.ProduceSessionRequest_Open{
		Topic: s.topic, TimeoutMs: int32(max(timeout.Milliseconds(), 1)), Resume: s.resume, Notices: true,
	}}}
}

func (s *session) next() (*v1.ProduceSessionRequest, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	stream := &s.stream
	if stream.opened == nil || stream.refusal != nil || stream.end != nil {
		return nil, false
	}
	// While a batch of a partition has no answer, records gather until they fill the next one.
	waiting := s.batches[stream.sent:]
	at := slices.IndexFunc(waiting, func(b *batch) bool {
		unanswered := stream.unanswered[b.partition]
		return unanswered == 0 || unanswered < unansweredBatchesMax && s.filling[b.partition] != b
	})
	if at < 0 {
		return nil, false
	}
	b := waiting[at]
	if stream.sent > 0 && (stream.sentBytes+b.size > stream.opened.GetWindowBytes() || stream.mustWait(s.batches[0], b)) {
		return nil, false
	}
	copy(waiting[1:], waiting[:at])
	waiting[0] = b
	if s.filling[b.partition] == b {
		delete(s.filling, b.partition)
	}
	// The batch names its partition, so a higher count than at its first attempt doesn't move its records.
	send := &v1.ProduceSessionRequest_Send{
		MessageId: s.resume.GetNextMessageId() + int64(stream.sent), Partition: &b.partition, PartitionCount: s.layout.partitions,
		Records: convert(b.records, func(p *pending) *v1.Record { return p.record }),
	}
	b.wasSent, s.newestSent = true, max(s.newestSent, b.records[len(b.records)-1].number)
	stream.sent++
	stream.sentBytes += b.size
	stream.unanswered[b.partition]++
	return &v1.ProduceSessionRequest{Kind: &v1.ProduceSessionRequest_Send_{Send: send}}, false
}

func (s *session) receive(response *v1.ProduceSessionResponse) (liveness, *Error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	stream := &s.stream
	stream.heardAt = time.Now()
	var failure *Error
	switch {
	case stream.opened == nil:
		failure = s.opened(response)
	case response.GetMessageId() >= 0:
		failure = s.answered(response)
	case response.GetEnd() != nil:
		stream.end = response.GetEnd()
	}
	if failure != nil {
		return liveness{}, failure
	}
	s.setLayout(layout{
		partitions:      max(s.layout.partitions, s.resume.GetPartitionCount(), response.GetPartitionCount()),
		messageBytesMax: cmp.Or(stream.opened.GetMessageBytesMax(), math.MaxInt32),
		batchBytesMax:   s.batchBytes,
	})
	s.sendable.raise()
	interval := time.Duration(stream.opened.GetAliveIntervalMs()) * time.Millisecond
	return liveness{interval: interval, progress: response.GetMessageId() >= 0}, nil
}

var errUnexpectedAnswer = newError("INTERNAL", "The broker sent an answer that doesn't match the request.", nil)

func (s *session) opened(answer *v1.ProduceSessionResponse) *Error {
	if answer.GetResume().GetPartitionCount() < 1 {
		return errUnexpectedAnswer
	}
	for _, b := range s.batches {
		if limit := answer.GetMessageBytesMax(); b.wasSent && limit > 0 && b.size > limit {
			return tooLarge(b.size, limit) // The batch can't be sent again, so the session can't be resumed.
		}
	}
	s.resume, s.stream.opened, s.unknownAt = answer.GetResume(), answer, time.Time{}
	return nil
}

func (s *session) answered(answer *v1.ProduceSessionResponse) *Error {
	stream := &s.stream
	if stream.sent == 0 || answer.GetMessageId() != s.resume.GetNextMessageId() || len(answer.GetResults()) != 1 ||
		answer.GetResume() == nil {
		return errUnexpectedAnswer
	}
	result := answer.GetResults()[0]
	if result.GetError() != nil {
		stream.refusal, stream.refusedAt = errorFromProto(result.GetError()), answer.GetResume()
		return nil
	}
	b := s.takeFirst()
	stream.sent--
	stream.sentBytes -= b.size
	stream.unanswered[b.partition]--
	s.resume, s.lastError = answer.GetResume(), nil
	for i, p := range b.records {
		if p.finished {
			continue
		}
		p.delivery.partition = b.partition
		if base := result.GetReceipt().GetBaseOffset(); base >= 0 {
			p.delivery.offset = base + int64(i)
		}
		s.finish(p, nil)
	}
	return nil
}

func (s *session) takeFirst() *batch {
	b := s.batches[0]
	s.batches[0], s.batches = nil, s.batches[1:]
	return b
}

// ended handles the end of a stream. Returns true if the broker works, so that the next stream can go there at once.
func (s *session) ended(e *Error, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	stream := s.stream
	s.stream, s.lastError = sessionStream{}, e
	sent := s.batches[:stream.sent]
	if stream.isOlderBroker() {
		stream.guessEnd(e, sent, s.resume)
	}
	inDoubt := map[int32]bool{} // A later batch of the partition is.
	for i, b := range slices.Backward(sent) {
		refused := i == 0 && stream.refusal != nil
		maybeStored := stream.end == nil || slices.Contains(stream.end.GetMaybeStored(), s.resume.GetNextMessageId()+int64(i))
		b.inDoubt = b.inDoubt || inDoubt[b.partition] || maybeStored && !refused
		inDoubt[b.partition] = b.inDoubt
	}
	switch {
	case stream.refusal != nil:
		s.resume, s.lastError = stream.refusedAt, nil
		s.refuse(stream.refusal)
		return true
	case deniesAccess[e.Reason]:
		s.failAll(e)
	case stream.opened == nil && e.isFinal():
		return s.notOpened(e, now)
	case len(sent) > 0:
		s.postpone(sent[0].partition)
	}
	return false
}

// refuse handles the error that answered the first batch. A broker checks a batch before it looks for a duplicate, with the
// current time and settings. So it can refuse a batch in doubt that is stored, and whose sequence numbers are in use.
func (s *session) refuse(e *Error) {
	b := s.batches[0]
	if e.Reason == "RECORD_TOO_LARGE" && len(b.records) > 1 {
		s.batchBytes = min(s.batchBytes, b.size/2)
	}
	if b.inDoubt || losesSession[e.Reason] {
		s.startOver(e)
	} else if half := len(b.records) / 2; half > 0 && refusesRecord[e.Reason] {
		rest := &batch{partition: b.partition, wasSent: true}
		rest.setRecords(b.records[half:])
		b.setRecords(b.records[:half])
		s.batches = slices.Insert(s.batches, 1, rest)
	} else {
		for _, p := range s.takeFirst().records {
			s.finish(p, e)
		}
	}
}

// notOpened handles a final error as the answer to `open`, and returns like ended.
func (s *session) notOpened(e *Error, now time.Time) bool {
	if e.Reason == ReasonUnknownTopic {
		s.unknownAt = cmp.Or(s.unknownAt, now)
		if now.Sub(s.unknownAt) < unknownTopicTime {
			return false
		}
	}
	if s.resume != nil { // For example, the topic was recreated.
		s.startOver(e)
	} else {
		s.failAll(e)
	}
	return true
}

// postpone moves the batches of a partition to the end. Answers have the order of the messages, so a partition that can't
// be written would block all others.
func (s *session) postpone(partition int32) {
	isPostponed := func(b *batch) bool { return b.partition == partition }
	postponed := slices.DeleteFunc(slices.Clone(s.batches), func(b *batch) bool { return !isPostponed(b) })
	s.batches = append(slices.DeleteFunc(s.batches, isPostponed), postponed...)
}

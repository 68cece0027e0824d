package catamaran

import (
	"cmp"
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
	// What the cluster's limits.batch_bytes can raise a broker's limit for a message to.
	raisedMessageBytesMax = 104 << 20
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
	to         destination
	opened     *v1.ProduceSessionResponse // The answer to `open`, once it has been checked.
	nextID     int64
	sent       int // Batches with isSent.
	sentBytes  int64
	unanswered map[int32]int // The same batches by partition.
	usedAt     time.Duration // When the last answer arrived.
	hasRefusal bool          // So the broker ends the stream.
	isUnneeded bool          // So the session ends the stream.
	end        *v1.ProduceSessionResponse_End
}

// aim begins a stream.
func (s *session) aim(to destination) {
	s.router.mu.Lock()
	defer s.router.mu.Unlock()
	s.stream = sessionStream{to: to, unanswered: map[int32]int{}}
	if to.leaderAddress != "" {
		s.leader.needed = false
	}
}

func (s *session) open(func(error)) *encoded {
	r := s.router
	r.mu.Lock()
	defer r.mu.Unlock()
	timeout := min(r.producer.options.DeliveryTimeout, acknowledgmentTimeout)
	open := &v1.ProduceSessionRequest_Open{
		Topic: r.topic, TimeoutMs: int32(max(timeout.Milliseconds(), 1)), Resume: s.resume,
		Notices: true, Unordered: true, ReportLayout: true,
	}
	return &encoded{generated: &v1.ProduceSessionRequest{Kind: &v1.ProduceSessionRequest_Open_{Open: open}}}
}

func (s *session) next() (*encoded, bool) {
	r, stream := s.router, &s.stream
	r.mu.Lock()
	defer r.mu.Unlock()
	if stream.opened == nil || stream.hasRefusal || stream.isUnneeded || stream.end != nil {
		return nil, false
	}
	waiting := s.batches[stream.sent:]
	at := s.firstSendable(waiting)
	if at < 0 {
		return nil, false
	}
	b := waiting[at]
	copy(waiting[1:], waiting[:at])
	waiting[0] = b
	r.seal(b)
	b.isSent, b.messageID = true, stream.nextID
	stream.nextID++
	stream.sent++
	stream.sentBytes += b.size
	stream.unanswered[b.partition]++
	// The batch names its partition, so a higher count than at its first attempt doesn't move its records.
	return b.encode(max(r.shape.partitions, s.resume.GetPartitionCount())), false
}

// firstSendable returns the index of the batch to send now, or -1.
func (s *session) firstSendable(waiting []*batch) int {
	r, stream := s.router, &s.stream
	var crowded []int32 // Partitions whose next batch has no room in the window.
	for i, b := range waiting {
		unanswered := stream.unanswered[b.partition]
		switch {
		case r.held[b.partition] != nil && !b.inDoubt:
		case unanswered >= unansweredBatchesMax || slices.Contains(crowded, b.partition):
		case unanswered > 0 && r.filling[b.partition] == b: // Records gather until they fill the batch.
		case stream.sent == 0 || stream.sentBytes+b.size <= stream.opened.GetWindowBytes():
			return i
		case unanswered == 0: // If smaller batches could pass it, this one might never get room.
			return -1
		default: // The partition might be stalled, and must not hold back others.
			crowded = append(crowded, b.partition)
		}
	}
	return -1
}

func (s *session) receive(response *v1.ProduceSessionResponse) (liveness, *Error) {
	return s.receiveAt(response, clock())
}

func (s *session) receiveAt(response *v1.ProduceSessionResponse, now time.Duration) (liveness, *Error) {
	r, stream := s.router, &s.stream
	r.mu.Lock()
	defer r.mu.Unlock()
	var failure *Error
	switch {
	case stream.opened == nil:
		failure, stream.usedAt = s.opened(response), now
	case response.GetMessageId() >= 0:
		failure, stream.usedAt = s.answered(response), now
	case response.GetEnd() != nil:
		stream.end = response.GetEnd()
	}
	if failure != nil {
		return liveness{}, failure
	}
	r.learn(s, response)
	s.sendable.raise()
	interval := time.Duration(stream.opened.GetAliveIntervalMs()) * time.Millisecond
	if stream.isUnneeded = stream.end == nil && s.isUnneeded(now); stream.isUnneeded {
		failure = errUnneeded
	}
	return liveness{interval: interval, progress: response.GetMessageId() >= 0}, failure
}

var errUnexpectedAnswer = newError("INTERNAL", "The broker sent an answer that doesn't match the request.", nil)

func (s *session) opened(answer *v1.ProduceSessionResponse) *Error {
	if answer.GetResume().GetPartitionCount() < 1 {
		return errUnexpectedAnswer
	}
	if answer.GetLayout() == nil {
		return errBrokerTooOld
	}
	if !s.admits(answer) {
		return errOtherBroker
	}
	limit := sendableBytesMax(answer)
	for _, b := range s.batches {
		if b.inDoubt && b.size > limit {
			return tooLarge(b.size, limit) // The batch can't be sent again, so the session can't be resumed.
		}
	}
	s.resume, s.messageBytesMax, s.unknownAt = answer.GetResume(), limit, 0
	s.stream.opened, s.stream.nextID = answer, s.resume.GetNextMessageId()
	if s.leader == nil {
		s.router.identify(answer)
	} else if s.stream.to.leaderAddress != "" {
		s.leader.trusted = true
		s.router.reroute()
	}
	return nil
}

// sendableBytesMax returns the size of the largest message for this stream. The broker's limit can change while the stream
// lasts, so the broker decides. A message above the window travels alone, so a refusal has only one explanation.
func sendableBytesMax(opened *v1.ProduceSessionResponse) int64 {
	limit := opened.GetMessageBytesMax()
	if limit > opened.GetWindowBytes() {
		return max(limit, raisedMessageBytesMax)
	}
	return limit
}

// answered handles the answer to the first batch of any partition.
func (s *session) answered(answer *v1.ProduceSessionResponse) *Error {
	r, stream := s.router, &s.stream
	sent := s.batches[:stream.sent]
	at := slices.IndexFunc(sent, func(b *batch) bool { return b.messageID == answer.GetMessageId() && b.refusal == nil })
	if at < 0 || len(answer.GetResults()) != 1 || answer.GetResume() == nil {
		return errUnexpectedAnswer
	}
	b, result := sent[at], answer.GetResults()[0]
	if result.GetError() != nil {
		s.resume, b.refusal, stream.hasRefusal = answer.GetResume(), errorFromProto(result.GetError()), true
		return nil
	}
	if slices.ContainsFunc(sent[:at], func(earlier *batch) bool { return earlier.partition == b.partition }) {
		return errUnexpectedAnswer
	}
	copy(sent[1:], sent[:at])
	s.batches[0], s.batches = nil, s.batches[1:]
	stream.sent--
	stream.sentBytes -= b.size
	stream.unanswered[b.partition]--
	s.resume, s.lastError = answer.GetResume(), nil
	if stream.to.leaderAddress != "" {
		s.leader.pause = 0
	}
	if r.held[b.partition] != nil && stream.unanswered[b.partition] == 0 {
		r.reroute()
	}
	r.succeed(b, result.GetReceipt().GetBaseOffset())
	return nil
}

// ended handles the end of a stream. Returns true if the next stream needs no pause and no other broker.
func (s *session) ended(e *Error, now time.Duration) bool {
	r := s.router
	r.mu.Lock()
	defer r.mu.Unlock()
	stream := s.stream
	s.stream = sessionStream{}
	atOnce := s.conclude(&stream, e, now)
	isAtLeader := stream.to.leaderAddress != ""
	if isAtLeader {
		s.judge(&stream, now)
	}
	if slices.ContainsFunc(s.batches, func(b *batch) bool { return !b.inDoubt && b.size > r.shape.messageBytesMax }) {
		r.placeAgain() // The limit has fallen while the batch was busy.
	}
	r.reroute()
	return atOnce || isAtLeader && !s.leader.trusted // Then it has its own pause.
}

// conclude decides what becomes of the batches after a stream, and returns like ended.
func (s *session) conclude(stream *sessionStream, e *Error, now time.Duration) bool {
	if stream.isUnneeded {
		return true
	}
	if stream.opened == nil && stream.to.leaderAddress != "" { // Another program might have the address, so no record fails.
		if e.isFinal() && !slices.ContainsFunc(s.batches, (*batch).isBusy) {
			s.resume = nil
		}
		return true
	}
	s.lastError = e
	sent := slices.Clone(s.batches[:stream.sent])
	if stream.end == nil && len(sent) == 1 && e.Reason == "REQUEST_TOO_LARGE" {
		// The broker couldn't read the message, so it has sent neither an answer nor a notice.
		sent[0].refusal, stream.hasRefusal, stream.end = cmp.Or(sent[0].refusal, e), true, &v1.ProduceSessionResponse_End{}
	}
	inDoubt := map[int32]bool{} // A later batch of the partition is.
	for _, b := range slices.Backward(sent) {
		maybeStored := stream.end == nil || slices.Contains(stream.end.GetMaybeStored(), b.messageID)
		b.isSent, b.inDoubt = false, b.inDoubt || inDoubt[b.partition] || maybeStored && b.refusal == nil
		inDoubt[b.partition] = b.inDoubt
	}
	switch {
	case stream.hasRefusal:
		s.lastError = nil
		s.refuse(sent)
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

// refuse handles the errors that have answered these batches. A broker checks a batch before it looks for a duplicate, with
// the current time and settings. So it can refuse a batch in doubt that is stored, and whose sequence numbers are in use.
func (s *session) refuse(sent []*batch) {
	r := s.router
	var loss *Error
	for _, b := range sent {
		e := b.refusal
		if b.refusal = nil; e == nil {
			continue
		}
		if e.Reason == ReasonRecordTooLarge && len(b.records) > 1 {
			r.refusedBytes = min(cmp.Or(r.refusedBytes, b.size), b.size)
		}
		if b.inDoubt || losesSession[e.Reason] {
			loss = cmp.Or(loss, e)
		} else if half := len(b.records) / 2; half > 0 && refusesRecord[e.Reason] {
			rest := &batch{partition: b.partition}
			rest.setRecords(b.records[half:])
			b.setRecords(b.records[:half])
			s.batches = slices.Insert(s.batches, slices.Index(s.batches, b)+1, rest)
		} else {
			for _, p := range b.records {
				r.finish(p, e)
			}
			s.batches = slices.DeleteFunc(s.batches, func(other *batch) bool { return other == b })
		}
	}
	if loss != nil {
		s.startOver(loss)
	}
}

// notOpened handles a final error as the answer to `open`, and returns like ended.
func (s *session) notOpened(e *Error, now time.Duration) bool {
	if e.Reason == ReasonUnknownTopic {
		s.unknownAt = cmp.Or(s.unknownAt, now)
		if now-s.unknownAt < unknownTopicTime {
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

// postpone moves the batches of a partition to the end. If one can't be written, the broker ends the stream. At the
// front of each new stream, that partition could fill the window and block all others.
func (s *session) postpone(partition int32) {
	isPostponed := func(b *batch) bool { return b.partition == partition }
	postponed := slices.DeleteFunc(slices.Clone(s.batches), func(b *batch) bool { return !isPostponed(b) })
	s.batches = append(slices.DeleteFunc(s.batches, isPostponed), postponed...)
}

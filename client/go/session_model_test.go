package catamaran

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// A router and its sessions run against a model of the brokers, on one goroutine, in an order that a seed chooses. The
// router's invariants hold after each step, and no record goes to a wrong broker. At the end:
//   - Every record has a result. A stored one is at its offset, a rejected one is nowhere, and none is stored twice.
//   - In a partition, the records of one producer id have the order of Send. So do all records that have succeeded.
//   - Broken streams and moves alone fail no record. Records that can never be stored fail alone, if no stream breaks.
//   - A key's partition comes from the newest count, unless a later record was sent before it.
func TestSessionsAgainstAModel(t *testing.T) {
	var atLeaders, onDetours, overtaking int
	for seed := range uint64(300) {
		w := newSessionWorld(t, seed)
		for range 700 {
			w.step(true)
		}
		w.finish()
		for len(w.stale) > 0 {
			w.storeStale()
		}
		w.checkResults()
		atLeaders, onDetours, overtaking = atLeaders+w.atLeaders, onDetours+w.onDetours, overtaking+w.overtaking
	}
	if min(atLeaders, onDetours, overtaking) < 100 {
		t.Errorf("only %d messages went to leaders, %d took a detour, and %d answers overtook", atLeaders, onDetours, overtaking)
	}
}

const modelMessageBytesMax, modelBrokers = 1000, 3

type sessionWorld struct {
	t       *testing.T
	seed    uint64
	random  *rand.Rand
	breaks  bool // Streams end while their messages can still be stored.
	invalid bool // Some records can never be stored.
	harsh   bool // Both. Also, records expire, sessions and topics are lost, and any batch can be refused, even a stored one.
	now     time.Duration
	router  *router
	records []*modelRecord // By their number, from 0.

	topic      byte // Its id.
	partitions int32
	layout     *v1.ProduceSessionResponse_Layout
	producers  int64
	logs       map[modelLog][]int64     // The numbers of the records.
	offsets    map[fakeProducer][]int64 // By sequence number.
	streams    map[*session]*modelStream
	stale      []modelAppend // Of streams that broke. They can still be stored.
	newestSent int64

	atLeaders, onDetours, overtaking int
}

type modelRecord struct {
	Record
	delivery *Delivery
	copies   int
	log      modelLog
	storedBy int64 // The producer id.
}

type modelLog struct {
	topic     byte
	partition int32
}

type modelStream struct {
	session    *session
	isWrong    bool // Another broker or cluster has the leader's address.
	resume     *v1.ProduceSessionResume
	sequences  map[int32]int // For the next message that arrives.
	nextID     int64
	count      int32 // Of the last message.
	heardCount int32 // The highest one that the session has received.
	layout     *v1.ProduceSessionResponse_Layout
	appends    []modelAppend
	responses  []*v1.ProduceSessionResponse
	status     *Error // Set when the broker has ended the stream.
}

type modelAppend struct {
	id       int64
	topic    byte
	producer fakeProducer
	sequence int
	records  []*v1.Record
}

func newSessionWorld(t *testing.T, seed uint64) *sessionWorld {
	producer := &Producer{options: ProducerOptions{DeliveryTimeout: time.Hour}}
	w := &sessionWorld{
		t: t, seed: seed, random: rand.New(rand.NewPCG(seed, 0)), router: newRouter(producer, "t", func(*session) {}),
		breaks: seed%4 != 0, invalid: seed%4 != 1, harsh: seed%4 >= 2, now: time.Second,
		partitions: 2, logs: map[modelLog][]int64{}, offsets: map[fakeProducer][]int64{}, streams: map[*session]*modelStream{},
	}
	w.elect()
	t.Cleanup(w.router.abandon)
	return w
}

func (w *sessionWorld) check(ok bool, format string, values ...any) {
	if !ok {
		w.t.Helper()
		w.t.Fatalf("seed %d: %s", w.seed, fmt.Sprintf(format, values...))
	}
}

// elect makes a new layout. Some partitions have no leader, and some brokers a new address.
func (w *sessionWorld) elect() {
	leaders := make([]*v1.ProduceSessionResponse_Leader, modelBrokers)
	for i := range leaders {
		leaders[i] = &v1.ProduceSessionResponse_Leader{BrokerId: int32(i), Address: fmt.Sprint(i, ":", w.random.IntN(8)/7)}
	}
	for partition := range w.partitions {
		if w.random.IntN(8) > 0 {
			leader := leaders[w.random.IntN(modelBrokers)]
			leader.Partitions = append(leader.Partitions, partition)
		}
	}
	w.layout = &v1.ProduceSessionResponse_Layout{
		Revision: w.layout.GetRevision() + 1, BatchBytesMax: 800 + 400*w.random.Int64N(5)/4,
		Leaders: slices.DeleteFunc(leaders, func(l *v1.ProduceSessionResponse_Leader) bool { return len(l.Partitions) == 0 }),
	}
}

func (w *sessionWorld) finish() {
	for steps := 0; slices.ContainsFunc(w.router.sessions, (*session).hasWork); steps++ {
		w.check(steps < 100_000, "the sessions make no progress")
		w.step(false)
	}
}

func (w *sessionWorld) step(withFaults bool) {
	defer w.checkInvariants()
	w.now += 20 * time.Millisecond
	session := w.router.sessions[w.random.IntN(len(w.router.sessions))]
	s := w.streams[session]
	switch n := w.random.IntN(200); {
	case n < 24 && withFaults:
		w.send()
	case s == nil:
		w.open(session, withFaults && n < 44)
	case n < 80:
		w.write(s)
	case n < 116:
		w.answer(s, "")
	case n < 184:
		w.read(s)
	case !withFaults:
	case n < 187:
		w.endWithNotice(s, newError("SHUTTING_DOWN", "", nil), n == 184)
	case n < 190 && w.breaks:
		w.breakStream(s)
	case n < 193 && len(w.stale) > 0:
		w.storeStale()
	case n == 193:
		w.partitions++
		fallthrough
	case n == 194 || n == 195:
		w.elect()
		w.respond(s, &v1.ProduceSessionResponse{MessageId: -2})
	case n == 196: // Idle streams end.
		w.now += leaderIdleTime
		w.respond(s, &v1.ProduceSessionResponse{MessageId: -2})
	case n == 197 && w.harsh:
		w.answer(s, []string{"PRODUCER_FENCED", "LIMIT_EXCEEDED", "INVALID_TIMESTAMP"}[w.random.IntN(3)])
	case n == 198 && w.harsh && len(w.records) > 0:
		w.router.expire(modelDeadline(w.random.Int64N(int64(len(w.records)))))
	case n == 199 && w.harsh && w.random.IntN(3) == 0:
		w.topic, w.partitions = w.topic+1, 2
		w.elect()
	}
}

func (w *sessionWorld) checkInvariants() {
	r, owners, last := w.router, map[int32]*session{}, map[int32]*batch{}
	for _, s := range r.sessions {
		for i, b := range s.batches {
			w.check(b.isSent == (i < s.stream.sent), "the sent batches aren't the first ones")
			if before := last[b.partition]; before != nil {
				w.check(owners[b.partition] == s, "partition %d is in two sessions", b.partition)
				w.check(before.newest() < b.records[0].number, "the batches of partition %d are out of order", b.partition)
				w.check(before.isBusy() || !b.isBusy(), "a busy batch of partition %d is behind another one", b.partition)
			} else if r.choice(b.partition) != s {
				w.check(r.held[b.partition] == s && b.isBusy(), "partition %d hasn't moved", b.partition)
			}
			owners[b.partition], last[b.partition] = s, b
		}
	}
	for partition, s := range r.held {
		w.check(owners[partition] == s && r.choice(partition) != s, "partition %d is held without a cause", partition)
	}
}

// A value of one byte can never be stored.
func (w *sessionWorld) send() {
	size := []int{1, 2, 2, 2, 2, 2, 300, 300, 300, modelMessageBytesMax}[w.random.IntN(10)]
	if !w.invalid {
		size = max(size, 2)
	}
	record := Record{Value: make([]byte, size), Key: fmt.Append(nil, w.random.IntN(9))}
	if w.random.IntN(2) == 0 {
		record.Partition = OnPartition(w.random.Int32N(2))
	}
	w.add(record)
}

// add gives a record its number as its timestamp.
func (w *sessionWorld) add(record Record) *Delivery {
	number := int64(len(w.records))
	record.Timestamp = time.UnixMilli(number)
	delivery := w.router.add(&record, modelDeadline(number))
	w.records = append(w.records, &modelRecord{Record: record, delivery: delivery})
	return delivery
}

// Later than any timer of the test fires.
func modelDeadline(number int64) time.Duration {
	return 1000*time.Hour + time.Duration(number)*time.Hour
}

// open begins the stream that the session wants, if any.
func (w *sessionWorld) open(session *session, withFault bool) *modelStream {
	address, wait := session.plan(w.now)
	if wait > 0 {
		return nil
	}
	session.aim(destination{leaderAddress: address, isLearned: address != ""})
	open := session.open(nil).generated.(*v1.ProduceSessionRequest).GetOpen()
	resume, fault := open.GetResume(), w.random.IntN(5)
	switch {
	case withFault && address != "" && fault < 2: // What another program says fails no record.
		session.ended([]*Error{errSilent, newError(ReasonPermissionDenied, "", nil)}[fault], w.now)
		return nil
	case resume != nil && (resume.TopicId[0] != w.topic || withFault && w.harsh && fault == 2):
		session.ended(newError("VERSION_MISMATCH", "", nil), w.now)
		return nil
	case resume == nil:
		w.producers++
		resume = &v1.ProduceSessionResume{
			Producer: &v1.ProducerIdentity{ProducerId: w.producers}, PartitionCount: w.partitions, TopicId: []byte{w.topic},
		}
	}
	s := &modelStream{
		session: session, resume: resume, sequences: map[int32]int{}, nextID: resume.NextMessageId, count: resume.PartitionCount,
		isWrong: withFault && address != "" && fault > 2,
	}
	for _, next := range resume.NextSequences {
		s.sequences[next.Partition] += int(next.NextSequence)
	}
	answer := &v1.ProduceSessionResponse{
		MessageId: -1, Resume: resume, WindowBytes: 5000, MessageBytesMax: modelMessageBytesMax, AliveIntervalMs: 1000,
		ClusterId: "c",
	}
	_, _ = fmt.Sscanf(address, "%d:", &answer.BrokerId)
	if s.isWrong && fault == 3 {
		answer.ClusterId = "other"
	} else if s.isWrong {
		answer.BrokerId++
	}
	w.streams[session] = s
	w.respond(s, answer)
	return s
}

func (w *sessionWorld) respond(s *modelStream, response *v1.ProduceSessionResponse) {
	if s.status != nil {
		return
	}
	if s.resume.TopicId[0] == w.topic {
		response.PartitionCount = w.partitions
		if s.layout != w.layout {
			response.Layout, s.layout = w.layout, w.layout
		}
	}
	s.responses = append(s.responses, response)
}

func (w *sessionWorld) write(s *modelStream) {
	message, _ := s.session.next()
	if message == nil {
		return
	}
	var request v1.ProduceSessionRequest
	w.check(proto.Unmarshal(*message.wire, &request) == nil, "a message isn't valid")
	send, topic := request.GetSend(), s.resume.TopicId[0]
	w.check(!s.isWrong, "records go to a wrong broker")
	w.check(send.MessageId == s.nextID, "message %d instead of %d", send.MessageId, s.nextID)
	w.check(len(*message.wire) <= modelMessageBytesMax, "a message is too large")
	w.check(topic != w.topic || send.PartitionCount >= max(s.count, s.heardCount), "the count %d is outdated", send.PartitionCount)
	for _, record := range send.Records {
		number := record.GetTimestampMs()
		if number > w.newestSent && w.records[number].Partition == nil && record.Key != nil {
			w.check(partitionOf(record.Key, int(send.PartitionCount)) == send.GetPartition(), "record %d has an old partition", number)
		}
		w.newestSent = max(w.newestSent, number)
	}
	if s.session.stream.to.leaderAddress != "" {
		w.atLeaders++
	} else if s.session.leader != nil {
		w.onDetours++
		w.check(s.session.batches[s.session.stream.sent-1].inDoubt, "a detour has a new message")
	}
	if s.status == nil {
		producer := fakeProducer{s.resume.Producer.ProducerId, send.GetPartition()}
		s.appends = append(s.appends, modelAppend{send.MessageId, topic, producer, s.sequences[producer.partition], send.Records})
	}
	s.sequences[send.GetPartition()] += len(send.Records)
	s.nextID, s.count = s.nextID+1, send.PartitionCount
}

// store returns the offset of the first record, or the reason for a refusal.
func (w *sessionWorld) store(a modelAppend) (int64, string) {
	offsets, log := w.offsets[a.producer], modelLog{a.topic, a.producer.partition}
	switch {
	case a.sequence < len(offsets):
		return offsets[a.sequence], ""
	case slices.ContainsFunc(a.records, func(r *v1.Record) bool { return len(r.Value) == 1 }):
		return 0, "INVALID_RECORD"
	case a.sequence > len(offsets):
		return 0, "OUT_OF_ORDER_SEQUENCE"
	}
	for _, record := range a.records {
		w.offsets[a.producer] = append(w.offsets[a.producer], int64(len(w.logs[log])))
		w.logs[log] = append(w.logs[log], record.GetTimestampMs())
		r := w.records[record.GetTimestampMs()]
		r.copies, r.log, r.storedBy = r.copies+1, log, a.producer.id
	}
	return w.offsets[a.producer][a.sequence], ""
}

func (w *sessionWorld) storeStale() {
	w.store(w.stale[0])
	w.stale = w.stale[1:]
}

// answer handles the oldest message of some partition. With a reason, it refuses it.
func (w *sessionWorld) answer(s *modelStream, reason string) {
	if s.resume.TopicId[0] != w.topic {
		w.endWithNotice(s, newError(ReasonUnknownTopic, "", nil), false)
	}
	if len(s.appends) == 0 {
		return
	}
	producer := s.appends[w.random.IntN(len(s.appends))].producer
	at := slices.IndexFunc(s.appends, func(a modelAppend) bool { return a.producer == producer })
	w.overtaking += min(at, 1)
	a := s.appends[at]
	s.appends = slices.Delete(s.appends, at, at+1)
	var offset int64
	if reason == "" {
		offset, reason = w.store(a)
	}
	s.resume = proto.CloneOf(s.resume)
	s.resume.NextMessageId = max(s.resume.NextMessageId, a.id+1)
	result := &v1.ProduceResponse_PartitionResult{Error: &v1.Error{Reason: reason}}
	if reason == "" { // The entries of one partition add up.
		result = &v1.ProduceResponse_PartitionResult{Receipt: &v1.Receipt{BaseOffset: offset}}
		s.resume.NextSequences = append(s.resume.NextSequences,
			&v1.ProduceSessionResume_PartitionSequence{Partition: a.producer.partition, NextSequence: int32(len(a.records))})
	}
	w.respond(s, &v1.ProduceSessionResponse{MessageId: a.id, Resume: s.resume, Results: []*v1.ProduceResponse_PartitionResult{result}})
	if reason != "" {
		w.endWithNotice(s, errEnded, false)
	}
}

// endWithNotice stores some more messages, without answers. Others are rejected, or are still on their way to a leader.
func (w *sessionWorld) endWithNotice(s *modelStream, status *Error, useAnotherBroker bool) {
	end := &v1.ProduceSessionResponse_End{UseAnotherBroker: useAnotherBroker}
	for _, a := range s.appends {
		if fate := w.random.IntN(3); fate == 0 && w.breaks {
			w.stale, end.MaybeStored = append(w.stale, a), append(end.MaybeStored, a.id)
		} else if fate == 1 {
			if _, reason := w.store(a); reason == "" {
				end.MaybeStored = append(end.MaybeStored, a.id)
			}
		}
	}
	w.respond(s, endNotice(end))
	s.appends, s.status = nil, status
}

func (w *sessionWorld) breakStream(s *modelStream) {
	w.stale = append(w.stale, s.appends...)
	w.end(s, errSilent)
}

func (w *sessionWorld) end(s *modelStream, e *Error) {
	delete(w.streams, s.session)
	s.session.ended(e, w.now)
}

func (w *sessionWorld) read(s *modelStream) {
	if len(s.responses) > 0 {
		_, failure := s.session.receiveAt(s.responses[0], w.now)
		s.heardCount, s.responses = s.responses[0].PartitionCount, s.responses[1:]
		if failure != nil {
			w.check(failure == errOtherBroker || failure == errUnneeded, "the session ends the stream with %v", failure)
			w.check(len(s.appends) == 0, "the session ends a stream that has messages")
			w.end(s, failure)
		}
	} else if s.status != nil {
		w.end(s, s.status)
	}
}

func (w *sessionWorld) checkResults() {
	var bytes int64
	for number, r := range w.records {
		d, storable := r.delivery, len(r.Value) > 1 && len(r.Value) < modelMessageBytesMax
		bytes += r.size()
		w.check(d.done.Load() != nil && r.copies <= 1, "record %d has no result, or %d copies", number, r.copies)
		e := d.err
		if e == nil {
			w.check(r.copies == 1 && d.partition == r.log.partition && w.logs[r.log][d.offset] == int64(number),
				"record %d isn't at its offset", number)
			continue
		}
		w.check(e.Outcome == Unknown || r.copies == 0, "record %d is stored, but has the error %v", number, e)
		w.check(w.harsh || !storable && e.Outcome == Rejected, "record %d has failed: %v", number, e)
	}
	for log, numbers := range w.logs {
		last, lastSuccess := map[int64]int64{}, int64(0)
		for _, number := range numbers {
			r := w.records[number]
			w.check(number >= last[r.storedBy] && (r.delivery.err != nil || number >= lastSuccess), "%v has the order %v", log, numbers)
			if last[r.storedBy] = number; r.delivery.err == nil {
				lastSuccess = number
			}
		}
	}
	w.check(w.router.producer.buffer.used == -bytes, "the buffer hasn't got all its room back")
}

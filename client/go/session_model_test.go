package catamaran

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// A session runs against a model of the brokers, on one goroutine, in an order that a seed chooses. At the end:
//   - Every record has a result. A stored one is at its offset, a rejected one is nowhere, and none is stored twice.
//   - The records that one session has stored in a partition have the order of Send.
//   - Broken streams alone fail no record. Records that can never be stored fail alone, if no stream breaks.
//   - A key's partition comes from the newest count, unless a later record was sent before it.
func TestSessionAgainstAModel(t *testing.T) {
	for seed := range uint64(300) {
		w := newSessionWorld(t, seed)
		for range 400 {
			w.step(true)
		}
		for steps := 0; w.session.hasWork(); steps++ {
			w.check(steps < 100_000, "the session makes no progress")
			w.step(false)
		}
		for len(w.stale) > 0 {
			w.storeStale()
		}
		w.checkResults()
		w.session.abandon()
	}
}

const modelMessageBytesMax = 1000

type sessionWorld struct {
	t       *testing.T
	seed    uint64
	random  *rand.Rand
	breaks  bool // Streams end while their messages can still be stored.
	invalid bool // Some records can never be stored.
	harsh   bool // Both. Also, records expire, sessions are lost, and any batch can be refused, even a stored one.
	session *session
	records []*pending

	partitions int32
	producers  int64
	logs       map[int32][]int64        // The numbers of the records.
	offsets    map[fakeProducer][]int64 // By sequence number.
	stream     *modelStream
	stale      []modelAppend // Of streams that broke. They can still be stored.
	newestSent int64
	storedBy   map[int64]int64 // The producer id, by the number of the record.
}

type modelStream struct {
	resume     *v1.ProduceSessionResume
	sequences  map[int32]int // For the next message that arrives.
	nextID     int64
	count      int32 // Of the last message.
	heardCount int32 // The highest one that the session has received.
	appends    []modelAppend
	responses  []*v1.ProduceSessionResponse
	status     *Error // Set when the broker has ended the stream.
}

type modelAppend struct {
	id       int64
	producer fakeProducer
	sequence int
	records  []*v1.Record
}

func newSessionWorld(t *testing.T, seed uint64) *sessionWorld {
	producer := &Producer{options: ProducerOptions{DeliveryTimeout: time.Hour}}
	return &sessionWorld{
		t: t, seed: seed, random: rand.New(rand.NewPCG(seed, 0)), session: newSession(producer, "t"),
		breaks: seed%4 != 0, invalid: seed%4 != 1, harsh: seed%4 >= 2,
		partitions: 2, logs: map[int32][]int64{}, offsets: map[fakeProducer][]int64{}, storedBy: map[int64]int64{},
	}
}

func (w *sessionWorld) check(ok bool, format string, values ...any) {
	if !ok {
		w.t.Helper()
		w.t.Fatalf("seed %d: %s", w.seed, fmt.Sprintf(format, values...))
	}
}

func (w *sessionWorld) step(withFaults bool) {
	switch n := w.random.IntN(100); {
	case n < 25 && withFaults:
		w.send()
	case w.stream == nil:
		w.open(withFaults && w.harsh && n < 30)
	case n < 50:
		w.write()
	case n < 68:
		w.answer("")
	case n < 90:
		w.read()
	case !withFaults:
	case n < 92:
		w.endWithNotice(newError("SHUTTING_DOWN", "", nil))
	case n < 94 && w.breaks:
		w.breakStream()
	case n < 96 && len(w.stale) > 0:
		w.storeStale()
	case n == 96:
		w.partitions++
		w.respond(&v1.ProduceSessionResponse{MessageId: -2})
	case n == 97 && w.harsh:
		w.answer([]string{"PRODUCER_FENCED", "LIMIT_EXCEEDED", "INVALID_TIMESTAMP"}[w.random.IntN(3)])
	case n == 98 && w.harsh && len(w.records) > 0:
		w.session.expire(modelDeadline(w.random.Int64N(int64(len(w.records)))))
	}
}

// A record has its number as its timestamp. A value of one byte can never be stored.
func (w *sessionWorld) send() {
	number := int64(len(w.records))
	size := []int{1, 2, 2, 2, 2, 2, 300, 300, 300, modelMessageBytesMax}[w.random.IntN(10)]
	if !w.invalid {
		size = max(size, 2)
	}
	p := &pending{
		delivery: &Delivery{}, size: int64(size + recordOverheadBytes),
		record: &v1.Record{TimestampMs: &number, Value: make([]byte, size), Key: fmt.Append(nil, w.random.IntN(9))},
		named:  w.random.IntN(2) == 0, partition: w.random.Int32N(2),
	}
	w.records = append(w.records, p)
	w.session.add(p)
	p.deadline = modelDeadline(number)
}

// Later than any timer of the test fires.
func modelDeadline(number int64) time.Time { return time.Unix(1<<33+number, 0) }

func (w *sessionWorld) open(refuse bool) {
	resume := w.session.open(nil).GetOpen().GetResume()
	if resume != nil && refuse {
		w.session.ended(newError("VERSION_MISMATCH", "", nil), time.Now())
		return
	}
	if resume == nil {
		w.producers++
		resume = &v1.ProduceSessionResume{Producer: &v1.ProducerIdentity{ProducerId: w.producers}, PartitionCount: w.partitions}
	}
	w.stream = &modelStream{resume: resume, sequences: map[int32]int{}, nextID: resume.NextMessageId, count: resume.PartitionCount}
	for _, next := range resume.NextSequences {
		w.stream.sequences[next.Partition] += int(next.NextSequence)
	}
	w.respond(&v1.ProduceSessionResponse{
		MessageId: -1, Resume: resume, WindowBytes: 5000, MessageBytesMax: modelMessageBytesMax, AliveIntervalMs: 1000,
	})
}

func (w *sessionWorld) respond(response *v1.ProduceSessionResponse) {
	if w.stream.status == nil {
		response.PartitionCount = w.partitions
		w.stream.responses = append(w.stream.responses, response)
	}
}

func (w *sessionWorld) write() {
	request, _ := w.session.next()
	send, s := request.GetSend(), w.stream
	if send == nil {
		return
	}
	w.check(send.MessageId == s.nextID, "message %d instead of %d", send.MessageId, s.nextID)
	w.check(proto.Size(request) <= modelMessageBytesMax, "a message is too large")
	w.check(send.PartitionCount >= max(s.count, s.heardCount), "the partition count %d is outdated", send.PartitionCount)
	for _, record := range send.Records {
		number := record.GetTimestampMs()
		if number > w.newestSent && !w.records[number].named {
			w.check(partitionOf(record.Key, int(send.PartitionCount)) == send.GetPartition(), "record %d has an old partition", number)
		}
		w.newestSent = max(w.newestSent, number)
	}
	if s.status == nil {
		producer := fakeProducer{s.resume.Producer.ProducerId, send.GetPartition()}
		s.appends = append(s.appends, modelAppend{send.MessageId, producer, s.sequences[producer.partition], send.Records})
	}
	s.sequences[send.GetPartition()] += len(send.Records)
	s.nextID, s.count = s.nextID+1, send.PartitionCount
}

// store returns the offset of the first record, or the reason for a refusal.
func (w *sessionWorld) store(a modelAppend) (int64, string) {
	offsets := w.offsets[a.producer]
	switch {
	case a.sequence < len(offsets):
		return offsets[a.sequence], ""
	case slices.ContainsFunc(a.records, func(r *v1.Record) bool { return len(r.Value) == 1 }):
		return 0, "INVALID_RECORD"
	case a.sequence > len(offsets):
		return 0, "OUT_OF_ORDER_SEQUENCE"
	}
	for _, record := range a.records {
		log := w.logs[a.producer.partition]
		w.offsets[a.producer] = append(w.offsets[a.producer], int64(len(log)))
		w.logs[a.producer.partition] = append(log, record.GetTimestampMs())
		w.storedBy[record.GetTimestampMs()] = a.producer.id
	}
	return w.offsets[a.producer][a.sequence], ""
}

func (w *sessionWorld) storeStale() {
	w.store(w.stale[0])
	w.stale = w.stale[1:]
}

// answer handles the oldest message. With a reason, it refuses it.
func (w *sessionWorld) answer(reason string) {
	s := w.stream
	if len(s.appends) == 0 {
		return
	}
	a, offset := s.appends[0], int64(0)
	s.appends = s.appends[1:]
	if reason == "" {
		offset, reason = w.store(a)
	}
	s.resume = proto.CloneOf(s.resume)
	s.resume.NextMessageId++
	result := &v1.ProduceResponse_PartitionResult{Error: &v1.Error{Reason: reason}}
	if reason == "" { // The entries of one partition add up.
		result = &v1.ProduceResponse_PartitionResult{Receipt: &v1.Receipt{BaseOffset: offset}}
		s.resume.NextSequences = append(s.resume.NextSequences,
			&v1.ProduceSessionResume_PartitionSequence{Partition: a.producer.partition, NextSequence: int32(len(a.records))})
	}
	w.respond(&v1.ProduceSessionResponse{MessageId: a.id, Resume: s.resume, Results: []*v1.ProduceResponse_PartitionResult{result}})
	if reason != "" {
		w.endWithNotice(errEnded)
	}
}

// endWithNotice stores some more messages, without answers. Others are rejected, or are still on their way to a leader.
func (w *sessionWorld) endWithNotice(status *Error) {
	end := &v1.ProduceSessionResponse_End{}
	for _, a := range w.stream.appends {
		if fate := w.random.IntN(3); fate == 0 && w.breaks {
			w.stale, end.MaybeStored = append(w.stale, a), append(end.MaybeStored, a.id)
		} else if fate == 1 {
			if _, reason := w.store(a); reason == "" {
				end.MaybeStored = append(end.MaybeStored, a.id)
			}
		}
	}
	w.respond(&v1.ProduceSessionResponse{MessageId: -2, Notice: &v1.ProduceSessionResponse_End_{End: end}})
	w.stream.appends, w.stream.status = nil, status
}

func (w *sessionWorld) breakStream() {
	w.stale = append(w.stale, w.stream.appends...)
	w.stream = nil
	w.session.ended(errSilent, time.Now())
}

func (w *sessionWorld) read() {
	s := w.stream
	if len(s.responses) > 0 {
		_, failure := w.session.receive(s.responses[0])
		s.heardCount, s.responses = s.responses[0].PartitionCount, s.responses[1:]
		w.check(failure == nil, "the session ends the stream with %v", failure)
	} else if s.status != nil {
		w.stream = nil
		w.session.ended(s.status, time.Now())
	}
}

func (w *sessionWorld) checkResults() {
	copies := map[int64]int{}
	for partition, log := range w.logs {
		last := map[int64]int64{}
		for _, number := range log {
			copies[number]++
			w.check(number >= last[w.storedBy[number]], "partition %d has the order %v", partition, log)
			last[w.storedBy[number]] = number
		}
	}
	for _, p := range w.records {
		d, storable := p.delivery, len(p.record.Value) > 1 && len(p.record.Value) < modelMessageBytesMax
		var e *Error
		w.check(p.finished && copies[p.number] <= 1, "record %d: has a result: %v, %d copies", p.number, p.finished, copies[p.number])
		if !errors.As(d.err, &e) {
			log := w.logs[d.partition]
			w.check(d.offset < int64(len(log)) && log[d.offset] == p.number, "record %d isn't at its offset", p.number)
			continue
		}
		w.check(e.Outcome == Unknown || copies[p.number] == 0, "record %d is stored, but has the error %v", p.number, e)
		w.check(w.harsh || !storable && e.Outcome == Rejected, "record %d has failed: %v", p.number, e)
	}
	w.check(w.session.producer.buffer.used == -w.bytes(), "the buffer hasn't got all its room back")
}

func (w *sessionWorld) bytes() (sum int64) {
	for _, p := range w.records {
		sum += p.size
	}
	return sum
}

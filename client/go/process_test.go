package catamaran

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

var errOfHandler = newError("OVERLOADED", "The handler has failed.", nil)

// loopTest runs Process, which copies values, fails at the value "bad", and gets one record at a time.
type loopTest struct {
	group  *fakeGroup
	broker *fakeTransactions
	stop   context.CancelFunc
	ended  chan error
}

func startLoop(t *testing.T) *loopTest {
	l := &loopTest{group: &fakeGroup{t: t, streams: make(chan *fakeMember)}, broker: newFakeTransactions(t)}
	address := serve(t, func(server *grpc.Server) {
		v1.RegisterGroupServiceServer(server, l.group)
		l.broker.register(server)
	})
	options := ProcessOptions{Consumer: ConsumerOptions{Brokers: []string{address}, Group: "g", Topics: []string{"t"}}, RecordsMax: 1}
	ctx, stop := context.WithCancel(testContext(t))
	l.stop, l.ended = stop, inBackground(func() error {
		return Process(ctx, options, func(_ context.Context, records []*StoredRecord) ([]Record, error) {
			if string(records[0].Value) == "bad" {
				return nil, errOfHandler
			}
			return []Record{{Topic: "out", Value: records[0].Value}}, nil
		})
	})
	return l
}

// wantLeft checks that the member leaves, and has sent no acknowledgment, and no offset but this one. -1: no commit.
func (m *fakeMember) wantLeft(offset int64) {
	m.t.Helper()
	for {
		request, err := m.stream.Recv()
		if err == io.EOF {
			m.end <- nil
			return
		}
		commit := request.GetCommit()
		isOther := func(o *v1.PartitionOffset) bool { return o.GetOffset() != offset }
		if commit == nil || offset < 0 || slices.ContainsFunc(commit.Offsets, isOther) {
			m.t.Fatalf("the member sent %v, %v", request, err)
		}
		m.sendCommitted(commit.CommitId, "")
	}
}

func TestTheLoopAcknowledgesAfterItsTransaction(t *testing.T) {
	before := clientGoroutines()
	l := startLoop(t)
	member := l.group.join()
	member.sendRecords(1, 5, "a")
	call := l.broker.next()
	processed := call.GetProgress().GetPartitions()[0]
	if !strings.HasPrefix(call.GetWriter(), "g.") || string(call.GetRecords()[0].GetRecord().GetValue()) != "a" ||
		call.GetProgress().GetGroup() != "g" || processed.GetFirstOffset() != 5 || processed.GetNext().GetOffset() != 6 {
		t.Fatalf("the loop sent %v", call.TransactRequest)
	}
	call.result <- nil
	member.wantAcknowledged(1)
	l.stop()
	member.wantLeft(6)
	if err := <-l.ended; !errors.Is(err, context.Canceled) {
		t.Fatalf("Process returned %v", err)
	}
	wantClientGoroutines(t, before)
}

func TestTheLoopStartsAgainAndNeverAcknowledgesWhatFailed(t *testing.T) {
	l, writers := startLoop(t), map[string]bool{}
	for _, results := range [][]error{
		{versionMismatch("committed_offset")}, {versionMismatch("last_sequence")}, {brokerError(ReasonFencedMemberEpoch)},
		{brokerError("UNKNOWN_MEMBER")}, {errBroken, brokerError(ReasonUnknownTopic)}, {brokerError(ReasonUnknownTopic)},
	} {
		member := l.group.join()
		member.sendRecords(1, 5, "a", "b")
		member.send(gapMessage(2, 7, 20))
		for _, result := range append([]error{nil}, results...) {
			call := l.broker.next()
			writers[call.GetWriter()] = true
			call.result <- result
		}
		member.wantLeft(6)
	}
	wantFailure(t, <-l.ended, ReasonUnknownTopic, "")
	if len(writers) != 6 {
		t.Errorf("the writers were %v", writers)
	}
}

func TestOnlyALoopWithoutAnInstanceIDHasAResumeTimeout(t *testing.T) {
	for _, c := range []struct {
		transacts  bool
		instanceID string
		want       int32
	}{{true, "", 1000}, {true, "i", 0}, {false, "", 0}} {
		m := newMember(&ConsumerOptions{InstanceID: c.instanceID})
		m.transacts = c.transacts
		if got := m.open(nil).GetOpen().GetResumeTimeoutMs(); got != c.want {
			t.Errorf("%+v has the resume timeout %d", c, got)
		}
	}
}

func TestAnErrorOfTheHandlerEndsTheLoop(t *testing.T) {
	l := startLoop(t)
	member := l.group.join()
	member.sendRecords(1, 5, "bad")
	member.wantLeft(-1)
	if err := <-l.ended; err != errOfHandler {
		t.Fatalf("Process returned %v", err)
	}
}

func TestAGapWithoutAHandlerEndsTheLoopAndIsNotCommitted(t *testing.T) {
	l := startLoop(t)
	member := l.group.join()
	member.send(gapMessage(1, 7, 20))
	member.wantLeft(-1)
	wantFailure(t, <-l.ended, ReasonOffsetOutOfRange, "OnGap")
}

func TestStoppingTheLoopInATransactionAcknowledgesNothing(t *testing.T) {
	l := startLoop(t)
	member := l.group.join()
	member.sendRecords(1, 5, "a")
	l.broker.next()
	l.stop()
	member.wantLeft(-1)
	if err := <-l.ended; !errors.Is(err, context.Canceled) {
		t.Fatalf("Process returned %v", err)
	}
}

func TestTheWriterOfALongGroupHasAValidName(t *testing.T) {
	p := processor{options: ProcessOptions{Consumer: ConsumerOptions{Group: strings.Repeat("g", 249)}}}
	if name := p.writerName(); len(name) != writerNameBytesMax || name == p.writerName() {
		t.Errorf("the name is %q", name)
	}
}

func TestOnlyAConsumerCanReadUncommittedRecords(t *testing.T) {
	options := ConsumerOptions{ReadUncommitted: true}
	if open := newMember(&options).open(nil).GetOpen(); open.GetIsolationLevel() != v1.IsolationLevel_ISOLATION_LEVEL_READ_UNCOMMITTED {
		t.Errorf("the consumer opens with %v", open)
	}
	wantFailure(t, Process(testContext(t), ProcessOptions{Consumer: options}, nil), "INVALID_ARGUMENT", "ReadUncommitted")
}

func gapMessage(id, position, resumesAt int64) *v1.ConsumeResponse {
	return &v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Gap_{
		Gap: &v1.ConsumeResponse_Gap{MessageId: id, Topic: "t", Position: position, ResumesAt: resumesAt},
	}}
}

// bunchTest plays the broker of a member without a network. The member has the partitions 0 and 1 of the topic "t".
type bunchTest struct {
	*member
	t *testing.T
}

func newBunchTest(t *testing.T) bunchTest {
	b := bunchTest{newMember(&ConsumerOptions{Group: "g", OnGap: func(Gap) {}}), t}
	b.open(nil)
	b.assigned(1)
	return b
}

func (b bunchTest) assigned(epoch int32) {
	b.receive(aliveResponse(patientIntervalMs, ""))
	b.receive(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Assignment_{Assignment: &v1.ConsumeResponse_Assignment{
		MemberId: "m", MemberEpoch: epoch, ResumeToken: []byte("token"), Resumed: true,
		Partitions: []*v1.TopicPartitions{{Topic: "t", Partitions: []int32{0, 1}}},
	}}})
}

func (b bunchTest) arrived(id int64, partition int32, valueBytes int, offsets ...int64) {
	b.receive(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Records_{Records: &v1.ConsumeResponse_Records{
		MessageId: id, Topic: "t", Partition: partition,
		Records: convert(offsets, func(offset int64) *v1.StoredRecord {
			return &v1.StoredRecord{Offset: offset, Value: make([]byte, valueBytes)}
		}),
	}}})
}

// want takes a bunch, and compares what was acknowledged by then, and the bunch's progress.
func (b bunchTest) want(expected string) {
	b.t.Helper()
	bunch, words := must(b.takeBunch(context.Background(), 100)), []string{}
	for request, _ := b.next(); request != nil; request, _ = b.next() {
		if id := request.GetAcknowledge().GetMessageId(); id != 0 {
			words = append(words, fmt.Sprint("ack ", id))
		}
	}
	if bunch != nil {
		words = append(words, fmt.Sprintf("%s at %d", bunch.progress.MemberID, bunch.progress.MemberEpoch))
		for _, p := range bunch.progress.Partitions {
			words = append(words, fmt.Sprintf("t-%d %d..%d", p.Partition, *p.FirstOffset, p.Offset))
		}
	}
	if got := strings.Join(words, ", "); got != expected {
		b.t.Fatalf("got %q, want %q", got, expected)
	}
}

func TestABunchHasTheEpochOfTheAssignmentBeforeItsRecords(t *testing.T) {
	b := newBunchTest(t)
	b.arrived(1, 0, 1, 5, 6)
	b.arrived(2, 1, 1, 0)
	b.arrived(3, 0, 1, 9) // after a marker and an aborted record
	b.assigned(2)
	b.arrived(4, 0, 1, 11)
	b.assigned(3)
	b.want("m at 1, t-0 5..10, t-1 0..1")
	b.want("ack 1, ack 2, ack 3, m at 2, t-0 11..12")
	b.want("ack 4")
}

func TestAGapIsPartOfItsBunch(t *testing.T) {
	b := newBunchTest(t)
	b.arrived(1, 1, 1, 0)
	b.receive(gapMessage(2, 7, 20))
	b.want("m at 1, t-1 0..1, t-0 7..20")
}

func TestABunchEndsBeforeAGapWithoutAHandler(t *testing.T) {
	b := newBunchTest(t)
	b.options.OnGap = nil
	b.arrived(1, 1, 1, 0)
	b.receive(gapMessage(2, 7, 20))
	b.want("m at 1, t-1 0..1")
	_, err := b.takeBunch(context.Background(), 100)
	wantFailure(t, err, ReasonOffsetOutOfRange, "offset 20")
}

func TestDeletedRecordsThatTheCallerHasPassedAreNoGap(t *testing.T) {
	b, ctx := newBunchTest(t), context.Background()
	deleted := func(id, position, resumesAt int64) *Gap {
		message := gapMessage(id, position, resumesAt)
		message.GetGap().Cause = v1.ConsumeResponse_Gap_CAUSE_DELETED
		b.receive(message)
		_, gap, err := b.take(ctx)
		wantNoError(t, err)
		return gap
	}
	if deleted(1, 7, 20) == nil {
		t.Error("the gap isn't reported")
	}
	b.ended(errEnded)
	b.open(nil)
	b.assigned(1)
	if deleted(1, 7, 20) != nil {
		t.Error("the next stream reports the gap again")
	}
	wantNoError(t, b.seek(topicPartition{"t", 0}, 30))
	if deleted(2, 20, 30) != nil || deleted(3, 30, 31) == nil {
		t.Error("after a seek, only a gap beyond it must be reported")
	}
}

func TestAGapThatLeadsBackLeavesNoFirstOffsetAboveTheNextOne(t *testing.T) {
	b := newBunchTest(t)
	b.receive(gapMessage(1, 100, 90))
	b.arrived(2, 0, 1, 90)
	if got := must(b.takeBunch(context.Background(), 100)).progress.Partitions[0]; got.FirstOffset != nil || got.Offset != 91 {
		t.Errorf("the progress is %+v", got)
	}
}

func TestABunchHasABoundedSize(t *testing.T) {
	b := newBunchTest(t)
	b.arrived(1, 0, bunchBytesMax/2, 0, 1, 2)
	b.want("m at 1, t-0 0..2")
	b.want("m at 1, t-0 2..3")
	b.want("ack 1")
	for partition := range int32(bunchPartitionsMax + 1) {
		b.arrived(int64(2+partition), partition, 1, 10)
	}
	if bunch := must(b.takeBunch(context.Background(), 2*bunchPartitionsMax)); len(bunch.progress.Partitions) != bunchPartitionsMax {
		t.Errorf("the bunch has %d partitions", len(bunch.progress.Partitions))
	}
}

func TestAResumeCoversNoRecordOfAnUnfinishedBunch(t *testing.T) {
	b := newBunchTest(t)
	b.arrived(1, 0, 1, 5)
	b.want("m at 1, t-0 5..6")
	b.ended(errSilent)
	if processed := b.open(nil).GetOpen().GetProcessed(); len(processed) != 0 {
		t.Fatalf("the member resumes with %v", processed)
	}
	b.assigned(1)
	b.arrived(1, 1, 1, 0)
	b.arrived(2, 0, 1, 5) // Skipping it must not acknowledge message 1.
	b.want("m at 1, t-1 0..1")
	b.want("ack 1, ack 2")
}

func TestRecordsBeforeAStoppedPartitionAreABunch(t *testing.T) {
	b := newBunchTest(t)
	b.arrived(1, 0, 1, 5)
	b.receive(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Stopped_{Stopped: &v1.ConsumeResponse_Stopped{
		Topic: "t", Offset: 6, Error: &v1.Error{Reason: "CORRUPT_LOG"},
	}}})
	b.want("m at 1, t-0 5..6")
	_, err := b.takeBunch(context.Background(), 100)
	wantFailure(t, err, "CORRUPT_LOG", "")
}

package catamaran

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"google.golang.org/grpc"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

type consumeStream = grpc.BidiStreamingServer[v1.ConsumeRequest, v1.ConsumeResponse]

// fakeGroup passes each stream of a consumer to the test, which plays the broker.
type fakeGroup struct {
	v1.UnimplementedGroupServiceServer
	t       *testing.T
	streams chan *fakeMember
}

type fakeMember struct {
	t      *testing.T
	stream consumeStream
	end    chan error
}

func (f *fakeGroup) Consume(stream consumeStream) error {
	member := &fakeMember{f.t, stream, make(chan error, 1)}
	select {
	case f.streams <- member:
	case <-stream.Context().Done():
		return nil
	}
	select {
	case err := <-member.end:
		return err
	case <-stream.Context().Done():
		return nil
	}
}

func aliveResponse(intervalMs int32, token string) *v1.ConsumeResponse {
	return &v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Alive_{
		Alive: &v1.ConsumeResponse_Alive{IntervalMs: intervalMs, ResumeToken: []byte(token)},
	}}
}

// accept waits for the consumer's next stream and its first message.
func (f *fakeGroup) accept() (*fakeMember, *v1.ConsumeRequest_Open) {
	f.t.Helper()
	select {
	case member := <-f.streams:
		return member, member.receive().GetOpen()
	case <-time.After(testTime):
		f.t.Fatal("the consumer opens no stream")
		return nil, nil
	}
}

// resume accepts a stream that has the token `want`, and assigns partition 0 with the token `next`.
func (f *fakeGroup) resume(want, next string, resumed bool) (*fakeMember, *v1.ConsumeRequest_Open) {
	f.t.Helper()
	member, open := f.accept()
	if open.GetGroup() != "g" || !open.GetReportGaps() || open.GetOffsetReset() != v1.OffsetReset_OFFSET_RESET_EARLIEST ||
		!open.GetResumable() || string(open.GetResumeToken()) != want {
		f.t.Fatalf("the consumer opens with %v. Its token must be %q", open, want)
	}
	member.greet("before " + next)
	member.assign(next, resumed)
	return member, open
}

// join accepts the stream of a new member, and assigns partition 0 with the token "1".
func (f *fakeGroup) join() *fakeMember {
	f.t.Helper()
	member, _ := f.resume("", "1", false)
	return member
}

// greet sends the first sign of life, and waits for the reply.
func (m *fakeMember) greet(token string) {
	m.t.Helper()
	m.send(aliveResponse(patientIntervalMs, token))
	if request := m.receive(); request.GetAlive() == nil {
		m.t.Fatalf("the consumer replies to a sign of life with %v", request)
	}
}

// assign assigns partition 0.
func (m *fakeMember) assign(token string, resumed bool) {
	m.t.Helper()
	m.send(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Assignment_{Assignment: &v1.ConsumeResponse_Assignment{
		Partitions: []*v1.TopicPartitions{{Topic: "t", Partitions: []int32{0}}}, ResumeToken: []byte(token), Resumed: resumed,
	}}})
}

func (m *fakeMember) sendCommitted(id int64, reason string) {
	m.t.Helper()
	answer := &v1.ConsumeResponse_Committed{CommitId: id}
	if reason != "" {
		answer.Results = []*v1.PartitionOffsetResult{{Topic: "t", Error: &v1.Error{Reason: reason}}}
	}
	m.send(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Committed_{Committed: answer}})
}

// wantCommit returns the id of the next request, which must be a commit.
func (m *fakeMember) wantCommit() int64 {
	m.t.Helper()
	request := m.receive()
	if request.GetCommit().GetCommitId() < 1 || !request.GetCommit().GetAcknowledged() {
		m.t.Fatalf("the consumer sent %v, not a commit", request)
	}
	return request.GetCommit().GetCommitId()
}

func (m *fakeMember) receive() *v1.ConsumeRequest {
	m.t.Helper()
	request, err := m.stream.Recv()
	if err != nil {
		m.t.Fatal(err)
	}
	return request
}

func (m *fakeMember) send(response *v1.ConsumeResponse) {
	m.t.Helper()
	if err := m.stream.Send(response); err != nil {
		m.t.Fatal(err)
	}
}

func (m *fakeMember) sendRecords(id int64, offset int64, values ...string) {
	m.t.Helper()
	records := &v1.ConsumeResponse_Records{MessageId: id, Topic: "t"}
	for i, value := range values {
		records.Records = append(records.Records, &v1.StoredRecord{Offset: offset + int64(i), Value: []byte(value)})
	}
	m.send(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Records_{Records: records}})
}

func (m *fakeMember) wantAcknowledged(id int64) {
	m.t.Helper()
	if request := m.receive(); request.GetAcknowledge().GetMessageId() != id {
		m.t.Fatalf("the consumer sent %v, not the acknowledgment of message %d", request, id)
	}
}

// answerCommit waits for a commit of this offset, and confirms it.
func (m *fakeMember) answerCommit(offset int64) {
	m.t.Helper()
	request := m.receive()
	if offsets := request.GetCommit().GetOffsets(); len(offsets) != 1 || offsets[0].GetOffset() != offset {
		m.t.Fatalf("the consumer sent %v, not a commit of offset %d", request, offset)
	}
	m.sendCommitted(request.GetCommit().GetCommitId(), "")
}

func newTestConsumer(t *testing.T, options ConsumerOptions) (*Consumer, *fakeGroup) {
	t.Helper()
	group := &fakeGroup{t: t, streams: make(chan *fakeMember)}
	options.Brokers = []string{serve(t, func(server *grpc.Server) { v1.RegisterGroupServiceServer(server, group) })}
	options.Group, options.Topics = "g", []string{"t"}
	consumer, err := NewConsumer(options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		canceled, cancel := context.WithCancel(context.Background())
		cancel()
		_ = consumer.Close(canceled)
	})
	return consumer, group
}

func wantNext(t *testing.T, consumer *Consumer, value string, offset int64) {
	t.Helper()
	record, err := consumer.Next(testContext(t))
	if err != nil {
		t.Fatal(err)
	}
	if string(record.Value) != value || record.Offset != offset || record.Topic != "t" {
		t.Fatalf("Next returned %+v, want %q at offset %d", record, value, offset)
	}
}

func inBackground(call func() error) chan error {
	result := make(chan error, 1)
	go func() { result <- call() }()
	return result
}

func TestNextAcknowledgesThePreviousRecords(t *testing.T) {
	consumer, group := newTestConsumer(t, ConsumerOptions{})
	member := group.join()
	member.sendRecords(1, 0, "a", "b")
	member.sendRecords(2, 2, "c")
	wantNext(t, consumer, "a", 0)
	wantNext(t, consumer, "b", 1)
	wantNext(t, consumer, "c", 2)
	member.wantAcknowledged(1)
	canceled, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := consumer.Next(canceled); !errors.Is(err, context.Canceled) {
		t.Fatalf("Next returned %v", err)
	}
	member.wantAcknowledged(2)
}

func TestCommitWaitsForTheOffsets(t *testing.T) {
	consumer, group := newTestConsumer(t, ConsumerOptions{})
	member := group.join()
	member.sendRecords(1, 5, "a", "b")
	wantNext(t, consumer, "a", 5)
	committed := inBackground(func() error { return consumer.Commit(testContext(t)) })
	member.answerCommit(6)
	if err := <-committed; err != nil {
		t.Fatal(err)
	}
	if err := consumer.Commit(testContext(t)); err != nil { // Nothing is left to commit.
		t.Fatal(err)
	}
	wantNext(t, consumer, "b", 6)
	committed = inBackground(func() error { return consumer.Commit(testContext(t)) })
	member.wantAcknowledged(1)
	member.sendCommitted(member.wantCommit(), "FENCED_MEMBER_EPOCH")
	var e *Error
	if err := <-committed; !errors.As(err, &e) || e.Reason != "FENCED_MEMBER_EPOCH" {
		t.Fatalf("Commit returned %v", err)
	}
}

func TestConsumerJoinsAgainAfterABrokenStream(t *testing.T) {
	consumer, group, member := readFirst(t, ConsumerOptions{})
	member.end <- errBroken
	member, _ = group.resume("1", "2", false)
	wantFailure(t, consumer.Commit(testContext(t)), ReasonFencedMemberEpoch, "again")
	member.sendRecords(1, 0, "a")
	wantNext(t, consumer, "a", 0)
	member.end <- brokerError("INVALID_ARGUMENT")
	_, err := consumer.Next(testContext(t))
	wantFailure(t, err, "INVALID_ARGUMENT", "")
}

func TestAConsumerRefusesABrokerThatIsTooOld(t *testing.T) {
	consumer, group := newTestConsumer(t, ConsumerOptions{})
	member, _ := group.accept()
	member.assign("", false) // Without a sign of life before it.
	_, err := consumer.Next(testContext(t))
	wantFailure(t, err, "NOT_SUPPORTED", "older than version 0.5.0")
	wantFailure(t, consumer.Commit(testContext(t)), "NOT_SUPPORTED", "older than version 0.5.0")
}

func TestGapsAndStoppedPartitionsAreReported(t *testing.T) {
	var gaps []Gap
	consumer, group := newTestConsumer(t, ConsumerOptions{OnGap: func(gap Gap) { gaps = append(gaps, gap) }})
	member := group.join()
	member.send(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Gap_{Gap: &v1.ConsumeResponse_Gap{
		MessageId: 1, Topic: "t", Cause: v1.ConsumeResponse_Gap_CAUSE_DELETED, Position: 3, ResumesAt: 7, Records: 4,
	}}})
	member.sendRecords(2, 7, "a")
	wantNext(t, consumer, "a", 7)
	member.wantAcknowledged(1)
	want := Gap{Topic: "t", Cause: "deleted", Position: 3, ResumesAt: 7, Records: 4}
	if len(gaps) != 1 || gaps[0] != want {
		t.Fatalf("the gaps are %v, want %v", gaps, want)
	}
	member.send(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Stopped_{Stopped: &v1.ConsumeResponse_Stopped{
		Topic: "t", Offset: 8, Error: &v1.Error{Reason: "CORRUPT_LOG"},
	}}})
	var e *Error
	if _, err := consumer.Next(testContext(t)); !errors.As(err, &e) || e.Reason != "CORRUPT_LOG" || e.Metadata["offset"] != "8" {
		t.Fatalf("Next returned %v", err)
	}
	member.sendRecords(3, 9, "b")
	wantNext(t, consumer, "b", 9)
}

func TestAGapWithoutAHandlerIsAnErrorOnce(t *testing.T) {
	consumer, group := newTestConsumer(t, ConsumerOptions{})
	member := group.join()
	member.sendRecords(1, 2, "a")
	member.send(gapMessage(2, 3, 7))
	member.sendRecords(3, 7, "b")
	wantNext(t, consumer, "a", 2)
	_, err := consumer.Next(testContext(t))
	wantFailure(t, err, ReasonOffsetOutOfRange, "offset 7")
	wantNext(t, consumer, "b", 7)
	member.wantAcknowledged(1)
	member.wantAcknowledged(2)
}

func TestCloseCommitsAndLeaves(t *testing.T) {
	before := clientGoroutines()
	consumer, group := newTestConsumer(t, ConsumerOptions{})
	member := group.join()
	member.sendRecords(1, 0, "a", "b", "c")
	wantNext(t, consumer, "a", 0)
	wantNext(t, consumer, "b", 1)
	closed := inBackground(func() error { return consumer.Close(testContext(t)) })
	member.answerCommit(1) // "b" might not be processed.
	if _, err := member.stream.Recv(); err != io.EOF {
		t.Fatalf("the consumer doesn't end its stream: %v", err)
	}
	member.end <- nil
	if err := <-closed; err != nil {
		t.Fatal(err)
	}
	if _, err := consumer.Next(testContext(t)); !errors.Is(err, ErrClosed) {
		t.Fatalf("Next returned %v after Close", err)
	}
	wantClientGoroutines(t, before)
}

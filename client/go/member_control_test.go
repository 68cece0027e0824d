package catamaran

import (
	"context"
	"fmt"
	"io"
	"slices"
	"testing"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// Seeks, pauses and callbacks, as a caller uses them. member_model_test.go has the last two in all orders.

func (m *fakeMember) wantSeek(offset int64) (generation int64) {
	m.t.Helper()
	request := m.receive()
	if offsets := request.GetSeek().GetOffsets(); len(offsets) != 1 || offsets[0].GetOffset() != offset {
		m.t.Fatalf("the consumer sent %v, not a seek to offset %d", request, offset)
	}
	return request.GetSeek().GetGeneration()
}

func (m *fakeMember) wantPause(resume bool) {
	m.t.Helper()
	if request := m.receive(); len(request.GetPause().GetPartitions()) != 1 || request.GetPause().GetResume() != resume {
		m.t.Fatalf("the consumer sent %v, not a pause with resume=%v", request, resume)
	}
}

func (m *fakeMember) sendAfterSeek(id, generation, offset int64, value string) {
	m.t.Helper()
	m.send(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Records_{Records: &v1.ConsumeResponse_Records{
		MessageId: id, Topic: "t", Generation: generation, Records: []*v1.StoredRecord{{Offset: offset, Value: []byte(value)}},
	}}})
}

func wantNoError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestASeekDropsWhatHasArrivedAndSurvivesItsStream(t *testing.T) {
	consumer, group, member := readFirst(t, ConsumerOptions{OnGap: func(Gap) {}})
	wantFailure(t, consumer.Seek("t", 1, 0), "INVALID_ARGUMENT", "t-1 isn't assigned")
	wantFailure(t, consumer.Seek("t", 0, -1), "INVALID_ARGUMENT", "-1 isn't a valid offset")
	wantNoError(t, consumer.Seek("t", 0, 0))
	generation := member.wantSeek(0)
	member.send(gapMessage(2, 2, 20)) // From before the seek.
	member.sendAfterSeek(3, generation, 0, "again")
	wantNext(t, consumer, "again", 0)
	member.wantAcknowledged(1)
	member.wantAcknowledged(2)
	member.end <- errBroken

	member, open := group.accept()
	if len(open.Processed) != 1 || open.Processed[0].Offset != 0 {
		t.Errorf("the consumer resumes with %v", open.Processed)
	}
	wantNoError(t, consumer.Seek("t", 0, 7))
	member.greet("1")
	member.assign("2", true)
	member.sendAfterSeek(1, 0, 0, "early")
	member.sendAfterSeek(2, member.wantSeek(7), 7, "later")
	wantNext(t, consumer, "later", 7)
}

func TestAPauseHoldsBackWhatHasArrived(t *testing.T) {
	consumer, group, member := readFirst(t, ConsumerOptions{})
	wantFailure(t, consumer.Pause(map[string][]int32{"other": {0}}), "INVALID_ARGUMENT", "other-0 isn't a valid")
	wantNoError(t, consumer.Pause(consumer.Assignment()))
	member.wantPause(false)
	waiting := inBackground(func() error {
		record, err := consumer.Next(testContext(t))
		if err == nil && string(record.Value) != "resumed" {
			err = fmt.Errorf("Next returned %q", record.Value)
		}
		return err
	})
	member.wantSeek(1)
	member.wantAcknowledged(1)
	member.end <- errBroken
	member, _ = group.resume("1", "2", true)
	member.wantPause(false)
	wantNoError(t, consumer.Resume(consumer.Paused()))
	member.wantPause(true)
	member.sendRecords(1, 1, "resumed")
	wantNoError(t, <-waiting)
}

// noting returns options whose callbacks write to a log.
func noting(log *[]string) ConsumerOptions {
	note := func(kind string) RebalanceFunc {
		return func(_ context.Context, _ *Consumer, partitions map[string][]int32) {
			*log = append(*log, fmt.Sprint(kind, partitions["t"]))
		}
	}
	return ConsumerOptions{OnAssigned: note("assigned"), OnRevoked: note("revoked"), OnLost: note("lost")}
}

func wantLog(t *testing.T, log []string, want ...string) {
	t.Helper()
	if !slices.Equal(log, want) {
		t.Fatalf("the callbacks were %v, want %v", log, want)
	}
}

func TestOnRevokedFollowsTheLastRecordAndCanCommit(t *testing.T) {
	var log []string
	options := noting(&log)
	ctx, cancel := context.WithCancel(testContext(t))
	options.OnRevoked = func(ctx context.Context, consumer *Consumer, partitions map[string][]int32) {
		log = append(log, fmt.Sprint("revoked", partitions["t"], consumer.Commit(ctx)))
		cancel()
	}
	consumer, _, member := readFirst(t, options)
	member.send(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Assignment_{
		Assignment: &v1.ConsumeResponse_Assignment{ResumeToken: []byte("2")},
	}})
	wantNext(t, consumer, "b", 1)
	wantLog(t, log, "assigned[0]")
	waiting := inBackground(func() error {
		_, err := consumer.Next(ctx)
		return err
	})
	member.wantAcknowledged(1)
	member.sendCommitted(member.wantCommit(), "")
	<-waiting
	wantLog(t, log, "assigned[0]", "revoked[0] <nil>")
}

func TestACommitInCloseLeavesOutTheLastRecord(t *testing.T) {
	var log []string
	consumer, _, member := readFirst(t, ConsumerOptions{OnRevoked: func(ctx context.Context, c *Consumer, _ map[string][]int32) {
		log = append(log, fmt.Sprint(c.Commit(ctx)))
	}})
	closed := inBackground(func() error { return consumer.Close(testContext(t)) })
	member.wantLeft(-1)
	wantNoError(t, <-closed)
	wantLog(t, log, "<nil>")
}

func TestPartitionsAreLostWithTheMembership(t *testing.T) {
	logInto(t, io.Discard)
	var log []string
	consumer, group, member := readFirst(t, noting(&log))
	member.end <- brokerError(ReasonFencedMemberEpoch)
	member, _ = group.resume("1", "2", false)
	member.sendRecords(1, 0, "a")
	wantNext(t, consumer, "a", 0)
	member.end <- brokerError("PERMISSION_DENIED")
	_, err := consumer.Next(testContext(t))
	wantFailure(t, err, "PERMISSION_DENIED", "")
	wantLog(t, log, "assigned[0]", "lost[0]", "assigned[0]", "lost[0]")
}

func TestTheLoopRefusesCallbacks(t *testing.T) {
	wantFailure(t, Process(testContext(t), ProcessOptions{Consumer: noting(nil)}, nil), "INVALID_ARGUMENT", "OnAssigned")
}

func TestThePrefetchIsTheCreditOfAStream(t *testing.T) {
	_, group, member := readFirst(t, ConsumerOptions{PrefetchRecords: 7, PrefetchBytes: 900})
	member.end <- errBroken
	if _, open := group.accept(); open.GetCredit().GetRecords() != 7 || open.GetCredit().GetBytes() != 900 {
		t.Errorf("the credit is %v", open.GetCredit())
	}
	_, err := NewConsumer(ConsumerOptions{Group: "g", Topics: []string{"t"}, PrefetchRecords: -1})
	wantFailure(t, err, "INVALID_ARGUMENT", "PrefetchRecords")
}

package catamaran

import (
	"context"
	"io"
	"testing"
	"time"
)

// These tests count the steps of PollIntervalMax themselves. The conformance tests let real time pass.

func countSteps(m *member, steps int) {
	for range steps {
		m.countStep()
	}
}

func TestAHungCallerLeavesAndJoinsAgain(t *testing.T) {
	logInto(t, io.Discard)
	lost := make(chan map[string][]int32, 1)
	consumer, group, member := readFirst(t, ConsumerOptions{
		PollIntervalMax: time.Hour,
		OnLost:          func(_ context.Context, _ *Consumer, partitions map[string][]int32) { lost <- partitions },
	})
	countSteps(consumer.member, pollSteps)
	wantNext(t, consumer, "b", 1)
	countSteps(consumer.member, pollSteps+1)
	commit := member.receive().GetCommit()
	if len(commit.GetOffsets()) != 1 || commit.Offsets[0].Offset != 1 { // "b" isn't processed.
		t.Fatalf("the consumer commits %v", commit)
	}
	member.sendCommitted(commit.CommitId, "")
	if _, err := member.stream.Recv(); err != io.EOF {
		t.Fatalf("the consumer doesn't leave: %v", err)
	}
	member.end <- nil
	wantFailure(t, consumer.Commit(testContext(t)), ReasonFencedMemberEpoch, "again")
	if assignment := consumer.Assignment(); len(assignment) > 0 {
		t.Errorf("the consumer has %v", assignment)
	}

	next := inBackground(func() error { _, err := consumer.Next(testContext(t)); return err })
	if partitions := <-lost; len(partitions["t"]) != 1 {
		t.Errorf("%v is reported as lost", partitions)
	}
	member, _ = group.resume("", "2", false)
	member.sendRecords(1, 1, "b")
	wantNoError(t, <-next)
}

func TestWaitingForRecordsIsNoHang(t *testing.T) {
	logInto(t, io.Discard)
	m := newMember(&ConsumerOptions{PollIntervalMax: time.Hour})
	countSteps(m, pollSteps)
	m.uncounted(func() { countSteps(m, 3*pollSteps) })
	if countSteps(m, pollSteps); m.presence != present {
		t.Error("the member leaves too early")
	}
	if countSteps(m, 1); m.presence != absent {
		t.Error("the member doesn't leave")
	}
}

func TestPollIntervalMaxIsOnUnlessItIsTurnedOff(t *testing.T) {
	for given, want := range map[time.Duration]time.Duration{0: 5 * time.Minute, NoPollIntervalMax: NoPollIntervalMax} {
		consumer, _ := newTestConsumer(t, ConsumerOptions{PollIntervalMax: given})
		if got := consumer.member.options.PollIntervalMax; got != want {
			t.Errorf("%v becomes %v", given, got)
		}
	}
}

func TestPollIntervalMaxIsChecked(t *testing.T) {
	for _, limit := range []time.Duration{-time.Second, time.Second - 1, 24*time.Hour + 1} {
		_, err := NewConsumer(ConsumerOptions{Group: "g", Topics: []string{"t"}, PollIntervalMax: limit})
		wantFailure(t, err, "INVALID_ARGUMENT", "PollIntervalMax")
	}
}

func TestCloseBetweenTheLastStreamAndTheEndOfTheMembershipDoesNotWait(t *testing.T) {
	logInto(t, io.Discard)
	m, ctx := newMember(&ConsumerOptions{PollIntervalMax: time.Hour}), testContext(t)
	countSteps(m, pollSteps+1)
	m.leave()
	if m.endMembership(); m.awaitReturn(ctx) || ctx.Err() != nil {
		t.Error("a closed member waits for its caller")
	}
}

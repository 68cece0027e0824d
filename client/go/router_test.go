package catamaran

import (
	"slices"
	"testing"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// Single rules of "Writing to the leaders" in client/protocol.md, in the world of session_model_test.go.

// withLeader returns a world in which broker 1 leads both partitions, and the shared session has stored a record.
func withLeader(t *testing.T, options ProducerOptions) (*sessionWorld, *modelStream) {
	w := newSessionWorld(t, 0)
	options.DeliveryTimeout = time.Hour
	w.router.producer.options = options
	w.layout.BatchBytesMax = 900
	w.layout.Leaders = []*v1.ProduceSessionResponse_Leader{{BrokerId: 1, Address: "1:0", Partitions: []int32{0, 1}}}
	first := w.add(Record{Partition: OnPartition(0)})
	shared := w.open(w.router.shared(), false)
	w.read(shared)
	w.roundTrip(shared)
	wantStored(t, []*Delivery{first}, 0, 0)
	return w, shared
}

func (w *sessionWorld) roundTrip(s *modelStream) {
	w.write(s)
	w.answer(s, "")
	w.read(s)
}

func TestBatchesFillToTheLayoutOrTheOption(t *testing.T) {
	for option, want := range map[int64]int{0: 9, 300: 3, 1 << 20: 9} {
		w, shared := withLeader(t, ProducerOptions{BatchBytes: option})
		for range 20 {
			w.add(Record{Partition: OnPartition(0), Value: make([]byte, 100-recordOverheadBytes)})
		}
		if w.write(shared); len(shared.appends[0].records) != want {
			t.Errorf("with BatchBytes %d, a batch has %d records", option, len(shared.appends[0].records))
		}
	}
}

func TestThroughOneBrokerHasOneSession(t *testing.T) {
	if w, _ := withLeader(t, ProducerOptions{ThroughOneBroker: true}); len(w.router.sessions) != 1 {
		t.Errorf("the topic has %d sessions", len(w.router.sessions))
	}
}

func TestALeaderIsTriedWithGrowingPausesWhileRecordsCome(t *testing.T) {
	w, shared := withLeader(t, ProducerOptions{})
	leader := w.router.sessions[1]
	for _, milliseconds := range []time.Duration{100, 200, 400, 800, 1600, 3200, 6400, 12800, 25600, 30000, 30000} {
		leader.aim(destination{leaderAddress: "1:0"})
		leader.ended(errSilent, w.now)
		if _, wait := leader.plan(w.now); wait != forever {
			t.Fatalf("without records, the leader is tried after %v", wait)
		}
		delivery := w.add(Record{Partition: OnPartition(1)})
		if _, wait := leader.plan(w.now); wait != milliseconds*time.Millisecond {
			t.Fatalf("the pause is %v, not %d ms", wait, milliseconds)
		}
		w.roundTrip(shared)
		_, _, err := delivery.Wait(testContext(t))
		wantNoError(t, err)
	}
}

func TestAnIdleLeaderEndsItsStreamAndStaysTrusted(t *testing.T) {
	w, _ := withLeader(t, ProducerOptions{})
	leader := w.router.sessions[1]
	stream := w.open(leader, false)
	w.read(stream)
	for _, wantOpen := range []bool{true, false} {
		w.now += leaderIdleTime / 2
		w.respond(stream, &v1.ProduceSessionResponse{MessageId: -2})
		if w.read(stream); (w.streams[leader] != nil) != wantOpen {
			t.Fatalf("at %v, the stream is open: %v", w.now, !wantOpen)
		}
	}
	w.add(Record{Partition: OnPartition(1)})
	if address, wait := leader.plan(w.now); address != "1:0" || wait != 0 || w.router.shared().hasWork() {
		t.Errorf("the next stream goes to %q after %v", address, wait)
	}
}

func TestAStalledPartitionLeavesTheRestOfTheWindowToOthers(t *testing.T) {
	w, shared := withLeader(t, ProducerOptions{})
	w.router.shared().stream.opened.WindowBytes = 2000
	for _, size := range []int{800, 800, 800, 30, 800} { // The third has no room, and the fourth must not pass it.
		w.add(Record{Partition: OnPartition(0), Value: make([]byte, size)})
	}
	w.add(Record{Partition: OnPartition(1)})
	for range 6 {
		w.write(shared)
	}
	sent := convert(shared.appends, func(a modelAppend) int32 { return a.producer.partition })
	if !slices.Equal(sent, []int32{0, 0, 1}) {
		t.Errorf("the messages are for the partitions %v", sent)
	}
}

func TestALearnedAddressMustHaveTheSameCluster(t *testing.T) {
	w, stream := withLeader(t, ProducerOptions{})
	shared := w.router.shared()
	for _, isLearned := range []bool{true, false} {
		shared.ended(errSilent, w.now)
		shared.aim(destination{isLearned: isLearned})
		opened := openedAnswer(stream.resume, 900)
		opened.ClusterId = "other"
		if _, failure := shared.receive(opened); failure != map[bool]*Error{true: errOtherBroker}[isLearned] {
			t.Errorf("learned: %v. The session fails with %v", isLearned, failure)
		}
	}
}

func TestRecordsWithoutAKeyAvoidAStalledPartition(t *testing.T) {
	w, shared := withLeader(t, ProducerOptions{})
	w.router.shared().stream.opened.WindowBytes = 1 << 20
	record := Record{Value: make([]byte, 500)}
	for range 10 * keylessBytesMax / record.size() {
		w.add(record)
		w.write(shared)
		shared.appends = slices.DeleteFunc(shared.appends, func(a modelAppend) bool { return a.producer.partition == 0 })
		if w.answer(shared, ""); len(shared.responses) > 0 {
			w.read(shared)
		}
	}
	if waiting := int64(len(w.router.outstanding(nil))) * record.size(); waiting > keylessBytesMax+record.size() {
		t.Errorf("%d bytes wait for the stalled partition", waiting)
	}
}

func TestRecordsWithoutAKeySpreadEvenly(t *testing.T) {
	for _, isAnswered := range []bool{true, false} {
		w, shared := withLeader(t, ProducerOptions{})
		for range 10 * keylessBytesMax / 512 {
			if w.add(Record{Value: make([]byte, 512-recordOverheadBytes)}); isAnswered {
				w.roundTrip(shared)
			}
		}
		w.finish()
		if stored := len(w.logs[modelLog{partition: 1}]); stored != 5*keylessBytesMax/512 {
			t.Errorf("answered at once: %v. Partition 1 has %d of %d records", isAnswered, stored, len(w.records))
		}
	}
}

func TestABatchInDoubtLetsNoLaterOneExceedALowerLimit(t *testing.T) {
	w, shared := withLeader(t, ProducerOptions{})
	inDoubt := w.add(Record{Partition: OnPartition(0)})
	w.write(shared)
	w.breakStream(shared)
	large := w.add(Record{Partition: OnPartition(0), Value: make([]byte, 300)})
	small := w.add(Record{Partition: OnPartition(0)})
	shared = w.open(w.router.shared(), false)
	shared.responses[0].MessageBytesMax = 200
	w.read(shared)
	w.roundTrip(shared)
	w.roundTrip(shared)
	wantStored(t, []*Delivery{inDoubt, small}, 0, 1)
	_, _, err := large.Wait(testContext(t))
	wantFailure(t, err, "REQUEST_TOO_LARGE", "200")
}

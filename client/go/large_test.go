package catamaran

import (
	"context"
	"encoding/binary"
	"runtime"
	"testing"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// Records above the usual limits. The conformance case large_batches has them with a real broker.

func TestTheBrokerDecidesAboutALargeRecord(t *testing.T) {
	for _, inDoubt := range []bool{false, true} {
		w, shared := withLeader(t, ProducerOptions{ThroughOneBroker: true})
		session := w.router.shared()
		reopen := func() {
			shared = w.open(session, false)
			shared.responses[0].WindowBytes, shared.responses[0].MessageBytesMax = 100, 200
			w.read(shared)
		}
		w.breakStream(shared)
		small := w.add(Record{Partition: OnPartition(0)})
		reopen()
		w.roundTrip(shared)
		large := w.add(Record{Partition: OnPartition(0), Value: make([]byte, 300)})
		after := w.add(Record{Partition: OnPartition(1)})
		if w.write(shared); inDoubt {
			session.ended(errSilent, w.now)
			reopen()
			w.roundTrip(shared) // The other partition goes first.
		}
		if w.write(shared); len(shared.appends) != 1 || len(shared.appends[0].records[0].Value) != 300 {
			t.Fatalf("the large record isn't alone on the stream, which has %d messages", len(shared.appends))
		}
		session.ended(newError("REQUEST_TOO_LARGE", "from the broker", nil), w.now)
		_, _, err := large.Wait(testContext(t))
		wantFailure(t, err, map[bool]string{false: "REQUEST_TOO_LARGE", true: ReasonOutcomeUnknown}[inDoubt], "from the broker")
		if !inDoubt {
			reopen()
			w.roundTrip(shared)
		}
		wantStored(t, []*Delivery{small}, 0, 1)
		wantStored(t, []*Delivery{after}, 1, 0)
	}
}

// lineUp returns when a record waits in the buffer's line. The channel gets the result of its wait.
func lineUp(ctx context.Context, b *buffer, size int64) <-chan error {
	waiters := func() (count int) {
		b.mu.Lock()
		defer b.mu.Unlock()
		for _, turn := range b.line {
			count += turn.waiters
		}
		return count
	}
	before, ended := waiters(), make(chan error, 1)
	go func() { ended <- b.take(ctx, ctx, size) }()
	for waiters() == before && len(ended) == 0 {
		runtime.Gosched()
	}
	return ended
}

func TestSmallRecordsWaitBehindALargeOne(t *testing.T) {
	b := buffer{limit: 10, used: 6, timeout: time.Hour, freed: make(chan struct{})}
	ctx, giveUp := context.WithCancel(testContext(t))
	large, small := lineUp(ctx, &b, 11), lineUp(testContext(t), &b, 1)
	if len(large)+len(small) > 0 {
		t.Fatal("a record hasn't waited")
	}
	giveUp()
	wantNoError(t, <-small)
}

func TestRecordsGetRoomInTheOrderOfTheirArrival(t *testing.T) {
	b := buffer{limit: 10, used: 10, timeout: time.Hour, freed: make(chan struct{})}
	sizes := []int64{11, 5, 5, 12, 13, 1}
	var ended []<-chan error
	for _, size := range sizes {
		ended = append(ended, lineUp(testContext(t), &b, size))
	}
	used := b.used
	for _, together := range [][]int{{0}, {1, 2}, {3}, {4}, {5}} {
		b.give(used)
		used = 0
		for _, i := range together {
			wantNoError(t, <-ended[i])
			used += sizes[i]
		}
	}
}

func TestOneRecordOfAnySizeFitsIntoAHalfEmptyBuffer(t *testing.T) {
	ended, cancel := context.WithCancel(testContext(t))
	cancel()
	for _, size := range []int64{6, 10, 100} {
		b := buffer{limit: 10, used: 5, timeout: time.Hour, freed: make(chan struct{})}
		wantNoError(t, b.take(ended, ended, size))
		if b.give(5); b.take(ended, ended, size) == nil {
			t.Errorf("the buffer has taken two records of %d bytes", size)
		}
	}
}

func TestALargeRequestHasItsTransferTimeWithSeveralBrokers(t *testing.T) {
	route := newRoute(newTestAdmin(t, nil, (&fakeCluster{}).serve(t), (&fakeCluster{}).serve(t)).connections)
	route.transferTime = 20 * time.Minute
	ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()
	if limit := route.attemptLimit(ctx); limit.Round(10*time.Minute) != 50*time.Minute {
		t.Errorf("an attempt has %v", limit)
	}
}

func TestAStreamIsNotSilentWhileBytesArrive(t *testing.T) {
	const arrivingCalls = 10 * silenceSteps
	calls := 0
	received := func() int64 {
		calls++
		return int64(min(calls, arrivingCalls)) * arrivingBytesMin
	}
	watch(testContext(t), time.Millisecond, nil, received, func(error) {})
	if calls < arrivingCalls {
		t.Errorf("the stream has ended after %d looks at its bytes", calls)
	}
}

func TestOnlyAConsumerCountsTheBytesOfItsConnections(t *testing.T) {
	admin := newTestAdmin(t, nil, (&fakeCluster{}).serve(t))
	wantNoError(t, admin.Call(testContext(t), &v1.GetMetadataRequest{}, &v1.GetMetadataResponse{}))
	if own, others := newConsumerRoute(admin.connections).received(), newRoute(admin.connections).received(); own == 0 || others != 0 {
		t.Errorf("a consumer has %d bytes, and another client %d", own, others)
	}
}

func TestTheBoundForDecompressionIsThatOfTheBrokers(t *testing.T) {
	for size, exceeds := range map[uint64]bool{128 << 20: false, 128<<20 + 1: true} {
		// A snappy block begins with its size, which is checked before the rest.
		_, err := (&decompressor{bytesMax: decompressedBytesMax}).decodeSnappy(binary.AppendUvarint(nil, size))
		if (err == errDecompressedSize) != exceeds {
			t.Errorf("with %d bytes, the error is %v", size, err)
		}
	}
}

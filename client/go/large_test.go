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

func TestABrokerWithALayoutDecidesAboutALargeRecord(t *testing.T) {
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

func TestSmallRecordsWaitBehindALargeOne(t *testing.T) {
	b := buffer{limit: 10, used: 1, timeout: time.Hour, freed: make(chan struct{})}
	ctx, giveUp := context.WithCancel(testContext(t))
	ended := make(chan error)
	go func() { ended <- b.take(ctx, ctx, 11) }()
	for waits := false; !waits; runtime.Gosched() {
		b.mu.Lock()
		waits = b.waits
		b.mu.Unlock()
	}
	impatient, cancel := context.WithCancel(ctx)
	if cancel(); b.take(impatient, ctx, 1) == nil {
		t.Error("a small record has passed the large one")
	}
	giveUp()
	<-ended
	wantNoError(t, b.take(impatient, ctx, 1))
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

package catamaran

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

func wantStored(t *testing.T, deliveries []*Delivery, partition int32, offset int64) {
	t.Helper()
	for i, delivery := range deliveries {
		gotPartition, gotOffset, err := delivery.Wait(testContext(t))
		if err != nil || gotPartition != partition || gotOffset != offset+int64(i) {
			t.Fatalf("record %d: partition %d, offset %d, error %v; want %d, %d", i, gotPartition, gotOffset, err, partition, offset+int64(i))
		}
	}
}

func wantError(t *testing.T, delivery *Delivery, reason string, outcome Outcome) {
	t.Helper()
	_, _, err := delivery.Wait(testContext(t))
	var e *Error
	if !errors.As(err, &e) || e.Reason != reason || e.Outcome != outcome {
		t.Fatalf("the error is %v (%+v), want %s with the outcome %s", err, e, reason, outcome)
	}
}

func wantValues(t *testing.T, topic *fakeTopic, partition int32, want []string) {
	t.Helper()
	if got := topic.values(partition); !slices.Equal(got, want) {
		t.Fatalf("partition %d has %v, want %v", partition, got, want)
	}
}

// Streams break before and after a batch is stored, on two brokers. Everything is stored once and in order.
func TestBrokenStreamsLoseRepeatAndReorderNothing(t *testing.T) {
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 0))
			topic := newFakeTopic(3)
			breaks := 0
			topic.judge = func(*v1.ProduceSessionRequest_Send) verdict {
				if breaks == 8 || random.IntN(3) > 0 {
					return verdict{}
				}
				breaks++
				errors := []error{status.Error(codes.Unavailable, "broken"), brokerError("SHUTTING_DOWN"), brokerError("OUTCOME_UNKNOWN")}
				if random.IntN(3) == 0 {
					return verdict{skip: true, end: brokerError("LEADER_UNKNOWN")}
				}
				return verdict{skip: random.IntN(2) == 0, end: errors[random.IntN(len(errors))]}
			}
			producer := newTestProducer(t, ProducerOptions{Brokers: []string{topic.serve(t), topic.serve(t)}})
			var deliveries [3][]*Delivery
			filler := strings.Repeat("x", 2000)
			values := numbers(0, 900)
			for i, value := range values {
				values[i] = value + filler
				partition := int32(i % 3)
				deliveries[partition] = append(deliveries[partition], sendValues(t, producer, partition, values[i])...)
			}
			for partition := range int32(3) {
				wantStored(t, deliveries[partition], partition, 0)
				var want []string
				for i := int(partition); i < len(values); i += 3 {
					want = append(want, values[i])
				}
				if !slices.Equal(topic.values(partition), want) {
					t.Fatalf("partition %d has other records than were sent, or in another order", partition)
				}
			}
		})
	}
}

func TestBatchesShrinkToTheLimitOfTheTopic(t *testing.T) {
	topic, refusals := newFakeTopic(1), 0
	topic.batchBytesMax, topic.openError = 1<<20, "LEADER_UNKNOWN" // So that the first batches are full.
	topic.judge = func(send *v1.ProduceSessionRequest_Send) verdict {
		if len(send.Records) <= 30 {
			return verdict{}
		}
		refusals++
		return verdict{refuse: "RECORD_TOO_LARGE"}
	}
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{topic.serve(t)}, BatchBytes: 1 << 20})
	values := slices.Repeat([]string{strings.Repeat("x", 10_000)}, 3_000)
	deliveries := sendValues(t, producer, 0, values...)
	topic.change(func() { topic.openError = "" })
	wantStored(t, deliveries, 0, 0)
	topic.change(func() {
		if refusals == 0 || refusals > 4*unansweredBatchesMax {
			t.Errorf("%d batches were refused", refusals)
		}
	})
	_, err := NewProducer(ProducerOptions{Brokers: []string{topic.serve(t)}, BatchBytes: 5 << 20})
	wantFailure(t, err, "INVALID_ARGUMENT", "BatchBytes")
}

// expireAll lets the delivery timeout of all records pass.
func expireAll(producer *Producer) {
	producer.mu.Lock()
	defer producer.mu.Unlock()
	producer.routers["t"].expire(clock() + deliveryTimeoutDefault)
}

func TestRecordThatWasOnlyRefusedIsRejected(t *testing.T) {
	topic := newFakeTopic(1)
	topic.judge = func(*v1.ProduceSessionRequest_Send) verdict {
		topic.openError = "NOT_ENOUGH_REPLICAS" // For the next streams.
		return verdict{skip: true, end: brokerError("NOT_ENOUGH_REPLICAS")}
	}
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{topic.serve(t)}})
	refused := sendValues(t, producer, 0, "a")
	<-topic.refusedOpen
	expireAll(producer)
	wantError(t, refused[0], "NOT_ENOUGH_REPLICAS", Rejected)
	topic.change(func() { topic.openError, topic.judge = "", nil })
	wantStored(t, sendValues(t, producer, 0, "b"), 0, 0)
	wantValues(t, topic, 0, []string{"b"})
}

func TestAnOutageIsLoggedOnce(t *testing.T) {
	var log lockedBuffer
	logInto(t, &log)
	topic := newFakeTopic(1)
	failures := 0
	topic.judge = func(*v1.ProduceSessionRequest_Send) verdict {
		if failures++; failures > 4 {
			return verdict{}
		}
		return verdict{skip: true, end: brokerError("LEADER_UNKNOWN")}
	}
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{topic.serve(t)}})
	wantStored(t, sendValues(t, producer, 0, "a"), 0, 0)
	log.Lock()
	defer log.Unlock()
	if strings.Count(log.String(), "records can't be sent") != 1 {
		t.Errorf("want one warning, got %q", log.String())
	}
}

func TestUnreachableBrokersStoreNothing(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close() // Until then, no other process gets the port.
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{listener.Addr().String()}, DeliveryTimeout: 200 * time.Millisecond})
	wantError(t, sendValues(t, producer, 0, "a")[0], ReasonDeadlineExceeded, Rejected)
}

func TestServerWithoutTheService(t *testing.T) {
	address := serve(t, func(*grpc.Server) {})
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{address}})
	wantError(t, sendValues(t, producer, 0, "a")[0], "NOT_SUPPORTED", Rejected)
}

func TestAProducerRefusesABrokerThatIsTooOld(t *testing.T) {
	opened := openedAnswer(&v1.ProduceSessionResume{PartitionCount: 1}, 0)
	opened.ClusterId, opened.Layout = "", nil
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{(&hangingBroker{opened: opened}).serve(t)}})
	wantError(t, sendValues(t, producer, 0, "a")[0], "NOT_SUPPORTED", Rejected)
	sendValues(t, producer, 0, "b")
	wantFailure(t, producer.Flush(testContext(t)), "NOT_SUPPORTED", "older than version 0.5.0")
}

// A record that might have been stored is sent again after it has failed, so that its sequence number isn't reused.
func TestRecordWithoutAnswerHasUnknownOutcome(t *testing.T) {
	for _, stored := range []bool{true, false} {
		t.Run(fmt.Sprint("stored=", stored), func(t *testing.T) {
			topic := newFakeTopic(1)
			producer := newTestProducer(t, ProducerOptions{Brokers: []string{topic.serve(t)}})
			wantStored(t, sendValues(t, producer, 0, "a"), 0, 0)
			reached, expired := make(chan struct{}), make(chan struct{})
			topic.change(func() {
				topic.judge = func(*v1.ProduceSessionRequest_Send) verdict {
					topic.judge = nil
					close(reached)
					<-expired
					return verdict{skip: !stored, end: errBroken}
				}
			})
			doubtful := sendValues(t, producer, 0, "b")
			<-reached
			expireAll(producer)
			close(expired)
			wantError(t, doubtful[0], ReasonOutcomeUnknown, Unknown)
			wantStored(t, sendValues(t, producer, 0, "c"), 0, 2)
			wantValues(t, topic, 0, []string{"a", "b", "c"})
		})
	}
}

// Only the record that is too large fails, although it was sent in a batch with others.
func TestTooLargeRecordFailsAlone(t *testing.T) {
	topic := newFakeTopic(1)
	gate := make(chan struct{})
	topic.judge = func(send *v1.ProduceSessionRequest_Send) verdict {
		<-gate // All records arrive while the first batch waits.
		for _, record := range send.Records {
			if len(record.Value) > 100 {
				return verdict{refuse: ReasonRecordTooLarge}
			}
		}
		return verdict{}
	}
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{topic.serve(t)}})
	before := sendValues(t, producer, 0, numbers(0, 10)...)
	large := sendValues(t, producer, 0, strings.Repeat("x", 101))
	after := sendValues(t, producer, 0, numbers(10, 20)...)
	close(gate)
	wantStored(t, before, 0, 0)
	wantError(t, large[0], ReasonRecordTooLarge, Rejected)
	wantStored(t, after, 0, 10)
	wantValues(t, topic, 0, numbers(0, 20))
}

func TestARecreatedTopicStartsANewSession(t *testing.T) {
	topic := newFakeTopic(1)
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{topic.serve(t)}})
	wantStored(t, sendValues(t, producer, 0, "a"), 0, 0)
	topic.change(func() {
		topic.id, topic.partitions = 1, 7
		topic.judge = func(*v1.ProduceSessionRequest_Send) verdict {
			topic.judge = nil
			return verdict{skip: true, end: brokerError("LEADER_UNKNOWN")}
		}
	})
	delivery, err := producer.Send(testContext(t), Record{Topic: "t", Key: []byte("21"), Value: []byte("b")})
	if err != nil {
		t.Fatal(err)
	}
	wantStored(t, []*Delivery{delivery}, 3, 0)
}

func TestUnknownTopic(t *testing.T) {
	topic := newFakeTopic(1)
	topic.openError = ReasonUnknownTopic
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{topic.serve(t)}})
	wantError(t, sendValues(t, producer, 0, "a")[0], ReasonUnknownTopic, Rejected)
	topic.change(func() { topic.openError = "" })
	wantStored(t, sendValues(t, producer, 0, "b"), 0, 0)
}

func TestFlushReportsEachFailureThatWaitHasNotReturned(t *testing.T) {
	topic, ctx := newFakeTopic(1), testContext(t)
	topic.openError = ReasonUnknownTopic
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{topic.serve(t)}})
	failed := sendValues(t, producer, 0, "a", "b", "c")
	for range 2 {
		wantError(t, failed[0], ReasonUnknownTopic, Rejected)
	}
	<-failed[1].Done() // That isn't the error.
	wantFailure(t, producer.Flush(ctx), ReasonUnknownTopic, "2 records failed. The first error: ")
	wantNoError(t, producer.Flush(ctx))

	<-sendValues(t, producer, 0, "d")[0].Done()
	wantError(t, failed[1], ReasonUnknownTopic, Rejected) // It was reported, so it doesn't stand for "d".
	gate := make(chan struct{})
	topic.change(func() {
		topic.openError = ""
		topic.judge = func(*v1.ProduceSessionRequest_Send) verdict { <-gate; return verdict{} }
	})
	sendValues(t, producer, 0, "e")
	canceled, cancel := context.WithCancel(ctx)
	cancel()
	if err := producer.Flush(canceled); err != context.Canceled {
		t.Errorf("Flush returned %v", err)
	}
	close(gate)
	wantFailure(t, producer.Close(ctx), ReasonUnknownTopic, "1 record failed: ")
	wantValues(t, topic, 0, []string{"e"})
}

func TestFailuresHaveABoundedSizeAndAnExactCount(t *testing.T) {
	var f failures
	var runs []*failureRun
	for _, message := range numbers(0, 3*failureRunsMax) {
		runs = append(runs, f.add(newError(ReasonUnknownTopic, message, nil)))
	}
	if len(f.runs) != failureRunsMax {
		t.Errorf("there are %d runs", len(f.runs))
	}
	runs[0].take()
	runs[len(runs)-1].take()
	wantFailure(t, f.report(), ReasonUnknownTopic, "2998 records failed. The first error: 1")
}

func TestSendWaitsWhileTheBufferIsFull(t *testing.T) {
	topic := newFakeTopic(1)
	gate := make(chan struct{})
	topic.judge = func(*v1.ProduceSessionRequest_Send) verdict {
		<-gate
		return verdict{}
	}
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{topic.serve(t)}, BufferBytes: 1000})
	first := sendValues(t, producer, 0, strings.Repeat("x", 5000)) // Accepted alone.
	canceled, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := producer.Send(canceled, Record{Topic: "t", Value: []byte("y")}); !errors.Is(err, context.Canceled) {
		t.Fatalf("Send returned %v although the buffer is full", err)
	}
	close(gate)
	wantStored(t, first, 0, 0)
	wantStored(t, sendValues(t, producer, 0, "z"), 0, 1)
}

func TestCloseFailsWhatHasNoResultAndEndsAllGoroutines(t *testing.T) {
	topic := newFakeTopic(2)
	reached := make(chan struct{})
	topic.judge = func(*v1.ProduceSessionRequest_Send) verdict {
		close(reached)
		return verdict{hang: true}
	}
	address := topic.serve(t)
	before := clientGoroutines()
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{address}})
	sent := sendValues(t, producer, 0, "a")
	<-reached
	queued := sendValues(t, producer, 0, "b")
	canceled, cancel := context.WithCancel(context.Background())
	cancel()
	err := producer.Close(canceled)
	if wantFailure(t, err, ReasonOutcomeUnknown, "2 records failed"); !errors.Is(err, context.Canceled) {
		t.Errorf("Close returned %v", err)
	}
	wantNoError(t, producer.Close(canceled))
	wantError(t, sent[0], ReasonOutcomeUnknown, Unknown)
	wantError(t, queued[0], ReasonDeadlineExceeded, Rejected)
	if _, err := producer.Send(testContext(t), Record{Topic: "t"}); !errors.Is(err, ErrClosed) {
		t.Errorf("Send returned %v after Close", err)
	}
	wantClientGoroutines(t, before)
}

func TestADeliveryHasOneChannelBeforeAndAfterItsResult(t *testing.T) {
	ctx := testContext(t)
	for range 1000 {
		delivery, other := &Delivery{}, make(chan (<-chan struct{}), 1)
		go func() { other <- delivery.Done() }()
		go func() {
			delivery.offset = 7
			delivery.complete()
		}()
		first := delivery.Done()
		if _, offset, err := delivery.Wait(ctx); offset != 7 || err != nil {
			t.Fatalf("the result is offset %d, error %v", offset, err)
		}
		if first != <-other || first != delivery.Done() {
			t.Fatal("Done returned different channels")
		}
	}
}

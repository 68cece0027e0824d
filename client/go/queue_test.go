package catamaran

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

const (
	accepted = v1.Settlement_OUTCOME_ACCEPT
	released = v1.Settlement_OUTCOME_RELEASE
	rejected = v1.Settlement_OUTCOME_REJECT
	returned = v1.Settlement_OUTCOME_RETURN
)

type byReceipt = map[string]v1.Settlement_Outcome

// fakeQueue passes each stream of a consumer to the test, which plays the broker.
type fakeQueue struct {
	v1.UnimplementedQueueServiceServer
	t       *testing.T
	options QueueConsumerOptions
	streams chan *fakeReceive
}

type fakeReceive struct {
	grpc.BidiStreamingServer[v1.ReceiveRequest, v1.ReceiveResponse]
	t    *testing.T
	end  chan error
	open *v1.ReceiveRequest_Open
}

func newFakeQueue(t *testing.T, maxUnsettled int) *fakeQueue {
	q := &fakeQueue{t: t, streams: make(chan *fakeReceive, 10)}
	address := serve(t, func(server *grpc.Server) { v1.RegisterQueueServiceServer(server, q) })
	q.options = QueueConsumerOptions{Brokers: []string{address}, Queue: "q", MaxUnsettled: maxUnsettled}
	return q
}

func (q *fakeQueue) Receive(stream grpc.BidiStreamingServer[v1.ReceiveRequest, v1.ReceiveResponse]) error {
	r := &fakeReceive{stream, q.t, make(chan error, 1), nil}
	q.streams <- r
	select {
	case err := <-r.end:
		return err
	case <-stream.Context().Done():
		return nil
	}
}

func (q *fakeQueue) consumer() *QueueConsumer {
	consumer := must(NewQueueConsumer(q.options))
	q.t.Cleanup(func() {
		canceled, cancel := context.WithCancel(context.Background())
		cancel()
		_ = consumer.Close(canceled)
	})
	return consumer
}

// admit waits for the next stream, which must open with this credit, and delivers records.
func (q *fakeQueue) admit(credit int32, receipts ...string) *fakeReceive {
	q.t.Helper()
	select {
	case r := <-q.streams:
		r.open = must(r.Recv()).GetOpen()
		if r.open.GetQueue() != "q" || !r.open.GetResumes() || r.open.GetCredit().GetRecords() != credit {
			q.t.Fatalf("the consumer opens with %v, not with the credit %d", r.open, credit)
		}
		r.alive(&v1.ReceiveResponse_Alive{IntervalMs: 3_600_000})
		r.deliver(receipts...)
		return r
	case <-time.After(testTime):
		q.t.Fatal("the consumer opens no stream")
		return nil
	}
}

func (r *fakeReceive) alive(alive *v1.ReceiveResponse_Alive) {
	_ = r.Send(&v1.ReceiveResponse{Kind: &v1.ReceiveResponse_Alive_{Alive: alive}})
}

// deliver sends records whose values are their receipts.
func (r *fakeReceive) deliver(receipts ...string) {
	_ = r.Send(&v1.ReceiveResponse{Kind: &v1.ReceiveResponse_Deliveries_{Deliveries: &v1.ReceiveResponse_Deliveries{
		Deliveries: convert(receipts, func(receipt string) *v1.Delivery {
			return &v1.Delivery{Receipt: receipt, Topic: "jobs", Record: &v1.StoredRecord{Value: []byte(receipt)}, DeliveryCount: 1}
		}),
	}}})
}

// answer waits for these settlements. With a reason, it fails the first one of each message.
func (r *fakeReceive) answer(want byReceipt, reason string) {
	r.t.Helper()
	got := byReceipt{}
	for len(got) < len(want) {
		settle := must(r.Recv()).GetSettle()
		if settle == nil {
			r.t.Fatal("the consumer sent something else than settlements")
		}
		for _, s := range settle.GetSettlements() {
			got[s.GetReceipt()] = s.GetOutcome()
		}
		settled := &v1.ReceiveResponse_Settled{SettleId: settle.GetSettleId()}
		if reason != "" {
			settled.Failures = []*v1.SettleFailure{{Error: &v1.Error{Reason: reason}}}
		}
		_ = r.Send(&v1.ReceiveResponse{Kind: &v1.ReceiveResponse_Settled_{Settled: settled}})
	}
	if !maps.Equal(got, want) {
		r.t.Fatalf("the consumer settled %v, not %v", got, want)
	}
}

func (r *fakeReceive) wantCredit(records int32) {
	r.t.Helper()
	if request := must(r.Recv()); request.GetCredit() == nil || request.GetCredit().GetRecords() != records {
		r.t.Fatalf("the consumer sent %v, not the credit %d", request, records)
	}
}

func (r *fakeReceive) wantHalfClose() {
	r.t.Helper()
	if request, err := r.Recv(); err != io.EOF {
		r.t.Fatalf("the consumer sent %v (%v), and didn't half-close", request, err)
	}
	r.end <- nil
}

// later starts a call, and returns a function that waits for its result.
func later(t *testing.T, call func(context.Context) error) func() error {
	ctx, result := testContext(t), make(chan error, 1)
	go func() { result <- call(ctx) }()
	return func() error { return <-result }
}

func wantResult(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("the result is %v, not %v", err, want)
	}
}

func TestASettlementIsSentUntilItsAnswerIsFinal(t *testing.T) {
	queue := newFakeQueue(t, 0)
	consumer := queue.consumer()
	stream := queue.admit(1, "a")
	delivery := must(consumer.Next(testContext(t)))
	result := later(t, delivery.Accept)
	for _, reason := range []string{ReasonOutcomeUnknown, "LEADER_UNKNOWN", ReasonLockLost} {
		stream.answer(byReceipt{"a": accepted}, reason)
	}
	wantFailure(t, result(), ReasonLockLost, "")
	wantFailure(t, delivery.Accept(testContext(t)), ReasonLockLost, "")
	wantFailure(t, delivery.Reject(testContext(t), ""), "INVALID_ARGUMENT", "already settled")
	stream.deliver("b")
	wantFailure(t, must(consumer.Next(testContext(t))).ReleaseAfter(testContext(t), -1, ""), "INVALID_ARGUMENT", "-1ns")
}

func TestANewStreamOfAQueueContinuesTheOldOne(t *testing.T) {
	queue := newFakeQueue(t, 3)
	consumer := queue.consumer()
	stream := queue.admit(3, "sent", "held", "ready")
	result := later(t, must(consumer.Next(testContext(t))).Accept)
	held := must(consumer.Next(testContext(t)))
	must(stream.Recv())
	stream.end <- brokerError("SHUTTING_DOWN")

	stream = queue.admit(2, "new")
	stream.answer(byReceipt{"sent": accepted, "ready": returned}, "")
	wantResult(t, result(), nil)
	if value := string(must(consumer.Next(testContext(t))).Value); value != "new" {
		t.Fatalf("the consumer returned %q of the old stream", value)
	}
	result = later(t, held.Accept)
	stream.wantCredit(3)
	stream.answer(byReceipt{"held": accepted}, "")
	wantResult(t, result(), nil)
}

func TestEachWayToLoseALockCancelsItsContext(t *testing.T) {
	queue := newFakeQueue(t, 4)
	consumer := queue.consumer()
	stream := queue.admit(4, "told", "extended", "kept", "ready")
	told, extended, kept := must(consumer.Next(testContext(t))), must(consumer.Next(testContext(t))), must(consumer.Next(testContext(t)))
	wantLoss := func(d *QueueDelivery) {
		t.Helper()
		select {
		case <-d.Context().Done():
		case <-time.After(testTime):
		}
		wantFailure(t, context.Cause(d.Context()), ReasonLockLost, "")
	}
	_ = stream.Send(&v1.ReceiveResponse{Kind: &v1.ReceiveResponse_Lost_{Lost: &v1.ReceiveResponse_Lost{Receipts: []string{"told", "ready"}}}})
	stream.answer(byReceipt{"ready": returned}, "")
	wantLoss(told)
	result := later(t, func(context.Context) error { return extended.Extend(extended.Context(), 0) })
	stream.answer(byReceipt{"extended": v1.Settlement_OUTCOME_EXTEND}, ReasonLockLost)
	wantFailure(t, result(), ReasonLockLost, "")
	wantLoss(extended)

	consumer.ledger.mu.Lock()
	kept.deliveredAt = kept.deliveredAt.Add(-time.Hour)
	consumer.ledger.mu.Unlock()
	stream.end <- brokerError("SHUTTING_DOWN")
	stream = queue.admit(1)
	if held := stream.open.GetHeld(); len(held) != 1 || held[0].GetReceipt() != "kept" || held[0].GetHeldMs()/3_600_000 != 1 {
		t.Fatalf("the new stream names %v", held)
	}
	stream.end <- brokerError(ReasonUnknownQueue)
	wantLoss(kept)
}

func TestAQueueConsumerLeavesASilentBroker(t *testing.T) {
	queue := newFakeQueue(t, 0)
	queue.consumer()
	queue.admit(1).alive(&v1.ReceiveResponse_Alive{IntervalMs: 1})
	queue.admit(1)
}

func TestClosingAQueueConsumerEndsTheCreditFirst(t *testing.T) {
	before := clientGoroutines()
	queue := newFakeQueue(t, 2)
	consumer := queue.consumer()
	stream := queue.admit(2, "taken", "ready")
	delivery := must(consumer.Next(testContext(t)))
	result := later(t, consumer.Close)
	stream.wantCredit(0)
	stream.answer(byReceipt{"taken": released, "ready": returned}, "")
	stream.wantHalfClose()
	wantResult(t, result(), nil)
	wantResult(t, delivery.Accept(testContext(t)), ErrClosed)
	wantClientGoroutines(t, before)
}

func TestAFinalErrorEndsAllCallsOfAQueueConsumer(t *testing.T) {
	queue := newFakeQueue(t, 2)
	consumer := queue.consumer()
	stream := queue.admit(2, "a", "b")
	result := later(t, must(consumer.Next(testContext(t))).Accept)
	other := must(consumer.Next(testContext(t)))
	next := func(ctx context.Context) error { _, err := consumer.Next(ctx); return err }
	waiting := []func() error{later(t, next), later(t, next)}
	must(stream.Recv())
	stream.end <- brokerError(ReasonUnknownQueue)
	wantFailure(t, result(), ReasonOutcomeUnknown, ReasonUnknownQueue)
	for _, err := range []error{waiting[0](), waiting[1](), other.Accept(testContext(t))} {
		wantFailure(t, err, ReasonUnknownQueue, "")
	}
	wantFailure(t, consumer.Close(testContext(t)), ReasonOutcomeUnknown, "")
}

func TestServerWithoutTheQueueService(t *testing.T) {
	options := QueueConsumerOptions{Brokers: []string{serve(t, func(*grpc.Server) {})}, Queue: "q"}
	wantFailure(t, Work(testContext(t), WorkOptions{Consumer: options}, nil), "NOT_SUPPORTED", "Upgrade")
}

func TestDeletedRecordsAndDelaysAreLogged(t *testing.T) {
	var log strings.Builder
	logInto(t, &log)
	l := newLedger(&QueueConsumerOptions{})
	delay := &v1.ReceiveResponse_Alive{Delay: &v1.Error{Reason: "LEADER_UNKNOWN"}}
	for range 2 {
		l.receive(&v1.ReceiveResponse{Kind: &v1.ReceiveResponse_Alive_{Alive: delay}})
	}
	l.receive(&v1.ReceiveResponse{Kind: &v1.ReceiveResponse_Deleted{Deleted: &v1.DeletedRecords{Records: 7}}})
	if text := log.String(); strings.Count(text, "LEADER_UNKNOWN") != 1 || !strings.Contains(text, "records_max=7") {
		t.Fatalf("the log has %q", text)
	}
}

func TestSettlementsShareMessagesOfALimitedSize(t *testing.T) {
	l := newLedger(&QueueConsumerOptions{})
	l.delivered(convert(make([]int, settlementsMax+1), func(int) *v1.Delivery { return &v1.Delivery{Record: &v1.StoredRecord{}} }))
	l.drain()
	for _, want := range []int{settlementsMax, 1, 0} {
		if request, _ := l.next(); len(request.GetSettle().GetSettlements()) != want {
			t.Fatalf("a message has %d settlements, not %d", len(request.GetSettle().GetSettlements()), want)
		}
	}
}

func TestARepeatedExtensionPrecedesTheLastSettlement(t *testing.T) {
	l, d := newLedger(&QueueConsumerOptions{}), &QueueDelivery{}
	l.paused, l.unsent = []*settlement{l.add(d, newSettlement(v1.Settlement_OUTCOME_EXTEND, ""))}, nil
	l.add(d, newSettlement(accepted, ""))
	l.retry()
	if request, _ := l.next(); request.GetSettle().GetSettlements()[1].GetOutcome() != accepted {
		t.Fatalf("the consumer sends %v", request)
	}
}

func TestAReasonIsShortAndValid(t *testing.T) {
	if reason := newSettlement(released, "\xff"+strings.Repeat("\u00e4", 200)).GetReason(); reason != "?"+strings.Repeat("\u00e4", 127) {
		t.Fatalf("the reason is %q", reason)
	}
}

func TestWorkThatEndsReturnsWhatNoHandlerHasBegun(t *testing.T) {
	logInto(t, io.Discard)
	queue := newFakeQueue(t, 4)
	begun, canEnd := make(chan struct{}, 4), make(chan struct{})
	results := map[string]error{"fails": errors.New("no"), "invalid": fmt.Errorf("wrapped: %w", Reject("no"))}
	ctx, cancel := context.WithCancel(testContext(t))
	defer cancel()
	result := later(t, func(context.Context) error {
		return Work(ctx, WorkOptions{Consumer: queue.options, Concurrency: 3}, func(_ context.Context, d *QueueDelivery) error {
			begun <- struct{}{}
			<-canEnd
			return results[string(d.Value)]
		})
	})
	stream := queue.admit(4, "plain", "fails", "invalid", "ready")
	for range 3 {
		<-begun
	}
	cancel()
	stream.wantCredit(0)
	stream.answer(byReceipt{"ready": returned}, "")
	close(canEnd)
	stream.answer(byReceipt{"plain": accepted, "fails": released, "invalid": rejected}, ReasonLockLost)
	stream.wantHalfClose()
	wantResult(t, result(), context.Canceled)
}

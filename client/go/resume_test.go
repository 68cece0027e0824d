package catamaran

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// readFirst returns a consumer that has the record "a" in hand, at offset 0.
func readFirst(t *testing.T, options ConsumerOptions) (*Consumer, *fakeGroup, *fakeMember) {
	t.Helper()
	consumer, group := newTestConsumer(t, options)
	member := group.join()
	member.sendRecords(1, 0, "a", "b")
	wantNext(t, consumer, "a", 0)
	return consumer, group, member
}

func TestAResumedConsumerRepeatsNothing(t *testing.T) {
	for name, end := range map[string]func(*fakeMember){
		"fenced":   func(m *fakeMember) { m.end <- brokerError(ReasonFencedMemberEpoch) },
		"hanging":  func(m *fakeMember) { m.send(aliveResponse(1, "")) },
		"stopping": func(m *fakeMember) { m.send(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Stopping_{}}) },
	} {
		t.Run(name, func(t *testing.T) {
			consumer, group, member := readFirst(t, ConsumerOptions{InstanceID: "i"})
			end(member)
			member, _ = group.resume("1", "2", true)
			member.sendRecords(1, 0, "a")
			member.sendRecords(2, 1, "b")
			wantNext(t, consumer, "b", 1)
			member.wantAcknowledged(1)
			end(member)
			if _, open := group.resume("2", "3", true); len(open.Processed) != 1 || open.Processed[0].Offset != 1 {
				t.Errorf("the consumer resumes with %v", open.Processed)
			}
		})
	}
}

func TestNextEndsWithItsContextWhileRecordsAreWaiting(t *testing.T) {
	consumer, _, _ := readFirst(t, ConsumerOptions{})
	canceled, cancel := context.WithCancel(context.Background())
	cancel()
	if record, err := consumer.Next(canceled); !errors.Is(err, context.Canceled) {
		t.Fatalf("Next returned %v and %v", record, err)
	}
	wantNext(t, consumer, "b", 1)
}

func TestCommitOutlastsAStream(t *testing.T) {
	for _, resumed := range []bool{true, false} {
		consumer, group, member := readFirst(t, ConsumerOptions{})
		committed := inBackground(func() error { return consumer.Commit(testContext(t)) })
		member.wantCommit()
		member.end <- brokerError("SHUTTING_DOWN")
		group.resume("1", "2", resumed)
		if err := <-committed; !resumed {
			wantFailure(t, err, ReasonFencedMemberEpoch, "again")
		} else if err != nil {
			t.Error(err)
		}
		if err := consumer.Commit(testContext(t)); err != nil {
			t.Errorf("the second Commit returned %v", err)
		}
	}
}

type lockedBuffer struct {
	sync.Mutex
	bytes.Buffer
}

func (b *lockedBuffer) Write(text []byte) (int, error) {
	b.Lock()
	defer b.Unlock()
	return b.Buffer.Write(text)
}

func TestAFailedAutomaticCommitIsLoggedAndAnswersNoCommit(t *testing.T) {
	var log lockedBuffer
	logInto(t, &log)
	consumer, _, member := readFirst(t, ConsumerOptions{})
	committed := inBackground(func() error { return consumer.Commit(testContext(t)) })
	id := member.wantCommit()
	member.sendCommitted(0, "STORAGE_FULL")
	member.sendCommitted(id, "")
	if err := <-committed; err != nil {
		t.Error(err)
	}
	log.Lock()
	defer log.Unlock()
	if !strings.Contains(log.String(), "STORAGE_FULL") {
		t.Errorf("the log has only %q", log.String())
	}
}

func TestAReplacedConsumerStaysOut(t *testing.T) {
	consumer, group, member := readFirst(t, ConsumerOptions{InstanceID: "i"})
	member.end <- brokerError(ReasonFencedMemberEpoch)
	member, _ = group.accept()
	member.end <- brokerError("INVALID_ARGUMENT")
	<-consumer.done
	for range 2 {
		_, err := consumer.Next(testContext(t))
		wantFailure(t, err, "INVALID_ARGUMENT", "")
		wantFailure(t, consumer.Commit(testContext(t)), "INVALID_ARGUMENT", "")
	}
}

func TestCloseResumesToLeave(t *testing.T) {
	before := clientGoroutines()
	consumer, group, member := readFirst(t, ConsumerOptions{})
	wantNext(t, consumer, "b", 1)
	member.end <- brokerError("SHUTTING_DOWN")
	member, _ = group.accept()
	closed := inBackground(func() error { return consumer.Close(testContext(t)) })
	member.end <- brokerError("SHUTTING_DOWN")
	member, open := group.resume("1", "2", true)
	if _, err := member.stream.Recv(); err != io.EOF || len(open.Processed) != 1 {
		t.Errorf("the consumer resumes with %v, and then sends %v", open.Processed, err)
	}
	member.end <- nil
	if err := <-closed; err != nil {
		t.Error(err)
	}
	wantClientGoroutines(t, before)
}

func TestCommitAndCloseEndWithoutADeadline(t *testing.T) {
	consumer, _, _ := readFirst(t, ConsumerOptions{})
	consumer.commitTimeout, consumer.closeTimeout = time.Millisecond, time.Millisecond
	wantFailure(t, consumer.Commit(context.Background()), ReasonOutcomeUnknown, "in time")
	wantFailure(t, consumer.Close(context.Background()), ReasonOutcomeUnknown, "in time")
}

// hangingBroker answers no call. A session can get an answer to `open` first.
type hangingBroker struct {
	v1.UnimplementedProducerServiceServer
	v1.UnimplementedTopicServiceServer
	opened *v1.ProduceSessionResponse
}

func (b *hangingBroker) ProduceSession(stream v1.ProducerService_ProduceSessionServer) error {
	if b.opened != nil {
		_ = stream.Send(b.opened)
	}
	<-stream.Context().Done()
	return nil
}

func (b *hangingBroker) ListTopics(ctx context.Context, _ *v1.ListTopicsRequest) (*v1.ListTopicsResponse, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (b *hangingBroker) serve(t *testing.T) string {
	return serve(t, func(server *grpc.Server) {
		v1.RegisterProducerServiceServer(server, b)
		v1.RegisterTopicServiceServer(server, b)
	})
}

// startWithFirst makes a client start with the first of two brokers, and wait only briefly for a first response.
func startWithFirst(c *connections) {
	c.silent[c.given[1]], c.firstResponseTimeout = true, 200*time.Millisecond
}

func TestAProducerLeavesAHangingBroker(t *testing.T) {
	resume := &v1.ProduceSessionResume{Producer: &v1.ProducerIdentity{ProducerId: 9}, TopicId: []byte{0}, PartitionCount: 1}
	impatient := openedAnswer(resume, 1000)
	impatient.AliveIntervalMs = 1
	for _, opened := range []*v1.ProduceSessionResponse{nil, impatient} {
		topic, hanging := newFakeTopic(1), &hangingBroker{opened: opened}
		producer := newTestProducer(t, ProducerOptions{Brokers: []string{hanging.serve(t), topic.serve(t)}})
		startWithFirst(producer.connections)
		wantStored(t, sendValues(t, producer, 0, "a"), 0, 0)
	}
}

// The batch is stored, its answer is lost, and the topic's limit is lowered before the next attempt.
func TestARefusalOfABatchInDoubtStartsANewSession(t *testing.T) {
	w := newSessionWorld(t, 1)
	send := func() *Delivery { return w.add(Record{Partition: OnPartition(0)}) }
	attempt := func(refusal string) *modelStream {
		stream := w.open(w.router.shared(), false)
		w.read(stream)
		w.write(stream)
		w.answer(stream, refusal)
		return stream
	}
	first, second := send(), send()
	w.breakStream(attempt(""))
	later := send()
	attempt(ReasonRecordTooLarge)
	w.finish()
	wantError(t, first, ReasonOutcomeUnknown, Unknown)
	wantError(t, second, ReasonOutcomeUnknown, Unknown)
	wantStored(t, []*Delivery{later}, 0, 2)
}

func TestAnAdminLeavesAHangingBroker(t *testing.T) {
	admin := newTestAdmin(t, nil, (&hangingBroker{}).serve(t), (&fakeCluster{}).serve(t))
	startWithFirst(admin.connections)
	must(admin.Topics(testContext(t)))
	if admin.connections.first() != admin.connections.given[1] {
		t.Error("the next call starts with the broker that hangs")
	}
	admin.Close()
	if _, err := admin.Topics(context.Background()); !errors.Is(err, ErrClosed) {
		t.Errorf("Topics returned %v after Close", err)
	}
}

// deletingBroker ends each DeleteTopic with the next of its errors.
type deletingBroker struct {
	v1.UnimplementedTopicServiceServer
	errors chan error
}

func (b *deletingBroker) DeleteTopic(context.Context, *v1.DeleteTopicRequest) (*v1.DeleteTopicResponse, error) {
	return nil, <-b.errors
}

func TestADeniedRetryIsRejectedOnlyIfNoAttemptIsInDoubt(t *testing.T) {
	for first, want := range map[string]Outcome{ReasonOutcomeUnknown: Unknown, "SHUTTING_DOWN": Rejected} {
		broker := &deletingBroker{errors: make(chan error, 2)}
		broker.errors <- brokerError(first)
		broker.errors <- brokerError(ReasonPermissionDenied)
		closesAtOnce := must(net.Listen("tcp", "127.0.0.1:0"))
		defer closesAtOnce.Close()
		go func() {
			for connection, err := closesAtOnce.Accept(); err == nil; connection, err = closesAtOnce.Accept() {
				connection.Close()
			}
		}()
		address := serve(t, func(server *grpc.Server) { v1.RegisterTopicServiceServer(server, broker) })
		err := newTestAdmin(t, nil, address, closesAtOnce.Addr().String()).DeleteTopic(testContext(t), "t")
		var e *Error
		if !errors.As(err, &e) || e.Reason != ReasonPermissionDenied || e.Outcome != want {
			t.Errorf("after %s, the error is %#v", first, err)
		}
	}
}

func TestSendEndsWithoutADeadline(t *testing.T) {
	full := buffer{limit: 1, used: 1, timeout: time.Millisecond, freed: make(chan struct{})}
	wantFailure(t, full.take(context.Background(), context.Background(), 1), ReasonDeadlineExceeded, "no room")
}

func TestARoutePausesOnlyAfterAllBrokers(t *testing.T) {
	route := newRoute(newTestAdmin(t, nil, "127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3").connections) // It never connects.
	for attempt := 1; attempt <= 60; attempt++ {
		if pause := route.moveOn(errSilent); (pause > 0) != (attempt%3 == 0) || pause > time.Second {
			t.Fatalf("the pause after attempt %d is %v", attempt, pause)
		}
	}
	for silences, want := range map[int]time.Duration{0: 5, 1: 10, 2: 20, 3: 30, 100: 30} {
		if route.silences = silences; route.patience(5*time.Second) != want*time.Second {
			t.Errorf("the limit after %d silent streams is %v", silences, route.patience(5*time.Second))
		}
	}
}

func TestARouteStaysForAWhileWithABrokerThatAllowsIt(t *testing.T) {
	route := newRoute(newTestAdmin(t, nil, "127.0.0.1:1", "127.0.0.1:2").connections) // It never connects.
	for i, step := range []struct {
		now            time.Duration
		mayStay, stays bool
	}{{0, true, true}, {stayTime - 1, true, true}, {stayTime, true, false}, {stayTime, true, true}, {stayTime, false, false}} {
		before := route.current
		route.decideToStay(step.mayStay, step.now)
		if route.moveOn(newError("LEADER_UNKNOWN", "", nil)); (route.current == before) != step.stays {
			t.Errorf("step %d: the route has stayed: %v", i, !step.stays)
		}
	}
}

func TestAHostNameCanHaveAnUnderscore(t *testing.T) {
	address, before := (&fakeCluster{}).serve(t), dialOptions
	defer func() { dialOptions = before }()
	dialOptions = append(before, grpc.WithContextDialer(func(ctx context.Context, name string) (net.Conn, error) {
		if name != "app_broker_1:7400" {
			t.Errorf("the client connects to %q", name)
		}
		return (&net.Dialer{}).DialContext(ctx, "tcp", address)
	}))
	must(newTestAdmin(t, nil, "app_broker_1:7400").Topics(testContext(t)))
}

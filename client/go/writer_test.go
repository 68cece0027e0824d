package catamaran

import (
	"context"
	"errors"
	"net"
	"reflect"
	"testing"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

var (
	errBroken    = status.Error(codes.Unavailable, "the connection broke")
	errDuplicate = errors.New("stands for a success with `duplicate`")
)

// fakeTransactions passes each Transact to the test, which answers it. Every writer is at sequence 7.
type fakeTransactions struct {
	v1.UnimplementedTransactionServiceServer
	t      *testing.T
	calls  chan fakeTransact
	aborts chan error // The results of the next calls of AbortTransaction. Without any, it succeeds.
}

type fakeTransact struct {
	*v1.TransactRequest
	result chan error
}

func newFakeTransactions(t *testing.T) *fakeTransactions {
	return &fakeTransactions{t: t, calls: make(chan fakeTransact), aborts: make(chan error, 2)}
}

func (f *fakeTransactions) register(server *grpc.Server) {
	v1.RegisterTransactionServiceServer(server, f)
}

func (f *fakeTransactions) GetWriter(context.Context, *v1.GetWriterRequest) (*v1.GetWriterResponse, error) {
	return &v1.GetWriterResponse{Sequence: 7, State: []byte("old")}, nil
}

func (f *fakeTransactions) Transact(ctx context.Context, request *v1.TransactRequest) (*v1.TransactResponse, error) {
	call := fakeTransact{request, make(chan error, 1)}
	select {
	case f.calls <- call:
	case <-ctx.Done():
	}
	select {
	case err := <-call.result:
		if errors.Is(err, errDuplicate) {
			return &v1.TransactResponse{Duplicate: true}, nil
		}
		return &v1.TransactResponse{Partitions: []*v1.TransactResponse_Written{{Topic: "t", Partition: 1, FirstOffset: 2, LastOffset: 3}}}, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (f *fakeTransactions) AbortTransaction(context.Context, *v1.AbortTransactionRequest) (*v1.AbortTransactionResponse, error) {
	select {
	case err := <-f.aborts:
		return nil, err
	default:
		return &v1.AbortTransactionResponse{}, nil
	}
}

// ListTransactions has two pages, and the first is incomplete.
func (f *fakeTransactions) ListTransactions(_ context.Context, request *v1.ListTransactionsRequest) (*v1.ListTransactionsResponse, error) {
	if request.GetPageToken() != "" {
		return &v1.ListTransactionsResponse{Transactions: []*v1.TransactionSummary{{
			Id: "b", IsWriter: true, State: v1.TransactionState_TRANSACTION_STATE_COMMITTED, Sequence: 7, AgeMs: -1,
		}}}, nil
	}
	return &v1.ListTransactionsResponse{
		Transactions: []*v1.TransactionSummary{{
			Id: "a", State: v1.TransactionState_TRANSACTION_STATE_OPEN, Producer: &v1.ProducerIdentity{ProducerId: 5},
			AgeMs: 1000, TimeoutMs: 60_000, CoordinatorBrokerId: 2,
		}},
		NextPageToken: "b", Incomplete: &v1.Error{Reason: "LEADER_UNKNOWN"},
	}, nil
}

func (f *fakeTransactions) next() fakeTransact {
	f.t.Helper()
	select {
	case call := <-f.calls:
		return call
	case <-time.After(testTime):
		f.t.Fatal("no Transact arrives")
		return fakeTransact{}
	}
}

// transact answers the attempts of one call with these results, and returns their request, which must be the same.
func (f *fakeTransactions) transact(w *Writer, transaction Transaction, results ...error) (*v1.TransactRequest, error) {
	f.t.Helper()
	ended := inBackground(func() error {
		_, err := w.Transact(testContext(f.t), transaction)
		return err
	})
	var request *v1.TransactRequest
	for _, result := range results {
		call := f.next()
		if request != nil && !proto.Equal(request, call.TransactRequest) {
			f.t.Fatalf("%v was repeated as %v", request, call.TransactRequest)
		}
		request = call.TransactRequest
		call.result <- result
	}
	select {
	case err := <-ended:
		return request, err
	case call := <-f.calls:
		f.t.Fatalf("one attempt too many: %v", call.TransactRequest)
		return nil, nil
	}
}

func versionMismatch(key string) error { return versionMismatchAt(key, "8") }

func versionMismatchAt(key, value string) error {
	info := &errdetails.ErrorInfo{Reason: ReasonVersionMismatch, Metadata: map[string]string{key: value}}
	return must(status.New(codes.Aborted, "mismatch").WithDetails(info)).Err()
}

func newTestWriter(t *testing.T) (*Writer, *fakeTransactions) {
	broker := newFakeTransactions(t)
	w := must(OpenWriter(testContext(t), WriterOptions{Brokers: []string{serve(t, broker.register)}, Name: "w"}))
	t.Cleanup(w.Close)
	return w, broker
}

func transactionOf(value string) Transaction {
	return Transaction{Records: []Record{{Topic: "t", Value: []byte(value)}}}
}

func TestAWriterCountsItsTransactionsAndKeepsItsState(t *testing.T) {
	w, broker := newTestWriter(t)
	for i, step := range []struct {
		state []byte
		want  string
	}{{nil, "old"}, {[]byte("new"), "new"}, {nil, "new"}, {[]byte{}, ""}} {
		request := must(broker.transact(w, Transaction{State: step.state}, nil))
		if request.GetSequence() != int64(8+i) || w.Sequence() != int64(8+i) ||
			string(request.GetState()) != step.want || string(w.State()) != step.want {
			t.Fatalf("step %d sent %v, and the writer is at %d with %q", i, request, w.Sequence(), w.State())
		}
	}
	go func() { (<-broker.calls).result <- nil }()
	if written := must(w.Transact(testContext(t), transactionOf("a"))); !reflect.DeepEqual(written, []Written{{"t", 1, 2, 3}}) {
		t.Errorf("Transact returned %v", written)
	}
}

func TestTransactRepeatsTheSameRequest(t *testing.T) {
	w, broker := newTestWriter(t)
	must(broker.transact(w, transactionOf("a"), errBroken, brokerError(ReasonTransactionPending), brokerError("INTERNAL"), nil))
	must(broker.transact(w, transactionOf("b"), nil))
}

func TestTransactLeavesABrokerThatHangs(t *testing.T) {
	w, broker := newTestWriter(t)
	hanging := newFakeTransactions(t)
	w.connections.use(&v1.GetMetadataResponse{Brokers: []*v1.Broker{{Address: serve(t, hanging.register)}}})
	w.connections.firstResponseTimeout = 100 * time.Millisecond
	w.connections.failed(w.connections.given[0], errSilent) // So the call starts at the other one.
	ctx := testContext(t)
	go func() {
		for ctx.Err() == nil {
			select {
			case call := <-broker.calls:
				call.result <- nil
			case <-ctx.Done():
			}
		}
	}()
	must(w.Transact(ctx, transactionOf("a")))
}

func TestARefusedTransactionLeavesItsNumberFree(t *testing.T) {
	w, broker := newTestWriter(t)
	for reason, refusal := range map[string]error{
		ReasonUnknownTopic:    brokerError(ReasonUnknownTopic),
		ReasonVersionMismatch: versionMismatch("committed_offset"),
		"REQUEST_TOO_LARGE":   status.Error(codes.ResourceExhausted, "Received message larger than max (9 vs. 8)"),
	} {
		_, err := broker.transact(w, Transaction{State: []byte(reason)}, brokerError("NOT_LEADER"), refusal)
		wantFailure(t, err, reason, "")
	}
	_, err := broker.transact(w, Transaction{Records: []Record{{Topic: "\xff"}}})
	wantFailure(t, err, "INVALID_ARGUMENT", "UTF-8")
	if request := must(broker.transact(w, transactionOf("b"), nil)); request.GetSequence() != 8 || string(request.GetState()) != "old" {
		t.Errorf("the writer sent %v", request)
	}
}

func TestAWriterInDoubtAcceptsOnlyTheSameTransaction(t *testing.T) {
	w, broker := newTestWriter(t)
	transaction := transactionOf("a")
	_, err := broker.transact(w, transaction, errBroken, brokerError(ReasonPermissionDenied))
	wantFailure(t, err, ReasonOutcomeUnknown, ReasonPermissionDenied)
	transaction.Records[0].Value[0] = 'b'
	_, err = broker.transact(w, transaction)
	wantFailure(t, err, ReasonOutcomeUnknown, "wasn't sent")
	_, err = broker.transact(w, transactionOf("a"), brokerError(ReasonUnknownTopic))
	wantFailure(t, err, ReasonOutcomeUnknown, ReasonUnknownTopic)
	same, next := must(broker.transact(w, transactionOf("a"), nil)), must(broker.transact(w, transactionOf("b"), nil))
	if same.GetSequence() != 8 || next.GetSequence() != 9 {
		t.Errorf("the writer sent %v and %v", same, next)
	}
}

func TestACanceledTransactIsInDoubtOnlyIfItWasSent(t *testing.T) {
	w, broker := newTestWriter(t)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := w.Transact(ctx, transactionOf("a")); !errors.Is(err, context.Canceled) {
		t.Fatalf("Transact returned %v", err)
	}
	ctx, cancel = context.WithCancel(context.Background())
	go func() {
		<-broker.calls
		cancel()
	}()
	_, err := w.Transact(ctx, transactionOf("b"))
	wantFailure(t, err, ReasonOutcomeUnknown, "might have been committed. Send it again")
}

func TestATransactionThatReachesNoBrokerIsRejected(t *testing.T) {
	silent := must(net.Listen("tcp", "127.0.0.1:0"))
	defer silent.Close()
	w := &Writer{connections: must(connect([]string{silent.Addr().String()}, "", nil)), name: "w"}
	defer w.Close()
	for _, value := range []string{"a", "b"} {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
		_, err := w.Transact(ctx, transactionOf(value))
		cancel()
		wantFailure(t, err, ReasonDeadlineExceeded, "Nothing was stored")
	}
}

func TestAnotherInstanceEndsTheWriter(t *testing.T) {
	w, broker := newTestWriter(t)
	_, err := broker.transact(w, transactionOf("a"), errBroken, versionMismatch("last_sequence"))
	wantFailure(t, err, ReasonVersionMismatch, "")
	_, err = broker.transact(w, transactionOf("a"))
	wantFailure(t, err, ReasonVersionMismatch, "")
}

func TestAnyOtherLastSequenceEndsOnlyAWriterWithoutDoubt(t *testing.T) {
	for _, last := range []string{"9", "0"} {
		w, broker := newTestWriter(t)
		_, err := broker.transact(w, transactionOf("a"), errBroken, versionMismatchAt("last_sequence", last))
		wantFailure(t, err, ReasonOutcomeUnknown, "")
		must(broker.transact(w, transactionOf("a"), nil))
		w, broker = newTestWriter(t)
		_, err = broker.transact(w, transactionOf("a"), versionMismatchAt("last_sequence", last))
		wantFailure(t, err, ReasonVersionMismatch, "")
		_, err = broker.transact(w, transactionOf("b"))
		wantFailure(t, err, ReasonVersionMismatch, "")
	}
}

func TestADuplicateIsTheWritersOwnOnlyInDoubt(t *testing.T) {
	w, broker := newTestWriter(t)
	must(broker.transact(w, transactionOf("a"), errBroken, errDuplicate))
	_, err := broker.transact(w, transactionOf("b"), errBroken, brokerError(ReasonPermissionDenied))
	wantFailure(t, err, ReasonOutcomeUnknown, "")
	must(broker.transact(w, transactionOf("b"), errDuplicate))

	_, err = broker.transact(w, transactionOf("c"), brokerError("NOT_LEADER"), errDuplicate)
	wantFailure(t, err, ReasonVersionMismatch, "Another instance")
	_, err = broker.transact(w, transactionOf("d"))
	var failure *Error
	if !errors.As(err, &failure) || failure.Metadata["last_sequence"] != "10" || w.Sequence() != 9 {
		t.Errorf("the error is %#v, and the writer is at %d", err, w.Sequence())
	}
}

func TestAnAbortIsRepeatedOnlyIfItHadNoEffect(t *testing.T) {
	broker := newFakeTransactions(t)
	admin := newTestAdmin(t, nil, serve(t, broker.register))
	for _, unknown := range []error{errBroken, brokerError(ReasonOutcomeUnknown)} {
		broker.aborts <- brokerError("NOT_LEADER")
		broker.aborts <- unknown
		wantFailure(t, admin.AbortTransaction(testContext(t), "w"), ReasonOutcomeUnknown, "")
	}
	if err := admin.AbortTransaction(testContext(t), "w"); err != nil {
		t.Error(err)
	}
}

func TestServerWithoutTheTransactionService(t *testing.T) {
	_, err := OpenWriter(testContext(t), WriterOptions{Brokers: []string{serve(t, func(*grpc.Server) {})}, Name: "w"})
	wantFailure(t, err, "NOT_SUPPORTED", "")
}

func TestAnIncompleteListOfTransactionsComesWithAnError(t *testing.T) {
	all, err := newTestAdmin(t, nil, serve(t, newFakeTransactions(t).register)).Transactions(testContext(t), true)
	wantFailure(t, err, "LEADER_UNKNOWN", "")
	want := []TransactionInfo{
		{ID: "a", State: "open", ProducerID: 5, Age: time.Second, Timeout: time.Minute, Coordinator: 2},
		{ID: "b", IsWriter: true, State: "committed", ProducerID: -1, Age: -time.Millisecond, Sequence: 7},
	}
	if !reflect.DeepEqual(all, want) {
		t.Errorf("the list is %+v", all)
	}
}

package catamaran

import (
	"bytes"
	"context"
	"errors"
	"strconv"
	"sync"
	"time"
	"unicode/utf8"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// An attempt gets one more second for so many bytes of records.
const transferBytesPerSecond = 8 << 20

// WriterOptions are the settings of a Writer. Brokers and Name are required.
type WriterOptions struct {
	Brokers []string // Addresses of one or more brokers, such as "127.0.0.1:7400".
	Name    string   // Names a series of transactions: 1 to 249 bytes. Only one Writer at a time can use it.

	ClientID string    // The name of this client for the brokers' quotas. Empty: "catamaran-go".
	Security *Security // TLS and the login. Nil: neither.
}

// Transaction is what Transact stores, all or nothing.
type Transaction struct {
	Records  []Record  // At most 100,000, for at most 1,000 partitions. Those of one partition keep their order.
	Progress *Progress // The offsets to commit. Nil: none.
	State    []byte    // Up to 4,096 bytes that replace the writer's state. Nil: unchanged.
}

func (t *Transaction) size() (size int64) {
	for i := range t.Records {
		size += t.Records[i].size()
	}
	return size
}

// Progress is how far a group has come with a transaction.
type Progress struct {
	Group       string
	MemberID    string // Empty: the sender isn't a member, and the group must have none.
	MemberEpoch int32
	Partitions  []Processed // 1 to 1,000, each partition once.
}

// Processed is how far a transaction has processed one partition.
type Processed struct {
	Topic     string
	Partition int32
	Offset    int64 // The offset to commit: that of the next record to read.
	// The offset of the first processed record. If the group's committed offset is higher, Transact fails with
	// VERSION_MISMATCH. Nil: not checked.
	FirstOffset *int64
	TopicID     []byte // Nil: the topic that has this name now.
	LeaderEpoch *int32 // Of the last processed record. Nil: not known.
}

// Written says where the records of one partition are. Records of other producers can be between them.
type Written struct {
	Topic       string
	Partition   int32
	FirstOffset int64
	LastOffset  int64
}

// Writer stores records and commits offsets in transactions, each of which takes effect once. All methods are safe for
// concurrent use, and wait for a Transact that is running.
type Writer struct {
	connections *connections
	name        string

	mu       sync.Mutex
	sequence int64
	state    []byte
	doubt    *v1.TransactRequest // The request whose outcome isn't known. Nil: none.
	failure  error               // Why the writer has ended, for all later calls.
}

// OpenWriter returns a writer that continues after the last committed transaction of its name. It retries until ctx is
// done, or for 30 seconds if ctx has no deadline.
func OpenWriter(ctx context.Context, options WriterOptions) (*Writer, error) {
	connections, err := connect(options.Brokers, options.ClientID, options.Security)
	if err != nil {
		return nil, err
	}
	w, err := openWriter(ctx, connections, options.Name)
	if err != nil {
		connections.close()
	}
	return w, err
}

func openWriter(ctx context.Context, connections *connections, name string) (*Writer, error) {
	if !utf8.ValidString(name) {
		return nil, invalid("writer", "The name of the writer isn't valid UTF-8.")
	}
	w := &Writer{connections: connections, name: name}
	_, failure := w.call(ctx, 0, func(ctx context.Context, connection *grpc.ClientConn, option grpc.CallOption) error {
		answer, err := v1.NewTransactionServiceClient(connection).GetWriter(ctx, &v1.GetWriterRequest{Writer: name}, option)
		w.sequence, w.state = answer.GetSequence(), answer.GetState()
		return err
	})
	if failure != nil {
		return nil, withoutEffect(ctx, failure)
	}
	return w, nil
}

// Sequence returns the number of the last transaction that is known to be committed. 0: there is none.
func (w *Writer) Sequence() int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.sequence
}

// State returns the state as of that transaction.
func (w *Writer) State() []byte {
	w.mu.Lock()
	defer w.mu.Unlock()
	return bytes.Clone(w.state)
}

// Close closes the connections.
func (w *Writer) Close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failure = ErrClosed
	w.connections.close()
}

// Transact commits a transaction, and returns where its records are, sorted by topic and partition. It retries until ctx
// is done, or for 30 seconds if ctx has no deadline.
//
// After OUTCOME_UNKNOWN, the transaction might be committed, and the writer accepts only the same transaction again. To
// continue in another way, open the writer again and look at its State. After VERSION_MISMATCH with the metadata
// "last_sequence", another writer has used the name, and all later calls fail. After any other error, nothing was stored.
func (w *Writer) Transact(ctx context.Context, transaction Transaction) ([]Written, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failure != nil {
		return nil, w.failure
	}
	request, err := w.request(&transaction)
	if w.doubt != nil && (err != nil || !proto.Equal(request, w.doubt)) {
		return nil, newError(ReasonOutcomeUnknown, "The previous transaction of writer "+w.name+" might have been committed, "+
			"so this one wasn't sent. Send the previous one again, or open the writer again and continue from its state.", nil)
	}
	if err != nil {
		return nil, err
	}
	var answer *v1.TransactResponse
	inDoubt, failure := w.call(ctx, transaction.size(), func(ctx context.Context, connection *grpc.ClientConn, option grpc.CallOption) (err error) {
		answer, err = v1.NewTransactionServiceClient(connection).Transact(ctx, request, option)
		return err
	})
	inDoubt = inDoubt || w.doubt != nil
	switch {
	case failure == nil && answer.GetDuplicate() && !inDoubt:
		last := strconv.FormatInt(request.Sequence, 10)
		w.failure = newError(ReasonVersionMismatch, "Another instance of writer "+w.name+" has committed the same content as "+
			"transaction "+last+". Stop one of them.", map[string]string{"writer": w.name, "last_sequence": last})
		return nil, w.failure
	case failure == nil:
		w.sequence, w.state, w.doubt = request.Sequence, request.State, nil
		return convert(answer.GetPartitions(), writtenFromProto), nil
	case isReplaced(failure, request.Sequence, inDoubt):
		w.failure = failure
		return nil, failure
	case inDoubt:
		w.doubt = proto.Clone(request).(*v1.TransactRequest) // The caller can change the bytes of its records.
		return nil, newError(ReasonOutcomeUnknown, "The transaction might have been committed. Send it again, or open writer "+
			w.name+" again and continue from its state. Last error: "+failure.Reason+": "+failure.Message, nil)
	}
	return nil, withoutEffect(ctx, failure)
}

// Only the request's own number ends a doubt: after a lost attempt of this writer, another instance might have continued,
// or the name might have been forgotten.
func isReplaced(failure *Error, sequence int64, inDoubt bool) bool {
	last, err := strconv.ParseInt(failure.Metadata["last_sequence"], 10, 64)
	return failure.Reason == ReasonVersionMismatch && err == nil && (!inDoubt || last == sequence)
}

func (w *Writer) request(transaction *Transaction) (*v1.TransactRequest, error) {
	request := &v1.TransactRequest{Writer: w.name, Sequence: w.sequence + 1, State: w.state}
	if transaction.State != nil {
		request.State = bytes.Clone(transaction.State)
	}
	names := []string{}
	for _, record := range transaction.Records {
		message, err := record.toProto()
		if err != nil {
			return nil, err
		}
		request.Records = append(request.Records,
			&v1.TransactRequest_Write{Topic: record.Topic, Partition: record.Partition, Record: message})
		names = append(names, record.Topic)
	}
	if progress := transaction.Progress; progress != nil {
		request.Progress = &v1.TransactRequest_Progress{
			Group: progress.Group, MemberId: progress.MemberID, MemberEpoch: progress.MemberEpoch,
			Partitions: convert(progress.Partitions, Processed.toProto),
		}
		names = append(names, progress.Group, progress.MemberID)
		names = append(names, convert(progress.Partitions, func(p Processed) string { return p.Topic })...)
	}
	for _, name := range names {
		if !utf8.ValidString(name) { // gRPC would fail to encode the request, with an error that looks like a lost answer.
			return nil, invalid("name", "The name of a topic, group or member isn't valid UTF-8.")
		}
	}
	return request, nil
}

// call repeats an attempt until it succeeds or is refused, or the time is over. It returns whether an attempt with an
// unknown outcome was sent, and the error of the last attempt. `size` is that of the request's records.
func (w *Writer) call(ctx context.Context, size int64, attempt unaryAttempt) (inDoubt bool, last *Error) {
	ctx, cancel := withDefaultTimeout(ctx)
	defer cancel()
	route := newRoute(w.connections)
	route.transferTime = time.Duration(size/transferBytesPerSecond) * time.Second
	limitMax := route.attemptLimit(ctx)
	for {
		failure, sent := route.try(ctx, limitMax, attempt)
		if failure == nil {
			return inDoubt, nil
		}
		inDoubt = inDoubt || sent && failure.Outcome == Unknown
		if failure.isFinal() || !route.failed(ctx, failure) {
			return inDoubt, failure
		}
	}
}

// withoutEffect returns the error of a call that has surely changed nothing.
func withoutEffect(ctx context.Context, last *Error) error {
	switch {
	case !last.isFinal() && errors.Is(ctx.Err(), context.Canceled):
		return ctx.Err()
	case last.Outcome == Unknown:
		return newError(ReasonDeadlineExceeded, "No broker answered in time. Nothing was stored. Last error: "+last.Message, nil)
	}
	return last
}

func (p Processed) toProto() *v1.TransactRequest_Processed {
	next := &v1.PartitionOffset{
		Topic: p.Topic, TopicId: p.TopicID, Partition: p.Partition, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch,
	}
	return &v1.TransactRequest_Processed{Next: next, FirstOffset: p.FirstOffset}
}

func writtenFromProto(w *v1.TransactResponse_Written) Written {
	return Written{Topic: w.GetTopic(), Partition: w.GetPartition(), FirstOffset: w.GetFirstOffset(), LastOffset: w.GetLastOffset()}
}

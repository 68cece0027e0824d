package catamaran

import (
	"context"
	"net"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

const testTime = 30 * time.Second

// With this interval, a client doesn't give a broker up during a test.
const patientIntervalMs = 60_000

func testContext(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testTime)
	t.Cleanup(cancel)
	return ctx
}

// serve starts a server with some services and returns its address.
func serve(t *testing.T, register func(*grpc.Server), options ...grpc.ServerOption) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(append(options, grpc.MaxRecvMsgSize(64<<20))...)
	register(server)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = server.Serve(listener)
	}()
	t.Cleanup(func() {
		server.Stop()
		<-ended
	})
	return listener.Addr().String()
}

// brokerError is how a broker ends a call or stream with an error.
func brokerError(reason string) error {
	answer, err := status.New(codes.Unavailable, reason).WithDetails(&errdetails.ErrorInfo{Reason: reason, Domain: "catamaran"})
	if err != nil {
		panic(err)
	}
	return answer.Err()
}

// verdict is what a fake broker does with a batch.
type verdict struct {
	skip   bool   // Don't store the batch.
	refuse string // Answer with an error of this reason, and end the stream. Implies skip.
	end    error  // End the stream without an answer. The `end` notice comes only before a brokerError.
	hang   bool   // Never answer, and read nothing more.
}

// fakeTopic is the topic of some fake brokers. It checks sequence numbers like a partition log.
type fakeTopic struct {
	v1.UnimplementedProducerServiceServer
	judge         func(send *v1.ProduceSessionRequest_Send) verdict // One call at a time. Nil: every batch is stored.
	batchBytesMax int64                                             // For the layout.

	mu          sync.Mutex
	id          byte
	partitions  int32
	openError   string        // The reason of the error for new streams.
	refusedOpen chan struct{} // Has a value after such an error.
	producers   int64
	logs        map[int32][]string // Values.
	batches     map[fakeProducer][]fakeBatch
}

type fakeProducer struct {
	id        int64
	partition int32
}

type fakeBatch struct {
	first, count int32
	offset       int64
}

func newFakeTopic(partitions int32) *fakeTopic {
	return &fakeTopic{
		partitions: partitions, refusedOpen: make(chan struct{}, 1), logs: map[int32][]string{},
		batches: map[fakeProducer][]fakeBatch{}, batchBytesMax: 256 << 10,
	}
}

func (f *fakeTopic) change(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
}

func (f *fakeTopic) values(partition int32) []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.logs[partition])
}

// append returns the offset, or the reason for a refusal.
func (f *fakeTopic) append(producer fakeProducer, first int32, records []*v1.Record) (int64, string) {
	expected := int32(0)
	for _, stored := range f.batches[producer] {
		if stored.first == first && stored.count == int32(len(records)) {
			return stored.offset, "" // Sent again.
		}
		expected = stored.first + stored.count
	}
	if first != expected {
		return 0, "OUT_OF_ORDER_SEQUENCE"
	}
	offset := int64(len(f.logs[producer.partition]))
	for _, record := range records {
		f.logs[producer.partition] = append(f.logs[producer.partition], string(record.Value))
	}
	f.batches[producer] = append(f.batches[producer], fakeBatch{first, int32(len(records)), offset})
	return offset, ""
}

func (f *fakeTopic) open(resume *v1.ProduceSessionResume) (*v1.ProduceSessionResume, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.openError != "" {
		select {
		case f.refusedOpen <- struct{}{}:
		default:
		}
		return nil, brokerError(f.openError)
	}
	if resume == nil {
		f.producers++
		resume = &v1.ProduceSessionResume{
			Producer: &v1.ProducerIdentity{ProducerId: f.producers}, TopicId: []byte{f.id}, PartitionCount: f.partitions,
		}
	}
	if resume.TopicId[0] != f.id {
		return nil, brokerError("VERSION_MISMATCH")
	}
	return resume, nil
}

// openedAnswer is the answer to `open` in a cluster of one broker.
func openedAnswer(resume *v1.ProduceSessionResume, batchBytesMax int64) *v1.ProduceSessionResponse {
	return &v1.ProduceSessionResponse{
		MessageId: -1, Resume: resume, WindowBytes: 4 << 20, MessageBytesMax: 8 << 20, AliveIntervalMs: patientIntervalMs,
		ClusterId: "c", Layout: &v1.ProduceSessionResponse_Layout{BatchBytesMax: batchBytesMax},
	}
}

func endNotice(end *v1.ProduceSessionResponse_End) *v1.ProduceSessionResponse {
	return &v1.ProduceSessionResponse{MessageId: -2, Notice: &v1.ProduceSessionResponse_End_{End: end}}
}

func (f *fakeTopic) ProduceSession(stream grpc.BidiStreamingServer[v1.ProduceSessionRequest, v1.ProduceSessionResponse]) error {
	request, err := stream.Recv()
	if err != nil {
		return err
	}
	resume, err := f.open(request.GetOpen().GetResume())
	if err != nil {
		return err
	}
	next := map[int32]int32{}
	for _, sequence := range resume.GetNextSequences() {
		next[sequence.Partition] = sequence.NextSequence
	}
	answer := openedAnswer(resume, f.batchBytesMax)
	for {
		if err := stream.Send(answer); err != nil {
			return err
		}
		request, err := stream.Recv()
		if err != nil {
			return nil
		}
		send := request.GetSend()
		if send.MessageId != resume.NextMessageId || len(send.Records) == 0 {
			return brokerError("INVALID_ARGUMENT")
		}
		result, v := f.handle(fakeProducer{resume.Producer.ProducerId, send.GetPartition()}, next[send.GetPartition()], send)
		if v.hang {
			<-stream.Context().Done()
			return nil
		}
		if v.end != nil {
			if len(status.Convert(v.end).Details()) > 0 {
				end := &v1.ProduceSessionResponse_End{UseAnotherBroker: errorFromCall(v.end).Reason == "SHUTTING_DOWN"}
				if !v.skip {
					end.MaybeStored = []int64{send.MessageId}
				}
				_ = stream.Send(endNotice(end))
			}
			return v.end
		}
		if result.Error == nil {
			next[send.GetPartition()] += int32(len(send.Records))
		}
		resume = &v1.ProduceSessionResume{
			Producer: resume.Producer, TopicId: resume.TopicId, PartitionCount: resume.PartitionCount, NextMessageId: send.MessageId + 1,
		}
		for partition, sequence := range next {
			resume.NextSequences = append(resume.NextSequences,
				&v1.ProduceSessionResume_PartitionSequence{Partition: partition, NextSequence: sequence})
		}
		answer = &v1.ProduceSessionResponse{
			MessageId: send.MessageId, Resume: resume, Results: []*v1.ProduceResponse_PartitionResult{result},
		}
		if result.Error != nil {
			if err := stream.Send(answer); err != nil {
				return err
			}
			return stream.Send(endNotice(&v1.ProduceSessionResponse_End{}))
		}
	}
}

func (f *fakeTopic) handle(
	producer fakeProducer, first int32, send *v1.ProduceSessionRequest_Send,
) (*v1.ProduceResponse_PartitionResult, verdict) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var v verdict
	if f.judge != nil {
		v = f.judge(send)
	}
	result := &v1.ProduceResponse_PartitionResult{Partition: producer.partition}
	reason := v.refuse
	if reason == "" && !v.skip {
		var offset int64
		offset, reason = f.append(producer, first, send.Records)
		result.Receipt = &v1.Receipt{BaseOffset: offset}
	}
	if reason != "" {
		result.Receipt, result.Error = nil, &v1.Error{Reason: reason, Message: "refused by the test"}
	}
	return result, v
}

func (f *fakeTopic) serve(t *testing.T) string {
	return serve(t, func(server *grpc.Server) { v1.RegisterProducerServiceServer(server, f) })
}

func newTestProducer(t *testing.T, options ProducerOptions) *Producer {
	t.Helper()
	producer, err := NewProducer(options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		canceled, cancel := context.WithCancel(context.Background())
		cancel()
		_ = producer.Close(canceled)
	})
	return producer
}

func sendValues(t *testing.T, producer *Producer, partition int32, values ...string) []*Delivery {
	t.Helper()
	var deliveries []*Delivery
	for _, value := range values {
		delivery, err := producer.Send(testContext(t), Record{Topic: "t", Partition: OnPartition(partition), Value: []byte(value)})
		if err != nil {
			t.Fatal(err)
		}
		deliveries = append(deliveries, delivery)
	}
	return deliveries
}

func numbers(from, to int) []string {
	var all []string
	for i := from; i < to; i++ {
		all = append(all, strconv.Itoa(i))
	}
	return all
}

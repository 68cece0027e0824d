package catamaran

import (
	"bytes"
	"math/rand/v2"
	"testing"
	"time"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

func TestReusedBuffersChangeNoMessage(t *testing.T) {
	var sent, received []*v1.Record
	for i, size := range []int{0, 1, 1021, 1022, 4094, 4093, 4092, 3000, 1 << 20, 1 << 20} {
		record := &v1.Record{Value: bytes.Repeat([]byte{byte(i)}, size)}
		encoded := must(streamCodec{}.Marshal(record))
		wire := encoded.Materialize()
		encoded.Free()
		if !bytes.Equal(wire, must(proto.Marshal(record))) {
			t.Fatalf("a value of %d bytes has another encoding than protobuf's", size)
		}
		sent, received = append(sent, record), append(received, &v1.Record{})
		frames := mem.BufferSlice{mem.SliceBuffer(wire[:1]), mem.SliceBuffer(wire[1:])}
		if err := (streamCodec{}).Unmarshal(frames, received[i]); err != nil {
			t.Fatal(err)
		}
	}
	for i := range sent {
		if !proto.Equal(sent[i], received[i]) {
			t.Errorf("message %d has changed", i)
		}
	}
}

func TestABatchIsEncodedLikeGeneratedMessages(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	for range 100 {
		b := &batch{partition: random.Int32N(300) - 10, messageID: random.Int64N(2) << 40}
		want := &v1.ProduceSessionRequest_Send{MessageId: b.messageID, Partition: &b.partition, PartitionCount: 200}
		for _, r := range randomRecords(random) {
			record := Record{Topic: "t", Key: r.Key, Value: r.Value, Headers: r.Headers}
			record.Timestamp = []time.Time{{}, time.UnixMilli(0), time.UnixMilli(-1), r.Timestamp}[random.IntN(4)]
			b.add(new(stock).newPending(&record))
			want.Records = append(want.Records, must(record.toProto()))
		}
		var got v1.ProduceSessionRequest
		if err := proto.Unmarshal(*b.encode(200).wire, &got); err != nil || !proto.Equal(got.GetSend(), want) {
			t.Fatalf("the message is %v with the error %v, not %v", &got, err, want)
		}
	}
}

func TestStoredBatchesStayInTheirMessage(t *testing.T) {
	want := &v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Records_{Records: &v1.ConsumeResponse_Records{
		MessageId: 7, Topic: "t", Generation: 3, Batches: []byte("batches"),
	}}}
	want.GetRecords().ProtoReflect().SetUnknown([]byte{15 << 3, 1}) // A field of a newer broker.
	wire, got := must(proto.Marshal(want)), &v1.ConsumeResponse{}
	if err := unmarshalInPlace(wire, got); err != nil || !proto.Equal(got, want) {
		t.Fatalf("the message is %v, with the error %v", got, err)
	}
	if &got.GetRecords().Batches[0] != &wire[bytes.Index(wire, []byte("batches"))] {
		t.Error("the batches are a copy")
	}
	if unmarshalInPlace(wire[:len(wire)-1], got) == nil {
		t.Error("an incomplete message is accepted")
	}
}

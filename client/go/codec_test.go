package catamaran

import (
	"bytes"
	"testing"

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

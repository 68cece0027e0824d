package catamaran

import (
	"bytes"
	"math/bits"
	"slices"
	"sync"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// streamCodec is like gRPC's codec for protobuf, but uses wireBuffers and computes the size of a message only once.
type streamCodec struct{}

// Name is empty, so that the content type stays "application/grpc".
func (streamCodec) Name() string { return "" }

// encoded is a message that is either in its wire format already, or a generated one. Sending it gives `wire`, which is one
// of wireBuffers, to gRPC.
type encoded struct {
	wire      *[]byte
	generated proto.Message
}

func (streamCodec) Marshal(value any) (mem.BufferSlice, error) {
	if message, ok := value.(*encoded); ok {
		if message.wire != nil {
			return mem.BufferSlice{mem.NewBuffer(message.wire, &wireBuffers)}, nil
		}
		value = message.generated
	}
	message := value.(proto.Message)
	size, options := proto.Size(message), proto.MarshalOptions{UseCachedSize: true}
	if mem.IsBelowBufferPoolingThreshold(size) {
		wire, err := options.Marshal(message)
		return mem.BufferSlice{mem.SliceBuffer(wire)}, err
	}
	wire := wireBuffers.Get(size)
	var err error
	*wire, err = options.MarshalAppend((*wire)[:0], message)
	return mem.BufferSlice{mem.NewBuffer(wire, &wireBuffers)}, err
}

func (streamCodec) Unmarshal(data mem.BufferSlice, value any) error {
	if response, ok := value.(*v1.ConsumeResponse); ok {
		// Unlike make, Join doesn't clear the memory first.
		return unmarshalInPlace(bytes.Join(convert(data, mem.Buffer.ReadOnlyData), nil), response)
	}
	wire := data.MaterializeToBuffer(&wireBuffers)
	defer wire.Free()
	return proto.Unmarshal(wire.ReadOnlyData(), value.(proto.Message))
}

// Field numbers in group_service.proto.
const (
	fieldResponseRecords = 2
	fieldRecordsBatches  = 8
)

// unmarshalInPlace is like proto.Unmarshal, but Records.batches becomes a part of `wire` instead of a copy.
func unmarshalInPlace(wire []byte, response *v1.ConsumeResponse) error {
	before, content, after := cutField(wire, fieldResponseRecords)
	if len(before)+len(after) == 0 {
		if before, batches, after := cutField(content, fieldRecordsBatches); batches != nil {
			records := &v1.ConsumeResponse_Records{Batches: batches}
			response.Kind = &v1.ConsumeResponse_Records_{Records: records}
			return proto.UnmarshalOptions{Merge: true}.Unmarshal(slices.Concat(before, after), records)
		}
	}
	return proto.Unmarshal(wire, response)
}

// cutField returns the content of a message's first field with this number and a length, and the fields around it. Without
// such a field, the whole message is `before`.
func cutField(message []byte, wanted protowire.Number) (before, content, after []byte) {
	for at := 0; at < len(message); {
		number, kind, size := protowire.ConsumeField(message[at:])
		if size < 0 {
			break
		}
		if number == wanted && kind == protowire.BytesType {
			_, _, tagSize := protowire.ConsumeTag(message[at:])
			content, _ = protowire.ConsumeBytes(message[at+tagSize:])
			return message[:at], content, message[at+size:]
		}
		at += size
	}
	return message, nil, nil
}

// bufferPool has buffers whose capacities are powers of two, and doesn't clear them. gRPC's own pool clears 1 MiB for each
// message above 32 KiB. The garbage collector frees buffers that stay unused.
type bufferPool [bits.UintSize]sync.Pool

var wireBuffers bufferPool

func (p *bufferPool) Get(length int) *[]byte {
	class := bits.Len(uint(max(length, 1) - 1))
	if buffer, ok := p[class].Get().(*[]byte); ok {
		*buffer = (*buffer)[:length]
		return buffer
	}
	buffer := make([]byte, length, 1<<class)
	return &buffer
}

func (p *bufferPool) Put(buffer *[]byte) { p[bits.Len(uint(cap(*buffer)))-1].Put(buffer) }

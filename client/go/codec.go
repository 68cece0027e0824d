package catamaran

import (
	"math/bits"
	"sync"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"
)

// streamCodec is like gRPC's codec for protobuf, but uses wireBuffers and computes the size of a message only once.
type streamCodec struct{}

// Name is empty, so that the content type stays "application/grpc".
func (streamCodec) Name() string { return "" }

func (streamCodec) Marshal(value any) (mem.BufferSlice, error) {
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
	wire := data.MaterializeToBuffer(&wireBuffers)
	defer wire.Free()
	return proto.Unmarshal(wire.ReadOnlyData(), value.(proto.Message))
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

package catamaran

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// pending is a record without a result. It refers to the caller's bytes, which are copied only into a message.
type pending struct {
	delivery     *Delivery
	key, value   []byte
	headers      []Header
	timestampMs  int64
	number       int64         // In the order of Send, from 1.
	size         int64         // More than it adds to a message, even as its only record.
	deadline     time.Duration // See clock.
	partition    int32
	named        bool // The caller has chosen the partition.
	hasTimestamp bool
	finished     bool
}

// size returns what a record counts in the buffer and in a batch.
func (r *Record) size() int64 {
	size := int64(len(r.Key) + len(r.Value) + recordOverheadBytes)
	for _, header := range r.Headers {
		size += int64(len(header.Key) + len(header.Value) + recordOverheadBytes)
	}
	return size
}

// stock makes pending records. It reuses those of stored batches and allocates deliveries in groups, which saves the
// garbage collector most of its work. A router owns it.
type stock struct {
	spare      []*pending // All zero.
	deliveries []Delivery // Not used yet.
}

const deliveriesPerSlab = 32

// spentBatches has stored batches, whose records are zero. The garbage collector frees those that stay unused.
var spentBatches sync.Pool

func (s *stock) newPending(record *Record) *pending {
	if len(s.spare) == 0 {
		if spent, ok := spentBatches.Get().(*batch); ok {
			s.spare = spent.records
		}
	}
	if len(s.deliveries) == 0 {
		s.deliveries = make([]Delivery, deliveriesPerSlab)
	}
	var p *pending
	if len(s.spare) > 0 {
		p, s.spare = s.spare[0], s.spare[1:]
	} else {
		p = new(pending)
	}
	p.delivery, s.deliveries = &s.deliveries[0], s.deliveries[1:]
	p.delivery.partition, p.delivery.offset = -1, -1
	p.key, p.value, p.headers, p.size = record.Key, record.Value, slices.Clone(record.Headers), record.size()
	if record.Partition != nil {
		p.named, p.partition = true, *record.Partition
	}
	if !record.Timestamp.IsZero() {
		p.hasTimestamp, p.timestampMs = true, record.Timestamp.UnixMilli()
	}
	return p
}

func isFinished(p *pending) bool { return p.finished }

// detach replaces the caller's bytes with copies.
func (p *pending) detach() {
	p.key, p.value = bytes.Clone(p.key), bytes.Clone(p.value)
	for i := range p.headers {
		p.headers[i].Value = bytes.Clone(p.headers[i].Value)
	}
}

// batch is the content of one message: at least one record, all for one partition. Its router's mutex guards it.
type batch struct {
	partition int32
	records   []*pending
	size      int64
	wireSize  int  // Of its records in a message.
	inDoubt   bool // An earlier stream might have stored it, or still can. Then the partition's earlier ones are, too.

	isSent    bool // On its session's current stream, and not confirmed as stored. The fields below belong to that stream.
	messageID int64
	refusal   *Error // Its answer, which is handled when the stream has ended.
}

// isBusy returns whether the batch might get stored. Then it must neither change nor leave its session.
func (b *batch) isBusy() bool { return b.isSent || b.inDoubt }

func (b *batch) newest() int64 { return b.records[len(b.records)-1].number }

func (b *batch) setRecords(records []*pending) {
	b.records, b.size, b.wireSize = records, 0, 0
	for _, p := range records {
		b.count(p)
	}
}

func (b *batch) add(p *pending) {
	b.records = append(b.records, p)
	b.count(p)
}

func (b *batch) count(p *pending) {
	b.size += p.size
	b.wireSize += fieldSize(p.wireSize())
}

// The tags of protobuf's wire format, by the field numbers in producer_service.proto and records.proto.
const (
	tagRequestSend = 2<<3 | byte(protowire.BytesType)

	tagSendMessageID      = 1<<3 | byte(protowire.VarintType)
	tagSendPartition      = 2<<3 | byte(protowire.VarintType)
	tagSendRecord         = 3<<3 | byte(protowire.BytesType)
	tagSendPartitionCount = 4<<3 | byte(protowire.VarintType)

	tagKey             = 1<<3 | byte(protowire.BytesType) // Of a record, and of a header.
	tagValue           = 2<<3 | byte(protowire.BytesType)
	tagRecordHeader    = 3<<3 | byte(protowire.BytesType)
	tagRecordTimestamp = 4<<3 | byte(protowire.VarintType)
)

// encode returns the batch as a ProduceSessionRequest, without the cost of a generated message for each record.
func (b *batch) encode(partitionCount int32) *encoded {
	size := numberSize(b.messageID) + numberSize(int64(b.partition)) + b.wireSize + numberSize(int64(partitionCount))
	buffer := wireBuffers.Get(fieldSize(size))
	wire := appendNumber((*buffer)[:0], tagRequestSend, size)
	wire = appendNumber(wire, tagSendMessageID, b.messageID)
	wire = appendNumber(wire, tagSendPartition, b.partition)
	for _, p := range b.records {
		wire = p.appendTo(appendNumber(wire, tagSendRecord, p.wireSize()))
	}
	*buffer = appendNumber(wire, tagSendPartitionCount, partitionCount)
	return &encoded{wire: buffer}
}

func (p *pending) wireSize() int {
	size := nullableSize(p.key) + nullableSize(p.value)
	for _, header := range p.headers {
		size += fieldSize(headerSize(header))
	}
	if p.hasTimestamp {
		size += numberSize(p.timestampMs)
	}
	return size
}

func (p *pending) appendTo(wire []byte) []byte {
	wire = appendNullable(appendNullable(wire, tagKey, p.key), tagValue, p.value)
	for _, header := range p.headers {
		wire = appendNumber(wire, tagRecordHeader, headerSize(header))
		wire = append(appendNumber(wire, tagKey, len(header.Key)), header.Key...)
		wire = appendNullable(wire, tagValue, header.Value)
	}
	if p.hasTimestamp {
		wire = appendNumber(wire, tagRecordTimestamp, p.timestampMs)
	}
	return wire
}

func headerSize(header Header) int { return fieldSize(len(header.Key)) + nullableSize(header.Value) }

func numberSize(number int64) int { return 1 + protowire.SizeVarint(uint64(number)) }

func fieldSize(length int) int { return numberSize(int64(length)) + length }

func nullableSize(content []byte) int {
	if content == nil {
		return 0
	}
	return fieldSize(len(content))
}

// appendNumber appends a field with an integer, or the start of one with this length.
func appendNumber[N int | int32 | int64](wire []byte, tag byte, number N) []byte {
	return binary.AppendUvarint(append(wire, tag), uint64(number))
}

func appendNullable(wire []byte, tag byte, content []byte) []byte {
	if content == nil {
		return wire
	}
	return append(appendNumber(wire, tag, len(content)), content...)
}

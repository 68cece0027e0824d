package catamaran

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"time"
)

// Where the fields of a stored batch are ("Record batch" in docs/formats.md).
const (
	atLength          = 8
	atLeaderEpoch     = 12 // The length counts from here.
	atMagic           = 16
	atCRC             = 17
	atAttributes      = 21 // The CRC covers the rest.
	atLastOffsetDelta = 23
	atBaseTimestamp   = 27
	atMaxTimestamp    = 35
	atRecordCount     = 57
	atSection         = 61

	attributeCodec         = 7
	attributeLogAppendTime = 1 << 3
	attributeControl       = 1 << 5

	recordBytesMin = 7
	headerBytesMin = 2
	// Headers are allocated in groups of this size.
	headersPerSlab = 64
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// decodeBatch returns all records of the first batch in `batches`, which are at least one, and the bytes after that batch.
// Keys and values are parts of `batches`, or of what the batch decompresses to.
func decodeBatch(d *decompressor, from topicPartition, batches []byte) (records []StoredRecord, rest []byte, err error) {
	if len(batches) < atSection || batches[atMagic] != 2 {
		return nil, nil, errors.New("the header is incomplete, or not of version 2")
	}
	size := atLeaderEpoch + int64(int32At(batches, atLength))
	if size < atSection || size > int64(len(batches)) {
		return nil, nil, fmt.Errorf("the size of %d bytes isn't valid", size)
	}
	batch, rest := batches[:size], batches[size:]
	if crc32.Checksum(batch[atAttributes:], castagnoli) != uint32(int32At(batch, atCRC)) {
		return nil, nil, errors.New("the checksum is wrong")
	}
	attributes, count := binary.BigEndian.Uint16(batch[atAttributes:]), int(int32At(batch, atRecordCount))
	if attributes&attributeControl != 0 {
		return nil, nil, errors.New("the batch is a marker")
	}
	section, err := d.decompress(attributes&attributeCodec, batch[atSection:])
	if err != nil {
		return nil, nil, err
	}
	if count < 1 || count > min(len(section)/recordBytesMin, prefetchRecordsMax) {
		return nil, nil, fmt.Errorf("the count of %d records isn't valid", count)
	}
	records = make([]StoredRecord, count)
	if !parseRecords(batch, section, from, records) {
		return nil, nil, errors.New("the records don't match their lengths, their count or their offsets")
	}
	return records, rest, nil
}

func int32At(batch []byte, at int) int32 { return int32(binary.BigEndian.Uint32(batch[at:])) }

func int64At(batch []byte, at int) int64 { return int64(binary.BigEndian.Uint64(batch[at:])) }

// parseRecords returns whether the section has exactly these records.
func parseRecords(batch, section []byte, from topicPartition, records []StoredRecord) bool {
	baseOffset, leaderEpoch, baseTimestamp := int64At(batch, 0), int32At(batch, atLeaderEpoch), int64At(batch, atBaseTimestamp)
	hasAppendTime := batch[atAttributes+1]&attributeLogAppendTime != 0
	// Neighbors often have the same timestamp, which is then converted once.
	timestampMs := int64At(batch, atMaxTimestamp)
	timestamp := time.UnixMilli(timestampMs)
	p, previousDelta := sectionParser{section: section}, -1
	for i := range records {
		r := &records[i]
		length := p.varint()
		start := p.at
		p.bytes(1) // The attributes.
		if own := baseTimestamp + p.varlong(); own != timestampMs && !hasAppendTime {
			timestampMs, timestamp = own, time.UnixMilli(own)
		}
		delta := p.varint()
		r.Topic, r.Partition, r.Offset, r.LeaderEpoch = from.topic, from.partition, baseOffset+int64(delta), leaderEpoch
		r.Timestamp = timestamp
		r.Key = p.nullable()
		r.Value = p.nullable()
		if count := p.varint(); count != 0 {
			r.Headers = p.headers(count)
		}
		if p.failed || p.at-start != length || delta <= previousDelta {
			return false
		}
		previousDelta = delta
	}
	return p.at == len(section) && previousDelta <= int(int32At(batch, atLastOffsetDelta))
}

// sectionParser reads the fields of records. What it returns is meaningless once `failed` is set, but always within bounds.
type sectionParser struct {
	section []byte
	at      int
	failed  bool

	slab     []Header // Not used yet.
	previous []Header // Of the last record that had any. The next one probably has the same keys.
}

func (p *sectionParser) varlong() int64 {
	value, size := binary.Varint(p.section[p.at:])
	if size <= 0 {
		p.failed = true
		return 0
	}
	p.at += size
	return value
}

// varint is fastest for numbers of one or two bytes, which nearly all are.
func (p *sectionParser) varint() int {
	if rest := p.section[p.at:]; len(rest) >= 2 && rest[0]&rest[1] < 0x80 {
		zigzag := int(rest[0])
		if p.at++; zigzag >= 0x80 {
			zigzag = zigzag&0x7f | int(rest[1])<<7
			p.at++
		}
		return zigzag>>1 ^ -(zigzag & 1)
	}
	start := p.at
	value := p.varlong()
	if p.at-start > binary.MaxVarintLen32 || value < math.MinInt32 || value > math.MaxInt32 {
		p.failed = true
		return 0
	}
	return int(value)
}

// bytes returns a slice without spare capacity, so that an append can't overwrite the next record.
func (p *sectionParser) bytes(length int) []byte {
	if length < 0 || length > len(p.section)-p.at {
		p.failed = true
		return nil
	}
	p.at += length
	return p.section[p.at-length : p.at : p.at]
}

func (p *sectionParser) nullable() []byte {
	if length := p.varint(); length != -1 {
		return p.bytes(length)
	}
	return nil
}

func (p *sectionParser) headers(count int) []Header {
	if count < 0 || count > (len(p.section)-p.at)/headerBytesMin {
		p.failed = true
		return nil
	}
	if count > len(p.slab) {
		p.slab = make([]Header, max(count, min(headersPerSlab, len(p.section)/recordBytesMin)))
	}
	headers := p.slab[:count:count]
	for i := range headers {
		if key := p.bytes(p.varint()); i < len(p.previous) && p.previous[i].Key == string(key) {
			headers[i].Key = p.previous[i].Key
		} else {
			headers[i].Key = string(key)
		}
		headers[i].Value = p.nullable()
	}
	p.slab, p.previous = p.slab[count:], headers
	return headers
}

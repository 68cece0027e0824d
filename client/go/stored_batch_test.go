package catamaran

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"encoding/hex"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

var partitionT0 = topicPartition{"t", 0}

// storedBatch encodes records of one leader epoch as docs/formats.md says.
func storedBatch(records []StoredRecord, attributes uint16, compress func([]byte) []byte) []byte {
	nullable := func(to, content []byte) []byte {
		if content == nil {
			return binary.AppendVarint(to, -1)
		}
		return append(binary.AppendVarint(to, int64(len(content))), content...)
	}
	// Compaction has removed the first and the last record.
	baseOffset, baseTimestamp := records[0].Offset-1, records[0].Timestamp.UnixMilli()
	if attributes&attributeLogAppendTime != 0 {
		baseTimestamp = 5
	}
	var section []byte
	for _, r := range records {
		body := binary.AppendVarint([]byte{0}, r.Timestamp.UnixMilli()-records[0].Timestamp.UnixMilli())
		body = nullable(nullable(binary.AppendVarint(body, r.Offset-baseOffset), r.Key), r.Value)
		body = binary.AppendVarint(body, int64(len(r.Headers)))
		for _, header := range r.Headers {
			body = nullable(nullable(body, append([]byte{}, header.Key...)), header.Value)
		}
		section = nullable(section, body)
	}
	last, header := records[len(records)-1], make([]byte, atSection)
	binary.BigEndian.PutUint64(header, uint64(baseOffset))
	binary.BigEndian.PutUint32(header[atLeaderEpoch:], uint32(last.LeaderEpoch))
	header[atMagic] = 2
	binary.BigEndian.PutUint16(header[atAttributes:], attributes)
	binary.BigEndian.PutUint32(header[atLastOffsetDelta:], uint32(last.Offset+1-baseOffset))
	binary.BigEndian.PutUint64(header[atBaseTimestamp:], uint64(baseTimestamp))
	binary.BigEndian.PutUint64(header[atMaxTimestamp:], uint64(last.Timestamp.UnixMilli()))
	binary.BigEndian.PutUint32(header[atRecordCount:], uint32(len(records)))
	return withChecksum(append(header, compress(section)...))
}

// withChecksum sets the length and the CRC.
func withChecksum(batch []byte) []byte {
	binary.BigEndian.PutUint32(batch[atLength:], uint32(len(batch)-atLeaderEpoch))
	binary.BigEndian.PutUint32(batch[atCRC:], crc32.Checksum(batch[atAttributes:], castagnoli))
	return batch
}

type testCodec struct {
	name     string
	id       uint16
	compress func([]byte) []byte
}

var testCodecs = sync.OnceValue(func() []testCodec {
	// Each part becomes a member or a frame of its own.
	streaming := func(parts int, writer interface {
		io.WriteCloser
		Reset(io.Writer)
	}) func([]byte) []byte {
		return func(section []byte) []byte {
			var output bytes.Buffer
			for part := range slices.Chunk(section, len(section)/parts+1) {
				writer.Reset(&output)
				must(writer.Write(part))
				must(0, writer.Close())
			}
			return output.Bytes()
		}
	}
	xerial := func(section []byte) []byte {
		output := []byte(xerialMagic + "\x00\x00\x00\x01\x00\x00\x00\x01")
		for part := range slices.Chunk(section, 500) {
			block := snappy.Encode(nil, part)
			output = append(binary.BigEndian.AppendUint32(output, uint32(len(block))), block...)
		}
		return output
	}
	lz4Writer := lz4.NewWriter(nil)
	must(0, lz4Writer.Apply(lz4.BlockSizeOption(lz4.Block64Kb)))
	zstdWriter := must(zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<12), zstd.WithEncoderLevel(1)))
	return []testCodec{
		{"none", codecNone, slices.Clone[[]byte]},
		{"gzip", codecGzip, streaming(2, must(gzip.NewWriterLevel(nil, gzip.BestSpeed)))},
		{"raw snappy", codecSnappy, func(section []byte) []byte { return snappy.Encode(nil, section) }},
		{"framed snappy", codecSnappy, xerial},
		{"lz4", codecLZ4, streaming(1, lz4Writer)},
		{"zstd", codecZstd, streaming(2, zstdWriter)},
	}
})

// randomRecords skip offsets, and null and empty keys and values.
func randomRecords(random *rand.Rand) []StoredRecord {
	content := func() []byte {
		return [][]byte{nil, {}, {byte(random.Uint32())}, bytes.Repeat([]byte("ab"), random.IntN(100))}[random.IntN(4)]
	}
	records, offset := make([]StoredRecord, 1+random.IntN(20)), random.Int64N(1<<40)
	for i := range records {
		offset += 1 + random.Int64N(2)*random.Int64N(1000)
		records[i] = StoredRecord{
			Topic: "t", Offset: offset, LeaderEpoch: 7, Key: content(), Value: content(),
			Timestamp: time.UnixMilli([]int64{-1, 1 << 40, 1<<40 + random.Int64N(1000)}[random.IntN(3)]),
		}
		for range random.IntN(2) * random.IntN(12) {
			records[i].Headers = append(records[i].Headers, Header{[]string{"", "a", "ü"}[random.IntN(3)], content()})
		}
	}
	return records
}

func TestStoredBatchesOfAllCodecsAreDecoded(t *testing.T) {
	d := &decompressor{bytesMax: decompressedBytesMax}
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		var batches []byte
		var want, got [][]StoredRecord
		for _, codec := range testCodecs() {
			records, attributes := randomRecords(random), codec.id|attributeLogAppendTime*uint16(random.IntN(2))
			batches, want = append(batches, storedBatch(records, attributes, codec.compress)...), append(want, records)
			for i := 0; i < len(records) && attributes&attributeLogAppendTime != 0; i++ {
				records[i].Timestamp = records[len(records)-1].Timestamp
			}
		}
		for len(batches) > 0 {
			records, rest, err := decodeBatch(d, partitionT0, batches)
			wantNoError(t, err)
			for _, r := range records { // That must change no other record.
				_, _, _ = append(r.Key, 1, 2, 3), append(r.Value, 1, 2, 3), append(r.Headers, Header{})
			}
			got, batches = append(got, records), rest
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: the records are\n%v, not\n%v", seed, got, want)
		}
	}
}

func TestTheExamplesOfTheFormatAreDecoded(t *testing.T) {
	page := string(readFile(t, "docs/formats.md"))
	example := func(name string) []byte {
		block := regexp.MustCompile("(?s)```hex " + name + "\n(.*?)```").FindStringSubmatch(page)[1]
		return must(hex.DecodeString(regexp.MustCompile(`#.*|\s`).ReplaceAllString(block, "")))
	}
	want := []StoredRecord{
		{"t", 0, 1000, 7, []byte("car-7"), []byte("speed=42"), []Header{{"unit", []byte("km/h")}}, time.UnixMilli(1700000000000)},
		{"t", 0, 1001, 7, nil, []byte{}, []Header{{"n", nil}}, time.UnixMilli(1699999999995)},
	}
	for name, codec := range map[string]byte{"": 0, "gzip": 1, "snappy-raw": 2, "snappy-xerial": 2, "lz4": 3, "zstd": 4} {
		batch := example("record-batch")
		if batch[atAttributes+1] = codec; codec != codecNone {
			batch = withChecksum(append(batch[:atSection], example("codec-"+name)...))
		}
		got, _, err := decodeBatch(&decompressor{bytesMax: decompressedBytesMax}, partitionT0, batch)
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("%s: the records are %v, with the error %v", name, got, err)
		}
		if codec == codecNone && &got[0].Key[0] != &batch[bytes.Index(batch, want[0].Key)] {
			t.Error("the key is a copy")
		}
	}
	if _, _, err := decodeBatch(&decompressor{}, partitionT0, example("marker")); err == nil {
		t.Error("a marker is decoded")
	}
}

func TestDecompressionIsBounded(t *testing.T) {
	const limit = 20_000
	for _, codec := range testCodecs()[1:] {
		d := &decompressor{bytesMax: limit}
		for _, size := range []int{limit + 1, 20 * limit, limit} {
			if output, err := d.decompress(codec.id, codec.compress(make([]byte, size))); (err == nil) != (size <= limit) {
				t.Errorf("%s: %d bytes become %d, with the error %v", codec.name, size, len(output), err)
			}
		}
	}
}

func TestMalformedRecordsAreRefused(t *testing.T) {
	const first, second = "0c000002010100", "0c000004010100" // Without key, value and headers, at the deltas 1 and 2.
	for section, isValid := range map[string]bool{
		first + second:                   true,
		first + "0e00008400010100":       true,  // A padded varint.
		first + "1600008480808080000101": false, // One of six bytes.
		first + second + "00":            false,
		second + first:                   false,
		first + first:                    false,
		first + "0c000008010100":         false, // Past the last offset delta.
		first + "0e000004010100":         false, // A wrong length.
		first + "0c000004030100":         false, // A key of length -2.
		first + "0c000004010101":         false, // -1 headers.
		first + "100000040101020101":     false, // A null header key.
	} {
		batch := storedBatch([]StoredRecord{{Offset: 1}, {Offset: 2}}, 0, func([]byte) []byte { return must(hex.DecodeString(section)) })
		if _, _, err := decodeBatch(&decompressor{}, partitionT0, batch); (err == nil) != isValid {
			t.Errorf("the section %s has the error %v", section, err)
		}
	}
}

// Without a new checksum, damage to the covered bytes is refused. With one, it might give other records, but no panic, and
// the decompressor still works.
func TestDamagedBatchesAreRefusedOrConsistent(t *testing.T) {
	d, accepted, refused := &decompressor{bytesMax: 1 << 16}, 0, 0
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 1))
		codec := testCodecs()[seed%6]
		intact := storedBatch(randomRecords(random), codec.id, codec.compress)
		for range 40 {
			batch, at := slices.Clone(intact), atAttributes+random.IntN(len(intact)-atAttributes)
			if batch[at] ^= byte(1 + random.IntN(255)); random.IntN(4) == 0 {
				batch = batch[:at]
			}
			if _, _, err := decodeBatch(d, partitionT0, batch); err == nil {
				t.Fatalf("seed %d: damage at byte %d isn't noticed", seed, at)
			}
			if checkDecoding(t, d, withChecksum(batch)) {
				accepted++
			} else {
				refused++
			}
		}
		if !checkDecoding(t, d, intact) {
			t.Fatalf("seed %d: %s fails after damaged batches", seed, codec.name)
		}
	}
	if min(accepted, refused) < 100 {
		t.Errorf("%d batches were accepted, and %d refused", accepted, refused)
	}
}

// checkDecoding returns whether the batch is accepted.
func checkDecoding(t *testing.T, d *decompressor, batch []byte) bool {
	records, _, err := decodeBatch(d, partitionT0, batch)
	if err != nil {
		return false
	}
	if len(records) == 0 || len(records) != int(int32At(batch, atRecordCount)) {
		t.Fatalf("%x has %d records", batch, len(records))
	}
	previous := int64(-1)
	for _, r := range records {
		delta := r.Offset - int64At(batch, 0)
		if delta <= previous || delta > int64(int32At(batch, atLastOffsetDelta)) {
			t.Fatalf("%x has the offset delta %d after %d", batch, delta, previous)
		}
		previous = delta
	}
	return true
}

func FuzzDecodeBatch(f *testing.F) {
	for _, codec := range testCodecs() {
		f.Add(storedBatch(randomRecords(rand.New(rand.NewPCG(1, 0))), codec.id, codec.compress))
	}
	d := &decompressor{bytesMax: 1 << 16}
	f.Fuzz(func(t *testing.T, batch []byte) {
		if checkDecoding(t, d, batch); len(batch) >= atSection {
			checkDecoding(t, d, withChecksum(slices.Clone(batch)))
		}
	})
}

func TestAConsumerResumesWithoutBatchesAfterADamagedOne(t *testing.T) {
	var log lockedBuffer
	logInto(t, &log)
	consumer, group := newTestConsumer(t, ConsumerOptions{})
	member, open := group.resume("", "1", false)
	if len(open.BatchCodecs) != 5 || open.GetCredit().GetRecords() != 0 || open.GetCredit().GetBytes() != 0 {
		t.Errorf("the consumer opens with %v", open)
	}
	batches := slices.Concat(storedBatch([]StoredRecord{{Offset: 4, Value: []byte("a")}}, 0, slices.Clone),
		storedBatch([]StoredRecord{{Offset: 5, Value: []byte("b")}}, codecZstd, slices.Clone))
	member.send(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Records_{
		Records: &v1.ConsumeResponse_Records{MessageId: 1, Topic: "t", Batches: batches},
	}})
	member.sendRecords(2, 6, "c")
	wantNext(t, consumer, "a", 4)
	var record *StoredRecord
	next := inBackground(func() (err error) {
		record, err = consumer.Next(testContext(t))
		return err
	})
	member, open = group.resume("1", "2", true)
	if len(open.BatchCodecs) > 0 || len(open.Processed) != 1 || open.Processed[0].Offset != 5 {
		t.Errorf("the consumer resumes with %v", open)
	}
	member.sendRecords(1, 5, "b")
	if err := <-next; err != nil || string(record.Value) != "b" {
		t.Errorf("Next returned %v and %v", record, err)
	}
	log.Lock()
	defer log.Unlock()
	if !strings.Contains(log.String(), "can't be decoded") {
		t.Errorf("the log has only %q", log.String())
	}
}

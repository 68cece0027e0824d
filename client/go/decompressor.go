package catamaran

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// The codecs in the attributes of a stored batch ("Codecs" in docs/formats.md).
const (
	codecNone = iota
	codecGzip
	codecSnappy
	codecLZ4
	codecZstd
)

var batchCodecs = []v1.Compression{
	v1.Compression_COMPRESSION_NONE, v1.Compression_COMPRESSION_GZIP, v1.Compression_COMPRESSION_SNAPPY,
	v1.Compression_COMPRESSION_LZ4, v1.Compression_COMPRESSION_ZSTD,
}

const (
	// No batch is larger, unless the brokers' limits.decompressed_bytes is. Then they decode such batches themselves.
	decompressedBytesMax = 128 << 20
	// The output of gzip and LZ4 starts with room for this ratio, and doubles as needed.
	expectedRatio = 4

	xerialMagic       = "\x82SNAPPY\x00"
	xerialHeaderBytes = len(xerialMagic) + 8 // With two versions.
)

var errDecompressedSize = errors.New("the records exceed the limit for a decompressed batch")

// decompressor decompresses the sections of stored batches, each into memory of its own. A member owns it. It isn't safe
// for concurrent use, and starts no goroutine. It creates the state of a codec at its first use.
type decompressor struct {
	bytesMax int // Of one section.

	gzip *gzip.Reader
	lz4  *lz4.Reader
	zstd *zstd.Decoder
}

func (d *decompressor) decompress(codec uint16, section []byte) (_ []byte, err error) {
	switch codec {
	case codecNone:
		return section, nil
	case codecGzip:
		if d.gzip == nil {
			d.gzip = new(gzip.Reader)
		}
		if err := d.gzip.Reset(bytes.NewReader(section)); err != nil {
			return nil, err
		}
		return d.readAll(d.gzip, len(section))
	case codecSnappy:
		return d.decodeSnappy(section)
	case codecLZ4:
		if d.lz4 == nil {
			d.lz4 = lz4.NewReader(nil)
		}
		d.lz4.Reset(bytes.NewReader(section))
		return d.readAll(d.lz4, len(section))
	case codecZstd:
		if d.zstd == nil {
			d.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(uint64(d.bytesMax)))
			if err != nil {
				return nil, err
			}
		}
		return d.zstd.DecodeAll(section, nil)
	}
	return nil, fmt.Errorf("the codec %d isn't known", codec)
}

func (d *decompressor) readAll(reader io.Reader, compressedBytes int) ([]byte, error) {
	output := bytes.NewBuffer(make([]byte, 0, min(compressedBytes, d.bytesMax/expectedRatio)*expectedRatio+bytes.MinRead))
	if _, err := output.ReadFrom(io.LimitReader(reader, int64(d.bytesMax)+1)); err != nil {
		return nil, err
	}
	if output.Len() > d.bytesMax {
		return nil, errDecompressedSize
	}
	return output.Bytes(), nil
}

func (d *decompressor) decodeSnappy(section []byte) ([]byte, error) {
	blocks, err := snappyBlocks(section)
	if err != nil {
		return nil, err
	}
	total := 0
	for _, block := range blocks {
		size, err := snappy.DecodedLen(block)
		if err != nil {
			return nil, err
		}
		if size > d.bytesMax-total {
			return nil, errDecompressedSize
		}
		total += size
	}
	output := make([]byte, total)
	free := output
	for _, block := range blocks {
		decoded, err := snappy.Decode(free, block)
		if err != nil {
			return nil, err
		}
		free = free[len(decoded):]
	}
	return output, nil
}

// snappyBlocks returns the blocks in the framing of the Kafka Java client, or the one raw block of librdkafka.
func snappyBlocks(section []byte) (blocks [][]byte, _ error) {
	if len(section) < xerialHeaderBytes || !bytes.HasPrefix(section, []byte(xerialMagic)) {
		return [][]byte{section}, nil
	}
	for rest := section[xerialHeaderBytes:]; len(rest) > 0; {
		if len(rest) < 4 || int64(binary.BigEndian.Uint32(rest)) > int64(len(rest)-4) {
			return nil, errors.New("a snappy block is incomplete")
		}
		end := 4 + int(binary.BigEndian.Uint32(rest))
		blocks, rest = append(blocks, rest[4:end]), rest[end:]
	}
	return blocks, nil
}

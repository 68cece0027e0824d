package io.catamaran.client;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdOutputStream;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.catamaran.v1.RecordHeader;
import io.catamaran.v1.StoredRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.GZIPOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream;
import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyOutputStream;

/** Encodes record batches as docs/formats.md describes them. */
final class StoredBatches {
  static final int HEADER_BYTES = 61;
  static final int LOG_APPEND_TIME = 0x08;
  static final long APPENDED_AT = 1_800_000_000_000L;

  /** Each form of a codec that a producer writes. */
  enum Form {
    NONE(0), GZIP(1), SNAPPY_FRAMED(2), SNAPPY_RAW(2), LZ4(3), ZSTD_WITH_SIZE(4), ZSTD_STREAMED(4);

    final int codec;

    Form(int codec) {
      this.codec = codec;
    }

    byte[] compress(byte[] bytes) throws IOException {
      if (this == NONE) return bytes;
      if (this == SNAPPY_RAW) return Snappy.compress(bytes);
      if (this == ZSTD_WITH_SIZE) return Zstd.compress(bytes);
      ByteArrayOutputStream result = new ByteArrayOutputStream();
      try (OutputStream out = this == GZIP ? new GZIPOutputStream(result)
          : this == SNAPPY_FRAMED ? new SnappyOutputStream(result)
          : this == LZ4 ? new LZ4FrameOutputStream(result, LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB)
          : new ZstdOutputStream(result)) {
        out.write(bytes);
      }
      return result.toByteArray();
    }
  }

  private StoredBatches() {}

  static ByteString of(List<StoredRecord> records) {
    return ByteString.copyFrom(of(records, Form.NONE, 0, 0));
  }

  /** Compaction has removed so many records at each end of the batch. */
  static byte[] of(List<StoredRecord> records, Form form, int attributes, int removed) {
    StoredRecord first = records.get(0);
    long baseOffset = first.getOffset() - removed;
    ByteString.Output section = ByteString.newOutput();
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(section);
      for (StoredRecord record : records) writeNullable(out, encode(record, baseOffset, first.getTimestampMs()));
      out.flush();
      byte[] compressed = form.compress(section.toByteString().toByteArray());
      return seal(ByteBuffer.allocate(HEADER_BYTES + compressed.length)
          .putLong(baseOffset).putInt(0).putInt(first.getLeaderEpoch()).put((byte) 2).putInt(0)
          .putShort((short) (attributes | form.codec))
          .putInt((int) (records.get(records.size() - 1).getOffset() + removed - baseOffset))
          .putLong(first.getTimestampMs()).putLong(APPENDED_AT).putLong(-1).putShort((short) -1).putInt(-1)
          .putInt(records.size()).put(compressed).array());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sets the length and the CRC. */
  static byte[] seal(byte[] batch) {
    CRC32C crc = new CRC32C();
    crc.update(batch, 21, batch.length - 21);
    return ByteBuffer.wrap(batch).putInt(8, batch.length - 12).putInt(17, (int) crc.getValue()).array();
  }

  private static ByteString encode(StoredRecord record, long baseOffset, long baseTimestamp) throws IOException {
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes, 64);
    out.writeRawByte(0);
    out.writeSInt64NoTag(record.getTimestampMs() - baseTimestamp);
    out.writeSInt64NoTag(record.getOffset() - baseOffset);
    writeNullable(out, record.hasKey() ? record.getKey() : null);
    writeNullable(out, record.hasValue() ? record.getValue() : null);
    out.writeSInt32NoTag(record.getHeadersCount());
    for (RecordHeader header : record.getHeadersList()) {
      writeNullable(out, header.getKeyBytes());
      writeNullable(out, header.hasValue() ? header.getValue() : null);
    }
    out.flush();
    return bytes.toByteString();
  }

  private static void writeNullable(CodedOutputStream out, ByteString bytes) throws IOException {
    out.writeSInt32NoTag(bytes == null ? -1 : bytes.size());
    if (bytes != null) out.writeRawBytes(bytes);
  }
}

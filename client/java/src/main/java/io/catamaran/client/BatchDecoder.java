package io.catamaran.client;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/**
 * Decodes a stored record batch (docs/formats.md). It has no state. Any bytes give either all records of a batch or
 * an IOException, in memory that {@link Codecs#BYTES_MAX} and {@link #RECORDS_MAX} bound.
 */
final class BatchDecoder {
  private static final int RECORDS_MAX = 1_000_000; // the largest credit: the broker decodes a batch with more
  private static final int RECORD_BYTES_MIN = 7;

  // The positions of the header's fields.
  private static final int LENGTH_AT = 8;
  private static final int LEADER_EPOCH_AT = 12;
  private static final int MAGIC_AT = 16;
  private static final int CRC_AT = 17;
  private static final int ATTRIBUTES_AT = 21;
  private static final int LAST_OFFSET_DELTA_AT = 23;
  private static final int BASE_TIMESTAMP_AT = 27;
  private static final int MAX_TIMESTAMP_AT = 35;
  private static final int RECORD_COUNT_AT = 57;
  private static final int HEADER_BYTES = 61;

  private static final int MAGIC = 2;
  private static final int CODEC_BITS = 0x07;
  private static final int LOG_APPEND_TIME_BIT = 0x08;
  private static final int CONTROL_BIT = 0x20;

  private BatchDecoder() {}

  /** The records of the batch at the position of {@code batches}, at least one. Only a success moves the position. */
  static List<ConsumerRecord> decode(String topic, int partition, ByteBuffer batches) throws IOException {
    ByteBuffer batch = batches.slice();
    require(batch.remaining() >= HEADER_BYTES, "its header is cut off");
    long bytes = (long) LEADER_EPOCH_AT + batch.getInt(LENGTH_AT);
    require(bytes >= HEADER_BYTES && bytes <= batch.remaining(), "its length is wrong");
    batch.limit((int) bytes);
    require(batch.get(MAGIC_AT) == MAGIC, "its format is unknown");
    CRC32C crc = new CRC32C();
    crc.update(batch.position(ATTRIBUTES_AT));
    require((int) crc.getValue() == batch.getInt(CRC_AT), "its CRC is wrong");
    int attributes = batch.getShort(ATTRIBUTES_AT);
    require((attributes & CONTROL_BIT) == 0, "it is a marker");
    ByteBuffer section = Codecs.decompress(attributes & CODEC_BITS, batch.position(HEADER_BYTES).slice());
    try {
      List<ConsumerRecord> records = readRecords(topic, partition, batch, section);
      batches.position(batches.position() + batch.limit());
      return records;
    } catch (BufferUnderflowException e) {
      throw damaged("a record is cut off");
    }
  }

  private static List<ConsumerRecord> readRecords(String topic, int partition, ByteBuffer header, ByteBuffer in)
      throws IOException {
    long baseOffset = header.getLong(0);
    int leaderEpoch = header.getInt(LEADER_EPOCH_AT);
    int lastOffsetDelta = header.getInt(LAST_OFFSET_DELTA_AT);
    boolean hasAppendTime = (header.getShort(ATTRIBUTES_AT) & LOG_APPEND_TIME_BIT) != 0;
    long baseTimestamp = header.getLong(hasAppendTime ? MAX_TIMESTAMP_AT : BASE_TIMESTAMP_AT);
    int count = header.getInt(RECORD_COUNT_AT);
    int countMax = Math.min(RECORDS_MAX, in.remaining() / RECORD_BYTES_MIN);
    require(count > 0 && count <= countMax, "its record count is wrong");

    List<ConsumerRecord> records = new ArrayList<>(count);
    for (int previousDelta = -1; records.size() < count;) {
      int bytes = readVarint(in);
      int start = in.position();
      in.get(); // the attributes, which are unused
      long timestampDelta = readVarlong(in);
      int offsetDelta = readVarint(in);
      require(offsetDelta > previousDelta && offsetDelta <= lastOffsetDelta, "its offsets are out of order");
      previousDelta = offsetDelta;
      ByteString key = readNullable(in);
      ByteString value = readNullable(in);
      Supplier<List<Header>> headers = checkHeaders(in);
      require(in.position() - start == bytes, "a record's length is wrong");
      records.add(new ConsumerRecord(topic, partition, baseOffset + offsetDelta, leaderEpoch,
          hasAppendTime ? baseTimestamp : baseTimestamp + timestampDelta, key, value, headers, bytes));
    }
    require(!in.hasRemaining(), "bytes follow its last record");
    return records;
  }

  /** Keeps the headers encoded until the application asks for them, since a header can be as small as two bytes. */
  private static Supplier<List<Header>> checkHeaders(ByteBuffer in) throws IOException {
    int count = readVarint(in);
    if (count == 0) return List::of;
    require(count > 0, "a header count is negative");
    int start = in.position();
    for (int i = 0; i < count; i++) {
      require(skipNullable(in), "a header has no key");
      skipNullable(in);
    }
    byte[] encoded = new byte[in.position() - start];
    in.position(start).get(encoded);
    return () -> readHeaders(ByteBuffer.wrap(encoded));
  }

  private static List<Header> readHeaders(ByteBuffer in) {
    List<Header> headers = new ArrayList<>();
    try {
      while (in.hasRemaining()) {
        String name = readNullable(in).toStringUtf8();
        ByteString value = readNullable(in);
        headers.add(new Header(name, value == null ? null : value.toByteArray()));
      }
    } catch (IOException e) {
      throw new AssertionError("the headers were checked", e);
    }
    return Collections.unmodifiableList(headers);
  }

  private static ByteString readNullable(ByteBuffer in) throws IOException {
    int length = readLength(in);
    return length < 0 ? null : ByteString.copyFrom(in, length);
  }

  /** Returns false for null. */
  private static boolean skipNullable(ByteBuffer in) throws IOException {
    int length = readLength(in);
    in.position(in.position() + Math.max(0, length));
    return length >= 0;
  }

  /** -1 means null. */
  private static int readLength(ByteBuffer in) throws IOException {
    int length = readVarint(in);
    require(length >= -1 && length <= in.remaining(), "a field's length is wrong");
    return length;
  }

  private static int readVarint(ByteBuffer in) throws IOException {
    return (int) readZigZag(in, Integer.SIZE);
  }

  private static long readVarlong(ByteBuffer in) throws IOException {
    return readZigZag(in, Long.SIZE);
  }

  private static long readZigZag(ByteBuffer in, int bits) throws IOException {
    long value = 0;
    for (int shift = 0; shift < bits; shift += 7) {
      int group = in.get();
      if (bits - shift < 7 && (group & 0xff) >> bits - shift != 0) break;
      value |= (long) (group & 0x7f) << shift;
      if (group >= 0) return value >>> 1 ^ -(value & 1);
    }
    throw damaged("a number is too long");
  }

  private static void require(boolean condition, String problem) throws IOException {
    if (!condition) throw damaged(problem);
  }

  private static IOException damaged(String problem) {
    return new IOException("A record batch is damaged: " + problem + ".");
  }
}

package io.catamaran.client;

import com.google.protobuf.ByteString;
import io.catamaran.v1.StoredRecord;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;

/** A record that was read. */
public class ConsumerRecord {
  private final String topic;
  private final int partition;
  private final long offset;
  private final int leaderEpoch;
  private final long timestampMs;
  // These share no memory with other records, so an application can keep a few records of a large batch.
  private final ByteString key; // null: none
  private final ByteString value; // null: none
  private final Supplier<List<Header>> headers;
  private final int bytes;

  ConsumerRecord(String topic, int partition, StoredRecord proto) {
    this(topic, partition, proto.getOffset(), proto.getLeaderEpoch(), proto.getTimestampMs(),
        proto.hasKey() ? proto.getKey() : null, proto.hasValue() ? proto.getValue() : null,
        () -> Header.fromProto(proto.getHeadersList()), proto.getSerializedSize());
  }

  /** {@code bytes} is its encoded size. */
  ConsumerRecord(String topic, int partition, long offset, int leaderEpoch, long timestampMs, ByteString key,
      ByteString value, Supplier<List<Header>> headers, int bytes) {
    this.topic = topic;
    this.partition = partition;
    this.offset = offset;
    this.leaderEpoch = leaderEpoch;
    this.timestampMs = timestampMs;
    this.key = key;
    this.value = value;
    this.headers = headers;
    this.bytes = bytes;
  }

  public String topic() {
    return topic;
  }

  public int partition() {
    return partition;
  }

  public long offset() {
    return offset;
  }

  public Instant timestamp() {
    return Instant.ofEpochMilli(timestampMs);
  }

  /** Null if the record has no key. */
  public byte[] key() {
    return key == null ? null : key.toByteArray();
  }

  /** Null if the record has no value. */
  public byte[] value() {
    return value == null ? null : value.toByteArray();
  }

  /** The value as UTF-8, or null. */
  public String valueText() {
    return value == null ? null : value.toStringUtf8();
  }

  public List<Header> headers() {
    return headers.get();
  }

  int leaderEpoch() {
    return leaderEpoch;
  }

  int bytes() {
    return bytes;
  }
}

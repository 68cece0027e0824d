package io.catamaran.client;

import io.catamaran.v1.StoredRecord;
import java.time.Instant;
import java.util.List;

/** A record that was read. */
public class ConsumerRecord {
  private final String topic;
  private final int partition;
  private final StoredRecord proto;

  ConsumerRecord(String topic, int partition, StoredRecord proto) {
    this.topic = topic;
    this.partition = partition;
    this.proto = proto;
  }

  public String topic() {
    return topic;
  }

  public int partition() {
    return partition;
  }

  public long offset() {
    return proto.getOffset();
  }

  public Instant timestamp() {
    return Instant.ofEpochMilli(proto.getTimestampMs());
  }

  /** Null if the record has no key. */
  public byte[] key() {
    return proto.hasKey() ? proto.getKey().toByteArray() : null;
  }

  /** Null if the record has no value. */
  public byte[] value() {
    return proto.hasValue() ? proto.getValue().toByteArray() : null;
  }

  /** The value as UTF-8, or null. */
  public String valueText() {
    return proto.hasValue() ? proto.getValue().toStringUtf8() : null;
  }

  public List<Header> headers() {
    return Header.fromProto(proto.getHeadersList());
  }
}

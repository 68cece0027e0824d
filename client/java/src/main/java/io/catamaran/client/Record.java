package io.catamaran.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Objects;

/** A record to store. Immutable: each {@code with} method returns a changed copy. */
public final class Record {
  static final int CHOSEN_BY_KEY = -1;

  private static final int KEY_FIELD = io.catamaran.v1.Record.KEY_FIELD_NUMBER;
  private static final int VALUE_FIELD = io.catamaran.v1.Record.VALUE_FIELD_NUMBER;
  private static final int NO_KEY = -1;

  private final String topic;
  private final int partition;
  // Key and value must be copied anyway, so they are copied into the wire format of catamaran.v1.Record.
  private final byte[] keyAndValue;
  private final int keyBytes;
  private final io.catamaran.v1.Record rest; // the headers and the timestamp

  private Record(String topic, int partition, byte[] keyAndValue, int keyBytes, io.catamaran.v1.Record rest) {
    this.topic = topic;
    this.partition = partition;
    this.keyAndValue = keyAndValue;
    this.keyBytes = keyBytes;
    this.rest = rest;
  }

  /** Key and value can be null. Records with the same key go to the same partition. */
  public static Record of(String topic, byte[] key, byte[] value) {
    return new Record(Objects.requireNonNull(topic, "topic"), CHOSEN_BY_KEY, encode(key, value),
        key == null ? NO_KEY : key.length, io.catamaran.v1.Record.getDefaultInstance());
  }

  static Record from(String topic, int partition, io.catamaran.v1.Record proto) {
    byte[] key = proto.hasKey() ? proto.getKey().toByteArray() : null;
    return new Record(topic, partition, encode(key, proto.hasValue() ? proto.getValue().toByteArray() : null),
        key == null ? NO_KEY : key.length, proto.toBuilder().clearKey().clearValue().build());
  }

  private static byte[] encode(byte[] key, byte[] value) {
    byte[] wire = new byte[(key == null ? 0 : CodedOutputStream.computeByteArraySize(KEY_FIELD, key))
        + (value == null ? 0 : CodedOutputStream.computeByteArraySize(VALUE_FIELD, value))];
    CodedOutputStream out = CodedOutputStream.newInstance(wire);
    try {
      if (key != null) out.writeByteArray(KEY_FIELD, key);
      if (value != null) out.writeByteArray(VALUE_FIELD, value);
    } catch (IOException e) {
      throw new AssertionError("the array has room for both fields", e);
    }
    return wire;
  }

  /** The same, with key and value as UTF-8. */
  public static Record of(String topic, String key, String value) {
    return of(topic, bytes(key), bytes(value));
  }

  private static byte[] bytes(String text) {
    return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
  }

  /** With this partition, whatever the key is. */
  public Record withPartition(int partition) {
    if (partition < 0) throw new IllegalArgumentException("partition " + partition);
    return new Record(topic, partition, keyAndValue, keyBytes, rest);
  }

  /** With one more header. */
  public Record withHeader(String name, byte[] value) {
    return new Record(topic, partition, keyAndValue, keyBytes,
        rest.toBuilder().addHeaders(new Header(name, value).toProto()).build());
  }

  /** With this time instead of the time of arrival at the broker. */
  public Record withTimestamp(Instant time) {
    return new Record(topic, partition, keyAndValue, keyBytes,
        rest.toBuilder().setTimestampMs(time.toEpochMilli()).build());
  }

  public String topic() {
    return topic;
  }

  int partition() {
    return partition;
  }

  boolean hasKey() {
    return keyBytes != NO_KEY;
  }

  /** Needs {@link #hasKey}. */
  ByteString key() {
    int start = CodedOutputStream.computeTagSize(KEY_FIELD) + CodedOutputStream.computeUInt32SizeNoTag(keyBytes);
    return UnsafeByteOperations.unsafeWrap(keyAndValue, start, keyBytes);
  }

  int headerCount() {
    return rest.getHeadersCount();
  }

  /** Its size as a catamaran.v1.Record. */
  int encodedBytes() {
    return keyAndValue.length + rest.getSerializedSize();
  }

  void encodeTo(CodedOutputStream out) throws IOException {
    out.writeRawBytes(keyAndValue);
    if (rest.getSerializedSize() > 0) rest.writeTo(out);
  }

  io.catamaran.v1.Record proto() {
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(keyAndValue).newCodedInput();
    in.enableAliasing(true); // the array never changes, so the message needs no copy
    try {
      return rest.toBuilder().mergeFrom(in).build();
    } catch (IOException e) {
      throw new AssertionError("this class has encoded the fields", e);
    }
  }
}

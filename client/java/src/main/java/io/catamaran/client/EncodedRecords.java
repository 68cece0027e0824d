package io.catamaran.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.catamaran.v1.ProduceSessionRequest;
import java.io.IOException;
import java.util.List;

/**
 * The records of a {@link Batch}, in the wire format of {@code Send.records}. A few large arrays cost the garbage
 * collector and the serializer much less than a generated message for each record.
 *
 * <p>Invariant: written bytes never change, so a request can share them.
 */
final class EncodedRecords {
  private static final int RECORDS_FIELD = ProduceSessionRequest.Send.RECORDS_FIELD_NUMBER;
  private static final int CHUNK_BYTES = 64 << 10; // unless one record has more

  private ByteString full = ByteString.EMPTY; // the earlier chunks
  private byte[] chunk = new byte[0];
  private CodedOutputStream out = CodedOutputStream.newInstance(chunk);

  void add(Record record) {
    int size = record.encodedBytes();
    int needed =
        CodedOutputStream.computeTagSize(RECORDS_FIELD) + CodedOutputStream.computeUInt32SizeNoTag(size) + size;
    if (out.spaceLeft() < needed) {
      full = bytes();
      // Chunks begin small, and records of the same size fill them completely.
      chunk = new byte[needed * Math.max(1, Math.min(full.size(), CHUNK_BYTES) / needed)];
      out = CodedOutputStream.newInstance(chunk);
    }
    try {
      out.writeTag(RECORDS_FIELD, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(size);
      record.encodeTo(out);
    } catch (IOException e) {
      throw new AssertionError("the chunk has room for the record", e);
    }
  }

  /** A request with {@code send} and these records. It shows them only after it was serialized and parsed. */
  ProduceSessionRequest toRequest(ProduceSessionRequest.Send send) {
    // Concatenation merges messages, and protobuf writes an unknown field as it is.
    var field = UnknownFieldSet.Field.newBuilder().addLengthDelimited(send.toByteString().concat(bytes())).build();
    return ProduceSessionRequest.newBuilder()
        .setUnknownFields(UnknownFieldSet.newBuilder().addField(ProduceSessionRequest.SEND_FIELD_NUMBER, field).build())
        .build();
  }

  List<io.catamaran.v1.Record> decode() {
    try {
      return ProduceSessionRequest.Send.parseFrom(bytes()).getRecordsList();
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError("this class has encoded the records", e);
    }
  }

  private ByteString bytes() {
    return full.concat(UnsafeByteOperations.unsafeWrap(chunk, 0, chunk.length - out.spaceLeft()));
  }
}

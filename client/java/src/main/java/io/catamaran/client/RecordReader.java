package io.catamaran.client;

import io.catamaran.v1.ConsumeResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Iterator;

/**
 * Returns the records of one message of Consume, whether it has plain records or stored batches. It decodes one batch
 * at a time. A {@link Member} owns it, and uses it on the application's thread.
 */
final class RecordReader {
  private final ConsumeResponse.Records message;
  private int plainIndex; // of the next plain record
  private final ByteBuffer batches; // at the next batch
  private Iterator<ConsumerRecord> decoded = Collections.emptyIterator(); // the rest of the current batch

  RecordReader(ConsumeResponse.Records message) {
    this.message = message;
    this.batches = message.getBatches().asReadOnlyByteBuffer();
  }

  boolean hasNext() {
    return decoded.hasNext() || batches.hasRemaining() || plainIndex < message.getRecordsCount();
  }

  /**
   * Needs {@link #hasNext}.
   *
   * @throws IOException if the next batch can't be decoded. No record of it is returned, and each later call fails too.
   */
  ConsumerRecord next() throws IOException {
    if (plainIndex < message.getRecordsCount()) {
      return new ConsumerRecord(message.getTopic(), message.getPartition(), message.getRecords(plainIndex++));
    }
    if (!decoded.hasNext()) {
      try {
        decoded = BatchDecoder.decode(message.getTopic(), message.getPartition(), batches).iterator();
      } catch (IOException e) {
        String partition = message.getTopic() + "-" + message.getPartition();
        throw new IOException("Partition " + partition + ": " + e.getMessage(), e);
      }
    }
    return decoded.next();
  }
}

package io.catamaran.client;

import java.util.function.IntConsumer;

/** A record from {@code send} until its result. After {@code send}, only the producer's thread uses it. */
final class PendingRecord {
  // What a record or a header needs in a batch, beside its own bytes (Layout.batch_bytes_max).
  private static final int BATCH_OVERHEAD_BYTES = 32;
  // What a record needs beyond that, about: in memory, or for a message of its own.
  private static final int BUFFER_OVERHEAD_BYTES = 32;

  final String topic;
  final int partition; // as in Record
  Record record; // null while a batch has its bytes
  final int bytes; // in a batch
  final long deadline; // as System.nanoTime()
  final RecordFuture<Delivery> result = new RecordFuture<>();
  long number; // the order in which its topic got its records

  private final Failures failures;
  private IntConsumer release; // null: it has its result

  /** {@code release} gets {@link #bufferBytes} once, with the result. */
  PendingRecord(Record record, long deadline, IntConsumer release, Failures failures) {
    this.topic = record.topic();
    this.partition = record.partition();
    this.record = record;
    this.bytes = record.encodedBytes() + BATCH_OVERHEAD_BYTES * (1 + record.headerCount());
    this.deadline = deadline;
    this.release = release;
    this.failures = failures;
  }

  int bufferBytes() {
    return bytes + BUFFER_OVERHEAD_BYTES;
  }

  boolean isExpired(long now) {
    return deadline - now <= 0;
  }

  /** Whether the producer has given it a result. The application can complete or cancel the future before that. */
  boolean isFinished() {
    return release == null;
  }

  /** Only the first result counts. */
  void succeed(Delivery delivery) {
    finish();
    result.complete(delivery);
  }

  void fail(CatamaranException error) {
    if (isFinished()) return;
    finish();
    result.fail(error, failures);
  }

  private void finish() {
    if (release != null) release.accept(bufferBytes());
    release = null;
  }
}

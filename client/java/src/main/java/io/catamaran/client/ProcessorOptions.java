package io.catamaran.client;

import io.catamaran.v1.Compression;

/** Settings of a {@link Processor}. */
public final class ProcessorOptions {
  GroupConsumerOptions consumer = new GroupConsumerOptions();
  final WriterOptions writer = new WriterOptions();
  String writerName; // null: a new one for each start
  int recordsMax = 1_000;

  /** How to read, and the TLS, login and client id for all calls. The isolation level must be read committed. */
  public ProcessorOptions consumer(GroupConsumerOptions options) {
    consumer = options;
    return this;
  }

  /** The name of the writer, which no other processor can have. Default: {@code <group>.<random>}. */
  public ProcessorOptions writerName(String name) {
    writerName = name;
    return this;
  }

  /** The most records for one call of the handler. Default: 1,000. About 1 MiB is the limit, too. */
  public ProcessorOptions recordsMax(int records) {
    if (records <= 0) throw new IllegalArgumentException("recordsMax must be positive");
    recordsMax = records;
    return this;
  }

  /** How the broker compresses the output. Default: not at all. */
  public ProcessorOptions compression(Compression compression) {
    writer.compression(compression);
    return this;
  }
}

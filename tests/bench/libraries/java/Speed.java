import io.catamaran.client.GroupConsumer;
import io.catamaran.client.Producer;
import io.catamaran.client.Record;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The program of run.sh. With either client, it first does its task for a few seconds, so that the JIT compiler works.
 * Then it measures the task with a new client. "all_records" has the records of both passes, as do the brokers'
 * processor time and a topic that is written.
 */
public final class Speed {
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration SILENCE_MAX = Duration.ofMinutes(1);
  private static final Duration WARM_UP_MAX = Duration.ofSeconds(3);
  private static final Duration NO_LIMIT = Duration.ofDays(1);
  private static final int RECORDS_PER_CLOCK_READ = 1_000;
  // About as large as the batches of the other client. With its default of 16 KiB, kafka-clients is much slower.
  private static final int KAFKA_BATCH_BYTES = 1_000_000;

  private interface Task {
    /** Ends after all records, or soon after the limit. Returns the measured nanoseconds. */
    long run(Duration limit) throws Exception;
  }

  private interface Flush {
    void run() throws InterruptedException;
  }

  private interface Poll<R> {
    Iterable<R> next() throws InterruptedException;
  }

  private final String address;
  private final String topic;
  private final int records;
  private final byte[] value;
  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private long allRecords;

  private Speed(String address, String topic, int records, int bytes) {
    this.address = address;
    this.topic = topic;
    this.records = records;
    this.value = new byte[bytes];
    new Random(1).nextBytes(value);
  }

  public static void main(String[] args) throws Exception {
    Speed speed = args.length != 6 ? null
        : new Speed(args[2], args[3], Integer.parseInt(args[4]), Integer.parseInt(args[5]));
    Task task = speed == null ? null : speed.task(args[0], args[1]);
    if (task == null) {
      System.err.println("usage: run.sh catamaran|kafka write|read ADDRESS TOPIC RECORDS BYTES");
      System.exit(2);
    }
    task.run(WARM_UP_MAX);
    double seconds = task.run(NO_LIMIT) / 1e9;
    System.out.printf(Locale.ROOT, "{\"records\": %d, \"seconds\": %.6f, \"all_records\": %d}%n",
        speed.records, seconds, speed.allRecords);
  }

  private Task task(String client, String action) {
    return Map.<String, Task>of("catamaran write", this::write, "catamaran read", this::read,
        "kafka write", this::writeWithKafka, "kafka read", this::readWithKafka).get(client + " " + action);
  }

  private long write(Duration limit) throws InterruptedException {
    try (Producer producer = new Producer(address)) {
      return writeAll(
          () -> producer.send(Record.of(topic, null, value)).whenComplete(this::onResult), producer::flush, limit);
    }
  }

  private long writeWithKafka(Duration limit) throws InterruptedException {
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", address, "acks", "all", "enable.idempotence", true, "batch.size", KAFKA_BATCH_BYTES);
    try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      return writeAll(() -> producer.send(new ProducerRecord<>(topic, value), this::onResult), producer::flush, limit);
    }
  }

  private void onResult(Object place, Throwable error) {
    if (error != null) failure.compareAndSet(null, error);
  }

  private long writeAll(Runnable send, Flush flush, Duration limit) throws InterruptedException {
    long start = System.nanoTime();
    for (int count = 0; !isDone(count, start, limit); count++) {
      send.run();
      allRecords++;
    }
    flush.run();
    if (failure.get() != null) throw new IllegalStateException("a record failed", failure.get());
    return System.nanoTime() - start;
  }

  private boolean isDone(int count, long start, Duration limit) {
    return count == records || count % RECORDS_PER_CLOCK_READ == 0 && System.nanoTime() - start > limit.toNanos();
  }

  private long read(Duration limit) throws InterruptedException {
    try (GroupConsumer consumer = new GroupConsumer(address, UUID.randomUUID().toString(), List.of(topic))) {
      return readAll(() -> consumer.poll(POLL_TIMEOUT), record -> record.value(), limit);
    }
  }

  private long readWithKafka(Duration limit) throws InterruptedException {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", address, "group.id", UUID.randomUUID().toString(), "auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.subscribe(List.of(topic));
      return readAll(() -> consumer.poll(POLL_TIMEOUT), record -> record.value(), limit);
    }
  }

  private <R> long readAll(Poll<R> poll, Function<R, byte[]> valueOf, Duration limit) throws InterruptedException {
    long start = 0;
    int count = 0;
    for (long lastRead = System.nanoTime(); System.nanoTime() - lastRead < SILENCE_MAX.toNanos();) {
      int before = count;
      for (R record : poll.next()) {
        if (count == 0) start = System.nanoTime();
        if (valueOf.apply(record).length != value.length) throw new IllegalStateException("a value has another size");
        allRecords++;
        if (isDone(++count, start, limit)) return System.nanoTime() - start;
      }
      if (count > before) lastRead = System.nanoTime();
    }
    throw new IllegalStateException("only " + count + " of " + records + " records came");
  }
}

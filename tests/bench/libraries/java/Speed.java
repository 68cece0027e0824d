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
 * The program of run.sh. With either client, it does its task several times, each time with a new client, and reports
 * the last time: the others let the JIT compiler work. The brokers' processor time covers all passes, and a topic gets
 * the records of each pass.
 */
public final class Speed {
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration SILENCE_MAX = Duration.ofMinutes(1);
  // A pass of reading is short. In the second one, the compiler still takes half of the JVM's processor time.
  private static final Map<String, Integer> PASSES = Map.of("write", 2, "read", 20);

  private interface Task {
    /** Returns the measured nanoseconds. */
    long run() throws Exception;
  }

  private interface Poll<R> {
    Iterable<R> next() throws InterruptedException;
  }

  private final String address;
  private final String topic;
  private final int records;
  private final byte[] value;
  private final AtomicReference<Throwable> failure = new AtomicReference<>();

  private Speed(String address, String topic, int records, int bytes) {
    this.address = address;
    this.topic = topic;
    this.records = records;
    this.value = new byte[bytes];
    new Random(1).nextBytes(value);
  }

  public static void main(String[] args) throws Exception {
    Task task = args.length != 6 ? null
        : new Speed(args[2], args[3], Integer.parseInt(args[4]), Integer.parseInt(args[5])).task(args[0], args[1]);
    if (task == null) {
      System.err.println("usage: run.sh catamaran|kafka write|read ADDRESS TOPIC RECORDS BYTES");
      System.exit(2);
    }
    for (int pass = 1; pass < PASSES.get(args[1]); pass++) task.run();
    System.out.printf(Locale.ROOT, "{\"records\": %s, \"seconds\": %.6f}%n", args[4], task.run() / 1e9);
  }

  private Task task(String client, String action) {
    return Map.<String, Task>of("catamaran write", this::write, "catamaran read", this::read,
        "kafka write", this::writeWithKafka, "kafka read", this::readWithKafka).get(client + " " + action);
  }

  private long write() throws InterruptedException {
    try (Producer producer = new Producer(address)) {
      long start = System.nanoTime();
      for (int i = 0; i < records; i++) producer.send(Record.of(topic, null, value)).whenComplete(this::onResult);
      producer.flush();
      return finishWrite(start);
    }
  }

  private long writeWithKafka() {
    Map<String, Object> settings = Map.of("bootstrap.servers", address, "acks", "all", "enable.idempotence", true);
    try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      long start = System.nanoTime();
      for (int i = 0; i < records; i++) producer.send(new ProducerRecord<>(topic, value), this::onResult);
      producer.flush();
      return finishWrite(start);
    }
  }

  private void onResult(Object place, Throwable error) {
    if (error != null) failure.compareAndSet(null, error);
  }

  private long finishWrite(long start) {
    if (failure.get() != null) throw new IllegalStateException("a record failed", failure.get());
    return System.nanoTime() - start;
  }

  private long read() throws InterruptedException {
    try (GroupConsumer consumer = new GroupConsumer(address, UUID.randomUUID().toString(), List.of(topic))) {
      return readAll(() -> consumer.poll(POLL_TIMEOUT), record -> record.value());
    }
  }

  private long readWithKafka() throws InterruptedException {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", address, "group.id", UUID.randomUUID().toString(), "auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.subscribe(List.of(topic));
      return readAll(() -> consumer.poll(POLL_TIMEOUT), record -> record.value());
    }
  }

  private <R> long readAll(Poll<R> poll, Function<R, byte[]> valueOf) throws InterruptedException {
    long start = 0;
    int count = 0;
    for (long lastRead = System.nanoTime(); System.nanoTime() - lastRead < SILENCE_MAX.toNanos();) {
      int before = count;
      for (R record : poll.next()) {
        if (count == 0) start = System.nanoTime();
        if (valueOf.apply(record).length != value.length) throw new IllegalStateException("a value has another size");
        if (++count == records) return System.nanoTime() - start;
      }
      if (count > before) lastRead = System.nanoTime();
    }
    throw new IllegalStateException("only " + count + " of " + records + " records came");
  }
}

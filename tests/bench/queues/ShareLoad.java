import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

/**
 * The client of measure.py that uses Kafka's share consumer. Each line of the input has the NAME=VALUE words of a step,
 * and is answered by a line of JSON. All steps share one JVM, which stays warm.
 */
public final class ShareLoad {
  private static final long SECOND = 1_000_000_000;
  private static final long LEAD_IN = SECOND / 5;
  private static final long JOIN_SECONDS_MAX = 60;
  // Near the end of the topic, some partitions are empty. So the measurement ends at this part of the records.
  private static final double MEASURED_PART = 0.8;

  private final Map<String, String> words = new HashMap<>();
  private final Map<String, Object> connection;
  private final String topic;
  private final String group = "queue-" + UUID.randomUUID();
  private final AtomicLong confirmed = new AtomicLong();
  private final AtomicReference<Exception> failure = new AtomicReference<>();
  private final CountDownLatch joined;
  private final CountDownLatch started = new CountDownLatch(1);
  private volatile boolean isOver;

  public static void main(String[] arguments) throws Exception {
    for (var input = new Scanner(System.in); input.hasNextLine(); ) {
      var load = new ShareLoad(input.nextLine());
      System.out.println(load.words.get("step").equals("fill") ? load.fill() : load.accept());
    }
  }

  private ShareLoad(String line) {
    for (var word : line.split(" ")) words.put(word.split("=", 2)[0], word.split("=", 2)[1]);
    connection = Map.of("bootstrap.servers", words.get("bootstrap"));
    topic = words.get("topic");
    joined = new CountDownLatch(number("consumers"));
  }

  private int number(String word) {
    return Integer.parseInt(words.get(word));
  }

  /** Gives each partition the same number of records. */
  private String fill() throws Exception {
    var value = new byte[number("record_bytes")];
    new Random(1).nextBytes(value);
    var settings = new HashMap<>(connection);
    settings.put("batch.size", number("batch_bytes"));
    try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      int partitions = producer.partitionsFor(topic).size();
      for (int i = 0, records = number("records"); i < records; i++) {
        producer.send(new ProducerRecord<>(topic, i % partitions, null, value), (stored, error) -> {
          if (error != null) failure.set(error);
        });
      }
    }
    check();
    return "{}";
  }

  /** Reads the topic from its start in a new group. */
  private String accept() throws Exception {
    try (var admin = Admin.create(connection)) {
      configure(admin, ConfigResource.Type.GROUP, group, "group.");
      var threads = new ArrayList<Thread>();
      try {
        for (int i = 0; i < number("consumers"); i++) threads.add(new Thread(this::consume));
        threads.forEach(Thread::start);
        boolean haveJoined = joined.await(JOIN_SECONDS_MAX, TimeUnit.SECONDS);
        check();
        if (!haveJoined) throw new TimeoutException(joined.getCount() + " consumers got no records");
        configure(admin, ConfigResource.Type.TOPIC, "__share_group_state", "state."); // it exists only now
        started.countDown();
        return measure();
      } finally {
        isOver = true;
        started.countDown();
        for (var thread : threads) thread.join();
      }
    }
  }

  private void configure(Admin admin, ConfigResource.Type type, String name, String prefix) throws Exception {
    var changes = words.keySet().stream().filter(word -> word.startsWith(prefix))
        .map(word -> new ConfigEntry(word.substring(prefix.length()), words.get(word)))
        .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET)).toList();
    if (!changes.isEmpty()) admin.incrementalAlterConfigs(Map.of(new ConfigResource(type, name), changes)).all().get();
  }

  private String measure() throws Exception {
    waitFor(LEAD_IN, MEASURED_PART / 4);
    var self = String.valueOf(ProcessHandle.current().pid());
    long brokers = processorNanos(words.get("brokers"));
    long client = processorNanos(self);
    long before = confirmed.get();
    long start = System.nanoTime();
    waitFor(number("seconds") * SECOND, MEASURED_PART);
    long records = confirmed.get() - before;
    double seconds = (System.nanoTime() - start) / 1e9;
    if (records == 0) throw new IllegalStateException("no acceptance was confirmed in " + seconds + " s");
    return String.format(Locale.ROOT, "{\"seconds\": %f, \"rate\": %f, \"brokers\": %f, \"client\": %f}", seconds,
        records / seconds, (processorNanos(words.get("brokers")) - brokers) / 1e3 / records,
        (processorNanos(self) - client) / 1e3 / records);
  }

  /** Until the time is over, or until this part of all records is confirmed. */
  private void waitFor(long nanos, double part) throws Exception {
    long start = System.nanoTime();
    while (System.nanoTime() - start < nanos && confirmed.get() < part * number("records")) Thread.sleep(10);
    check();
  }

  private void consume() {
    boolean isExplicit = words.get("mode").equals("explicit");
    var settings = new HashMap<>(connection);
    settings.putAll(Map.of("group.id", group, "share.acknowledgement.mode", words.get("mode")));
    try (var consumer = new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.setAcknowledgementCommitCallback((offsets, error) -> {
        if (error != null) failure.set(error);
        else offsets.values().forEach(some -> confirmed.addAndGet(some.size()));
      });
      consumer.subscribe(List.of(topic));
      while (!isOver) {
        var records = consumer.poll(Duration.ofMillis(100));
        if (isExplicit) records.forEach(consumer::acknowledge);
        if (records.isEmpty() || started.getCount() == 0) continue;
        joined.countDown(); // The first consumer mustn't use up the topic while the others join.
        started.await();
      }
    } catch (Exception error) {
      failure.set(error);
    }
  }

  private void check() throws Exception {
    if (failure.get() != null) throw failure.get();
  }

  private static long processorNanos(String processIds) {
    return Arrays.stream(processIds.split(",")).map(id -> ProcessHandle.of(Long.parseLong(id)).orElseThrow())
        .mapToLong(process -> process.info().totalCpuDuration().orElseThrow().toNanos()).sum();
  }
}

import java.util.*;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The client of measure.py that uses Kafka's producer. Each line of the input has the NAME=VALUE words of a run on a new
 * topic, and is answered by a line with a rate. All runs share one JVM, which stays warm.
 */
public final class KafkaLoad {
  private static final long SECOND = 1_000_000_000;
  // Connections and the first segments are made before the measurement.
  private static final long LEAD_IN = SECOND / 2;
  private static final int PARTITIONS = 3;
  private static final short REPLICAS = 3;

  private final Map<String, String> words = new HashMap<>();
  private final String name = "load-" + UUID.randomUUID();  // of the topic, the group and the transactional id
  private final AtomicReference<Exception> failure = new AtomicReference<>();
  private final byte[] value;
  private long offset;  // that the last transaction has committed

  public static void main(String[] arguments) throws Exception {
    for (var input = new Scanner(System.in); input.hasNextLine(); ) {
      System.out.println(new KafkaLoad(input.nextLine()).run());
    }
  }

  private KafkaLoad(String line) {
    for (var word : line.split(" ")) words.put(word.split("=", 2)[0], word.split("=", 2)[1]);
    value = new byte[number("record_bytes")];
    new Random(1).nextBytes(value);
  }

  private int number(String word) {
    return Integer.parseInt(words.get(word));
  }

  private Map<String, String> settings(String prefix) {
    var found = new HashMap<String, String>();
    words.forEach((word, text) -> {
      if (word.startsWith(prefix)) found.put(word.substring(prefix.length()), text);
    });
    return found;
  }

  private double run() throws Exception {
    var load = words.get("load");
    var settings = new HashMap<String, Object>(settings("producer."));
    if (!load.equals("idempotent")) settings.put("transactional.id", name);
    try (var admin = Admin.create(Map.of("bootstrap.servers", settings.get("bootstrap.servers")))) {
      admin.createTopics(List.of(new NewTopic(name, PARTITIONS, REPLICAS).configs(settings("topic.")))).all().get();
      double rate;
      try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
        if (!load.equals("idempotent")) producer.initTransactions();
        rate = switch (load) {
          case "small" -> small(admin, producer);
          case "committed" -> rate(nanos -> committed(producer, nanos));
          case "idempotent" -> rate(nanos -> bulk(producer, nanos));
          default -> throw new IllegalArgumentException("unknown load " + load);
        };
      }
      admin.deleteTopics(List.of(name)).all().get();
      return rate;
    }
  }

  /** Runs for about so long, and returns how many transactions or records it has completed. */
  private interface Work {
    long run(long nanos) throws Exception;
  }

  private double rate(Work work) throws Exception {
    work.run(LEAD_IN);
    long start = System.nanoTime();
    long count = work.run(number("seconds") * SECOND);
    return count * 1e9 / (System.nanoTime() - start);
  }

  /** Transactions per second. */
  private double small(Admin admin, Producer<byte[], byte[]> producer) throws Exception {
    transactions(producer, 0);  // creates the internal topics
    for (var topic : List.of("__transaction_state", "__consumer_offsets")) {
      var changes = settings("internal.").entrySet().stream()
          .map(each -> new AlterConfigOp(new ConfigEntry(each.getKey(), each.getValue()), AlterConfigOp.OpType.SET)).toList();
      if (changes.isEmpty()) continue;
      admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), changes)).all().get();
    }
    double rate = rate(nanos -> transactions(producer, nanos));
    long stored = stableOffset(admin);
    if (stored != offset) {
      throw new IllegalStateException("the last transaction committed offset " + offset + ", but the group has " + stored);
    }
    return rate;
  }

  /** Apache Kafka confirms a commit before it writes the markers. Until then, its answer has no offset. */
  private long stableOffset(Admin admin) throws Exception {
    var stable = new ListConsumerGroupOffsetsOptions().requireStable(true);
    for (long start = System.nanoTime(); System.nanoTime() - start < 30 * SECOND; ) {
      var offsets = admin.listConsumerGroupOffsets(name, stable).partitionsToOffsetAndMetadata().get();
      var stored = offsets.get(new TopicPartition(name, 0));
      if (stored != null) return stored.offset();
    }
    throw new IllegalStateException("the group has no stable offset 30 s after the last commit");
  }

  @SuppressWarnings("removal")  // Otherwise only a consumer has the metadata of a group.
  private long transactions(Producer<byte[], byte[]> producer, long nanos) {
    var group = new ConsumerGroupMetadata(name);
    long start = System.nanoTime();
    long before = offset;
    do {
      producer.beginTransaction();
      for (int i = 0; i < number("records"); i++) producer.send(new ProducerRecord<>(name, i % PARTITIONS, null, value));
      producer.sendOffsetsToTransaction(Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(++offset)), group);
      producer.commitTransaction();
    } while (System.nanoTime() - start < nanos);
    return offset - before;
  }

  /** The time to the next commit counts from the end of the previous one. */
  private long committed(Producer<byte[], byte[]> producer, long nanos) throws Exception {
    long start = System.nanoTime();
    long records = 0;
    while (System.nanoTime() - start < nanos) {
      producer.beginTransaction();
      records += send(producer, System.nanoTime() + number("commit_ms") * 1_000_000L);
      producer.commitTransaction();
    }
    return records;
  }

  private long bulk(Producer<byte[], byte[]> producer, long nanos) throws Exception {
    long records = send(producer, System.nanoTime() + nanos);
    producer.flush();
    if (failure.get() != null) throw failure.get();
    return records;
  }

  /** Sends as fast as possible until then, and at least one record. */
  private long send(Producer<byte[], byte[]> producer, long until) {
    var record = new ProducerRecord<byte[], byte[]>(name, value);
    long records = 0;
    do {
      producer.send(record, (stored, error) -> {
        if (error != null) failure.set(error);
      });
      records++;
    } while (until - System.nanoTime() > 0);
    return records;
  }
}

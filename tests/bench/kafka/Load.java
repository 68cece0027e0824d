import java.util.*;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The client of measure.py: Kafka's producer, timed in microseconds. Each line of the input has the NAME=VALUE words
 * of a run on a new topic, separated by tabs, and is answered by a line of JSON.
 * All runs share one JVM, which stays warm.
 */
public final class Load {
  private static final long SECOND = 1_000_000_000;
  // Connections and the first segments are made before the measurement.
  private static final long LEAD_IN = SECOND / 2;
  private static boolean admitted = false;

  private final Map<String, String> words = new HashMap<>();
  private final Histogram microseconds = new Histogram(3);  // Written only by the producer's thread.

  public static void main(String[] arguments) throws Exception {
    for (var input = new Scanner(System.in); input.hasNextLine(); ) {
      System.out.println(new Load(input.nextLine()).run());
    }
  }

  private Load(String line) {
    for (var word : line.split("\t")) words.put(word.split("=", 2)[0], word.split("=", 2)[1]);
  }

  private long number(String name) {
    return Long.parseLong(words.get(name));
  }

  private Map<String, String> settings(String prefix) {
    var found = new HashMap<String, String>();
    words.forEach((name, value) -> {
      if (name.startsWith(prefix)) found.put(name.substring(prefix.length()), value);
    });
    return found;
  }

  private String run() throws Exception {
    var topic = new NewTopic("load-" + UUID.randomUUID(), (int) number("partitions"), (short) number("replicas"));
    var settings = new HashMap<String, Object>(settings("producer."));
    var ofAdmin = new HashMap<String, Object>(settings);
    ofAdmin.putAll(settings("admin."));
    try (var admin = Admin.create(ofAdmin)) {
      if (words.containsKey("acls") && !admitted) admit(admin);
      admin.createTopics(List.of(topic.configs(settings("topic.")))).all().get();
      String result;
      try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
        result = measure(producer, topic);
      }
      admin.deleteTopics(List.of(topic.name())).all().get();
      return result;
    }
  }

  /** Creates the producer's user, its ACL, and those of others. */
  private void admit(Admin admin) throws Exception {
    var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
    admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("load", scram, words.get("password"))))
        .all().get();
    var acls = new ArrayList<AclBinding>();
    for (int i = 0; i < number("acls"); i++) {
      var names = new ResourcePattern(ResourceType.TOPIC, i == 0 ? "load-" : "other-" + i,
          i % 2 == 0 ? PatternType.PREFIXED : PatternType.LITERAL);
      var user = i % 100 == 0 ? "User:load" : "User:other-" + i % 100;
      acls.add(new AclBinding(names, new AccessControlEntry(user, "*", AclOperation.WRITE, AclPermissionType.ALLOW)));
      if (acls.size() < 1000 && i + 1 < number("acls")) continue;
      admin.createAcls(acls).all().get();
      acls.clear();
    }
    admitted = true;
  }

  private String measure(Producer<byte[], byte[]> producer, NewTopic topic) throws Exception {
    var value = new byte[(int) number("record_bytes")];
    new Random(1).nextBytes(value);
    for (int partition = 0; partition < topic.numPartitions(); partition++) {
      producer.send(new ProducerRecord<>(topic.name(), partition, null, value)).get();
    }
    var record = new ProducerRecord<byte[], byte[]>(topic.name(), value);
    long recordsLeft = number("records_max") - send(producer, record, LEAD_IN, number("records_max") / 10);
    microseconds.reset();

    var self = String.valueOf(ProcessHandle.current().pid());
    long brokers = processorNanos(words.get("brokers"));
    long client = processorNanos(self);
    long start = System.nanoTime();
    long records = send(producer, record, number("seconds") * SECOND, recordsLeft);
    double seconds = (System.nanoTime() - start) / 1e9;
    return String.format(Locale.ROOT,
        "{'seconds': %f, 'rate': %f, 'brokers': %f, 'client': %f, '50': %d, '99': %d, '99.9': %d}".replace('\'', '"'),
        seconds, records / seconds, (processorNanos(words.get("brokers")) - brokers) / 1e3 / records,
        (processorNanos(self) - client) / 1e3 / records, microseconds.getValueAtPercentile(50),
        microseconds.getValueAtPercentile(99), microseconds.getValueAtPercentile(99.9));
  }

  /** Returns the number of records when all are acknowledged. Rate 0 is full speed, which measures no latency. */
  private long send(Producer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]> record, long nanos, long limit) {
    long rate = number("rate");
    long start = System.nanoTime();
    long sent = 0;
    for (; sent < limit && System.nanoTime() - start < nanos; sent++) {
      if (rate == 0) {
        producer.send(record, (stored, error) -> check(error));
        continue;
      }
      // From the time at which it's due, so that a stall counts for every record that it delays.
      long due = start + sent * SECOND / rate;
      while (due - System.nanoTime() > 0) LockSupport.parkNanos(due - System.nanoTime());
      producer.send(record, (stored, error) -> {
        check(error);
        microseconds.recordValue((System.nanoTime() - due) / 1000);
      });
    }
    producer.flush();
    return sent;
  }

  private static void check(Exception error) {
    if (error == null) return;
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  private static long processorNanos(String processIds) {
    return Arrays.stream(processIds.split(",")).map(id -> ProcessHandle.of(Long.parseLong(id)).orElseThrow())
        .mapToLong(process -> process.info().totalCpuDuration().orElseThrow().toNanos()).sum();
  }
}

import java.io.*;
import java.net.Socket;
import java.util.*;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The client of measure.py. One loop paces and times the records of all systems, in one JVM, which stays warm.
 *
 * <p>A run takes three lines of input, and each gets a line as its answer. The first has NAME=VALUE words, separated
 * by tabs: it connects, and gets the process id. The second measures, and gets JSON. The third cleans up.
 */
public final class Load {
  private static final long SECOND = 1_000_000_000;
  // Connections and the first segments are made before the measurement.
  private static final long LEAD_IN = SECOND / 2;
  // What can wait for an acknowledgment: the default of Kafka's buffer.memory.
  private static final int WINDOW_BYTES = 32 << 20;
  // JetStream drops records if 100,000 wait for a stream.
  private static final int LANE_RECORDS_MAX = 50_000;
  private static final Set<String> admitted = new HashSet<>();

  private final Map<String, String> words = new HashMap<>();
  private final Histogram microseconds = new Histogram(3);  // Guarded by this while records are in flight.
  private final byte[] value;
  private final long rate;  // 0 is full speed.
  private final int partitions;

  public static void main(String[] arguments) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> check(error));
    for (var input = new Scanner(System.in); input.hasNextLine(); ) new Load(input.nextLine()).run(input);
  }

  private Load(String line) {
    for (var word : line.split("\t")) words.put(word.split("=", 2)[0], word.split("=", 2)[1]);
    value = new byte[(int) number("record_bytes")];
    new Random(1).nextBytes(value);
    rate = number("rate");
    partitions = (int) number("partitions");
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

  private void run(Scanner input) throws Exception {
    try (Target target = words.get("protocol").equals("kafka") ? new Topic() : new Lanes()) {
      long recordsLeft = number("records_max") - send(target, LEAD_IN, number("records_max") / 10);
      microseconds.reset();
      System.out.println(ProcessHandle.current().pid());
      input.nextLine();
      long start = System.nanoTime();
      long records = send(target, number("seconds") * SECOND, recordsLeft);
      if (records != microseconds.getTotalCount()) throw new IOException("Records and acknowledgments differ.");
      System.out.println(String.format(Locale.ROOT,
          "{'seconds': %f, 'records': %d, '50': %f, '99': %f, '99.9': %f}".replace('\'', '"'),
          (System.nanoTime() - start) / 1e9, records, microseconds.getValueAtPercentile(50) / 1e3,
          microseconds.getValueAtPercentile(99) / 1e3, microseconds.getValueAtPercentile(99.9) / 1e3));
      input.nextLine();
    }
    System.out.println();
  }

  /** Returns the number of records when all are acknowledged. */
  private long send(Target target, long nanos, long limit) throws Exception {
    long start = System.nanoTime();
    long sent = 0;
    for (long now = start; sent < limit && now - start < nanos; sent++, now = System.nanoTime()) {
      // From the time at which it's due, so that a stall counts for every record that it delays.
      long due = rate == 0 ? now : start + sent * SECOND / rate;
      if (due - now > 0) {
        target.beforePause();
        while (due - System.nanoTime() > 0) LockSupport.parkNanos(due - System.nanoTime());
      }
      target.send(due);
    }
    target.awaitAcknowledgments();
    return sent;
  }

  private synchronized void onAcknowledged(long due) {
    microseconds.recordValue((System.nanoTime() - due) / 1000);
  }

  private static void check(Throwable error) {
    if (error == null) return;
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  private interface Target extends AutoCloseable {
    void send(long due) throws Exception;

    default void beforePause() throws Exception {}

    void awaitAcknowledgments() throws Exception;
  }

  /** Kafka's producer, on a new topic. */
  private final class Topic implements Target {
    private final String name = "load-" + UUID.randomUUID();
    private final ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(name, value);
    private final Admin admin;
    private final Producer<byte[], byte[]> producer;

    Topic() throws Exception {
      var settings = new HashMap<String, Object>(settings("producer."));
      var ofAdmin = new HashMap<String, Object>(settings);
      ofAdmin.putAll(settings("admin."));
      admin = Admin.create(ofAdmin);
      if (words.containsKey("acls") && admitted.add(words.get("producer.bootstrap.servers"))) admit(admin);
      var topic = new NewTopic(name, partitions, (short) number("replicas"));
      admin.createTopics(List.of(topic.configs(settings("topic.")))).all().get();
      producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
      for (int i = 0; i < partitions; i++) producer.send(new ProducerRecord<>(name, i, null, value)).get();
    }

    public void send(long due) {
      producer.send(record, (stored, error) -> {
        check(error);
        onAcknowledged(due);
      });
    }

    public void awaitAcknowledgments() {
      producer.flush();
    }

    public void close() throws Exception {
      producer.close();
      admin.deleteTopics(List.of(name)).all().get();
      admin.close();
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
  }

  /** Like Kafka's producer, it changes the partition after the bytes of a full batch. */
  private final class Lanes implements Target {
    private final List<Lane> lanes = new ArrayList<>();
    private final long batchRecords = Math.max(1, number("batch_bytes") / value.length);
    private long sent = 0;

    Lanes() throws IOException {
      for (int i = 0; i < partitions; i++) {
        lanes.add(words.get("protocol").equals("nats") ? new NatsLane(i) : new FloorLane(i));
        lanes.get(i).start();
      }
    }

    public void send(long due) throws Exception {
      var lane = lanes.get((int) (sent / batchRecords % partitions));
      lane.send(due);
      if (++sent % batchRecords == 0) lane.output.flush();
    }

    public void beforePause() throws IOException {
      for (var lane : lanes) lane.output.flush();
    }

    public void awaitAcknowledgments() throws Exception {
      for (var lane : lanes) lane.finish();
      for (var lane : lanes) {
        lane.room.acquire(lane.window);
        lane.room.release(lane.window);
      }
    }

    public void close() throws IOException {
      for (var lane : lanes) lane.socket.close();
    }
  }

  /** A connection to the leader of a partition, and the thread that reads its acknowledgments, which are in order. */
  private abstract class Lane extends Thread {
    final int window = Math.min(LANE_RECORDS_MAX, WINDOW_BYTES / partitions / value.length);
    final Semaphore room = new Semaphore(window);
    final Socket socket;
    final OutputStream output;
    private final AtomicLongArray dues = new AtomicLongArray(window);
    private long sent = 0;
    private long acknowledged = 0;  // Only the lane's thread uses it.

    Lane(int partition) throws IOException {
      socket = new Socket("127.0.0.1", Integer.parseInt(words.get("ports").split(",")[partition]));
      socket.setTcpNoDelay(true);
      output = new BufferedOutputStream(socket.getOutputStream(), 2 * (int) number("batch_bytes"));
    }

    abstract void writeRecord() throws IOException;

    abstract void readAnswers() throws IOException;

    void finish() throws IOException {
      output.flush();
    }

    void send(long due) throws Exception {
      if (room.availablePermits() == 0) output.flush();
      room.acquire();
      dues.lazySet((int) (sent++ % window), due);
      writeRecord();
    }

    void acknowledgeUpTo(long records) {
      int count = 0;
      for (; acknowledged < records; count++) onAcknowledged(dues.get((int) (acknowledged++ % window)));
      room.release(count);
    }

    public void run() {
      try {
        readAnswers();
      } catch (IOException error) {
        if (!socket.isClosed()) check(error);
      }
    }
  }

  private final class FloorLane extends Lane {
    FloorLane(int partition) throws IOException {
      super(partition);
    }

    void writeRecord() throws IOException {
      output.write(value);
    }

    void readAnswers() throws IOException {
      for (var input = new DataInputStream(socket.getInputStream()); ; ) {
        acknowledgeUpTo(input.readLong() / value.length);
      }
    }
  }

  /**
   * At a fixed rate, each record has its own acknowledgment. At full speed, the records form a "fast batch", in which
   * hundreds share one. Its reply subject is PREFIX.BATCH.RECORDS_PER_ACKNOWLEDGMENT.ON_GAP.NUMBER.OPERATION.$FI.
   */
  private final class NatsLane extends Lane {
    private static final int START = 0, APPEND = 1, END = 3;
    private static final byte[] LINE_END = {'\r', '\n'};
    private final long flow = Math.max(1, Math.min(window / 4, number("batch_bytes") / value.length));
    private final String prefix;
    private int batch = 0;
    private long inBatch = 0;

    NatsLane(int partition) throws IOException {
      super(partition);
      prefix = "PUB load" + partition + " to" + partition + ".";
      output.write(("CONNECT {\"verbose\":false}\r\nSUB to" + partition + ".> 1\r\n").getBytes());
    }

    private synchronized void publish(int operation) throws IOException {
      var reply = rate > 0 ? "one" : batch + "." + flow + ".fail." + ++inBatch + "." + operation + ".$FI";
      output.write((prefix + reply + " " + value.length + "\r\n").getBytes());
      output.write(value);
      output.write(LINE_END);
    }

    private synchronized void pong() throws IOException {
      output.write("PONG\r\n".getBytes());
    }

    void writeRecord() throws IOException {
      publish(inBatch == 0 ? START : APPEND);
    }

    void finish() throws IOException {
      if (inBatch > 0) publish(END);  // The stream doesn't store this record.
      inBatch = 0;
      batch++;
      super.finish();
    }

    void readAnswers() throws IOException {
      var input = new BufferedReader(new InputStreamReader(socket.getInputStream()));
      for (long beforeBatch = 0; ; ) {
        var line = input.readLine();
        if (line == null || line.startsWith("-ERR")) throw new IOException("NATS closed the connection: " + line);
        if (line.equals("PING")) pong();
        if (!line.startsWith("MSG ")) continue;
        var answer = input.readLine();
        if (answer.startsWith("{\"type\":\"ack\"")) {
          acknowledgeUpTo(beforeBatch + sequenceOf(answer));
        } else if (answer.startsWith("{\"stream\"") && !answer.contains("\"error\"")) {
          beforeBatch = sequenceOf(answer);  // The stream is new, and has no other producer.
          acknowledgeUpTo(beforeBatch);
        } else {
          throw new IOException("JetStream rejected a record: " + answer);
        }
      }
    }

    private long sequenceOf(String answer) {
      int start = answer.indexOf("\"seq\":") + "\"seq\":".length();
      int end = start;
      while (Character.isDigit(answer.charAt(end))) end++;
      return Long.parseLong(answer, start, end, 10);
    }
  }
}

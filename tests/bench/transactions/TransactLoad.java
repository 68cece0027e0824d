import com.google.protobuf.ByteString;
import io.catamaran.v1.*;
import io.grpc.*;
import java.util.*;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The client of measure.py that uses gRPC stubs. Each line of the input has the NAME=VALUE words of a run, and is answered
 * by a line with the median time of a call in milliseconds. The calls go to all brokers in turn, so the result doesn't
 * depend on which of them is a leader or the coordinator.
 */
public final class TransactLoad {
  private static final long SECOND = 1_000_000_000;
  // Connections and the first segments are made before the measurement.
  private static final long LEAD_IN = SECOND / 2;
  private static final int PARTITIONS = 3;
  private static final int CALL_SECONDS_MAX = 60;
  private static final int RETRY_MS = 100;

  private final Map<String, String> words = new HashMap<>();
  private final String name = "load-" + UUID.randomUUID();  // of the writer and the group
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final io.catamaran.v1.Record record;
  private long calls;

  public static void main(String[] arguments) throws Exception {
    for (var input = new Scanner(System.in); input.hasNextLine(); ) {
      System.out.println(new TransactLoad(input.nextLine()).run());
    }
  }

  private TransactLoad(String line) {
    for (var word : line.split(" ")) words.put(word.split("=", 2)[0], word.split("=", 2)[1]);
    var value = new byte[number("record_bytes")];
    new Random(1).nextBytes(value);
    record = io.catamaran.v1.Record.newBuilder().setValue(ByteString.copyFrom(value)).build();
    for (var address : words.get("brokers").split(",")) {
      channels.add(Grpc.newChannelBuilder(address, InsecureChannelCredentials.create())
          .proxyDetector(target -> null).directExecutor().build());
    }
  }

  private int number(String word) {
    return Integer.parseInt(words.get(word));
  }

  private double run() throws InterruptedException {
    Consumer<Channel> call = words.get("load").equals("transact") ? this::transact : this::produce;
    measure(call, LEAD_IN);
    var times = measure(call, number("seconds") * SECOND);
    channels.forEach(ManagedChannel::shutdownNow);
    Collections.sort(times);
    return times.get(times.size() / 2) / 1e6;
  }

  private List<Long> measure(Consumer<Channel> call, long nanos) throws InterruptedException {
    var times = new ArrayList<Long>();
    int pauseMs = number("pause_ms");
    for (long start = System.nanoTime(); System.nanoTime() - start < nanos; calls++) {
      long sent = System.nanoTime();
      repeat(call, channels.get((int) (calls % channels.size())));
      times.add(System.nanoTime() - sent);
      if (pauseMs > 0) Thread.sleep(pauseMs);
    }
    return times;
  }

  /** Calls are refused while new topics get their leaders. The retries count as part of the call. */
  private static void repeat(Consumer<Channel> call, Channel channel) throws InterruptedException {
    for (long start = System.nanoTime();; Thread.sleep(RETRY_MS)) {
      try {
        call.accept(channel);
        return;
      } catch (StatusRuntimeException e) {
        boolean isOver = System.nanoTime() - start > CALL_SECONDS_MAX * SECOND;
        if (isOver || e.getStatus().getCode() != Status.Code.UNAVAILABLE) throw e;
        System.err.println("A call is repeated: " + e.getMessage());
      }
    }
  }

  private void transact(Channel channel) {
    var topic = words.get("topic");
    var request = TransactRequest.newBuilder().setWriter(name).setSequence(calls + 1);
    for (int i = 0; i < number("records"); i++) {
      request.addRecordsBuilder().setTopic(topic).setPartition(i % PARTITIONS).setRecord(record);
    }
    request.getProgressBuilder().setGroup(name).addPartitionsBuilder().setFirstOffset(calls)
        .getNextBuilder().setTopic(topic).setOffset(calls + 1);
    TransactionServiceGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_SECONDS_MAX, TimeUnit.SECONDS)
        .transact(request.build());
  }

  /** The same records in one partition. Each broker gets each partition equally often. */
  private void produce(Channel channel) {
    var request = ProduceRequest.newBuilder().setTopic(words.get("topic")).setAcks(Acks.ACKS_ALL)
        .setPartition((int) (calls / channels.size() % PARTITIONS))
        .addAllRecords(Collections.nCopies(number("records"), record));
    var result = ProducerServiceGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_SECONDS_MAX, TimeUnit.SECONDS)
        .produce(request.build()).getResults(0);
    if (result.hasError()) throw new IllegalStateException(result.getError().getMessage());
  }
}

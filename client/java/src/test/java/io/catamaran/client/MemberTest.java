package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.catamaran.client.ModelBroker.Partition;
import io.catamaran.v1.Compression;
import io.catamaran.v1.ConsumeRequest;
import io.catamaran.v1.ConsumeResponse;
import io.catamaran.v1.StoredRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Checks the invariants of {@link Member} in random scenarios. {@code -Dseeds=N} runs more of them. */
class MemberTest {
  private static final int SEEDS = Integer.getInteger("seeds", 500);
  private static final int STEPS = 600;

  @Test
  void keepsItsInvariants() {
    int commits = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      try {
        commits += new Scenario(seed).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e, e);
      }
    }
    assertTrue(commits > 3 * SEEDS, "only " + commits + " commits succeeded");
  }

  private static Member joined() {
    Member member = new Member(ConsumeRequest.Open.getDefaultInstance(), request -> {}, error -> {});
    member.onResponse(ConsumeResponse.newBuilder().setAssignment(ConsumeResponse.Assignment.newBuilder()).build());
    return member;
  }

  @Test
  void returnsRecordsThatReplacedLostOnes() throws IOException {
    Member member = joined();
    int[][] offsetsAndEpochs = {{5, 1}, {5, 1}, {5, 2}};
    List<Integer> counts = new ArrayList<>();
    for (int[] record : offsetsAndEpochs) {
      member.onResponse(ConsumeResponse.newBuilder().setRecords(ConsumeResponse.Records.newBuilder()
          .addRecords(StoredRecord.newBuilder().setOffset(record[0]).setLeaderEpoch(record[1]))).build());
      counts.add(member.take(1).size());
      member.markProcessed();
    }
    assertEquals(List.of(1, 0, 1), counts);
  }

  @Test
  void takesABoundedPartOfWhatIsPrefetched() throws IOException {
    Member member = joined();
    ConsumeResponse.Records.Builder many = ConsumeResponse.Records.newBuilder();
    for (int partition = 0; partition < 3; partition++) {
      many.clear().setPartition(partition).addAllRecords(Collections.nCopies(6_000, StoredRecord.getDefaultInstance()));
      member.onResponse(ConsumeResponse.newBuilder().setRecords(many).build());
    }
    assertEquals(12_000, member.take(Integer.MAX_VALUE).size());
    assertEquals(6_000, member.take(Integer.MAX_VALUE).size());

    StoredRecord large = StoredRecord.newBuilder().setValue(ByteString.copyFrom(new byte[6 << 20])).build();
    ByteString batch = ByteString.copyFrom(StoredBatches.of(List.of(large), StoredBatches.Form.SNAPPY_RAW, 0, 0));
    many.clear().setPartition(3).setBatches(ByteString.copyFrom(Collections.nCopies(10, batch)));
    member.onResponse(ConsumeResponse.newBuilder().setRecords(many).build());
    assertEquals(3, member.take(Integer.MAX_VALUE).size());
  }

  /** A user, a member and a cluster, whose steps come in a random order. */
  private static final class Scenario {
    private final Random random;
    private final ModelBroker broker;
    private final Member member;

    // By partition and tenure: the offset after the last record that the user got, and that it processed.
    private final Map<List<Integer>, Long> positions = new HashMap<>();
    private final Map<List<Integer>, Long> processed = new HashMap<>();
    private ConsumerRecords inHand = new ConsumerRecords();
    private CompletableFuture<Void> commit; // null: the user waits for none
    private int commits; // that succeeded
    private boolean isOpen;

    Scenario(int seed) {
      random = new Random(seed);
      broker = new ModelBroker(random);
      var settings = ConsumeRequest.Open.newBuilder().addBatchCodecs(Compression.COMPRESSION_NONE).build();
      member = new Member(settings, request -> {
        assertTrue(isOpen, "sends without a stream");
        broker.requests.add(request);
      }, error -> {});
    }

    int run() {
      for (int i = 0; i < STEPS; i++) step();
      // Without further failures, a waiting commit ends, and the second one after it succeeds.
      for (int i = 0; i < 2; i++) {
        settle();
        startCommit();
      }
      CompletableFuture<Void> last = commit;
      settle();
      last.join();
      return commits;
    }

    private void step() {
      Partition partition = broker.partitions.get(random.nextInt(broker.partitions.size()));
      int dice = random.nextInt(100);
      if (dice < 15) {
        if (commit == null) poll();
      } else if (dice < 18) {
        if (commit == null) markProcessed();
      } else if (dice < 22) {
        if (commit == null) startCommit();
      } else if (dice < 55) {
        respond();
      } else if (dice < 70) {
        request();
      } else if (dice < 88) {
        broker.sendRecords(partition);
      } else if (dice < 93) {
        broker.commitAutomatically(partition);
      } else if (dice < 95) {
        // A partition returns only after a rebalance, which takes longer than a message on its way.
        if (partition.isHeld || broker.requests.isEmpty() && broker.responses.isEmpty()) broker.rebalance(partition);
      } else if (dice < 96) {
        broker.sendAlive();
      } else if (dice < 97) {
        partition.logStart = Math.max(partition.logStart, partition.committed + random.nextInt(8));
      } else if (isOpen) {
        endStream(random.nextInt(5) == 0);
      }
      checkCommit();
    }

    private void endStream(boolean isFenced) {
      isOpen = false;
      broker.endStream(isFenced);
      member.onEnd(new CatamaranException(isFenced ? "FENCED_MEMBER_EPOCH" : "SHUTTING_DOWN", ""));
      if (isFenced && random.nextBoolean()) { // as for an application that hangs
        broker.partitions.forEach(partition -> partition.isHeld = false);
        member.onLeft();
      }
    }

    private void settle() {
      do {
        request();
        while (!broker.responses.isEmpty()) respond();
      } while (!broker.requests.isEmpty());
      checkCommit();
      assertEquals(null, commit, "a commit waits forever");
    }

    private void respond() {
      if (!broker.responses.isEmpty()) member.onResponse(broker.responses.removeFirst());
    }

    private void request() {
      if (!isOpen) broker.requests.add(member.open());
      isOpen = true;
      Map<List<Integer>, Integer> before = new HashMap<>();
      for (Partition partition : broker.partitions) before.put(tenureOf(partition), partition.committed);
      broker.readRequests();
      for (Partition partition : broker.partitions) {
        if (!broker.hasJoined || !partition.isRead()) continue;
        assertTrue(partition.handled >= before.getOrDefault(tenureOf(partition), 0), "an offset moves backwards");
      }
    }

    private static List<Integer> tenureOf(Partition partition) {
      return List.of(partition.index, partition.tenure);
    }

    private void poll() {
      markProcessed();
      try {
        inHand = member.take(1 + random.nextInt(12));
      } catch (IOException e) {
        inHand = new ConsumerRecords();
        endStream(false);
        return;
      }
      for (ConsumerRecord record : inHand) {
        Long before = positions.put(
            List.of(record.partition(), (int) record.timestamp().toEpochMilli()), record.offset() + 1);
        assertTrue(before == null || before <= record.offset(), "repeats a record");
      }
      if (!inHand.hasContent()) member.markProcessed();
    }

    private void process() {
      for (ConsumerRecord record : inHand) {
        broker.partitions.get(record.partition()).processed.set((int) record.offset());
      }
      for (Gap gap : inHand.gaps()) broker.partitions.get(gap.partition()).processed.set(0, (int) gap.resumesAt());
      processed.putAll(positions);
    }

    private void markProcessed() {
      process();
      member.markProcessed();
    }

    private void startCommit() {
      process();
      commit = member.commit();
    }

    private void checkCommit() {
      if (commit == null || !commit.isDone()) return;
      if (!commit.isCompletedExceptionally()) {
        commits++;
        for (Partition partition : broker.partitions) {
          long wanted = partition.isRead() ? processed.getOrDefault(tenureOf(partition), 0L) : 0;
          assertTrue(partition.committed >= wanted, "a commit succeeds without storing an offset");
        }
      }
      commit = null;
    }
  }
}

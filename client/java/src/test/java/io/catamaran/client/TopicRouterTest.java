package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.catamaran.client.CatamaranException.Outcome;
import io.catamaran.client.ModelCluster.Peer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Checks the invariants of {@link TopicRouter} in random scenarios. {@code -Dseeds=N} runs more of them. */
class TopicRouterTest {
  private static final int SEEDS = Integer.getInteger("seeds", 500);
  private static final int STEPS = 400;
  private static final long STEP_NANOS = 20_000_000;
  private static final int SETTLING_STEPS_MAX = 10_000;

  @Test
  void keepsItsInvariants() {
    int detours = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      try {
        Scenario scenario = new Scenario(seed);
        scenario.run();
        if (scenario.cluster.links.stream().skip(1).anyMatch(link -> link.dialed.contains(null))) detours++;
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e, e);
      }
    }
    assertTrue(detours > SEEDS / 10, "only " + detours + " scenarios have a detour");
  }

  /** A user, a router and a cluster, whose steps come in a random order. */
  private static final class Scenario {
    private final Random random;
    private final ModelCluster cluster;
    private final TopicRouter router;
    private final boolean expires;
    private final long timeout;
    private final boolean hasRejections;
    private final boolean recreates;
    private final String invalid; // the start of such a value
    private final List<PendingRecord> records = new ArrayList<>();
    private final List<PendingRecord> failedEarly = new ArrayList<>();
    private final Map<PendingRecord, String> values = new HashMap<>();
    private long bufferBytes;
    private long now;

    Scenario(int seed) {
      random = new Random(seed);
      expires = seed % 2 == 0;
      timeout = STEP_NANOS * (expires ? 10 + random.nextInt(120) : Integer.MAX_VALUE);
      hasRejections = seed % 3 > 0;
      recreates = seed % 11 < 3;
      invalid = random.nextBoolean() ? ModelCluster.INVALID : ModelCluster.BORDERLINE;
      cluster = new ModelCluster(random, seed % 7 > 1);
      router = new TopicRouter("cars", new ProducerOptions(), () -> now, cluster::connect);
    }

    void run() {
      for (int i = 0; i < STEPS; i++, now += STEP_NANOS) step();
      cluster.stalledPartition = -1;
      // A link ends a silent stream after some seconds. Other addresses stay as bad as they are.
      for (int i = 0; i < ModelCluster.BROKERS; i++) {
        if (cluster.peers[i] == Peer.SILENCE) cluster.peers[i] = Peer.NOTHING;
      }
      for (int i = 0; router.hasRecords(); i++) {
        assertTrue(i < SETTLING_STEPS_MAX, "the router makes no progress");
        anyLink().serve();
        if (expires) router.tick(); // without expired records, progress must not depend on a tick
      }
      while (cluster.appendLate()) continue;
      check();
      for (PendingRecord record : failedEarly) {
        boolean canBeLost = cluster.leavesDoubts && hasRejections || recreates;
        boolean isLost = canBeLost && errorOf(record).outcome() == Outcome.UNKNOWN;
        assertTrue(isLost || valueOf(record).startsWith(ModelCluster.INVALID), "a valid record fails early");
      }
    }

    private ModelSessions anyLink() {
      return cluster.links.get(random.nextInt(cluster.links.size()));
    }

    private void step() {
      int dice = random.nextInt(100);
      if (dice < 8) {
        for (int count = 1 + random.nextInt(8); count > 0; count--) add();
        router.pump();
      } else if (dice < 66) {
        anyLink().serve();
      } else if (dice < 70) {
        if (cluster.leavesDoubts) anyLink().endStream(true, "OUTCOME_UNKNOWN");
      } else if (dice < 72 && expires) { // only a tick ends the partition's rest
        if (cluster.leavesDoubts) anyLink().endStreamFor(random.nextInt(ModelCluster.PARTITIONS));
      } else if (dice < 74) {
        if (cluster.leavesDoubts) anyLink().endStream(false, dice % 2 == 0 ? "NOT_ENOUGH_REPLICAS" : "SHUTTING_DOWN");
      } else if (dice < 84) {
        cluster.appendLate();
      } else if (dice < 86) {
        if (cluster.leavesDoubts && hasRejections) anyLink().maybeRefuseResume();
      } else if (dice < 92) {
        changeCluster();
      } else {
        router.tick();
        for (PendingRecord record : records) assertTrue(record.result.isDone() || !record.isExpired(now), "is overdue");
      }
    }

    private void changeCluster() {
      int broker = random.nextInt(ModelCluster.BROKERS);
      int dice = random.nextInt(12);
      if (dice < 4) {
        cluster.elect(random.nextInt(ModelCluster.PARTITIONS), random.nextInt(ModelCluster.BROKERS + 1) - 1);
      } else if (dice < 8) {
        Peer[] peers = Peer.values();
        cluster.peers[broker] = random.nextBoolean() ? Peer.LEADER : peers[random.nextInt(peers.length)];
      } else if (dice < 9) {
        cluster.changeAddress(broker);
      } else if (dice < 10) {
        cluster.stalledPartition = random.nextInt(2 * ModelCluster.PARTITIONS);
      } else if (dice < 11) {
        cluster.addPartition();
      } else if (recreates) {
        cluster.recreateTopic(1 + random.nextInt(ModelCluster.PARTITIONS));
      }
    }

    private void add() {
      String value = (hasRejections && random.nextInt(25) == 0 ? invalid : "") + records.size();
      Record record = Record.of("cars", random.nextInt(3) == 0 ? null : "key " + random.nextInt(10), value);
      if (random.nextInt(4) == 0) record = record.withPartition(0);
      PendingRecord pending = new PendingRecord(record, now + timeout, bytes -> bufferBytes -= bytes, new Failures());
      pending.result.whenComplete((delivery, error) -> {
        if (error != null && !pending.isExpired(now)) failedEarly.add(pending);
      });
      bufferBytes += pending.bufferBytes();
      records.add(pending);
      values.put(pending, value);
      router.add(pending);
    }

    private void check() {
      assertEquals(0, bufferBytes, "the buffer isn't released exactly once");
      Map<String, List<String>> logOf = new HashMap<>(); // by value
      for (ModelCluster.Topic topic : cluster.topics) {
        for (List<String> log : topic.logs) {
          for (String value : log) assertEquals(null, logOf.put(value, log), "a record is stored twice");
        }
      }
      Map<String, Long> lastOffsets = new HashMap<>(); // by the first value of a log
      for (PendingRecord record : records) {
        assertTrue(record.result.isDone(), "a record has no result");
        List<String> log = logOf.get(valueOf(record));
        if (record.result.isCompletedExceptionally()) {
          assertFalse(errorOf(record).outcome() == Outcome.REJECTED && log != null, "a rejected record is stored");
          continue;
        }
        long offset = record.result.join().offset();
        assertEquals(log == null ? -1 : log.indexOf(valueOf(record)), offset, "a delivered record isn't at its offset");
        Long last = lastOffsets.put(log.get(0), offset);
        assertTrue(last == null || last < offset, "records are out of order");
      }
    }

    private String valueOf(PendingRecord record) {
      return values.get(record);
    }

    private static CatamaranException errorOf(PendingRecord record) {
      return (CatamaranException) record.result.handle((delivery, error) -> error).join();
    }
  }
}

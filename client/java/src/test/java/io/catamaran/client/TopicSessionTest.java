package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.catamaran.client.CatamaranException.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Checks the invariants of {@link TopicSession} in random histories. {@code -Dseeds=N} runs more of them. */
class TopicSessionTest {
  private static final int SEEDS = Integer.getInteger("seeds", 500);
  private static final int STEPS = 300;
  private static final int SETTLING_STEPS_MAX = 10_000;

  @Test
  void keepsItsInvariants() {
    for (int seed = 0; seed < SEEDS; seed++) {
      try {
        new History(seed).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e, e);
      }
    }
  }

  /** A user, a session and a cluster, whose steps come in a random order. */
  private static final class History {
    private final Random random;
    private final ModelSessions cluster;
    private final TopicSession session;
    private final long timeout;
    private final boolean leavesDoubts;
    private final boolean hasRejections;
    private final String invalid; // the start of such a value
    private final List<PendingRecord> records = new ArrayList<>();
    private final List<PendingRecord> failedEarly = new ArrayList<>();
    private long now;

    History(int seed) {
      random = new Random(seed);
      timeout = seed % 2 == 0 ? 10 + random.nextInt(60) : Integer.MAX_VALUE;
      leavesDoubts = seed % 7 > 1;
      hasRejections = seed % 3 > 0;
      boolean isOld = seed % 5 == 0;
      invalid = isOld || random.nextBoolean() ? ModelSessions.INVALID : ModelSessions.BORDERLINE;
      cluster = new ModelSessions(random, isOld, leavesDoubts);
      session = new TopicSession("cars", new ProducerOptions(), () -> now, listener -> cluster);
      cluster.session = session;
    }

    void run() {
      for (int i = 0; i < STEPS; i++, now++) step();
      for (int i = 0; session.hasRecords(); i++) {
        assertTrue(i < SETTLING_STEPS_MAX, "the session makes no progress");
        cluster.serve();
        session.tick();
      }
      while (cluster.appendLate()) continue;
      for (int partition = 0; partition < ModelSessions.PARTITIONS; partition++) check(partition);
      for (PendingRecord record : failedEarly) {
        boolean isLost = leavesDoubts && hasRejections && errorOf(record).outcome() == Outcome.UNKNOWN;
        assertTrue(isLost || valueOf(record).startsWith(ModelSessions.INVALID), "a valid record fails early");
      }
    }

    private void step() {
      int dice = random.nextInt(100);
      if (dice < 10) {
        for (int count = 1 + random.nextInt(8); count > 0; count--) add();
        session.pump();
      } else if (dice < 65) {
        cluster.serve();
      } else if (dice < 70) {
        if (leavesDoubts) cluster.endStream(true, "OUTCOME_UNKNOWN");
      } else if (dice < 75) {
        if (leavesDoubts) cluster.endStream(false, "NOT_ENOUGH_REPLICAS");
      } else if (dice < 88) {
        cluster.appendLate();
      } else if (dice < 90) {
        if (leavesDoubts && hasRejections) cluster.maybeRefuseResume();
      } else {
        session.tick();
        for (PendingRecord record : records) assertTrue(record.result.isDone() || !record.isExpired(now), "is overdue");
      }
    }

    private void add() {
      String value = (hasRejections && random.nextInt(25) == 0 ? invalid : "") + records.size();
      int partition = random.nextInt(ModelSessions.PARTITIONS);
      PendingRecord record = new PendingRecord(Record.of("cars", null, value).withPartition(partition), now + timeout);
      record.result.whenComplete((delivery, error) -> {
        if (error != null && !record.isExpired(now)) failedEarly.add(record);
      });
      records.add(record);
      session.add(record);
    }

    private void check(int partition) {
      List<String> log = cluster.logs.get(partition);
      assertEquals(Set.copyOf(log).size(), log.size(), "a record is stored twice");
      long last = -1;
      for (PendingRecord record : records) {
        if (record.record.partition() != partition) continue;
        assertTrue(record.result.isDone(), "a record has no result");
        if (record.result.isCompletedExceptionally()) {
          boolean isRejected = errorOf(record).outcome() == Outcome.REJECTED;
          assertFalse(isRejected && log.contains(valueOf(record)), "a rejected record is stored");
          continue;
        }
        long offset = record.result.join().offset();
        assertEquals(log.indexOf(valueOf(record)), offset, "a delivered record isn't at its offset");
        assertTrue(last < offset, "records are out of order");
        last = offset;
      }
    }

    private static String valueOf(PendingRecord record) {
      return record.record.proto().getValue().toStringUtf8();
    }

    private static CatamaranException errorOf(PendingRecord record) {
      return (CatamaranException) record.result.handle((delivery, error) -> error).join();
    }
  }
}

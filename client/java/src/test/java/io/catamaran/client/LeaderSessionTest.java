package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.catamaran.client.ModelCluster.Peer;
import io.catamaran.v1.ProduceSessionRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which way records take, and when. Broker 0 leads the partitions 0 and 3, and the others lead one each. */
class LeaderSessionTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final ModelCluster cluster = new ModelCluster(new Random(1), true);
  private final ProducerOptions options = new ProducerOptions();
  private long now;
  private final TopicRouter router = new TopicRouter("cars", options, () -> now, cluster::connect);

  LeaderSessionTest() {
    cluster.windowBytes = cluster.messageBytesMax = 1 << 20;
  }

  private CompletableFuture<Delivery> add(Record record) {
    PendingRecord pending = new PendingRecord(record, now + TIMEOUT.toNanos(), bytes -> {}, new Failures());
    router.add(pending);
    return pending.result;
  }

  private CompletableFuture<Delivery> send(int partition) {
    CompletableFuture<Delivery> result = add(Record.of("cars", null, "a").withPartition(partition));
    router.pump();
    return result;
  }

  /** The cluster answers all that it can, and no time passes. */
  private void settle() {
    for (int round = 0; round < 100; round++) List.copyOf(cluster.links).forEach(ModelSessions::serve);
  }

  private void store(int partition) {
    CompletableFuture<Delivery> result = send(partition);
    settle();
    assertTrue(result.isDone() && result.join().partition() == partition);
  }

  private void pass(Duration time) {
    now += time.toNanos();
    router.tick();
  }

  private ModelSessions shared() {
    return cluster.links.get(0);
  }

  private ModelSessions leader(int broker) {
    return cluster.links.get(broker + 1);
  }

  @Test
  void beginsWithTheSharedSessionAndOpensOnlyTheLeadersThatItNeeds() {
    store(0);
    store(0);
    store(3);
    assertEquals(List.of(1, 2), List.of(shared().sends.size(), leader(0).sends.size()));
    assertEquals(List.of("0:0"), leader(0).dialed);
    assertEquals(List.of(), leader(1).dialed);
  }

  @Test
  void anOptionKeepsAllRecordsInTheSharedSession() {
    options.writeToLeaders(false);
    store(0);
    store(0);
    assertEquals(1, cluster.links.size());
  }

  @ParameterizedTest
  @EnumSource(value = Peer.class, names = "LEADER", mode = EnumSource.Mode.EXCLUDE)
  void noRecordWaitsForABadAddressOrGoesThere(Peer peer) {
    cluster.peers[0] = peer;
    for (int i = 0; i < 3; i++) store(0);
    assertEquals(3, shared().sends.size());
    assertEquals(1, leader(0).dialed.size());
  }

  @Test
  void triesAnAddressAgainAfterAPauseThatDoubles() {
    cluster.peers[0] = Peer.NOTHING;
    store(0);
    for (long pauseMs : new long[] {100, 200, 400, 800, 1_600, 3_200, 6_400, 12_800, 25_600, 30_000, 30_000}) {
      int attempts = leader(0).dialed.size();
      pass(Duration.ofMillis(pauseMs - 1));
      store(0);
      assertEquals(attempts, leader(0).dialed.size());
      pass(Duration.ofMillis(1));
      store(0);
      assertEquals(attempts + 1, leader(0).dialed.size());
    }
    cluster.peers[0] = Peer.LEADER;
    cluster.changeAddress(0); // which ends the pause
    settle();
    store(0);
    store(0);
    assertEquals(1, leader(0).sends.size());
  }

  @Test
  void aMessageInDoubtTakesADetourAndHoldsBackItsPartition() {
    store(0);
    CompletableFuture<Delivery> inDoubt = send(0);
    cluster.peers[0] = Peer.NOTHING;
    leader(0).endStream(true, "OUTCOME_UNKNOWN");
    CompletableFuture<Delivery> later = send(0);
    assertEquals(1, shared().sends.size());
    settle();
    assertEquals(List.of(1L, 2L), List.of(inDoubt.join().offset(), later.join().offset()));
    assertEquals(Arrays.asList("0:0", null), leader(0).dialed);
    assertEquals(List.of(2, 2), List.of(shared().sends.size(), leader(0).sends.size()));
    assertFalse(leader(0).isOpen());
  }

  @Test
  void aPartitionFollowsItsLeader() {
    store(0);
    store(1);
    cluster.elect(0, 1);
    settle();
    store(0);
    assertEquals(0, leader(1).sends.get(0).getPartition());
  }

  @Test
  void recordsThatWereNeverSentGetTheirPartitionsInARecreatedTopic() {
    store(0);
    String key = "foobar";
    cluster.stalledPartition = Partitioner.partitionOf(ByteString.copyFromUtf8(key), ModelCluster.PARTITIONS);
    send(cluster.stalledPartition);
    CompletableFuture<Delivery> gathering = add(Record.of("cars", key, "b"));
    router.pump();
    cluster.recreateTopic(3);
    cluster.stalledPartition = -1;
    settle();
    assertEquals(Partitioner.partitionOf(ByteString.copyFromUtf8(key), 3), gathering.getNow(null).partition());
  }

  @Test
  void anIdleSessionEndsItsStreamAndStaysTrusted() {
    store(0);
    pass(Duration.ofSeconds(59));
    settle();
    assertTrue(leader(0).isOpen());
    pass(Duration.ofSeconds(1));
    settle();
    assertFalse(leader(0).isOpen());
    store(0);
    assertEquals(1, leader(0).sends.size());
  }

  @Test
  void aStalledPartitionHoldsBackNoOtherOfItsSession() {
    cluster.windowBytes = 2_000;
    store(0);
    cluster.stalledPartition = 0;
    CompletableFuture<Delivery> first = send(0);
    pass(TIMEOUT.dividedBy(2));
    for (int i = 0; i < 100; i++) send(0); // more than the window
    store(3);
    pass(TIMEOUT.dividedBy(2));
    assertTrue(first.isCompletedExceptionally());
    store(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPartitionThatHasEndedAStreamLetsTheOthersGoFirst(boolean isInDoubt) {
    store(0);
    CompletableFuture<Delivery> refused = send(0);
    send(3);
    if (isInDoubt) {
      leader(0).endStream(true, "OUTCOME_UNKNOWN");
      while (leader(0).sends.size() < 4) leader(0).serve(); // the detour sends both again
    }
    leader(0).endStreamFor(0);
    leader(0).sends.clear();
    settle();
    assertFalse(refused.isDone());
    pass(Duration.ofMillis(100));
    settle();
    assertEquals(List.of(3, 0),
        leader(0).sends.stream().map(ProduceSessionRequest.Send::getPartition).collect(Collectors.toList()));
    assertEquals(1, refused.getNow(null).offset());
  }

  @Test
  void aBatchThatWasFilledEarlierKeepsToTheLimitOfItsBroker() {
    cluster.batchBytesMax = 10_000;
    store(0);
    send(0);
    List<CompletableFuture<Delivery>> results = new ArrayList<>();
    for (int bytes : new int[] {600, 600, 1_001, 1}) {
      results.add(add(Record.of("cars", null, new byte[bytes]).withPartition(0)));
    }
    router.pump();
    cluster.messageBytesMax = 1_000; // for new streams
    cluster.links.forEach(link -> link.endStream(true, "OUTCOME_UNKNOWN"));
    settle();
    assertEquals(List.of(2L, 3L, -1L, 4L), results.stream()
        .map(result -> result.isCompletedExceptionally() ? -1 : result.getNow(null).offset())
        .collect(Collectors.toList()));
    for (ModelSessions link : cluster.links) link.sends.forEach(send -> assertTrue(send.getSerializedSize() <= 1_000));
  }

  @Test
  void recordsWithoutAKeyAvoidAStalledPartitionAfterATick() {
    cluster.stalledPartition = 0;
    List<CompletableFuture<Delivery>> results = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      results.add(add(Record.of("cars", null, "a")));
      router.pump();
      settle();
      pass(Duration.ofMillis(100));
      settle();
    }
    assertEquals(List.of(-1, 1, 2, 3, 1, 2, 3, 1, 2, 3),
        results.stream().map(result -> result.isDone() ? result.join().partition() : -1).collect(Collectors.toList()));
  }

  @Test
  void fillsBatchesUpToTheLimitOfTheLayout() {
    cluster.batchBytesMax = 400_000;
    for (int i = 0; i < 5; i++) add(Record.of("cars", null, new byte[99_900]).withPartition(0));
    router.pump();
    shared().serve();
    assertEquals(List.of(4, 1),
        shared().sends.stream().map(ProduceSessionRequest.Send::getRecordsCount).collect(Collectors.toList()));
  }
}

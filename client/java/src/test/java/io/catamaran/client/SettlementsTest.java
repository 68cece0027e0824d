package io.catamaran.client;

import static io.catamaran.client.QueueConsumerTest.reasonOf;
import static io.catamaran.client.QueueConsumerTest.settled;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.catamaran.v1.ReceiveRequest;
import io.catamaran.v1.Settlement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SettlementsTest {
  private final Settlements settlements = new Settlements();

  private CompletableFuture<Void> add(String receipt) {
    return settlements.add(Settlement.newBuilder().setReceipt(receipt).build());
  }

  @Test
  void thoseThatWaitShareMessagesOfALimitedSize() {
    ReceiveRequest last = null;
    for (int i = 0; i < Settlements.MESSAGES_MAX; i++) {
      add("early");
      last = settlements.nextMessage();
    }
    for (int i = 0; i <= Settlements.PER_MESSAGE_MAX; i++) add("late");
    for (int count : List.of(Settlements.PER_MESSAGE_MAX, 1)) {
      assertNull(settlements.nextMessage());
      settlements.onSettled(settled(last).getSettled());
      last = settlements.nextMessage();
      assertEquals(count, last.getSettle().getSettlementsCount());
    }
  }

  @Test
  void eachHasItsOwnResultAndIsRepeatedAfterAPause() throws Exception {
    List<CompletableFuture<Void>> results = List.of(add("a"), add("b"), add("c"), add("d"));
    settlements.onSettled(settled(settlements.nextMessage(), "LOCK_LOST", "", "NOT_LEADER", "OUTCOME_UNKNOWN").getSettled());
    assertEquals("LOCK_LOST", reasonOf(results.get(0)));
    results.get(1).get();
    assertNull(settlements.nextMessage());
    settlements.tick();
    ReceiveRequest again = settlements.nextMessage();
    assertEquals(List.of("c OUTCOME_UNSPECIFIED", "d OUTCOME_UNSPECIFIED"), QueueConsumerTest.contentOf(again));
    settlements.onSettled(settled(again).getSettled());
    CompletableFuture.allOf(results.get(2), results.get(3)).get();
    assertTrue(settlements.isEmpty());
  }

  @Test
  void oneWithoutAConfirmationEndsAndIsNotSentAgain() {
    CompletableFuture<Void> result = add("a");
    ReceiveRequest message = settlements.nextMessage();
    for (int ms = 0; ms < Settlements.TIMEOUT_MS; ms += Settlements.TICK_MS) {
      assertFalse(result.isDone());
      settlements.tick();
    }
    assertEquals("OUTCOME_UNKNOWN", reasonOf(result));
    settlements.onSettled(settled(message, "NOT_LEADER").getSettled());
    settlements.tick();
    assertNull(settlements.nextMessage());
  }

  @Test
  void aFinalErrorRejectsOnlyThoseThatWereNeverSent() {
    CompletableFuture<Void> sent = add("a");
    settlements.nextMessage();
    CompletableFuture<Void> unsent = add("b");
    settlements.abandon(new CatamaranException("PERMISSION_DENIED", ""));
    assertEquals(List.of("OUTCOME_UNKNOWN", "PERMISSION_DENIED"), List.of(reasonOf(sent), reasonOf(unsent)));
  }
}

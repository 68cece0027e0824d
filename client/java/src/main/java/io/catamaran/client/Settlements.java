package io.catamaran.client;

import io.catamaran.v1.ReceiveRequest;
import io.catamaran.v1.ReceiveResponse;
import io.catamaran.v1.SettleFailure;
import io.catamaran.v1.Settlement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The unconfirmed settlements of a queue consumer over a series of streams, without threads, clock or sockets. Each
 * one is sent until it's confirmed, fails permanently or runs out of time. A callback of a result can add more.
 */
final class Settlements {
  static final int TICK_MS = 250;
  static final int TIMEOUT_MS = 30_000;
  static final int MESSAGES_MAX = 8; // without an answer; further settlements wait, and then share a message
  static final int PER_MESSAGE_MAX = 1_000;

  private static final class Entry {
    final Settlement settlement;
    final CompletableFuture<Void> result = new CompletableFuture<>();
    int ageMs;
    boolean wasSent;
    CatamaranException lastError; // null: none

    Entry(Settlement settlement) {
      this.settlement = settlement;
    }
  }

  private final Set<Entry> unconfirmed = new LinkedHashSet<>(); // oldest first
  private final Set<Entry> unsent = new LinkedHashSet<>();
  private final List<Entry> pausing = new ArrayList<>(); // until the next tick
  private final Map<Long, List<Entry>> messages = new HashMap<>(); // without an answer, by id
  private long lastId;

  CompletableFuture<Void> add(Settlement settlement) {
    Entry entry = new Entry(settlement);
    unconfirmed.add(entry);
    unsent.add(entry);
    return entry.result;
  }

  boolean isEmpty() {
    return unconfirmed.isEmpty();
  }

  /** The next message for the current stream, or null. */
  ReceiveRequest nextMessage() {
    if (unsent.isEmpty() || messages.size() == MESSAGES_MAX) return null;
    ReceiveRequest.Settle.Builder settle = ReceiveRequest.Settle.newBuilder().setSettleId(++lastId);
    List<Entry> entries = new ArrayList<>();
    for (Entry entry : unsent) {
      if (entries.size() == PER_MESSAGE_MAX) break;
      entry.wasSent = true;
      entries.add(entry);
      settle.addSettlements(entry.settlement);
    }
    entries.forEach(unsent::remove);
    messages.put(lastId, entries);
    return ReceiveRequest.newBuilder().setSettle(settle).build();
  }

  void onSettled(ReceiveResponse.Settled settled) {
    List<Entry> entries = messages.remove(settled.getSettleId());
    if (entries == null) return;
    Map<Integer, CatamaranException> errors = new HashMap<>();
    for (SettleFailure failure : settled.getFailuresList()) {
      errors.put(failure.getIndex(), CatamaranException.from(failure.getError()));
    }
    for (int index = 0; index < entries.size(); index++) {
      Entry entry = entries.get(index);
      entry.lastError = errors.get(index);
      if (entry.lastError == null || entry.lastError.isFinal()) {
        finish(entry, entry.lastError);
      } else {
        pausing.add(entry);
      }
    }
  }

  /** The next stream gets all of them again. */
  void onEnd(CatamaranException error) {
    messages.clear();
    pausing.clear();
    unsent.clear();
    unsent.addAll(unconfirmed);
    for (Entry entry : unconfirmed) entry.lastError = error;
  }

  /** Call it every TICK_MS. */
  void tick() {
    pausing.stream().filter(unconfirmed::contains).forEach(unsent::add);
    pausing.clear();
    for (Entry entry : List.copyOf(unconfirmed)) {
      entry.ageMs += TICK_MS;
      if (entry.ageMs >= TIMEOUT_MS) finish(entry, notConfirmed(entry.lastError));
    }
  }

  /** No further stream comes. {@code error} is the cause, or null if the time for closing is over. */
  void abandon(CatamaranException error) {
    for (Entry entry : List.copyOf(unconfirmed)) {
      finish(entry, error != null && !entry.wasSent ? error : notConfirmed(error != null ? error : entry.lastError));
    }
  }

  private void finish(Entry entry, CatamaranException error) {
    unconfirmed.remove(entry);
    unsent.remove(entry);
    if (error == null) {
      entry.result.complete(null);
    } else {
      entry.result.completeExceptionally(error);
    }
  }

  private static CatamaranException notConfirmed(CatamaranException cause) {
    return new CatamaranException(CatamaranException.OUTCOME_UNKNOWN,
        "No broker confirmed the settlement, so the record might be delivered again."
            + (cause == null ? "" : " Last error: " + cause.getMessage()), Map.of(), cause);
  }
}

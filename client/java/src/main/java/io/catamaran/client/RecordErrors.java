package io.catamaran.client;

import io.catamaran.client.CatamaranException.Outcome;
import java.util.Map;

/** Makes the errors of a topic's records that the producer gives up. They name why its last stream has ended. */
final class RecordErrors {
  private final String topic;
  private CatamaranException last; // null: none

  RecordErrors(String topic) {
    this.topic = topic;
  }

  void note(CatamaranException error) {
    last = error;
  }

  CatamaranException notStored() {
    String message = "The record for topic " + topic + " wasn't stored within the delivery timeout." + cause();
    return last == null || last.outcome() == Outcome.UNKNOWN
        ? new CatamaranException("DEADLINE_EXCEEDED", message, Map.of(), last)
        : new CatamaranException(last.reason(), message, last.metadata(), last);
  }

  CatamaranException maybeStored() {
    return new CatamaranException(CatamaranException.OUTCOME_UNKNOWN, "The record for topic " + topic
        + " might have been stored. Read the partition before you send it again." + cause(), Map.of(), last);
  }

  private String cause() {
    return last == null ? "" : " Last error: " + last.getMessage();
  }
}

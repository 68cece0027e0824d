package io.catamaran.client;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts the failed records whose errors the application hasn't got, from their futures or from a report. It refers to
 * no record, so its memory is bounded. A {@link Producer} owns it. Thread-safe.
 */
final class Failures {
  private static final int RUNS_MAX = 1_000; // beyond so many, further records count as part of the last one

  /** Records that have failed in a row with the same error. */
  final class Run {
    private final CatamaranException first;
    private long count; // of those whose error wasn't taken; 0 after a report

    private Run(CatamaranException first) {
      this.first = first;
    }

    /** The application has got the error of one of them. */
    void take() {
      synchronized (Failures.this) {
        if (count > 0 && --count == 0) runs.remove(this);
      }
    }
  }

  private final ArrayDeque<Run> runs = new ArrayDeque<>(); // Invariant: each has a count above 0.

  /** Counts a failed record, and returns its run. */
  synchronized Run add(CatamaranException error) {
    if (runs.isEmpty() || runs.size() < RUNS_MAX && !runs.getLast().first.getMessage().equals(error.getMessage())) {
      runs.addLast(new Run(error));
    }
    runs.getLast().count++;
    return runs.getLast();
  }

  /** The first error with the number of records, or null. */
  synchronized CatamaranException summary() {
    if (runs.isEmpty()) return null;
    CatamaranException first = runs.getFirst().first;
    long count = runs.stream().mapToLong(run -> run.count).sum();
    Map<String, String> metadata = new HashMap<>(first.metadata());
    metadata.put("failed_records", Long.toString(count));
    String text = count == 1 ? "1 record failed: " : count + " records failed. The first error: ";
    return new CatamaranException(first.reason(), text + first.text(), metadata, first);
  }

  /** Throws the summary if there is one, and forgets its records. */
  synchronized void report() {
    CatamaranException error = summary();
    runs.forEach(run -> run.count = 0);
    runs.clear();
    if (error != null) throw error;
  }
}

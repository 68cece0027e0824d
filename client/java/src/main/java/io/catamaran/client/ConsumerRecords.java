package io.catamaran.client;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** What one {@code poll} returned. The records of each partition are in order. */
public final class ConsumerRecords extends AbstractList<ConsumerRecord> {
  final List<ConsumerRecord> records = new ArrayList<>();
  final List<Gap> gaps = new ArrayList<>();
  long bytes; // of the records

  ConsumerRecords() {}

  @Override
  public ConsumerRecord get(int index) {
    return records.get(index);
  }

  @Override
  public int size() {
    return records.size();
  }

  boolean hasContent() {
    return !records.isEmpty() || !gaps.isEmpty();
  }

  /** The gap that {@link GroupConsumerOptions#onGap} has just got, if any. There are no records then. */
  public List<Gap> gaps() {
    return Collections.unmodifiableList(gaps);
  }
}

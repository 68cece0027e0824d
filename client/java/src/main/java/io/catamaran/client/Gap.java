package io.catamaran.client;

import io.catamaran.v1.ConsumeResponse;
import java.util.Locale;
import java.util.Map;

/** Records of a partition that the group can't read any more. Reading continues behind them. */
public final class Gap {
  private final ConsumeResponse.Gap proto;

  Gap(ConsumeResponse.Gap proto) {
    this.proto = proto;
  }

  public String topic() {
    return proto.getTopic();
  }

  public int partition() {
    return proto.getPartition();
  }

  /** Why: they were deleted, or lost, or they were tombstones (docs/develop/consuming.md). */
  public ConsumeResponse.Gap.Cause cause() {
    return proto.getCause();
  }

  /** The highest possible number of affected records. */
  public long records() {
    return proto.getRecords();
  }

  /** The next offset without the gap. */
  public long position() {
    return proto.getPosition();
  }

  /** The offset at which reading resumes. */
  public long resumesAt() {
    return proto.getResumesAt();
  }

  /** The report for an application without a handler. */
  CatamaranException asError() {
    String cause = cause().name().replace("CAUSE_", "").toLowerCase(Locale.ROOT);
    String message = "Up to " + records() + " records of " + topic() + "-" + partition() + " can't be read any more (cause: "
        + cause + "), and reading resumes at offset " + resumesAt() + ". Read again to continue behind the gap, or set a "
        + "handler for gaps. A Processor needs that handler, onGap.";
    return new CatamaranException("OFFSET_OUT_OF_RANGE", message, Map.of(
        "topic", topic(), "partition", Integer.toString(partition()), "cause", cause, "position", Long.toString(position()),
        "resumes_at", Long.toString(resumesAt()), "records", Long.toString(records())), null);
  }

  @Override
  public String toString() {
    return topic() + "-" + partition() + ": " + records() + " records can't be read any more ("
        + cause() + "); resumes at offset " + resumesAt();
  }
}

package io.catamaran.client;

import io.catamaran.v1.ConsumeResponse;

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

  /** The offset at which reading resumes. */
  public long resumesAt() {
    return proto.getResumesAt();
  }

  @Override
  public String toString() {
    return topic() + "-" + partition() + ": " + records() + " records can't be read any more ("
        + cause() + "); resumes at offset " + resumesAt();
  }
}

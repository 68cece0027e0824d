package io.catamaran.client;

import java.util.concurrent.TimeUnit;

/**
 * Decides whether a {@link Link} keeps its broker after a failed stream. A broker that reports the failure of a leader
 * works, while the next address might be silent. So it's tried again, but not for ever: it might be the only one that
 * can't reach that leader. Not thread-safe.
 */
final class Stay {
  /** The longest series of failed streams at one broker. */
  static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  private boolean isOn;
  private long since;

  /** Whether the next stream goes to the same broker. */
  boolean isOn() {
    return isOn;
  }

  /** {@code mayStay}: the broker hasn't asked the client to leave. {@code hasWorked}: a new series begins. */
  void onEnd(boolean mayStay, boolean hasWorked, long now) {
    if (!isOn || hasWorked) since = now;
    isOn = mayStay && now - since < NANOS_MAX;
  }
}

package io.catamaran.client;

import io.catamaran.v1.ProduceSessionRequest;
import io.catamaran.v1.ProduceSessionResponse;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * A session whose streams go to one leader's address. It decides whether that address is <em>trusted</em>, as
 * client/protocol.md describes. A {@link TopicRouter} owns it, and gives it batches only while it's trusted.
 *
 * <p>Another program might have the address. So {@link TopicSession} hears nothing of a stream to the address until
 * its first answer is checked: such a stream gets no record, and its errors fail none. Without trust, the batches in
 * doubt take a <em>detour</em> through any broker.
 */
final class LeaderSession extends TopicSession {
  private static final System.Logger LOG = System.getLogger("io.catamaran.client");

  private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);
  private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final int brokerId;
  private String address; // in the newest layout
  private String dialed; // the address of the current or last stream; null: that is a detour
  private String trusted; // the address whose answer was checked; null: none
  private boolean hasEndedWell; // the stream has had the notice `end`, without the advice to use another broker
  private long pauseNanos = PAUSE_NANOS_MIN; // after the next loss of trust
  private long retryAt;
  private long usedAt;

  LeaderSession(TopicRouter router, Function<TopicSession, Streams<ProduceSessionRequest>> connect, int brokerId) {
    super(router, connect);
    this.brokerId = brokerId;
  }

  /** An open stream continues at the old address, since it has shown that it reaches the leader. */
  void setAddress(String next) {
    if (next.equals(address)) return;
    address = next;
    pauseNanos = PAUSE_NANOS_MIN;
    retryAt = router.clock.getAsLong();
  }

  boolean isTrusted() {
    return trusted != null && (isOpen() || trusted.equals(address));
  }

  @Override
  void connect() {
    if (!link.canOpen()) return;
    if (!isTrusted() && holdsBatches()) {
      dialed = trusted = null;
      super.connect();
    } else if (isTrusted() || router.clock.getAsLong() - retryAt >= 0) {
      dialed = address;
      link.openAt(address, router.clusterId(), openRequest());
    }
  }

  @Override
  public void onResponse(ProduceSessionResponse response) {
    if (isUnchecked()) {
      if (!router.recognizes(response) || response.getBrokerId() != brokerId) {
        link.cancel();
        distrust("Another broker or another topic has answered.");
        router.pump();
        return;
      }
      trusted = dialed;
    }
    long now = router.clock.getAsLong();
    if (!isOpen() || holdsBatches()) usedAt = now;
    if (dialed != null && response.getResultsCount() > 0) pauseNanos = PAUSE_NANOS_MIN;
    hasEndedWell = response.hasEnd() && !response.getEnd().getUseAnotherBroker();
    super.onResponse(response);
    // A detour ends with its last result. The broker's signs of life are the clock of an idle session.
    if (isOpen() && !holdsBatches() && (dialed == null || now - usedAt >= IDLE_NANOS)) {
      closeStream();
      router.pump();
    }
  }

  @Override
  public void onEnd(CatamaranException error, boolean isClean) {
    if (isUnchecked()) {
      distrust(error.getMessage());
      if (error.isFinal() && !holdsBatches()) close(); // it might have refused the resume
      router.pump();
      return;
    }
    if (dialed != null && !hasEndedWell) distrust(error.getMessage());
    super.onEnd(error, isClean);
  }

  private boolean isUnchecked() {
    return dialed != null && !isOpen();
  }

  /** No warning: behind a load balancer, it's normal that a leader's address can't be reached. */
  private void distrust(String cause) {
    LOG.log(System.Logger.Level.DEBUG, "Records for the leader at {0} go through another broker: {1}", dialed, cause);
    trusted = null;
    retryAt = router.clock.getAsLong() + pauseNanos;
    pauseNanos = Math.min(2 * pauseNanos, PAUSE_NANOS_MAX);
  }
}

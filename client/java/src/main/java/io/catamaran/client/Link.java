package io.catamaran.client;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/**
 * One stream at a time, to any broker or to one address. Ends a stream whose broker is silent, and chooses the broker
 * and the time of the next one. Call it with the monitor of its loop. It calls its listener on that loop.
 */
final class Link<Q, A> implements Streams<Q> {
  private static final System.Logger LOG = System.getLogger("io.catamaran.client");

  // Silence is counted in steps of the loop, not by the clock, so a pause of this process is one step.
  private static final int STEPS_PER_INTERVAL = 4;
  static final int SILENT_INTERVALS_MIN = 5;
  private static final int SILENT_INTERVALS_MAX = 30;
  // A stream that has worked for so long doesn't continue a series of failures, or of silent streams.
  private static final long STEADY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long LASTING_NANOS = TimeUnit.MINUTES.toNanos(2);

  private final String name; // for the log
  private final Brokers brokers;
  private final Loop loop;
  private final BiFunction<Channel, StreamObserver<A>, StreamObserver<Q>> method;
  private final Listener<A> listener;
  private final Stay stay = new Stay();

  private Stream stream; // null: none
  private String broker; // for `open`
  private boolean isDirect; // the current or last stream is one of `openAt`
  private boolean isPausing;
  private int failures; // in a row
  private boolean hasWarned; // about these failures
  private boolean hasWarnedOfLogin; // an earlier warning with another cause mustn't hide this one
  private String loss; // how the last stream ended, for the log; null: its broker gave a reason
  private int silentIntervalsMax = SILENT_INTERVALS_MIN;

  Link(String name, Brokers brokers, Loop loop,
      BiFunction<Channel, StreamObserver<A>, StreamObserver<Q>> method, Listener<A> listener) {
    this.name = name;
    this.brokers = brokers;
    this.loop = loop;
    this.method = method;
    this.listener = listener;
    this.broker = brokers.first();
  }

  boolean isOpen() {
    return stream != null;
  }

  /** The connection of the stream, for other calls. Null unless its broker has responded. */
  Channel workingChannel() {
    return stream != null && stream.hasResponded ? stream.channel : null;
  }

  @Override
  public boolean canOpen() {
    return stream == null && !isPausing;
  }

  @Override
  public void open(Q first) {
    isDirect = false;
    start(new Stream(broker, brokers.connect(broker)), first);
  }

  @Override
  public void openAt(String address, String clusterId, Q first) {
    isDirect = true;
    start(new Stream(address, brokers.connect(address, clusterId)), first);
  }

  private void start(Stream next, Q first) {
    stream = next;
    expectResponsesEvery(brokers.aliveIntervalMs);
    send(first);
  }

  /** Does nothing after {@link #halfClose}. */
  @Override
  public void send(Q request) {
    if (!stream.isHalfClosed) stream.requests.onNext(request);
  }

  void halfClose() {
    if (!stream.isHalfClosed) stream.requests.onCompleted();
    stream.isHalfClosed = true;
  }

  @Override
  public void cancel() {
    if (stream == null) return;
    stay.onEnd(stream.mayStay, stream.hasProgress && stream.hasWorkedFor(STEADY_NANOS), System.nanoTime());
    stream.channel.shutdownNow();
    stream = null;
  }

  @Override
  public void expectResponsesEvery(int intervalMs) {
    if (stream.intervalMs == intervalMs) return;
    stream.intervalMs = intervalMs;
    stream.watch(++stream.lastWatch);
  }

  @Override
  public void noteProgress() {
    if (stream != null) stream.hasProgress = true;
    forgetFailures();
    silentIntervalsMax = SILENT_INTERVALS_MIN;
  }

  @Override
  public void allowStay() {
    stream.mayStay = true;
  }

  @Override
  public void moveOn(CatamaranException error) {
    boolean hasExpired = error.reason().equals(CatamaranException.LOGIN_EXPIRED);
    // Brokers stop and tokens expire regularly. That needs attention only if the next stream is no better.
    boolean isRoutine = failures == 0 && (hasExpired || error.reason().equals("SHUTTING_DOWN"));
    if (!isRoutine && !(hasExpired ? hasWarnedOfLogin : hasWarned)) {
      hasWarned = true;
      hasWarnedOfLogin |= hasExpired;
      // The next stream continues where this one ended. So an unknown outcome is nothing to warn of.
      boolean isLoss = loss != null && error.reason().equals(CatamaranException.OUTCOME_UNKNOWN);
      LOG.log(System.Logger.Level.WARNING, "{0} reconnects: {1}", name, isLoss ? loss : error.getMessage());
    }
    if (!hasExpired && !isDirect && !stay.isOn()) broker = brokers.next(broker);
    isPausing = true;
    loop.schedule(() -> {
      isPausing = false;
      listener.onCanOpen();
    }, brokers.pauseMs(++failures, error));
  }

  private void forgetFailures() {
    failures = 0;
    hasWarned = hasWarnedOfLogin = false;
  }

  /** One call on a connection of its own. */
  private final class Stream implements StreamObserver<A> {
    final long openedAt = System.nanoTime();
    final String address;
    final ManagedChannel channel;
    final Arrival arrival = new Arrival();
    final StreamObserver<Q> requests;
    int intervalMs;
    int lastWatch; // the number of the only one that continues
    int silentSteps;
    boolean hasResponded;
    boolean hasProgress;
    boolean mayStay;
    boolean isHalfClosed;

    Stream(String address, ManagedChannel channel) {
      this.address = address;
      this.channel = channel;
      this.requests = method.apply(ClientInterceptors.intercept(channel, arrival), this);
    }

    void watch(int number) {
      if (stream != this || number != lastWatch) return;
      if (arrival.takeNews()) silentSteps = 0;
      if (silentSteps++ < silentIntervalsMax * STEPS_PER_INTERVAL) {
        loop.schedule(() -> watch(number), Math.max(1, intervalMs / STEPS_PER_INTERVAL));
        return;
      }
      String message = "Broker " + address + " sent nothing for " + (long) silentIntervalsMax * intervalMs + " ms.";
      if (hasWorkedFor(LASTING_NANOS)) silentIntervalsMax = SILENT_INTERVALS_MIN;
      // The network might be too slow for this limit, or all brokers are.
      if (hasResponded || failures >= brokers.count()) {
        silentIntervalsMax = Math.min(2 * silentIntervalsMax, SILENT_INTERVALS_MAX);
      }
      brokers.wasSilent(address);
      end(new CatamaranException(CatamaranException.OUTCOME_UNKNOWN, message), false, message);
    }

    private boolean hasWorkedFor(long nanos) {
      return hasResponded && System.nanoTime() - openedAt > nanos;
    }

    private void end(CatamaranException error, boolean isClean, String how) {
      loss = how;
      if (isDirect && address.equals(broker)) broker = brokers.next(broker); // a detour avoids this broker
      if (hasWorkedFor(STEADY_NANOS)) forgetFailures();
      cancel();
      listener.onEnd(error, isClean);
    }

    private void handle(Runnable event) {
      loop.execute(() -> {
        if (stream == this) event.run();
      });
    }

    @Override
    public void onNext(A response) {
      handle(() -> {
        silentSteps = 0;
        hasResponded = true;
        if (!isDirect) brokers.answered(address, channel);
        listener.onResponse(response);
      });
    }

    @Override
    public void onError(Throwable failure) {
      handle(() -> {
        CatamaranException error = CatamaranException.from(failure);
        if (!isDirect) error = brokers.judge(address, error);
        end(error, false, CatamaranException.fromBroker(failure) == null ? describe(failure, error) : null);
      });
    }

    private String describe(Throwable failure, CatamaranException error) {
      if (!hasResponded) return "Broker " + address + " can't be reached. " + error.text();
      return "The connection to broker " + address + " broke. Cause: "
          + CatamaranException.describe(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      handle(() -> {
        String message = "Broker " + address + " ended the stream.";
        end(new CatamaranException(CatamaranException.OUTCOME_UNKNOWN, message), true, message);
      });
    }
  }
}

package io.catamaran.client;

import io.catamaran.v1.Broker;
import io.catamaran.v1.ClusterServiceGrpc;
import io.catamaran.v1.GetMetadataRequest;
import io.catamaran.v1.GetMetadataResponse;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The addresses of the brokers: the given ones, and those that the cluster reports. Thread-safe. Each connection
 * is a channel of its own, so a failed one has no effect on the next.
 */
final class Brokers {
  private static final Pattern ADDRESS = Pattern.compile("([\\w.-]+|\\[[\\w:.%]+])(?::(\\d{1,5}))?");
  private static final int PORT_MAX = 65_535;
  static final Metadata.Key<String> CLUSTER_ID =
      Metadata.Key.of("catamaran-cluster-id", Metadata.ASCII_STRING_MARSHALLER);

  private static final int ALIVE_INTERVAL_MS = 1_000;
  private static final long AVOID_SILENT_NANOS = TimeUnit.SECONDS.toNanos(15);
  private static final long BACKOFF_MS_MIN = 50;
  private static final long BACKOFF_MS_MAX = 1_000;

  private static final long LEARN_MS_MAX = 10_000;
  private static final long LEARN_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(2);
  private static final long LEARN_RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** How often a broker is expected to respond on a stream, until it names its own interval. */
  final int aliveIntervalMs;

  private final List<String> given;
  private final Function<String, ManagedChannelBuilder<?>> channels;
  private List<String> all; // the given ones first
  private volatile String clusterId = ""; // of the cluster that has reported the others
  private final Set<String> failed = new HashSet<>(); // and haven't answered since then
  private final Set<String> unreached = new HashSet<>(); // since any broker last answered
  private final Map<String, Long> silentAt = new HashMap<>(); // of failed ones
  private long learnAt = System.nanoTime(); // or later, at the next answer of a broker

  /** Addresses as {@code host:port}, separated by commas. */
  Brokers(String bootstrap, Function<String, ManagedChannelBuilder<?>> channels) {
    this(bootstrap, channels, ALIVE_INTERVAL_MS);
  }

  Brokers(String bootstrap, Function<String, ManagedChannelBuilder<?>> channels, int aliveIntervalMs) {
    this.aliveIntervalMs = aliveIntervalMs;
    this.given = Arrays.stream(bootstrap.split(","))
        .map(address -> address.trim().replaceFirst("^dns:///", ""))
        .filter(address -> !address.isEmpty()).distinct().collect(Collectors.toList());
    if (given.isEmpty()) {
      throw new IllegalArgumentException("no broker address: use host:port, such as 127.0.0.1:7400");
    }
    for (String address : given) {
      if (isValid(address)) continue;
      throw new IllegalArgumentException(
          "\"" + address + "\" isn't a valid broker address: use host:port, such as 127.0.0.1:7400");
    }
    this.channels = channels;
    this.all = given;
  }

  static boolean isValid(String address) {
    Matcher parts = ADDRESS.matcher(address);
    if (!parts.matches() || parts.group(2) != null && Integer.parseInt(parts.group(2)) > PORT_MAX) return false;
    try {
      new URI("//" + address); // checks an IPv6 address
      return true;
    } catch (URISyntaxException e) {
      return false;
    }
  }

  /** Where a client starts: at any of the given brokers, or of all brokers if the given ones have failed. */
  synchronized String first() {
    List<String> candidates = new ArrayList<>(given);
    candidates.removeAll(failed);
    if (candidates.isEmpty()) {
      candidates.addAll(all);
      candidates.removeAll(failed);
    }
    if (candidates.isEmpty()) candidates = all;
    return candidates.get(ThreadLocalRandom.current().nextInt(candidates.size()));
  }

  /** The broker to try after this one has failed. Avoids those that were just silent, since each attempt takes long. */
  synchronized String next(String broker) {
    failed.add(broker);
    learnAt = System.nanoTime();
    silentAt.values().removeIf(time -> learnAt - time > AVOID_SILENT_NANOS);
    List<String> order = new ArrayList<>(all);
    Collections.rotate(order, -(all.indexOf(broker) + 1));
    return order.stream().filter(next -> !silentAt.containsKey(next)).findFirst().orElse(order.get(0));
  }

  synchronized void wasSilent(String broker) {
    silentAt.put(broker, System.nanoTime());
  }

  synchronized int count() {
    return all.size();
  }

  /**
   * The error to act on. A broker with a bad certificate is like one that is down, unless no other broker can
   * be reached. A broker of another cluster counts as not reached.
   */
  synchronized CatamaranException judge(String broker, CatamaranException error) {
    boolean isTls = error.reason().equals(CatamaranException.TLS_FAILED);
    boolean isOtherCluster = error.metadata().containsKey("other_cluster");
    if (isTls || isOtherCluster || error.reason().equals(CatamaranException.OUTCOME_UNKNOWN)) {
      unreached.add(broker);
    } else {
      unreached.clear();
    }
    if (!isTls || unreached.containsAll(all)) return error;
    return new CatamaranException(CatamaranException.OUTCOME_UNKNOWN, error.getMessage(), Map.of(), error);
  }

  /** Notes that a broker has answered on this channel. Sometimes asks it for the brokers of the cluster. */
  void answered(String broker, ManagedChannel channel) {
    synchronized (this) {
      failed.remove(broker);
      silentAt.remove(broker);
      unreached.clear();
      long now = System.nanoTime();
      if (now - learnAt < 0) return;
      learnAt = now + LEARN_RETRY_NANOS;
    }
    ClusterServiceGrpc.newStub(channel).withDeadlineAfter(LEARN_MS_MAX, TimeUnit.MILLISECONDS)
        .getMetadata(GetMetadataRequest.getDefaultInstance(), new StreamObserver<>() {
          @Override
          public void onNext(GetMetadataResponse answer) {
            learn(answer);
          }

          @Override
          public void onError(Throwable failure) {} // A later answer of a broker leads to the next attempt.

          @Override
          public void onCompleted() {}
        });
  }

  private synchronized void learn(GetMetadataResponse cluster) {
    clusterId = cluster.getClusterId();
    List<String> others = cluster.getBrokersList().stream().map(Broker::getAddress)
        .filter(address -> isValid(address) && !given.contains(address))
        .collect(Collectors.toList());
    Collections.shuffle(others); // so that the clients of a failed broker spread over the others
    List<String> next = new ArrayList<>(given);
    next.addAll(others);
    all = next;
    failed.retainAll(all);
    learnAt = System.nanoTime() + LEARN_INTERVAL_NANOS;
  }

  ManagedChannel connect(String broker) {
    return connect(broker, clusterId);
  }

  /**
   * An address that a cluster has named might lead to another one, which refuses calls with this id. At a given
   * address, any cluster is right. docs/develop/consuming.md says why the channel's options are needed.
   */
  ManagedChannel connect(String broker, String namedBy) {
    Metadata expected = new Metadata();
    if (!given.contains(broker) && !namedBy.isEmpty()) expected.put(CLUSTER_ID, namedBy);
    return channels.apply(broker)
        .intercept(MetadataUtils.newAttachHeadersInterceptor(expected))
        .maxInboundMessageSize(Integer.MAX_VALUE)
        .keepAliveTime(20, TimeUnit.SECONDS)
        .keepAliveTimeout(10, TimeUnit.SECONDS)
        .proxyDetector(address -> null)
        .disableRetry()
        .directExecutor()
        .build();
  }

  /** The pause after so many failures in a row: none until all brokers were tried. */
  synchronized long pauseMs(int failures) {
    if (failures % all.size() != 0) return 0;
    return backoffMs(failures / all.size() - 1);
  }

  /** The same after this error. Another broker doesn't help with a login, so then there is always a pause. */
  long pauseMs(int failures, CatamaranException error) {
    return error.reason().equals(CatamaranException.LOGIN_EXPIRED) ? backoffMs(failures - 1) : pauseMs(failures);
  }

  /** A random pause that grows with the number of earlier pauses. */
  static long backoffMs(int pauses) {
    long most = Math.min(BACKOFF_MS_MAX, BACKOFF_MS_MIN << Math.min(pauses, 10));
    return ThreadLocalRandom.current().nextLong(most / 2, most + 1);
  }

  @Override
  public synchronized String toString() {
    return String.join(", ", all);
  }
}

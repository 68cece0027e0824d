package io.catamaran.client;

import com.google.protobuf.ByteString;
import io.catamaran.v1.ProduceSessionRequest;
import io.catamaran.v1.ProduceSessionResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Gives the records of one topic to its sessions, without threads or sockets: to the {@link LeaderSession} of their
 * partition while that is trusted, and otherwise to the shared session. A {@link Producer} owns it, on its thread.
 *
 * <p>TopicRouterTest checks these invariants:
 *
 * <ul>
 *   <li>No record is stored twice, and the delivered records of a partition keep their order.
 *   <li>A delivered record is stored, and a rejected one never is.
 *   <li>A valid record fails only at its delivery timeout, or if it's in doubt when its session is lost.
 *   <li>Every record has a result at the first {@link #tick} after its delivery timeout.
 *   <li>No record goes to an address before its stream has shown the cluster, the leader and the topic.
 *   <li>No record waits for a stalled partition, or for a leader's address that has never answered.
 * </ul>
 */
final class TopicRouter {
  private static final int BATCH_BYTES_MAX = 4 << 20;
  // A broker works on so many batches of a partition at once. More would only take the window from other partitions.
  private static final int HELD_BATCHES_MAX = 5;

  final String topic;
  final LongSupplier clock; // as System.nanoTime()
  final RecordErrors errors;

  private final ProducerOptions options;
  private final Function<TopicSession, Streams<ProduceSessionRequest>> connect;
  private final RecordQueue queue = new RecordQueue();
  private final TopicSession shared;
  private final Map<Integer, LeaderSession> leaders = new HashMap<>(); // by broker id
  private final Map<Integer, LeaderSession> routes = new HashMap<>(); // by partition

  // The shared session decides which cluster and which topic of this name the records are for.
  private String clusterId = "";
  private ByteString topicId = ByteString.EMPTY;
  private int partitionCount; // the highest that a session has heard of
  private ProduceSessionResponse.Layout layout = ProduceSessionResponse.Layout.getDefaultInstance(); // the newest
  private long messageBytesMax; // of the broker that has last answered an `open`

  TopicRouter(String topic, ProducerOptions options, LongSupplier clock,
      Function<TopicSession, Streams<ProduceSessionRequest>> connect) {
    this.topic = topic;
    this.options = options;
    this.clock = clock;
    this.connect = connect;
    this.errors = new RecordErrors(topic);
    this.shared = new TopicSession(this, connect);
  }

  // ---- for the producer ----

  void add(PendingRecord record) {
    queue.add(record);
  }

  boolean hasRecords() {
    return !queue.isEmpty();
  }

  /** Adds at least the records without a result. */
  void collect(List<PendingRecord> records) {
    for (TopicSession session : sessions()) session.collect(records);
    queue.collect(records);
  }

  /** Sends what can be sent. */
  void pump() {
    List<TopicSession> sessions = sessions();
    sessions.forEach(TopicSession::pump);
    // Only an open stream keeps the number of partitions up to date.
    if (sessions.stream().anyMatch(TopicSession::isOpen)) {
      queue.place(partitionCount, Math.min(Math.min(layout.getBatchBytesMax(), BATCH_BYTES_MAX), messageBytesMax));
    } else if (queue.hasUnplaced()) {
      shared.connect();
    }
    queue.offer(this::route);
  }

  /** Fails the records whose delivery timeout is over. */
  void tick() {
    sessions().forEach(TopicSession::tick);
    queue.tick(clock.getAsLong(), errors::notStored);
    pump();
  }

  /** Ends all streams, and fails all records. */
  void close() {
    sessions().forEach(TopicSession::close);
    queue.failAll(errors.notStored());
  }

  private List<TopicSession> sessions() {
    List<TopicSession> all = new ArrayList<>(leaders.values());
    all.add(shared);
    return all;
  }

  /** Returns whether the lane's next batch has gone to a session, or was too large for that session's broker. */
  private boolean route(Lane lane) {
    LeaderSession leader = routes.get(lane.partition);
    if (leader != null) leader.connect();
    TopicSession session = leader != null && leader.isTrusted() ? leader : shared;
    if (!lane.canGiveTo(session) || lane.held() >= HELD_BATCHES_MAX) return false;
    if (session == shared) shared.connect();
    if (!session.hasRoomFor(lane)) return false;
    if (!lane.shrinkNext(session.messageBytesMax())) session.add(lane.giveTo(session));
    return true;
  }

  // ---- for the sessions ----

  /** What the {@code open} of each session has. */
  ProduceSessionRequest.Open.Builder settings() {
    return ProduceSessionRequest.Open.newBuilder().setTopic(topic).setAcks(options.acks)
        .setCompression(options.compression).setNotices(true).setUnordered(true).setReportLayout(true);
  }

  String clusterId() {
    return clusterId;
  }

  /** Whether this answer to {@code open} is from the shared session's cluster, and about its topic. */
  boolean recognizes(ProduceSessionResponse opened) {
    return opened.getClusterId().equals(clusterId) && opened.getResume().getTopicId().equals(topicId);
  }

  /** A session has the answer to its {@code open}. {@link #learn} follows. */
  void onOpened(TopicSession session, ProduceSessionResponse opened) {
    messageBytesMax = session.messageBytesMax();
    if (session != shared) return;
    clusterId = opened.getClusterId();
    if (!opened.getResume().getTopicId().equals(topicId)) startOver(opened);
  }

  /**
   * The topic is a new one. All records get their partitions again, in one step: a record that a leader's session
   * gave back later would be stored behind newer ones.
   */
  private void startOver(ProduceSessionResponse opened) {
    leaders.values().forEach(TopicSession::close);
    leaders.clear();
    routes.clear();
    queue.unplaceAll();
    topicId = opened.getResume().getTopicId();
    partitionCount = 0;
    layout = opened.getLayout();
  }

  /** Takes what any response says about the topic. */
  void learn(ProduceSessionResponse response) {
    partitionCount = Math.max(partitionCount, response.getPartitionCount());
    if (!response.hasLayout() || response.getLayout().getRevision() < layout.getRevision()) return;
    layout = response.getLayout();
    if (options.writesToLeaders) followLayout();
  }

  private void followLayout() {
    routes.clear();
    for (ProduceSessionResponse.Leader leader : layout.getLeadersList()) {
      if (!Brokers.isValid(leader.getAddress())) continue;
      LeaderSession session = leaders.computeIfAbsent(leader.getBrokerId(), id -> new LeaderSession(this, connect, id));
      session.setAddress(leader.getAddress());
      for (int partition : leader.getPartitionsList()) routes.put(partition, session);
    }
    leaders.values().removeIf(session -> {
      boolean isUnused = !session.holdsBatches() && !routes.containsValue(session);
      if (isUnused) session.close();
      return isUnused;
    });
  }

  /** No session can begin: fails the records that none holds. */
  void failWaiting(CatamaranException error) {
    queue.failAll(error);
  }
}

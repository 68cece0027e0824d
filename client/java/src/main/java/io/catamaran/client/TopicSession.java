package io.catamaran.client;

import io.catamaran.v1.ProduceResponse.PartitionResult;
import io.catamaran.v1.ProduceSessionRequest;
import io.catamaran.v1.ProduceSessionResponse;
import io.catamaran.v1.ProduceSessionResume;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * One ProduceSession over a series of streams to any broker, without threads or sockets. A {@link TopicRouter} owns
 * it, on the producer's thread, and lists the invariants that they keep together.
 *
 * <p>The broker gives each batch a sequence number, with which a batch that is sent again is stored once. So a batch
 * in doubt must be sent again unchanged, before any later one of its partition. If that isn't possible any more, its
 * records fail with OUTCOME_UNKNOWN, and the session restarts with a higher epoch or as a new producer.
 *
 * <p>That includes a batch in doubt that is rejected. The broker validates a batch before it looks for a duplicate, by
 * the current time and settings, so an earlier attempt might have been stored.
 *
 * <p>Between two streams, it holds only the batches in doubt and those before them. All others are back in their
 * lanes, where another session can take them.
 *
 * <p>An error of one partition, such as NOT_ENOUGH_REPLICAS, ends the stream, and the broker drops the messages that it
 * hasn't begun. So that partition <em>rests</em> on each new stream until the first tick, and the others go first.
 */
class TopicSession implements Streams.Listener<ProduceSessionResponse> {
  private static final int PRODUCER_EPOCH_MAX = 32767;
  // What the cluster's limits.batch_bytes can raise a broker's limit for a message to.
  private static final long RAISED_MESSAGE_BYTES_MAX = 104 << 20;
  // How long a new topic can be unknown to the other brokers.
  private static final long UNKNOWN_TOPIC_NANOS = TimeUnit.SECONDS.toNanos(1);
  // A batch that has no answer after so long is probably for a stalled partition.
  private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** About the content of a batch. Its other records can be stored. */
  private static final Set<String> IS_ABOUT_A_RECORD = Set.of("RECORD_TOO_LARGE", "REQUEST_TOO_LARGE",
      "INVALID_RECORD", "INVALID_TIMESTAMP", "INVALID_ARGUMENT");
  /** The producer's identity or the topic isn't the session's any more. */
  private static final Set<String> LOSES_THE_SESSION = Set.of("OUT_OF_ORDER_SEQUENCE", "PRODUCER_FENCED",
      "UNKNOWN_PRODUCER", "UNKNOWN_TOPIC", "TOPIC_ID_MISMATCH");

  final TopicRouter router;
  final Streams<ProduceSessionRequest> link;

  private final TreeMap<Long, Batch> sent = new TreeMap<>(); // on this stream, without a receipt, by message id
  private final ArrayDeque<Batch> unsent = new ArrayDeque<>(); // to follow them
  private long sentBytes;

  private ProduceSessionResume resume; // null: a new session
  private ProduceSessionResponse opened; // the answer to this stream's `open`; null: none yet
  private long nextMessageId;
  private Batch refused; // in `sent`, until the stream has ended; null: none
  private CatamaranException refusal; // of that batch
  private ProduceSessionResponse.End end; // this stream's last notice; null: none yet
  private boolean isNewStream; // no tick has come since the answer to `open`
  private boolean awaitsRestart; // it takes no batch, so that only expired ones remain
  private long unknownSince; // 0: the topic is known

  TopicSession(TopicRouter router, Function<TopicSession, Streams<ProduceSessionRequest>> connect) {
    this.router = router;
    this.link = connect.apply(this);
  }

  // ---- sending ----

  /** Opens a stream, unless it has one or must pause. */
  void connect() {
    if (link.canOpen()) link.open(openRequest());
  }

  final ProduceSessionRequest openRequest() {
    ProduceSessionRequest.Open.Builder open = router.settings();
    if (resume != null) open.setResume(resume);
    return ProduceSessionRequest.newBuilder().setOpen(open).build();
  }

  /** Whether it has a stream whose {@code open} is answered. */
  final boolean isOpen() {
    return opened != null;
  }

  final boolean holdsBatches() {
    return !sent.isEmpty() || !unsent.isEmpty();
  }

  /**
   * The size of the largest message for this stream. Needs {@link #isOpen}. Each broker has its own limit. It can
   * change while the stream lasts, so the broker decides. A message above the window travels alone, so a refusal has
   * only one explanation.
   */
  final long messageBytesMax() {
    long limit = opened.getMessageBytesMax();
    return limit > opened.getWindowBytes() ? Math.max(limit, RAISED_MESSAGE_BYTES_MAX) : limit;
  }

  final boolean hasRoomFor(Lane lane) {
    return canSend() && !awaitsRestart && !rests(lane) && nextToSend() == null;
  }

  /** Needs {@link #hasRoomFor}. */
  final void add(Batch batch) {
    batch.takenAt = router.clock.getAsLong();
    unsent.addLast(batch);
    pump();
  }

  /** Sends the batches that it holds, as far as the window allows. */
  final void pump() {
    if (!unsent.isEmpty() && !isOpen()) connect();
    for (Batch batch; canSend() && (batch = nextToSend()) != null;) {
      if (!sent.isEmpty() && sentBytes + batch.bytes > opened.getWindowBytes()) return;
      unsent.remove(batch);
      batch.messageId = nextMessageId++;
      sent.put(batch.messageId, batch);
      sentBytes += batch.bytes;
      link.send(batch.toRequest());
    }
  }

  /** Null: none. */
  private Batch nextToSend() {
    for (Batch batch : unsent) {
      if (!rests(batch.lane)) return batch;
    }
    return null;
  }

  private boolean rests(Lane lane) {
    return isNewStream && lane.hasEndedStream;
  }

  private boolean canSend() {
    return opened != null && refused == null && end == null;
  }

  final void collect(List<PendingRecord> records) {
    for (Batch batch : batches()) records.addAll(batch.records);
  }

  private List<Batch> batches() {
    List<Batch> all = new ArrayList<>(sent.values());
    all.addAll(unsent);
    return all;
  }

  // ---- the stream ----

  @Override
  public void onResponse(ProduceSessionResponse response) {
    if (opened == null && !response.hasLayout()) {
      link.cancel();
      onEnd(CatamaranException.brokerTooOld(), false);
      return;
    }
    if (response.hasResume()) resume = response.getResume();
    if (opened == null) {
      opened = response;
      isNewStream = true;
      nextMessageId = resume.getNextMessageId();
      unknownSince = 0;
      link.expectResponsesEvery(response.getAliveIntervalMs());
      router.onOpened(this, response);
    } else if (response.hasEnd()) {
      end = response.getEnd();
      if (!end.getUseAnotherBroker()) link.allowStay();
    } else if (sent.containsKey(response.getMessageId())) {
      onAnswer(sent.get(response.getMessageId()), response.getResults(0));
    }
    router.learn(response);
    router.pump();
  }

  private void onAnswer(Batch batch, PartitionResult result) {
    link.noteProgress();
    if (!result.hasError()) {
      sent.remove(batch.messageId);
      sentBytes -= batch.bytes;
      batch.lane.hasEndedStream = false;
      batch.lane.release();
      batch.succeed(result.getReceipt().getBaseOffset());
    } else if (refused == null) {
      refused = batch;
      refusal = CatamaranException.from(result.getError());
    }
  }

  @Override
  public void onEnd(CatamaranException error, boolean isClean) {
    if (refused == null && end == null && sent.size() == 1 && error.reason().equals("REQUEST_TOO_LARGE")) {
      refused = sent.firstEntry().getValue(); // a message that the broker doesn't read gets no answer and no notice
      refusal = error;
    }
    CatamaranException cause = refused != null ? refusal : error;
    router.errors.note(cause);
    boolean wasOpen = opened != null;
    Batch culprit = refused;
    closeStream();
    if (culprit != null) {
      refuse(culprit, cause);
    } else if (wasOpen || !error.isFinal() || resume == null && mayAppear(error)) {
      notePartitionOf(error);
      link.moveOn(error);
    } else if (resume != null) {
      restart(null);
    } else {
      unknownSince = 0;
      router.failWaiting(error);
    }
    giveBack();
    router.pump();
  }

  @Override
  public final void onCanOpen() {
    router.pump();
  }

  private void notePartitionOf(CatamaranException error) {
    String name = error.metadata().get("partition");
    for (Batch batch : unsent) batch.lane.hasEndedStream |= (router.topic + "-" + batch.lane.partition).equals(name);
  }

  private boolean mayAppear(CatamaranException error) {
    if (!error.reason().equals("UNKNOWN_TOPIC")) return false;
    long now = router.clock.getAsLong();
    if (unknownSince == 0) unknownSince = now | 1;
    return now - unknownSince < UNKNOWN_TOPIC_NANOS;
  }

  /** The broker has rejected this batch permanently. It's the first of its partition in {@code unsent}. */
  private void refuse(Batch batch, CatamaranException error) {
    boolean isLost = LOSES_THE_SESSION.contains(error.reason());
    if (isLost || batch.isInDoubt) {
      restart(isLost ? null : withHigherEpoch());
      link.moveOn(error);
      return;
    }
    unsent.remove(batch);
    if (batch.records.size() > 1 && IS_ABOUT_A_RECORD.contains(error.reason())) {
      batch.lane.noteSplit();
      unsent.addFirst(batch.split());
      unsent.addFirst(batch);
    } else {
      batch.lane.release();
      batch.fail(error);
    }
  }

  /**
   * Ends the stream. Its batches are sent again, and those that it might have stored are in doubt. So are the earlier
   * ones of their partitions: if those changed, a frozen broker could append a batch at the numbers of other records.
   */
  final void closeStream() {
    link.cancel();
    Set<Long> maybeStored = end == null ? sent.keySet() : new HashSet<>(end.getMaybeStoredList());
    Set<Lane> doubted = new HashSet<>();
    for (Batch batch : sent.descendingMap().values()) {
      if (batch != refused && maybeStored.contains(batch.messageId)) doubted.add(batch.lane);
      batch.isInDoubt |= doubted.contains(batch.lane);
      batch.messageId = Batch.NOT_SENT;
      unsent.addFirst(batch);
    }
    sent.clear();
    sentBytes = 0;
    opened = null;
    refused = null;
    end = null;
  }

  /** Returns to their lanes the batches that neither are in doubt nor precede one that is. */
  private void giveBack() {
    Set<Lane> doubted = new HashSet<>();
    for (Iterator<Batch> batches = unsent.descendingIterator(); batches.hasNext();) {
      Batch batch = batches.next();
      if (batch.isInDoubt) doubted.add(batch.lane);
      if (doubted.contains(batch.lane)) continue;
      batches.remove();
      batch.lane.takeBack(batch);
    }
  }

  // ---- giving up ----

  /** Starts over with new sequence numbers. Batches in doubt fail, since they would be stored twice. */
  private void restart(ProduceSessionResume next) {
    unsent.removeIf(batch -> {
      if (!batch.isInDoubt) return false;
      batch.lane.release();
      batch.fail(router.errors.maybeStored());
      return true;
    });
    giveBack();
    resume = next;
    awaitsRestart = false;
  }

  /** The higher epoch fences what is still on its way. */
  private ProduceSessionResume withHigherEpoch() {
    int epoch = resume.getProducer().getProducerEpoch() + 1;
    if (epoch > PRODUCER_EPOCH_MAX) return null;
    ProduceSessionResume.Builder next = resume.toBuilder().clearNextSequences();
    next.getProducerBuilder().setProducerEpoch(epoch);
    return next.build();
  }

  /** Ends the stream and the session, and holds no batch afterwards. The next stream begins a new session. */
  final void close() {
    closeStream();
    restart(null);
  }

  /**
   * Fails the records whose delivery timeout is over. The session restarts when all batches that might be stored have
   * expired, so no record fails before its time. To get there, it takes no batches for a moment, unless it would then
   * wait for a stalled partition.
   */
  final void tick() {
    isNewStream = false;
    long now = router.clock.getAsLong();
    boolean hasExpired = false;
    boolean hasUnexpired = false;
    boolean hasStalled = false;
    for (Batch batch : batches()) {
      batch.expire(now, batch.mightBeStored() ? router.errors::maybeStored : router.errors::notStored);
      if (batch.records.isEmpty()) {
        unsent.remove(batch);
        batch.lane.release();
      } else if (batch.isExpired(now)) {
        hasExpired = true;
        batch.lane.noteOverdue();
      } else if (batch.mightBeStored()) {
        hasUnexpired = true;
        hasStalled |= now - batch.takenAt >= STALLED_NANOS;
      }
    }
    awaitsRestart = hasExpired && !hasStalled;
    if (hasExpired && !hasUnexpired) {
      closeStream();
      restart(withHigherEpoch());
    }
  }
}

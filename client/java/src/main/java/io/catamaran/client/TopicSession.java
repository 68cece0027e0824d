package io.catamaran.client;

import io.catamaran.client.CatamaranException.Outcome;
import io.catamaran.v1.ProduceResponse.PartitionResult;
import io.catamaran.v1.ProduceSessionRequest;
import io.catamaran.v1.ProduceSessionResponse;
import io.catamaran.v1.ProduceSessionResume;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The records of one topic and their ProduceSession, without threads or sockets.
 *
 * <p>The broker gives each batch a sequence number, with which a batch that is sent again is stored once. So a batch
 * in doubt must be sent again unchanged, before any later one of its partition. If that isn't possible any more, its
 * records fail with OUTCOME_UNKNOWN, and the session restarts with a higher epoch or as a new producer.
 *
 * <p>That includes a batch in doubt that is rejected. The broker validates a batch before it looks for a duplicate, by
 * the current time and settings, so an earlier attempt might have been stored.
 *
 * <p>TopicSessionTest checks these invariants:
 *
 * <ul>
 *   <li>No record is stored twice, and the delivered records of a partition keep their order.
 *   <li>A delivered record is stored, and a rejected one never is.
 *   <li>A valid record fails only at its delivery timeout, or if it's in doubt when the session is lost.
 *   <li>Every record has a result at the first {@link #tick} after its delivery timeout.
 * </ul>
 */
final class TopicSession implements Streams.Listener<ProduceSessionResponse> {
  private static final int PRODUCER_EPOCH_MAX = 32767;
  // How long a new topic can be unknown to the other brokers.
  private static final long UNKNOWN_TOPIC_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** About the content of a batch. Its other records can be stored. */
  private static final Set<String> IS_ABOUT_A_RECORD = Set.of("RECORD_TOO_LARGE", "REQUEST_TOO_LARGE",
      "INVALID_RECORD", "INVALID_TIMESTAMP", "INVALID_ARGUMENT");
  /** The producer's identity or the topic isn't the session's any more. */
  private static final Set<String> LOSES_THE_SESSION = Set.of("OUT_OF_ORDER_SEQUENCE", "PRODUCER_FENCED",
      "UNKNOWN_PRODUCER", "UNKNOWN_TOPIC", "TOPIC_ID_MISMATCH");

  private final String topic;
  private final ProducerOptions options;
  private final LongSupplier clock; // as System.nanoTime()
  private final Streams<ProduceSessionRequest> link;

  private final RecordQueue queue = new RecordQueue();
  private final ArrayDeque<Batch> sent = new ArrayDeque<>(); // on this stream, without an answer
  private final ArrayDeque<Batch> unsent = new ArrayDeque<>(); // to follow them
  private long sentBytes;

  private ProduceSessionResume resume; // null: a new session
  private int partitionCount; // the highest that this session has heard of
  private ProduceSessionResponse opened; // the answer to this stream's `open`; null: none yet
  private long nextMessageId;
  private CatamaranException refusal; // of the first batch in `sent`, until the stream has ended; null: none
  private ProduceSessionResponse.End end; // this stream's last notice; null: none yet
  private boolean isOneByOne; // to find the batch that ends the stream
  private long unknownSince; // 0: the topic is known
  private CatamaranException lastError;

  TopicSession(String topic, ProducerOptions options, LongSupplier clock,
      Function<TopicSession, Streams<ProduceSessionRequest>> connect) {
    this.topic = topic;
    this.options = options;
    this.clock = clock;
    this.link = connect.apply(this);
  }

  void add(PendingRecord record) {
    queue.add(record);
  }

  boolean hasRecords() {
    return !queue.isEmpty() || !sent.isEmpty() || !unsent.isEmpty();
  }

  /** Sends what can be sent. */
  void pump() {
    if (!hasRecords()) return;
    if (link.canOpen()) open();
    if (opened == null || refusal != null || end != null) return;
    // After the first batch has expired, no new ones are sent. When all batches that might have
    // been stored have expired, the session restarts. So no record fails before its time.
    Batch first = sent.isEmpty() ? unsent.peekFirst() : sent.peekFirst();
    boolean isStuck = first != null && first.isExpired(clock.getAsLong());
    while (true) {
      Batch batch = unsent.peekFirst();
      if (batch != null) {
        if (!sent.isEmpty() && (isOneByOne || sentBytes + batch.bytes > opened.getWindowBytes())) return;
        if (isStuck && unsent.stream().noneMatch(Batch::mightBeStored)) return;
        send(unsent.removeFirst());
      } else {
        // Records gather while others are on their way.
        if (isStuck || queue.isEmpty() || !sent.isEmpty() && !queue.hasFullBatch()) return;
        long bytesMax = opened.getMessageBytesMax();
        unsent.addAll(queue.takeRound(partitionCount, bytesMax > 0 ? bytesMax : Long.MAX_VALUE));
      }
    }
  }

  void close() {
    closeStream(false);
    failAll(notStored());
  }

  private void open() {
    ProduceSessionRequest.Open.Builder open = ProduceSessionRequest.Open.newBuilder()
        .setTopic(topic).setAcks(options.acks).setCompression(options.compression).setNotices(true);
    if (resume != null) open.setResume(resume);
    link.open(ProduceSessionRequest.newBuilder().setOpen(open).build());
  }

  private void send(Batch batch) {
    batch.messageId = nextMessageId++;
    sent.addLast(batch);
    sentBytes += batch.bytes;
    ProduceSessionRequest.Send.Builder send = ProduceSessionRequest.Send.newBuilder()
        .setMessageId(batch.messageId).setPartition(batch.partition).setPartitionCount(batch.partitionCount);
    for (PendingRecord record : batch.records) send.addRecords(record.record.proto());
    link.send(ProduceSessionRequest.newBuilder().setSend(send).build());
  }

  @Override
  public void onResponse(ProduceSessionResponse response) {
    if (response.hasResume()) resume = response.getResume();
    partitionCount = Math.max(partitionCount, Math.max(response.getPartitionCount(), resume.getPartitionCount()));
    if (opened == null) {
      opened = response;
      nextMessageId = resume.getNextMessageId();
      unknownSince = 0;
      link.expectResponsesEvery(response.getAliveIntervalMs());
    } else if (response.hasEnd()) {
      end = response.getEnd();
    } else if (response.getMessageId() >= 0) {
      onAnswer(response.getResults(0));
    }
    pump();
  }

  private void onAnswer(PartitionResult result) {
    link.noteProgress();
    isOneByOne = false;
    if (result.hasError()) {
      refusal = CatamaranException.from(result.getError());
      if (opened.getAliveIntervalMs() == 0) onEnd(refusal, true); // this broker has no notice to wait for
      return;
    }
    Batch batch = sent.removeFirst();
    sentBytes -= batch.bytes;
    batch.succeed(result.getReceipt().getBaseOffset());
  }

  @Override
  public void onEnd(CatamaranException error, boolean isClean) {
    lastError = refusal != null ? refusal : error;
    boolean wasOpen = opened != null;
    // A broker of version 0.2 rejects some batches with the stream's status, and doesn't say which one it means.
    boolean isAboutABatch = refusal == null && !sent.isEmpty() && isAboutContent(error);
    isOneByOne |= isAboutABatch;
    boolean isRefused = refusal != null || isAboutABatch && sent.size() == 1;
    closeStream((refusal != null || isAboutABatch) && opened.getAliveIntervalMs() == 0);
    if (isRefused) {
      refuse(lastError);
    } else if (wasOpen || !error.isFinal() || resume == null && mayAppear(error)) {
      link.moveOn(error);
    } else if (resume != null) {
      restart(null);
    } else {
      failAll(error);
    }
    pump();
  }

  @Override
  public void onCanOpen() {
    pump();
  }

  private static boolean isAboutContent(CatamaranException error) {
    return IS_ABOUT_A_RECORD.contains(error.reason()) || error.reason().equals("UNKNOWN_PARTITION");
  }

  private boolean mayAppear(CatamaranException error) {
    if (!error.reason().equals("UNKNOWN_TOPIC")) return false;
    long now = clock.getAsLong();
    if (unknownSince == 0) unknownSince = now | 1;
    return now - unknownSince < UNKNOWN_TOPIC_NANOS;
  }

  /** The broker has rejected the first batch permanently. */
  private void refuse(CatamaranException error) {
    Batch batch = unsent.peekFirst();
    int count = batch.records.size();
    boolean isLost = LOSES_THE_SESSION.contains(error.reason());
    if (isLost || batch.isFixed || batch.isInDoubt && !isAboutContent(error)) {
      restart(isLost ? null : withHigherEpoch());
      link.moveOn(error);
    } else if (count > 1 && IS_ABOUT_A_RECORD.contains(error.reason())) {
      unsent.removeFirst();
      unsent.addFirst(batch.slice(count / 2, count));
      unsent.addFirst(batch.slice(0, count / 2));
    } else {
      unsent.removeFirst().fail(error);
    }
  }

  /**
   * Ends the stream. Its batches are sent again, and those that it might have stored are in doubt. So are the earlier
   * ones of their partitions: if those changed, a frozen broker could append a batch at the numbers of other records.
   *
   * @param isOldRejection a broker of version 0.2 has rejected a batch. It doesn't say what became of the others, but
   *     has finished them. They can still be split, or each invalid record would fail its neighbors.
   */
  private void closeStream(boolean isOldRejection) {
    link.cancel();
    Set<Integer> doubted = new HashSet<>(); // partitions
    while (!sent.isEmpty()) {
      Batch batch = sent.removeLast();
      if (refusal != null && sent.isEmpty()) { // it has an answer
        if (isOldRejection) doubted.clear();
      } else if (end == null || end.getMaybeStoredList().contains(batch.messageId)) {
        doubted.add(batch.partition);
      }
      batch.isInDoubt |= doubted.contains(batch.partition);
      batch.isFixed |= doubted.contains(batch.partition) && !isOldRejection;
      batch.messageId = Batch.NOT_SENT;
      unsent.addFirst(batch);
    }
    sentBytes = 0;
    opened = null;
    refusal = null;
    end = null;
  }

  /** Starts over with new sequence numbers. Batches in doubt fail, since they would be stored twice. */
  private void restart(ProduceSessionResume next) {
    List<PendingRecord> again = new ArrayList<>();
    for (Batch batch : unsent) {
      if (batch.isInDoubt) {
        batch.fail(maybeStored());
      } else {
        again.addAll(batch.records);
      }
    }
    unsent.clear();
    queue.putBack(again);
    resume = next;
    partitionCount = 0;
  }

  /** The higher epoch fences what is still on its way. */
  private ProduceSessionResume withHigherEpoch() {
    int epoch = resume.getProducer().getProducerEpoch() + 1;
    if (epoch > PRODUCER_EPOCH_MAX) return null;
    ProduceSessionResume.Builder next = resume.toBuilder().clearNextSequences();
    next.getProducerBuilder().setProducerEpoch(epoch);
    return next.build();
  }

  private void failAll(CatamaranException error) {
    restart(null);
    queue.failAll(error);
    unknownSince = 0;
  }

  /** Fails the records whose delivery timeout is over. */
  void tick() {
    long now = clock.getAsLong();
    List<Batch> uncertain = new ArrayList<>();
    for (ArrayDeque<Batch> batches : List.of(sent, unsent)) {
      for (Batch batch : batches) {
        if (batch.mightBeStored()) uncertain.add(batch);
        batch.expire(now, batch.mightBeStored() ? this::maybeStored : this::notStored);
      }
    }
    unsent.removeIf(batch -> batch.records.isEmpty());
    if (!uncertain.isEmpty() && uncertain.stream().allMatch(batch -> batch.isExpired(now))) {
      closeStream(false);
      restart(withHigherEpoch());
    }
    queue.expire(now, this::notStored);
    pump();
  }

  private CatamaranException notStored() {
    String message = "The record for topic " + topic + " wasn't stored within the delivery timeout." + cause();
    return lastError == null || lastError.outcome() == Outcome.UNKNOWN
        ? new CatamaranException("DEADLINE_EXCEEDED", message, Map.of(), lastError)
        : new CatamaranException(lastError.reason(), message, lastError.metadata(), lastError);
  }

  private CatamaranException maybeStored() {
    return new CatamaranException(CatamaranException.OUTCOME_UNKNOWN, "The record for topic " + topic
        + " might have been stored. Read the partition before you send it again." + cause(), Map.of(), lastError);
  }

  private String cause() {
    return lastError == null ? "" : " Last error: " + lastError.getMessage();
  }
}

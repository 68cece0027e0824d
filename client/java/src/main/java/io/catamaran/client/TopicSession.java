package io.catamaran.client;

import io.catamaran.client.CatamaranException.Outcome;
import io.catamaran.v1.ProduceResponse.PartitionResult;
import io.catamaran.v1.ProduceSessionRequest;
import io.catamaran.v1.ProduceSessionResponse;
import io.catamaran.v1.ProduceSessionResume;
import io.catamaran.v1.ProducerServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The records of one topic and their ProduceSession. Runs on the producer's thread only.
 *
 * <p>Each message has the records of one partition and is stored as one batch. The broker gives it a
 * sequence number, with which a message that is sent again is stored once. So a message that might
 * have been stored must be sent again unchanged, before any other of its partition. If that isn't
 * possible any more, the session restarts with a higher producer epoch, which fences what is still
 * on its way.
 */
final class TopicSession {
  private static final System.Logger LOG = System.getLogger("io.catamaran.client");

  private static final int MESSAGE_BYTES = 256 << 10; // a topic accepts batches of 1 MiB by default
  private static final int ROUND_BYTES = 4 * MESSAGE_BYTES;
  private static final int PRODUCER_EPOCH_MAX = 32767;
  private static final long TICK_MS = 100;
  private static final long OPEN_MS_MAX = 10_000;
  // How long a new topic can be unknown to the other brokers.
  private static final long UNKNOWN_TOPIC_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The topic or the producer's identity isn't the session's any more. A new session shows whether the
   * topic was recreated.
   */
  private static final Set<String> SESSION_IS_OVER = Set.of("UNKNOWN_TOPIC", "TOPIC_ID_MISMATCH",
      "VERSION_MISMATCH", "PRODUCER_FENCED", "UNKNOWN_PRODUCER", "OUT_OF_ORDER_SEQUENCE");
  /** About the content of a message. An earlier attempt can't have had another result. */
  private static final Set<String> CONTENT_IS_INVALID =
      Set.of("INVALID_ARGUMENT", "INVALID_RECORD", "RECORD_TOO_LARGE", "REQUEST_TOO_LARGE");
  /** Can be about any message of a stream, since the broker couldn't read it. */
  private static final Set<String> IS_UNREADABLE = Set.of("INVALID_ARGUMENT", "REQUEST_TOO_LARGE");
  /** About the client. Before such an end, the broker answers all messages that it has stored. */
  private static final Set<String> DENIES_ACCESS = Set.of("UNAUTHENTICATED", "PERMISSION_DENIED");
  /** About the client, too, but messages without an answer might have been stored. */
  private static final Set<String> ENDS_ACCESS =
      Set.of(CatamaranException.TLS_FAILED, CatamaranException.LOGIN_EXPIRED);

  private static final class Message {
    final int partition;
    final List<PendingRecord> records;
    final int bytes;
    boolean maybeStored; // by an attempt without an answer

    Message(int partition, List<PendingRecord> records) {
      this.partition = partition;
      this.records = records;
      this.bytes = records.stream().mapToInt(r -> r.bytes).sum();
    }

    /** Whether all its records have a result: only their place in the order matters. */
    boolean isExpired(long now) {
      return records.get(records.size() - 1).isExpired(now);
    }
  }

  private final String topic;
  private final ProducerOptions options;
  private final Brokers brokers;
  private final ScheduledExecutorService loop;

  private final ArrayDeque<PendingRecord> queue = new ArrayDeque<>(); // in no message yet
  private long queuedBytes;
  private long nextNumber;
  private ArrayDeque<Message> messages = new ArrayDeque<>(); // in the order of sending
  private int sent; // so many of them are on the stream, without an answer
  private long sentBytes;

  private Stream stream; // null: none
  private boolean isOpen; // the broker has answered `open`
  private boolean oneByOne; // to find the message that the broker can't read
  private long windowBytes;
  private long nextMessageId;
  private ProduceSessionResume resume; // null: a new session
  private int rounds; // chooses the partition of records without a key

  private String broker;
  private int failures; // in a row
  private boolean pausing;
  private boolean ticking;
  private long unknownSince; // 0: the topic is known
  private CatamaranException lastError;

  TopicSession(String topic, ProducerOptions options, Brokers brokers, ScheduledExecutorService loop) {
    this.topic = topic;
    this.options = options;
    this.brokers = brokers;
    this.loop = loop;
    this.broker = brokers.first();
  }

  void add(PendingRecord record) {
    record.number = nextNumber++;
    queue.addLast(record);
    queuedBytes += record.bytes;
  }

  /** Sends what can be sent. */
  void pump() {
    if (queue.isEmpty() && messages.isEmpty()) return;
    if (!ticking) {
      ticking = true;
      loop.schedule(this::tick, TICK_MS, TimeUnit.MILLISECONDS);
    }
    if (stream == null && !pausing) stream = new Stream();
    if (!isOpen) return;
    // After the first message has expired, no new ones are sent. When all messages that might have
    // been stored have expired, the session restarts. So no record fails before its time.
    boolean isStuck = !messages.isEmpty() && messages.peekFirst().isExpired(System.nanoTime());
    do {
      int index = 0;
      for (Message message : messages) {
        if (index++ < sent) continue;
        if (sent > 0 && (oneByOne || sentBytes + message.bytes > windowBytes)) return;
        if (isStuck && !message.maybeStored) return;
        send(message);
      }
      // Records gather while others are on their way.
    } while (!isStuck && (sent == 0 || queuedBytes >= MESSAGE_BYTES) && takeRound());
  }

  private void send(Message message) {
    ProduceSessionRequest.Send.Builder send = ProduceSessionRequest.Send.newBuilder()
        .setMessageId(nextMessageId++).setPartition(message.partition);
    for (PendingRecord record : message.records) send.addRecords(record.record.proto());
    sent++;
    sentBytes += message.bytes;
    stream.requests.onNext(ProduceSessionRequest.newBuilder().setSend(send).build());
  }

  /** Makes messages of the oldest records. */
  private boolean takeRound() {
    if (queue.isEmpty()) return false;
    int partitions = resume.getPartitionCount();
    int keyless = Math.floorMod(rounds++, partitions);
    Map<Integer, List<PendingRecord>> parts = new LinkedHashMap<>();
    Map<Integer, Integer> sizes = new LinkedHashMap<>();
    for (int bytes = 0; !queue.isEmpty() && bytes < ROUND_BYTES;) {
      PendingRecord record = queue.removeFirst();
      queuedBytes -= record.bytes;
      bytes += record.bytes;
      int partition = record.record.partition();
      if (partition == Record.CHOSEN_BY_KEY) {
        partition = record.record.proto().hasKey()
            ? Partitioner.partitionOf(record.record.proto().getKey(), partitions) : keyless;
      }
      if (sizes.getOrDefault(partition, 0) + record.bytes > MESSAGE_BYTES && sizes.get(partition) != null) {
        messages.addLast(new Message(partition, parts.remove(partition)));
        sizes.remove(partition);
      }
      parts.computeIfAbsent(partition, p -> new ArrayList<>()).add(record);
      sizes.merge(partition, record.bytes, Integer::sum);
    }
    parts.forEach((partition, records) -> messages.addLast(new Message(partition, records)));
    return true;
  }

  private void onAnswer(ProduceSessionResponse answer) {
    resume = answer.getResume();
    unknownSince = 0;
    brokers.answered(broker, stream.channel);
    if (answer.getMessageId() < 0) {
      isOpen = true;
      windowBytes = answer.getWindowBytes();
      nextMessageId = resume.getNextMessageId();
      pump();
      return;
    }
    failures = 0;
    oneByOne = false;
    Message message = messages.removeFirst();
    sent--;
    sentBytes -= message.bytes;
    PartitionResult result = answer.getResults(0);
    if (result.hasError()) {
      // The broker ends the session after this answer, when it has finished all other messages.
      closeStream(message.partition);
      refuse(message, CatamaranException.from(result.getError()));
    } else {
      long base = result.getReceipt().getBaseOffset();
      for (int i = 0; i < message.records.size(); i++) {
        message.records.get(i).result.complete(new Delivery(message.partition, base < 0 ? -1 : base + i));
      }
    }
    pump();
  }

  private void onEnd(CatamaranException error) {
    if (DENIES_ACCESS.contains(error.reason()) || ENDS_ACCESS.contains(error.reason())) {
      if (DENIES_ACCESS.contains(error.reason())) sent = 0;
      closeStream(-1);
      lastError = error;
      if (!error.isRetriable()) failAll(error);
      pause(broker);
      return;
    }
    boolean wasOpen = isOpen;
    // A broker that rejects a message has finished all others before it ends the stream, and has
    // stored nothing behind that message in its partition.
    boolean isVerdict = sent > 0 && error.outcome() == Outcome.REJECTED
        && (sent == 1 || !IS_UNREADABLE.contains(error.reason()));
    boolean isUnreadable = sent > 1 && IS_UNREADABLE.contains(error.reason());
    closeStream(isVerdict ? messages.peekFirst().partition : -1);
    lastError = error;
    if (SESSION_IS_OVER.contains(error.reason()) && (wasOpen || resume != null)) {
      restart(null);
      pause();
    } else if (error.isRetriable() || error.outcome() == Outcome.UNKNOWN || mayAppear(error)) {
      if (failures == 0 && !(queue.isEmpty() && messages.isEmpty())) {
        LOG.log(System.Logger.Level.WARNING, "Sending to topic {0} again: {1}", topic, error.getMessage());
      }
      pause();
    } else if (!wasOpen) {
      failAll(error);
    } else {
      oneByOne = isUnreadable;
      if (isVerdict) refuse(messages.removeFirst(), error);
      pump();
    }
  }

  private boolean mayAppear(CatamaranException error) {
    if (!error.reason().equals("UNKNOWN_TOPIC")) return false;
    long now = System.nanoTime();
    if (unknownSince == 0) unknownSince = now | 1;
    return now - unknownSince < UNKNOWN_TOPIC_NANOS;
  }

  private void pause() {
    pause(brokers.next(broker));
  }

  private void pause(String nextBroker) {
    broker = nextBroker;
    pausing = true;
    loop.schedule(() -> {
      pausing = false;
      pump();
    }, Brokers.backoffMs(failures++), TimeUnit.MILLISECONDS);
  }

  /** The broker rejected this message permanently. It was the first one, and isn't in `messages` any more. */
  private void refuse(Message message, CatamaranException error) {
    boolean isInvalid = CONTENT_IS_INVALID.contains(error.reason());
    boolean isOver = SESSION_IS_OVER.contains(error.reason());
    if (isOver || message.maybeStored && !isInvalid) {
      lastError = error;
      messages.addFirst(message);
      restart(isOver ? null : withHigherEpoch());
      pause();
    } else if (message.records.size() > 1 && (isInvalid || error.reason().equals("INVALID_TIMESTAMP"))) {
      // The batch is too large, or one record is invalid: the others can be stored.
      int half = message.records.size() / 2;
      messages.addFirst(new Message(message.partition,
          new ArrayList<>(message.records.subList(half, message.records.size()))));
      messages.addFirst(new Message(message.partition, new ArrayList<>(message.records.subList(0, half))));
    } else {
      for (PendingRecord record : message.records) record.result.completeExceptionally(error);
    }
  }

  /**
   * Starts over with new sequence numbers. Messages that might have been stored fail, since they would
   * be stored twice. All others return to the queue.
   */
  private void restart(ProduceSessionResume next) {
    closeStream(-1);
    List<PendingRecord> again = new ArrayList<>();
    for (Message message : messages) {
      if (message.maybeStored) {
        for (PendingRecord record : message.records) record.result.completeExceptionally(maybeStored());
      } else {
        again.addAll(message.records);
      }
    }
    messages = new ArrayDeque<>();
    again.sort(Comparator.comparingLong((PendingRecord record) -> record.number).reversed());
    for (PendingRecord record : again) {
      queue.addFirst(record);
      queuedBytes += record.bytes;
    }
    resume = next;
  }

  private ProduceSessionResume withHigherEpoch() {
    int epoch = resume.getProducer().getProducerEpoch() + 1;
    if (epoch > PRODUCER_EPOCH_MAX) return null;
    ProduceSessionResume.Builder next = resume.toBuilder().clearNextSequences();
    next.getProducerBuilder().setProducerEpoch(epoch);
    return next.build();
  }

  private void failAll(CatamaranException error) {
    for (Message message : messages) {
      for (PendingRecord record : message.records) {
        record.result.completeExceptionally(message.maybeStored ? maybeStored() : error);
      }
    }
    for (PendingRecord record : queue) record.result.completeExceptionally(error);
    messages.clear();
    queue.clear();
    queuedBytes = 0;
    unknownSince = 0;
    resume = null;
  }

  /** Fails the records whose delivery timeout is over. */
  private void tick() {
    ticking = false;
    long now = System.nanoTime();
    while (!queue.isEmpty() && queue.peekFirst().isExpired(now)) {
      PendingRecord record = queue.removeFirst();
      queuedBytes -= record.bytes;
      record.result.completeExceptionally(notStored());
    }
    int index = 0;
    boolean anyMaybeStored = false;
    boolean isLost = true; // all messages that might have been stored have expired
    for (Message message : messages) {
      boolean maybeStored = index++ < sent || message.maybeStored;
      anyMaybeStored |= maybeStored;
      isLost &= !maybeStored || message.isExpired(now);
      for (PendingRecord record : message.records) {
        if (!record.isExpired(now)) break;
        if (maybeStored) record.result.completeExceptionally(maybeStored());
      }
      if (!maybeStored) message.records.removeIf(record -> {
        if (record.isExpired(now)) record.result.completeExceptionally(notStored());
        return record.isExpired(now);
      });
    }
    messages.removeIf(message -> message.records.isEmpty());
    if (anyMaybeStored && isLost) {
      closeStream(-1);
      restart(withHigherEpoch());
    }
    pump();
  }

  private CatamaranException notStored() {
    String message = "The record for topic " + topic + " wasn't stored within the delivery timeout.";
    if (lastError == null || lastError.outcome() == Outcome.UNKNOWN) {
      String cause = lastError == null ? "" : " Last error: " + lastError.getMessage();
      return new CatamaranException("DEADLINE_EXCEEDED", message + cause, Map.of(), lastError);
    }
    return new CatamaranException(lastError.reason(), message + " Last error: " + lastError.getMessage(),
        lastError.metadata(), lastError);
  }

  private CatamaranException maybeStored() {
    String cause = lastError == null ? "" : " Last error: " + lastError.getMessage();
    return new CatamaranException(CatamaranException.OUTCOME_UNKNOWN,
        "The record for topic " + topic + " might have been stored. Read the partition before you send it again."
            + cause, Map.of(), lastError);
  }

  /**
   * Ends the stream. Messages without an answer might have been stored, except those of the partition
   * `refused` (-1: no partition).
   */
  private void closeStream(int refused) {
    int index = 0;
    for (Message message : messages) {
      if (index++ >= sent) break;
      message.maybeStored |= message.partition != refused;
    }
    sent = 0;
    sentBytes = 0;
    isOpen = false;
    if (stream != null) stream.channel.shutdownNow();
    stream = null;
  }

  void close() {
    closeStream(-1);
    pausing = true;
    failAll(notStored());
  }

  /** One connection to one broker. Its events are handled on the producer's thread. */
  private final class Stream implements StreamObserver<ProduceSessionResponse> {
    final ManagedChannel channel = brokers.connect(broker);
    final StreamObserver<ProduceSessionRequest> requests =
        ProducerServiceGrpc.newStub(channel).produceSession(this);

    Stream() {
      ProduceSessionRequest.Open.Builder open = ProduceSessionRequest.Open.newBuilder()
          .setTopic(topic).setAcks(options.acks).setCompression(options.compression);
      if (resume != null) open.setResume(resume);
      requests.onNext(ProduceSessionRequest.newBuilder().setOpen(open).build());
      loop.schedule(() -> {
        if (stream == this && !isOpen) {
          onEnd(new CatamaranException("LEADER_UNKNOWN", "The broker doesn't answer."));
        }
      }, OPEN_MS_MAX, TimeUnit.MILLISECONDS);
    }

    private void handle(Runnable event) {
      loop.execute(() -> {
        if (stream == this) event.run();
      });
    }

    @Override
    public void onNext(ProduceSessionResponse answer) {
      handle(() -> onAnswer(answer));
    }

    @Override
    public void onError(Throwable failure) {
      handle(() -> onEnd(brokers.judge(broker, CatamaranException.from(failure))));
    }

    @Override
    public void onCompleted() {
      handle(() -> onEnd(new CatamaranException(
          CatamaranException.OUTCOME_UNKNOWN, "The broker ended the session.")));
    }
  }
}

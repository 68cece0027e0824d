package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.catamaran.v1.ProduceResponse.PartitionResult;
import io.catamaran.v1.ProduceSessionRequest;
import io.catamaran.v1.ProduceSessionResponse;
import io.catamaran.v1.ProduceSessionResume;
import io.catamaran.v1.ProducerIdentity;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** A cluster as one producer sees it: the partitions of a topic, and one ProduceSession at a time. */
final class ModelSessions implements Streams<ProduceSessionRequest> {
  static final int PARTITIONS = 3;
  /** The start of a value that no partition accepts. */
  static final String INVALID = "invalid";
  /** The start of a value that is accepted at some times only, as with a timestamp near the topic's limit. */
  static final String BORDERLINE = INVALID + " at times";

  /** A message with the sequence number that its stream gave it. */
  private static final class Append {
    final ProduceSessionRequest.Send send;
    final ProducerIdentity producer;
    final int sequence;

    Append(ProduceSessionRequest.Send send, ProducerIdentity producer, int sequence) {
      this.send = send;
      this.producer = producer;
      this.sequence = sequence;
    }
  }

  final List<List<String>> logs = new ArrayList<>();
  TopicSession session;

  private final Random random;
  private final boolean isOld; // of version 0.2
  private final boolean leavesDoubts; // a stream can end before its messages have an outcome
  // By partition and producer id: the epoch, and the offset of each sequence number.
  private final Map<List<Long>, Integer> epochs = new HashMap<>();
  private final Map<List<Long>, List<Integer>> offsets = new HashMap<>();
  private final List<Append> late = new ArrayList<>(); // of streams that have ended
  private long lastProducerId;
  private boolean isPausing;

  private ProduceSessionRequest.Open open; // null: no stream
  private ProduceSessionResume.Builder resume; // null: `open` has no answer yet
  private final int[] sequences = new int[PARTITIONS]; // for the next message
  private final ArrayDeque<Append> unanswered = new ArrayDeque<>();

  ModelSessions(Random random, boolean isOld, boolean leavesDoubts) {
    this.random = random;
    this.isOld = isOld;
    this.leavesDoubts = leavesDoubts;
    for (int i = 0; i < PARTITIONS; i++) logs.add(new ArrayList<>());
  }

  // ---- what the cluster does ----

  /** Ends a pause, or answers the next message. */
  void serve() {
    if (isPausing) {
      isPausing = false;
      session.onCanOpen();
    } else if (open != null && resume == null) {
      answerOpen();
    } else if (!unanswered.isEmpty()) {
      answer(unanswered.removeFirst());
    }
  }

  /** Ends the stream. If its broker isn't frozen, it names the messages that it might still store. */
  void endStream(boolean isFrozen, String reason) {
    if (open == null) return;
    ProduceSessionResponse.Builder notice = ProduceSessionResponse.newBuilder().setMessageId(-2);
    ProduceSessionResponse.End.Builder end = notice.getEndBuilder();
    if (!isFrozen && !isOld && resume != null) {
      unanswered.removeIf(append -> !leavesDoubts || random.nextBoolean());
      for (Append append : unanswered) end.addMaybeStored(append.send.getMessageId());
      session.onResponse(notice.build());
    }
    cancel();
    session.onEnd(new CatamaranException(reason, ""), false);
  }

  void maybeRefuseResume() {
    if (open != null && resume == null && open.hasResume()) endStream(true, "UNKNOWN_PRODUCER");
  }

  /** One message of an earlier stream reaches its partition. Returns false if there is none. */
  boolean appendLate() {
    if (late.isEmpty()) return false;
    append(late.remove(random.nextInt(late.size())));
    return true;
  }

  private void answerOpen() {
    resume = open.getResume().toBuilder().setPartitionCount(PARTITIONS);
    if (!open.hasResume()) resume.getProducerBuilder().setProducerId(++lastProducerId);
    for (int i = 0; i < PARTITIONS; i++) {
      if (resume.getNextSequencesCount() == i) resume.addNextSequencesBuilder().setPartition(i);
      sequences[i] = resume.getNextSequences(i).getNextSequence();
    }
    session.onResponse(ProduceSessionResponse.newBuilder().setMessageId(-1).setResume(resume)
        .setAliveIntervalMs(isOld ? 0 : 1_000).setMessageBytesMax(300).setWindowBytes(200 + random.nextInt(2_000))
        .build());
  }

  private void answer(Append append) {
    PartitionResult result = append(append);
    resume.setNextMessageId(append.send.getMessageId() + 1);
    while (result.hasError() && isOld && !unanswered.isEmpty()) append(unanswered.removeFirst());
    if (!result.hasError()) {
      resume.getNextSequencesBuilder(append.send.getPartition())
          .setNextSequence(append.sequence + append.send.getRecordsCount());
    }
    session.onResponse(ProduceSessionResponse.newBuilder().setMessageId(append.send.getMessageId()).setResume(resume)
        .addResults(result).build());
    if (result.hasError() && !isOld) endStream(leavesDoubts && random.nextInt(4) == 0, "OUTCOME_UNKNOWN");
  }

  /** A real broker sends a producer's first batch alone. Here, the partition waits for sequence 0. */
  private PartitionResult append(Append append) {
    List<String> values = new ArrayList<>();
    append.send.getRecordsList().forEach(record -> values.add(record.getValue().toStringUtf8()));
    for (String value : values) {
      if (value.startsWith(BORDERLINE) ? random.nextBoolean() : value.startsWith(INVALID)) {
        return rejected("INVALID_TIMESTAMP");
      }
    }
    List<Long> key = List.of((long) append.send.getPartition(), append.producer.getProducerId());
    int epoch = append.producer.getProducerEpoch();
    int known = epochs.getOrDefault(key, -1);
    if (epoch < known) return rejected("PRODUCER_FENCED");
    List<Integer> stored = epoch == known ? offsets.get(key) : new ArrayList<>();
    if (append.sequence > stored.size()) return rejected("OUT_OF_ORDER_SEQUENCE");
    if (append.sequence == stored.size()) {
      List<String> log = logs.get(append.send.getPartition());
      for (String value : values) {
        stored.add(log.size());
        log.add(value);
      }
      epochs.put(key, epoch);
      offsets.put(key, stored);
    }
    PartitionResult.Builder result = PartitionResult.newBuilder();
    result.getReceiptBuilder().setBaseOffset(stored.get(append.sequence));
    return result.build();
  }

  private static PartitionResult rejected(String reason) {
    return PartitionResult.newBuilder().setError(io.catamaran.v1.Error.newBuilder().setReason(reason)).build();
  }

  // ---- what the producer does ----

  @Override
  public boolean canOpen() {
    return open == null && !isPausing;
  }

  @Override
  public void open(ProduceSessionRequest first) {
    open = first.getOpen();
  }

  @Override
  public void send(ProduceSessionRequest request) {
    ProduceSessionRequest.Send send = request.getSend();
    assertEquals(resume.getNextMessageId() + unanswered.size(), send.getMessageId());
    unanswered.add(new Append(send, resume.getProducer(), sequences[send.getPartition()]));
    sequences[send.getPartition()] += send.getRecordsCount();
  }

  @Override
  public void cancel() {
    late.addAll(unanswered);
    unanswered.clear();
    open = null;
    resume = null;
  }

  @Override
  public void expectResponsesEvery(int intervalMs) {}

  @Override
  public void noteProgress() {}

  @Override
  public void moveOn(CatamaranException error) {
    isPausing = true;
  }
}

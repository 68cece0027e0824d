package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.catamaran.client.ModelCluster.Append;
import io.catamaran.client.ModelCluster.Peer;
import io.catamaran.v1.ProduceResponse.PartitionResult;
import io.catamaran.v1.ProduceSessionRequest;
import io.catamaran.v1.ProduceSessionResponse;
import io.catamaran.v1.ProduceSessionResume;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** The streams of one session to a {@link ModelCluster}, one at a time. */
final class ModelSessions implements Streams<ProduceSessionRequest> {
  final List<String> dialed = new ArrayList<>(); // the address of each stream; null: any broker
  final List<ProduceSessionRequest.Send> sends = new ArrayList<>(); // on all streams

  private final ModelCluster cluster;
  private final Random random;
  private final TopicSession session;
  private boolean isPausing;

  private ProduceSessionRequest.Open open; // null: no stream
  private String address; // null: any broker
  private ProduceSessionResume.Builder resume; // null: the cluster hasn't answered `open`
  private ModelCluster.Topic topic;
  private long revision; // of the last layout on this stream
  private long nextMessageId;
  private final int[] sequences = new int[ModelCluster.PARTITIONS]; // for the next message
  private final List<Append> unanswered = new ArrayList<>();

  ModelSessions(ModelCluster cluster, TopicSession session) {
    this.cluster = cluster;
    this.random = cluster.random;
    this.session = session;
  }

  boolean isOpen() {
    return open != null;
  }

  // ---- what the cluster does ----

  /** Ends a pause, or sends the next response. */
  void serve() {
    if (isPausing) {
      isPausing = false;
      session.onCanOpen();
    } else if (open != null && resume == null) {
      answerOpen(address == null ? Peer.LEADER : cluster.peerAt(address));
    } else if (open != null && topic != cluster.topic()) {
      endStream(false, "UNKNOWN_TOPIC");
    } else if (open != null) {
      answerOne();
    }
  }

  /** Ends the stream. If its broker isn't frozen, it names the messages that it might still store. */
  void endStream(boolean isFrozen, String reason) {
    endStream(isFrozen, reason, Map.of());
  }

  /** Ends the stream because this partition can't store records now. */
  void endStreamFor(int partition) {
    endStream(false, "NOT_ENOUGH_REPLICAS", Map.of("partition", "cars-" + partition));
  }

  private void endStream(boolean isFrozen, String reason, Map<String, String> metadata) {
    if (open == null) return;
    if (!isFrozen && resume != null) {
      ProduceSessionResponse.Builder notice = ProduceSessionResponse.newBuilder().setMessageId(-2);
      notice.getEndBuilder().setUseAnotherBroker(reason.equals("SHUTTING_DOWN"));
      unanswered.removeIf(append -> !cluster.leavesDoubts || random.nextBoolean());
      for (Append append : unanswered) notice.getEndBuilder().addMaybeStored(append.send.getMessageId());
      ProduceSessionRequest.Open ending = open;
      session.onResponse(notice.build());
      if (open != ending) return; // the producer has canceled it
    }
    cancel();
    session.onEnd(new CatamaranException(reason, "", metadata, null), false);
  }

  void maybeRefuseResume() {
    if (open != null && resume == null && open.hasResume()) endStream(true, "UNKNOWN_PRODUCER");
  }

  private void answerOpen(Peer peer) {
    if (peer == Peer.SILENCE) return;
    if (peer == Peer.NOTHING || peer == Peer.OTHER_PROGRAM) {
      endStream(true, peer == Peer.NOTHING ? "OUTCOME_UNKNOWN" : "PERMISSION_DENIED");
      return;
    }
    topic = cluster.topic();
    if (open.hasResume() && !open.getResume().getTopicId().equals(topic.id)) {
      endStream(true, "VERSION_MISMATCH");
      return;
    }
    ProduceSessionResume.Builder next = open.getResume().toBuilder().setTopicId(topic.id);
    if (!open.hasResume()) next.setPartitionCount(topic.logs.size());
    if (!open.hasResume()) next.getProducerBuilder().setProducerId(++cluster.lastProducerId);
    for (int i = 0; i < sequences.length; i++) {
      if (next.getNextSequencesCount() == i) next.addNextSequencesBuilder().setPartition(i);
      sequences[i] = next.getNextSequences(i).getNextSequence();
    }
    nextMessageId = next.getNextMessageId();
    revision = -1;
    if (peer == Peer.LEADER) resume = next;
    int broker = address == null ? random.nextInt(ModelCluster.BROKERS) : ModelCluster.brokerAt(address);
    ProduceSessionResponse.Builder answer = response(-1).setResume(next)
        .setAliveIntervalMs(1_000).setMessageBytesMax(cluster.messageBytesMax)
        .setWindowBytes(cluster.windowBytes > 0 ? cluster.windowBytes : 200 + random.nextInt(2_000))
        .setClusterId(peer == Peer.OTHER_CLUSTER ? "theirs" : ModelCluster.ID)
        .setBrokerId(peer == Peer.OTHER_BROKER ? broker + 1 : broker);
    session.onResponse(answer.build());
  }

  private ProduceSessionResponse.Builder response(long messageId) {
    ProduceSessionResponse.Builder response = ProduceSessionResponse.newBuilder().setMessageId(messageId);
    response.setPartitionCount(topic.logs.size());
    if (open.getReportLayout() && revision < cluster.revision) {
      revision = cluster.revision;
      response.setLayout(cluster.layout());
    }
    return response;
  }

  /** Answers the first message of any partition, if the stream is unordered. Otherwise it shows that it runs. */
  private void answerOne() {
    int partition = unanswered.isEmpty() ? -1
        : unanswered.get(open.getUnordered() ? random.nextInt(unanswered.size()) : 0).send.getPartition();
    if (partition >= 0 && partition != cluster.stalledPartition) {
      answer(unanswered.stream().filter(append -> append.send.getPartition() == partition).findFirst().get());
    } else {
      session.onResponse(response(-2).setAlive(ProduceSessionResponse.Alive.getDefaultInstance()).build());
    }
  }

  private void answer(Append append) {
    unanswered.remove(append);
    PartitionResult result = cluster.append(append);
    resume.setNextMessageId(Math.max(resume.getNextMessageId(), append.send.getMessageId() + 1));
    if (!result.hasError()) {
      resume.getNextSequencesBuilder(append.send.getPartition())
          .setNextSequence(append.sequence + append.send.getRecordsCount());
    }
    session.onResponse(response(append.send.getMessageId()).setResume(resume).addResults(result).build());
    if (result.hasError()) endStream(cluster.leavesDoubts && random.nextInt(4) == 0, "OUTCOME_UNKNOWN");
  }

  // ---- what the producer does ----

  @Override
  public boolean canOpen() {
    return open == null && !isPausing;
  }

  @Override
  public void open(ProduceSessionRequest first) {
    assertTrue(canOpen());
    open = first.getOpen();
    address = null;
    dialed.add(null);
  }

  @Override
  public void openAt(String at, String clusterId, ProduceSessionRequest first) {
    assertTrue(canOpen());
    assertEquals(ModelCluster.ID, clusterId);
    open = first.getOpen();
    address = at;
    dialed.add(at);
  }

  @Override
  public void send(ProduceSessionRequest request) {
    assertNotNull(resume, "a record goes to an address that hasn't shown to be the leader");
    ProduceSessionRequest.Send send = FakeBroker.asReceived(request).getSend();
    assertEquals(nextMessageId++, send.getMessageId());
    assertTrue(send.getPartition() < topic.logs.size() && send.getPartitionCount() <= topic.logs.size());
    sends.add(send);
    unanswered.add(new Append(topic, send, resume.getProducer(), sequences[send.getPartition()]));
    sequences[send.getPartition()] += send.getRecordsCount();
  }

  @Override
  public void cancel() {
    cluster.late.addAll(unanswered);
    unanswered.clear();
    open = null;
    resume = null;
  }

  @Override
  public void expectResponsesEvery(int intervalMs) {}

  @Override
  public void noteProgress() {}

  @Override
  public void allowStay() {}

  @Override
  public void moveOn(CatamaranException error) {
    isPausing = true;
  }
}

package io.catamaran.client;

import com.google.protobuf.ByteString;
import io.catamaran.v1.ProduceResponse.PartitionResult;
import io.catamaran.v1.ProduceSessionRequest;
import io.catamaran.v1.ProduceSessionResponse;
import io.catamaran.v1.ProducerIdentity;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** A cluster as one producer sees it: the partitions of a topic, their leaders, and what is at their addresses. */
final class ModelCluster {
  static final String ID = "ours";
  static final int BROKERS = 3;
  static final int PARTITIONS = 4; // at first, and at most
  /** The start of a value that no partition accepts. */
  static final String INVALID = "invalid";
  /** The start of a value that is accepted at some times only, as with a timestamp near the topic's limit. */
  static final String BORDERLINE = INVALID + " at times";

  /** What a stream to a leader's address reaches. */
  enum Peer { LEADER, NOTHING, SILENCE, OTHER_BROKER, OTHER_CLUSTER, OTHER_PROGRAM }

  /** One topic of the name, from its creation to its deletion. */
  static final class Topic {
    final ByteString id;
    final List<List<String>> logs = new ArrayList<>();
    // By partition and producer id: the epoch, and the offset of each sequence number.
    private final Map<List<Long>, Integer> epochs = new HashMap<>();
    private final Map<List<Long>, List<Integer>> offsets = new HashMap<>();

    Topic(int number, int partitions) {
      id = ByteString.copyFromUtf8("topic " + number);
      while (logs.size() < partitions) logs.add(new ArrayList<>());
    }
  }

  /** A message with the sequence number that its stream gave it. */
  static final class Append {
    final Topic topic;
    final ProduceSessionRequest.Send send;
    final ProducerIdentity producer;
    final int sequence;

    Append(Topic topic, ProduceSessionRequest.Send send, ProducerIdentity producer, int sequence) {
      this.topic = topic;
      this.send = send;
      this.producer = producer;
      this.sequence = sequence;
    }
  }

  final Random random;
  final boolean leavesDoubts; // a stream can end before its messages have an outcome
  final List<Topic> topics = new ArrayList<>(List.of(new Topic(0, PARTITIONS)));
  final List<ModelSessions> links = new ArrayList<>(); // the shared session's first
  final List<Append> late = new ArrayList<>(); // of streams that have ended
  final Peer[] peers = new Peer[BROKERS]; // by broker id
  long lastProducerId;
  long revision;
  int stalledPartition = -1; // it answers nothing
  int batchBytesMax = 250;
  int messageBytesMax = 300;
  int windowBytes; // 0: a small random one

  private final int[] leaders = new int[PARTITIONS];
  private final int[] ports = new int[BROKERS];

  ModelCluster(Random random, boolean leavesDoubts) {
    this.random = random;
    this.leavesDoubts = leavesDoubts;
    Arrays.fill(peers, Peer.LEADER);
    Arrays.setAll(leaders, partition -> partition % BROKERS);
  }

  ModelSessions connect(TopicSession session) {
    links.add(new ModelSessions(this, session));
    return links.get(links.size() - 1);
  }

  Topic topic() {
    return topics.get(topics.size() - 1);
  }

  void recreateTopic(int partitions) {
    topics.add(new Topic(topics.size(), partitions));
    revision++;
  }

  void addPartition() {
    if (topic().logs.size() < PARTITIONS) topic().logs.add(new ArrayList<>());
    revision++;
  }

  /** -1: no leader. */
  void elect(int partition, int broker) {
    leaders[partition] = broker;
    revision++;
  }

  void changeAddress(int broker) {
    ports[broker]++;
    revision++;
  }

  String addressOf(int broker) {
    return broker + ":" + ports[broker];
  }

  static int brokerAt(String address) {
    return Integer.parseInt(address.split(":")[0]);
  }

  Peer peerAt(String address) {
    return address.equals(addressOf(brokerAt(address))) ? peers[brokerAt(address)] : Peer.NOTHING;
  }

  ProduceSessionResponse.Layout layout() {
    var layout = ProduceSessionResponse.Layout.newBuilder().setRevision(revision).setBatchBytesMax(batchBytesMax);
    for (int broker = 0; broker < BROKERS; broker++) {
      var leader = ProduceSessionResponse.Leader.newBuilder().setBrokerId(broker).setAddress(addressOf(broker));
      for (int partition = 0; partition < topic().logs.size(); partition++) {
        if (leaders[partition] == broker) leader.addPartitions(partition);
      }
      if (leader.getPartitionsCount() > 0) layout.addLeaders(leader);
    }
    return layout.build();
  }

  /** One message of an earlier stream reaches its partition. Returns false if there is none. */
  boolean appendLate() {
    if (late.isEmpty()) return false;
    append(late.remove(random.nextInt(late.size())));
    return true;
  }

  /** A real broker sends a producer's first batch alone. Here, the partition waits for sequence 0. */
  PartitionResult append(Append append) {
    Topic topic = append.topic;
    if (topic != topic()) return rejected("UNKNOWN_TOPIC");
    List<String> values = new ArrayList<>();
    append.send.getRecordsList().forEach(record -> values.add(record.getValue().toStringUtf8()));
    for (String value : values) {
      if (value.startsWith(BORDERLINE) ? random.nextBoolean() : value.startsWith(INVALID)) {
        return rejected("INVALID_TIMESTAMP");
      }
    }
    List<Long> key = List.of((long) append.send.getPartition(), append.producer.getProducerId());
    int epoch = append.producer.getProducerEpoch();
    int known = topic.epochs.getOrDefault(key, -1);
    if (epoch < known) return rejected("PRODUCER_FENCED");
    List<Integer> stored = epoch == known ? topic.offsets.get(key) : new ArrayList<>();
    if (append.sequence > stored.size()) return rejected("OUT_OF_ORDER_SEQUENCE");
    if (append.sequence == stored.size()) {
      List<String> log = topic.logs.get(append.send.getPartition());
      for (String value : values) {
        stored.add(log.size());
        log.add(value);
      }
      topic.epochs.put(key, epoch);
      topic.offsets.put(key, stored);
    }
    PartitionResult.Builder result = PartitionResult.newBuilder();
    result.getReceiptBuilder().setBaseOffset(stored.get(append.sequence));
    return result.build();
  }

  private static PartitionResult rejected(String reason) {
    return PartitionResult.newBuilder().setError(io.catamaran.v1.Error.newBuilder().setReason(reason)).build();
  }
}

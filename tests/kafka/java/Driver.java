import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileReader;
import java.io.IOException;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

/** The driver of the Java clients (../README.md). Its variant is the group protocol. It uses only what 3.9 has. */
public final class Driver {
  private static final Duration POLL = Duration.ofMillis(100);
  private static String protocol;
  private static final Properties common = new Properties();
  private static Consumer<String, String> reader;
  private static Consumer<String, String> opened;
  private static Iterator<ConsumerRecord<String, String>> polled;
  private static final Map<String, Producer<String, String>> producers = new HashMap<>();

  public static void main(String[] arguments) throws IOException {
    protocol = arguments[0];
    common.put("bootstrap.servers", arguments[1]);
    if (System.getenv("DRIVER_SETTINGS") != null) common.load(new FileReader(System.getenv("DRIVER_SETTINGS")));
    var input = new Scanner(System.in);
    if (arguments.length > 2) {
      member(arguments[2], arguments[3], CompletableFuture.runAsync(input::hasNextLine));
      return;
    }
    try (var admin = Admin.create(common)) {
      while (input.hasNextLine()) {
        try {
          say("ok", run(admin, input.nextLine().split(" ")));
        } catch (Exception error) {
          say("error", List.of(error.toString().replace('\n', ' ')));
        }
      }
    }
  }

  private static void say(String first, Collection<?> words) {
    System.out.println(first + " " + String.join(" ", words.stream().map(String::valueOf).toList()));
  }

  @SuppressWarnings({"deprecation", "removal"})
  private static Collection<?> run(Admin admin, String[] words) throws Exception {
    var name = words.length > 1 ? words[1] : "";
    var names = List.of(name);
    var partition = new TopicPartition(name, 0);
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
    return switch (words[0]) {
      case "produce" -> produce(name, words[2], Arrays.copyOfRange(words, 3, words.length));
      case "send" -> done(producers.computeIfAbsent(words[2], unused ->
          new KafkaProducer<>(common, new StringSerializer(), new StringSerializer()))
          .send(new ProducerRecord<>(name, words[3])));
      case "consume" -> consume(partition, Long.parseLong(words[2]), Integer.parseInt(words[3]));
      case "offset" -> List.of(admin.listOffsets(Map.of(partition, OffsetSpec.forTimestamp(Long.parseLong(words[2]))))
          .partitionResult(partition).get().offset());
      case "brokers" -> admin.describeCluster().nodes().get().stream().map(n -> n.host() + ":" + n.port()).toList();
      case "topics" -> admin.listTopics().names().get();
      case "partitions" -> List.of(admin.describeTopics(names).allTopicNames().get().get(name).partitions().size());
      case "create" -> done(admin.createTopics(List.of(
          new NewTopic(name, Optional.of(Integer.parseInt(words[2])), Optional.empty())
              .configs(Map.of(words[3], words[4])))).all());
      case "grow" -> done(
          admin.createPartitions(Map.of(name, NewPartitions.increaseTo(Integer.parseInt(words[2])))).all());
      case "get" -> List.of(admin.describeConfigs(List.of(resource)).all().get().get(resource).get(words[2]).value());
      case "set" -> done(admin.incrementalAlterConfigs(Map.of(resource,
          List.of(new AlterConfigOp(new ConfigEntry(words[2], words[3]), AlterConfigOp.OpType.SET)))).all());
      case "delete_records" -> done(
          admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(Long.parseLong(words[2])))).all());
      case "delete" -> done(admin.deleteTopics(names).all());
      case "groups" -> admin.listConsumerGroups().all().get().stream().map(group -> group.groupId()).toList();
      case "members" -> List.of(admin.describeConsumerGroups(names).all().get().get(name).members().size());
      case "committed" -> admin.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata().get().values().stream()
          .map(OffsetAndMetadata::offset).toList();
      case "delete_group" -> done(admin.deleteConsumerGroups(names).all());
      case "begin" -> done(() -> producers.computeIfAbsent(name, Driver::transactional).beginTransaction());
      case "write" -> done(
          producers.get(name).send(new ProducerRecord<>(words[2], Integer.valueOf(words[3]), null, words[4])));
      case "advance" -> done(() -> producers.get(name).sendOffsetsToTransaction(
          Map.of(partition, new OffsetAndMetadata(Long.parseLong(words[2]))), new ConsumerGroupMetadata(name)));
      case "commit" -> done(producers.get(name)::commitTransaction);
      case "abort" -> done(producers.get(name)::abortTransaction);
      case "read_committed" -> readCommitted(partition, Integer.parseInt(words[2]));
      case "open" -> done(() -> open(partition, words[2], words.length > 3 ? Long.valueOf(words[3]) : null));
      case "take" -> take(Integer.parseInt(words[1]));
      default -> throw new IllegalArgumentException("unknown command " + words[0]);
    };
  }

  private static Properties with(Map<String, Object> more) {
    var settings = (Properties) common.clone();
    settings.putAll(more);
    return settings;
  }

  private static List<?> done(Future<?> change) throws Exception {
    change.get();
    return List.of();
  }

  private static List<?> done(Runnable call) {
    call.run();
    return List.of();
  }

  private static Producer<String, String> transactional(String id) {
    var producer =
        new KafkaProducer<>(with(Map.of("transactional.id", id)), new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  private static List<Long> produce(String topic, String codec, String[] records) throws Exception {
    var settings = with(Map.of("compression.type", codec, "linger.ms", 100));
    var reports = new ArrayList<Future<RecordMetadata>>();
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (var text : records) {
        var fields = Arrays.stream(text.split(",")).map(field -> field.equals("-") ? null : field).toList();
        var record = new ProducerRecord<>(topic, 0, Long.valueOf(fields.get(0)), fields.get(1), fields.get(2));
        record.headers().add("h", fields.get(3).getBytes(UTF_8));
        reports.add(producer.send(record));
      }
    }
    var offsets = new ArrayList<Long>();
    for (var report : reports) offsets.add(report.get().offset());
    return offsets;
  }

  private static Consumer<String, String> consumer(Map<String, Object> more) {
    var settings = with(more);
    settings.put("group.protocol", protocol);
    if (protocol.equals("classic")) settings.put("heartbeat.interval.ms", 200);
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }

  private static List<String> consume(TopicPartition partition, long offset, int count) {
    var records = new ArrayList<String>();
    if (reader == null) reader = consumer(Map.of("fetch.max.wait.ms", 10));
    reader.assign(List.of(partition));
    reader.seek(partition, offset);
    while (records.size() < count) {
      for (var r : reader.poll(POLL)) {
        records.add(r.offset() + "," + r.timestamp() + "," + Objects.toString(r.key(), "-") + ","
            + Objects.toString(r.value(), "-") + "," + new String(r.headers().lastHeader("h").value(), UTF_8));
      }
    }
    return records;
  }

  private static List<String> readCommitted(TopicPartition partition, int count) {
    var values = new ArrayList<String>();
    try (var consumer = consumer(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"))) {
      consumer.assign(List.of(partition));
      while (values.size() < count) consumer.poll(POLL).forEach(record -> values.add(record.value()));
    }
    return values;
  }

  private static void open(TopicPartition partition, String isolation, Long time) {
    if (opened != null) opened.close();
    opened = consumer(Map.of("isolation.level", isolation));
    opened.assign(List.of(partition));
    opened.seek(partition, time == null ? 0 : opened.offsetsForTimes(Map.of(partition, time)).get(partition).offset());
    polled = Collections.emptyIterator();
  }

  private static List<String> take(int count) {
    var values = new ArrayList<String>();
    while (values.size() < count) {
      if (polled.hasNext()) values.add(polled.next().value());
      else polled = opened.poll(POLL).iterator();
    }
    return values;
  }

  private static void member(String group, String topic, Future<?> endOfInput) {
    try (var consumer =
        consumer(Map.of("group.id", group, "auto.offset.reset", "earliest", "auto.commit.interval.ms", 100))) {
      consumer.subscribe(List.of(topic));
      List<Integer> assigned = List.of();
      while (!endOfInput.isDone()) {
        for (var record : consumer.poll(POLL)) say("record", List.of(record.value()));
        var now = consumer.assignment().stream().map(TopicPartition::partition).toList();
        if (!now.equals(assigned)) say("assigned", now);
        assigned = now;
      }
    }
  }
}

package io.catamaran.client;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.catamaran.v1.TransactRequest;
import io.catamaran.v1.TransactResponse;
import io.catamaran.v1.TransactionSummary;
import io.grpc.MethodDescriptor;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;

/** Translates the commands of tests/conformance/README.md into calls of the library. */
public final class ConformanceDriver {
  private static final int TEXT_BYTES_MAX = 1_000;
  static final Gson GSON = new GsonBuilder().serializeNulls().disableHtmlEscaping().create();

  private String bootstrap;
  private Security security;
  private Admin admin;
  private Producer producer;
  private final Map<String, GroupConsumer> readers = new HashMap<>();
  private final List<Map<String, Object>> gaps = new ArrayList<>(); // of the current `read`
  private final Map<String, Writer> writers = new HashMap<>();
  private final Map<String, Processor> copiers = new HashMap<>();
  private final Map<String, FutureTask<Void>> copies = new HashMap<>(); // the runs of the copiers
  private QueueDriver queues;
  private List<CompletableFuture<Delivery>> sent = new ArrayList<>();

  public static void main(String[] args) throws Exception {
    ConformanceDriver driver = new ConformanceDriver();
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    for (String line; (line = in.readLine()) != null;) {
      JsonObject answer = new JsonObject();
      try {
        driver.run(GSON.fromJson(line, JsonObject.class), answer);
      } catch (CatamaranException e) {
        answer.add("error", error(e));
      }
      out.println(GSON.toJson(answer));
    }
    driver.readers.values().forEach(GroupConsumer::close);
    driver.writers.values().forEach(Writer::close);
    driver.copiers.values().forEach(Processor::stop); // The process ends after their threads.
    if (driver.queues != null) driver.queues.close();
    try {
      if (driver.producer != null) driver.producer.close();
    } catch (CatamaranException e) {
      System.err.println(e.getMessage()); // a case can end before it has looked at its results
    }
  }

  @SuppressWarnings("unchecked")
  private JsonElement call(String[] names, JsonElement request) {
    try {
      MethodDescriptor<Message, Message> method = (MethodDescriptor<Message, Message>)
          Class.forName("io.catamaran.v1." + names[0] + "Grpc").getMethod("get" + names[1] + "Method").invoke(null);
      Message.Builder fields = (Message.Builder)
          Class.forName("io.catamaran.v1." + names[1] + "Request").getMethod("newBuilder").invoke(null);
      JsonFormat.parser().merge(request.toString(), fields);
      String response = JsonFormat.printer().preservingProtoFieldNames().print(admin.call(method, fields.build()));
      return GSON.fromJson(response, JsonElement.class);
    } catch (ReflectiveOperationException | InvalidProtocolBufferException e) {
      throw new IllegalArgumentException(e);
    }
  }

  private void run(JsonObject command, JsonObject answer) throws InterruptedException {
    switch (command.get("do").getAsString()) {
      case "connect":
        bootstrap = String.join(",", strings(command, "bootstrap"));
        if (command.has("security")) security = security(command.getAsJsonObject("security"));
        admin = new Admin(bootstrap, new AdminOptions().security(security));
        queues = new QueueDriver(bootstrap, security, admin);
        producer = new Producer(bootstrap, new ProducerOptions().security(security)
            .deliveryTimeout(Duration.ofMillis(command.get("delivery_timeout_ms").getAsLong())));
        break;
      case "create_topic":
        admin.createTopic(command.get("topic").getAsString(), command.get("partitions").getAsInt(),
            command.get("replication_factor").getAsInt(), configs(command));
        break;
      case "delete_topic":
        admin.deleteTopic(command.get("topic").getAsString());
        break;
      case "add_partitions":
        admin.addPartitions(command.get("topic").getAsString(), command.get("partitions").getAsInt());
        break;
      case "describe_topic":
        answer.addProperty("partitions", admin.describeTopic(command.get("topic").getAsString()).getPartitionsCount());
        break;
      case "call":
        answer.add("response", call(command.get("method").getAsString().split("/"), command.get("request")));
        break;
      case "list_topics":
        answer.add("topics", GSON.toJsonTree(admin.listTopics()));
        break;
      case "send":
        for (JsonElement record : command.getAsJsonArray("records")) {
          CompletableFuture<Delivery> result = producer.send(record(command, record.getAsJsonObject()));
          if (!isSet(command, "forget")) sent.add(result);
        }
        break;
      case "flush":
        JsonArray results = new JsonArray();
        sent.forEach(result -> results.add(result(result)));
        sent = new ArrayList<>();
        answer.add("results", results);
        producer.flush();
        break;
      case "close_producer":
        producer.close();
        break;
      case "defaults":
        answer.addProperty("poll_interval_max_ms", new GroupConsumerOptions().pollIntervalMax.toMillis());
        break;
      case "subscribe":
        readers.put(command.get("reader").getAsString(),
            new GroupConsumer(bootstrap, command.get("group").getAsString(), strings(command, "topics"),
                readerOptions(command)));
        break;
      case "read":
        try {
          read(readers.get(command.get("reader").getAsString()), command, answer);
        } finally {
          answer.add("gaps", GSON.toJsonTree(gaps));
          gaps.clear();
        }
        break;
      case "commit":
        readers.get(command.get("reader").getAsString()).commitSync();
        break;
      case "close_reader":
        readers.remove(command.get("reader").getAsString()).close();
        break;
      default:
        runTransactions(command, answer);
    }
  }

  private void runTransactions(JsonObject command, JsonObject answer) throws InterruptedException {
    switch (command.get("do").getAsString()) {
      case "open_writer":
        Writer writer = new Writer(bootstrap, command.get("name").getAsString(), new WriterOptions().security(security));
        writers.put(command.get("writer").getAsString(), writer);
        answer.addProperty("sequence", writer.sequence());
        answer.addProperty("state", new String(writer.state(), StandardCharsets.UTF_8));
        break;
      case "transact":
        transact(writers.get(command.get("writer").getAsString()), command, answer);
        break;
      case "start_copy":
        startCopy(command.get("copier").getAsString(), command);
        break;
      case "stop_copy":
        stopCopy(command.get("copier").getAsString());
        break;
      case "describe_transaction":
        TransactionSummary summary = admin.describeTransaction(command.get("id").getAsString()).getTransaction();
        answer.addProperty("state", summary.getState().name().replace("TRANSACTION_STATE_", "").toLowerCase(Locale.ROOT));
        answer.addProperty("sequence", summary.getSequence());
        break;
      case "list_transactions":
        answer.add("ids", GSON.toJsonTree(admin.listTransactions(true).stream().map(TransactionSummary::getId).toArray()));
        break;
      case "abort_transaction":
        admin.abortTransaction(command.get("id").getAsString());
        break;
      default:
        queues.run(command, answer);
    }
  }

  private static void transact(Writer writer, JsonObject command, JsonObject answer) {
    List<Record> records = new ArrayList<>();
    for (JsonElement record : command.getAsJsonArray("records")) {
      records.add(record(record.getAsJsonObject(), record.getAsJsonObject()));
    }
    TransactRequest.Progress progress = command.has("progress") ? progress(command.getAsJsonObject("progress")) : null;
    JsonArray partitions = new JsonArray();
    for (TransactResponse.Written written : writer.transact(records, progress, bytes(command.get("state")))) {
      partitions.add(GSON.toJsonTree(Map.of("topic", written.getTopic(), "partition", written.getPartition(),
          "first_offset", written.getFirstOffset(), "last_offset", written.getLastOffset())));
    }
    answer.addProperty("sequence", writer.sequence());
    answer.add("partitions", partitions);
  }

  private static TransactRequest.Progress progress(JsonObject json) {
    TransactRequest.Progress.Builder progress =
        TransactRequest.Progress.newBuilder().setGroup(json.get("group").getAsString());
    for (JsonElement element : json.getAsJsonArray("offsets")) {
      JsonObject offset = element.getAsJsonObject();
      TransactRequest.Processed.Builder processed = progress.addPartitionsBuilder();
      processed.getNextBuilder().setTopic(offset.get("topic").getAsString())
          .setPartition(offset.get("partition").getAsInt()).setOffset(offset.get("offset").getAsLong());
      if (offset.has("first_offset")) processed.setFirstOffset(offset.get("first_offset").getAsLong());
    }
    return progress.build();
  }

  private void startCopy(String name, JsonObject command) {
    String to = command.get("to").getAsString();
    Processor copier = new Processor(bootstrap, command.get("group").getAsString(),
        List.of(command.get("from").getAsString()), new ProcessorOptions().consumer(readerOptions(command)));
    copiers.put(name, copier);
    copies.put(name, new FutureTask<>(() -> {
      copier.run(records -> records.stream().map(r -> Record.of(to, r.key(), r.value())).collect(Collectors.toList()));
      return null;
    }));
    new Thread(copies.get(name)).start();
  }

  private void stopCopy(String name) throws InterruptedException {
    copiers.remove(name).stop();
    try {
      copies.remove(name).get();
    } catch (ExecutionException e) {
      throw (CatamaranException) e.getCause();
    }
  }

  private static Security security(JsonObject given) {
    Security security = new Security();
    if (given.has("ca_file")) security.caFile(path(given, "ca_file"));
    if (given.has("server_name")) security.serverName(given.get("server_name").getAsString());
    if (given.has("key_file")) security.certificate(path(given, "certificate_file"), path(given, "key_file"));
    if (given.has("user")) security.password(given.get("user").getAsString(), given.get("password").getAsString());
    if (given.has("token_file")) security.token(() -> Files.readString(path(given, "token_file")));
    return security;
  }

  private static Path path(JsonObject object, String field) {
    return Path.of(object.get(field).getAsString());
  }

  private GroupConsumerOptions readerOptions(JsonObject command) {
    GroupConsumerOptions options = new GroupConsumerOptions().security(security);
    if (command.has("instance_id")) options.instanceId(command.get("instance_id").getAsString());
    if (command.has("session_timeout_ms")) {
      options.sessionTimeout(Duration.ofMillis(command.get("session_timeout_ms").getAsLong()));
    }
    if (command.has("poll_interval_max_ms")) {
      Duration interval = Duration.ofMillis(command.get("poll_interval_max_ms").getAsLong());
      options = interval.isZero() ? options.noPollIntervalMax() : options.pollIntervalMax(interval);
    }
    if (isSet(command, "on_gap")) {
      options.onGap(gap -> gaps.add(Map.of("topic", gap.topic(), "partition", gap.partition(), "position", gap.position(),
          "cause", gap.cause().name().replace("CAUSE_", "").toLowerCase(Locale.ROOT), "resumes_at", gap.resumesAt())));
    }
    return options;
  }

  private static boolean isSet(JsonObject command, String field) {
    return command.has(field) && command.get(field).getAsBoolean();
  }

  private static void read(GroupConsumer reader, JsonObject command, JsonObject answer) throws InterruptedException {
    JsonArray records = new JsonArray();
    answer.add("records", records); // stays beside an error
    int count = command.get("count").getAsInt();
    long deadline = System.nanoTime() + Duration.ofMillis(command.get("timeout_ms").getAsLong()).toNanos();
    for (long left; records.size() < count && (left = deadline - System.nanoTime()) > 0;) {
      reader.poll(Duration.ofNanos(left), count - records.size()).forEach(record -> records.add(json(record)));
    }
    try {
      if (!command.has("commit") || command.get("commit").getAsBoolean()) reader.commitSync();
    } catch (CatamaranException e) {
      answer.add("commit_error", error(e));
    }
  }

  /** {@code target} has the topic and the partition. */
  private static Record record(JsonObject target, JsonObject json) {
    Record record = Record.of(target.get("topic").getAsString(), bytes(json.get("key")), bytes(json.get("value")));
    if (target.has("partition")) record = record.withPartition(target.get("partition").getAsInt());
    if (json.has("headers")) {
      for (JsonElement header : json.getAsJsonArray("headers")) {
        JsonArray pair = header.getAsJsonArray();
        record = record.withHeader(pair.get(0).getAsString(), bytes(pair.get(1)));
      }
    }
    return record;
  }

  static JsonObject json(ConsumerRecord record) {
    JsonObject json = new JsonObject();
    json.addProperty("topic", record.topic());
    json.addProperty("partition", record.partition());
    json.addProperty("offset", record.offset());
    json.add("key", json(record.key()));
    json.add("value", json(record.value()));
    if (!record.headers().isEmpty()) {
      JsonArray headers = new JsonArray();
      for (Header header : record.headers()) {
        JsonArray pair = new JsonArray();
        pair.add(header.name());
        pair.add(json(header.value()));
        headers.add(pair);
      }
      json.add("headers", headers);
    }
    return json;
  }

  private static JsonObject result(CompletableFuture<Delivery> result) {
    JsonObject json = new JsonObject();
    try {
      Delivery delivery = result.join();
      json.addProperty("partition", delivery.partition());
      json.addProperty("offset", delivery.offset());
    } catch (CompletionException e) {
      json.add("error", error((CatamaranException) e.getCause()));
    }
    return json;
  }

  private static JsonObject error(CatamaranException e) {
    JsonObject error = new JsonObject();
    error.addProperty("reason", e.reason());
    error.addProperty("outcome", e.outcome().name().toLowerCase());
    error.addProperty("message", e.getMessage());
    error.add("metadata", GSON.toJsonTree(e.metadata()));
    return error;
  }

  static Map<String, String> configs(JsonObject command) {
    Map<String, String> configs = new HashMap<>();
    command.getAsJsonObject("configs").asMap().forEach((name, value) -> configs.put(name, value.getAsString()));
    return configs;
  }

  static List<String> strings(JsonObject command, String field) {
    return Arrays.asList(GSON.fromJson(command.get(field), String[].class));
  }

  private static byte[] bytes(JsonElement value) {
    if (value == null || value.isJsonNull()) return null;
    if (!value.isJsonObject()) return value.getAsString().getBytes(StandardCharsets.UTF_8);
    byte[] filled = new byte[value.getAsJsonObject().get("bytes").getAsInt()];
    Arrays.fill(filled, (byte) value.getAsJsonObject().get("fill").getAsString().charAt(0));
    return filled;
  }

  private static JsonElement json(byte[] value) {
    if (value == null) return JsonNull.INSTANCE;
    if (value.length <= TEXT_BYTES_MAX) return GSON.toJsonTree(new String(value, StandardCharsets.UTF_8));
    JsonObject filled = new JsonObject();
    filled.addProperty("fill", String.valueOf((char) value[0]));
    filled.addProperty("bytes", value.length);
    for (byte b : value) {
      if (b != value[0]) {
        filled.addProperty("mixed", true);
        break;
      }
    }
    return filled;
  }
}

package io.catamaran.client;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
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
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Translates the commands of tests/conformance/README.md into calls of the library. */
public final class ConformanceDriver {
  private static final int TEXT_BYTES_MAX = 1_000;
  private static final Gson GSON = new GsonBuilder().serializeNulls().disableHtmlEscaping().create();

  private String bootstrap;
  private Security security;
  private Admin admin;
  private Producer producer;
  private final Map<String, GroupConsumer> readers = new HashMap<>();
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
    if (driver.producer != null) driver.producer.close();
  }

  private void run(JsonObject command, JsonObject answer) throws InterruptedException {
    switch (command.get("do").getAsString()) {
      case "connect":
        bootstrap = String.join(",", strings(command, "bootstrap"));
        if (command.has("security")) security = security(command.getAsJsonObject("security"));
        admin = new Admin(bootstrap, new AdminOptions().security(security));
        producer = new Producer(bootstrap, new ProducerOptions().security(security)
            .deliveryTimeout(Duration.ofMillis(command.get("delivery_timeout_ms").getAsLong())));
        break;
      case "create_topic":
        Map<String, String> configs = new HashMap<>();
        command.getAsJsonObject("configs").entrySet()
            .forEach(entry -> configs.put(entry.getKey(), entry.getValue().getAsString()));
        admin.createTopic(command.get("topic").getAsString(), command.get("partitions").getAsInt(),
            command.get("replication_factor").getAsInt(), configs);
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
      case "list_topics":
        answer.add("topics", GSON.toJsonTree(admin.listTopics()));
        break;
      case "send":
        for (JsonElement record : command.getAsJsonArray("records")) {
          sent.add(producer.send(record(command, record.getAsJsonObject())));
        }
        break;
      case "flush":
        producer.flush();
        JsonArray results = new JsonArray();
        sent.forEach(result -> results.add(result(result)));
        sent = new ArrayList<>();
        answer.add("results", results);
        break;
      case "subscribe":
        readers.put(command.get("reader").getAsString(),
            new GroupConsumer(bootstrap, command.get("group").getAsString(), strings(command, "topics"),
                readerOptions(command)));
        break;
      case "read":
        read(readers.get(command.get("reader").getAsString()), command, answer);
        break;
      case "commit":
        readers.get(command.get("reader").getAsString()).commitSync();
        break;
      case "close_reader":
        readers.remove(command.get("reader").getAsString()).close();
        break;
      default:
        throw new IllegalArgumentException("unknown command " + command);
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
    return options;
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

  private static Record record(JsonObject command, JsonObject json) {
    Record record = Record.of(command.get("topic").getAsString(), bytes(json.get("key")), bytes(json.get("value")));
    if (command.has("partition")) record = record.withPartition(command.get("partition").getAsInt());
    if (json.has("headers")) {
      for (JsonElement header : json.getAsJsonArray("headers")) {
        JsonArray pair = header.getAsJsonArray();
        record = record.withHeader(pair.get(0).getAsString(), bytes(pair.get(1)));
      }
    }
    return record;
  }

  private static JsonObject json(ConsumerRecord record) {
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
    return error;
  }

  private static List<String> strings(JsonObject command, String field) {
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

package io.catamaran.client;

import static io.catamaran.client.ConformanceDriver.GSON;
import static io.catamaran.client.ConformanceDriver.configs;
import static io.catamaran.client.ConformanceDriver.strings;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.catamaran.v1.QueueCounts;
import io.catamaran.v1.QueueStart;
import io.catamaran.v1.QueueSummary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/** The commands of {@link ConformanceDriver} for queues. */
final class QueueDriver {
  private static final long SLOW_MS = 3_000;
  private static final Duration HOLD = Duration.ofMillis(20); // between two looks at whether a job can finish

  private final String bootstrap;
  private final Security security;
  private final Admin admin;
  private final Map<String, QueueConsumer> consumers = new HashMap<>();
  private final Map<String, List<QueueDelivery>> taken = new HashMap<>();
  private final Map<String, QueueWorker> workers = new HashMap<>();
  private final Map<String, Handler> handlers = new HashMap<>();
  private final Map<String, FutureTask<JsonArray>> runs = new HashMap<>(); // each returns what its handler got

  QueueDriver(String bootstrap, Security security, Admin admin) {
    this.bootstrap = bootstrap;
    this.security = security;
    this.admin = admin;
  }

  void run(JsonObject command, JsonObject answer) throws InterruptedException {
    String queue = text(command, "queue");
    String worker = text(command, "worker");
    switch (text(command, "do")) {
      case "create_queue":
        admin.createQueue(queue, strings(command, "topics"), configs(command));
        break;
      case "list_queues":
        answer.add("queues", GSON.toJsonTree(admin.listQueues().stream().map(QueueSummary::getName).toArray()));
        break;
      case "describe_queue":
        describe(admin.describeQueue(queue).getQueue(), answer);
        break;
      case "delete_queue":
        admin.deleteQueue(queue);
        break;
      case "reset_queue":
        admin.resetQueue(queue, List.of(QueueStart.newBuilder().setTopic(text(command, "topic"))
            .setPartition(command.get("partition").getAsInt()).setOffset(command.get("offset").getAsLong()).build()));
        break;
      case "redrive_queue":
        answer.addProperty("records", admin.redriveQueue(queue).getRecords());
        break;
      case "open_queue":
        consumers.put(worker, new QueueConsumer(bootstrap, queue, options(command)));
        taken.put(worker, new ArrayList<>());
        break;
      case "take":
        answer.add("records", take(worker, command.get("count").getAsInt(), duration(command, "timeout_ms")));
        break;
      case "settle":
        await(settle(taken.get(worker).get(command.get("delivery").getAsInt()), command));
        break;
      case "close_queue":
        consumers.remove(worker).close();
        break;
      case "start_handler":
        start(worker, new QueueWorker(bootstrap, queue, options(command)), command.get("concurrency").getAsInt());
        break;
      case "watch_handler":
        if (command.has("stop")) workers.get(worker).stop();
        if (command.has("finish")) handlers.get(worker).finishes = true;
        handlers.get(worker).show(answer);
        break;
      case "stop_handler":
        workers.remove(worker).stop();
        answer.add("records", await(runs.remove(worker)));
        break;
      default:
        throw new IllegalArgumentException("unknown command " + command);
    }
  }

  void close() {
    consumers.values().forEach(QueueConsumer::close);
    handlers.values().forEach(handler -> handler.finishes = true);
    workers.values().forEach(QueueWorker::stop); // The process ends after their threads.
  }

  private static void describe(QueueSummary queue, JsonObject answer) {
    QueueCounts counts = queue.getCounts();
    answer.add("topics", GSON.toJsonTree(queue.getTopicsList().toArray()));
    Map.of("waiting", counts.getWaiting(), "locked", counts.getLocked(), "delayed", counts.getDelayed(),
        "dying", counts.getDying(), "dead", counts.getDead()).forEach(answer::addProperty);
  }

  private QueueConsumerOptions options(JsonObject command) {
    QueueConsumerOptions options = new QueueConsumerOptions().security(security);
    if (command.has("topics")) options.topics(strings(command, "topics"));
    if (command.has("max_unsettled")) options.maxUnsettled(command.get("max_unsettled").getAsInt());
    if (command.has("processing_timeout_ms")) options.processingTimeout(duration(command, "processing_timeout_ms"));
    return options;
  }

  private JsonArray take(String worker, int count, Duration timeout) throws InterruptedException {
    JsonArray records = new JsonArray();
    long deadline = System.nanoTime() + timeout.toNanos();
    while (records.size() < count) {
      QueueDelivery delivery = consumers.get(worker).poll(Duration.ofNanos(deadline - System.nanoTime()));
      if (delivery == null) break;
      taken.get(worker).add(delivery);
      records.add(json(delivery));
    }
    return records;
  }

  private static CompletableFuture<Void> settle(QueueDelivery delivery, JsonObject command) {
    switch (text(command, "outcome")) {
      case "accept":
        return delivery.accept();
      case "release":
        return delivery.release(duration(command, "duration_ms"), text(command, "reason"));
      case "reject":
        return delivery.reject(text(command, "reason"));
      default:
        return delivery.extend(duration(command, "duration_ms"));
    }
  }

  private void start(String name, QueueWorker worker, int concurrency) {
    Handler handler = new Handler();
    handlers.put(name, handler);
    workers.put(name, worker);
    runs.put(name, new FutureTask<>(() -> {
      worker.run(concurrency, handler);
      return handler.handled;
    }));
    new Thread(runs.get(name)).start();
  }

  private static final class Handler implements QueueWorker.Handler {
    final JsonArray handled = new JsonArray();
    final JsonArray lost = new JsonArray();
    volatile boolean finishes;

    @Override
    public void handle(QueueDelivery delivery) throws InterruptedException {
      note(handled, delivery);
      String value = String.valueOf(delivery.valueText());
      if (value.equals("fail")) throw new IllegalStateException("the handler failed");
      if (value.equals("reject")) throw new RejectException("the handler rejected");
      if (value.equals("panic")) throw new AssertionError("the handler panicked");
      if (value.equals("slow")) Thread.sleep(SLOW_MS);
      while (value.startsWith("hold") && !finishes) {
        if (!delivery.awaitLostLock(HOLD)) continue;
        note(lost, delivery);
        throw new IllegalStateException("the lock is lost");
      }
    }

    synchronized void note(JsonArray list, QueueDelivery delivery) {
      list.add(json(delivery));
    }

    synchronized void show(JsonObject answer) {
      answer.add("records", handled.deepCopy());
      answer.add("lost", lost.deepCopy());
    }
  }

  private static <T> T await(Future<T> result) throws InterruptedException {
    try {
      return result.get();
    } catch (ExecutionException e) {
      throw (CatamaranException) e.getCause();
    }
  }

  private static JsonObject json(QueueDelivery delivery) {
    JsonObject json = ConformanceDriver.json(delivery);
    json.addProperty("delivery_count", delivery.deliveryCount());
    return json;
  }

  private static String text(JsonObject command, String field) {
    return command.has(field) ? command.get(field).getAsString() : null;
  }

  private static Duration duration(JsonObject command, String field) {
    return command.has(field) ? Duration.ofMillis(command.get(field).getAsLong()) : null;
  }
}

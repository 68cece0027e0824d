import java.nio.charset.StandardCharsets;
import java.time.*;
import java.time.format.DateTimeFormatter;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

/** Does what ../drivers/confluent_jobs.py does. It schedules in transactions, and aborts every third one. */
public final class Jobs {
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final int JOBS_PER_TRANSACTION = 15;
  private static final int DELAY_MS_MAX = 10_000;
  private static final ZoneOffset ZONE = ZoneOffset.ofHours(-8);

  public static void main(String[] arguments) throws InterruptedException {
    var endOfInput = CompletableFuture.runAsync(new Scanner(System.in)::hasNextLine);
    if (arguments[0].equals("schedule")) schedule(arguments[1], arguments[2], endOfInput);
    else work(arguments[1], arguments[2], endOfInput);
  }

  private static ProducerRecord<String, String> job(String topic, int number) {
    long due = System.currentTimeMillis() + new Random().nextInt(DELAY_MS_MAX);
    var time = number % 2 == 0 ? String.valueOf(due)
        : DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(Instant.ofEpochMilli(due).atOffset(ZONE));
    var record = new ProducerRecord<>(topic, String.valueOf(number), "java-" + number + "@" + due);
    record.headers().add("catamaran.deliver-at", time.getBytes(StandardCharsets.UTF_8));
    return record;
  }

  private static void schedule(String bootstrap, String topic, Future<?> endOfInput) throws InterruptedException {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "transactional.id", topic);
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      for (int transaction = 0; !endOfInput.isDone(); transaction++) {
        var jobs = new ArrayList<ProducerRecord<String, String>>();
        for (int i = 0; i < JOBS_PER_TRANSACTION; i++) jobs.add(job(topic, transaction * JOBS_PER_TRANSACTION + i));
        producer.beginTransaction();
        jobs.forEach(producer::send);
        producer.flush(); // or an abort would drop the jobs before they are in the log
        boolean aborts = transaction % 3 == 2;
        if (aborts) producer.abortTransaction();
        else producer.commitTransaction();
        for (var job : jobs) System.out.println((aborts ? "aborted " : "stored ") + job.value());
        Thread.sleep(PAUSE.toMillis());
      }
    }
  }

  private static void work(String bootstrap, String topic, Future<?> endOfInput) {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "group.id", topic);
    try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (!endOfInput.isDone()) {
        var records = consumer.poll(PAUSE);
        long now = System.currentTimeMillis();
        for (var record : records) System.out.println(record.value() + " " + record.partition() + " " + now);
      }
    }
  }
}

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.*;

/** Does what ../drivers/unconfigured.py does. */
public final class Unconfigured {
  private static final Duration PAUSE = Duration.ofMillis(50);

  public static void main(String[] arguments) throws InterruptedException {
    var endOfInput = CompletableFuture.runAsync(new Scanner(System.in)::hasNextLine);
    if (arguments[0].equals("produce")) produce(arguments[1], arguments[2], arguments[3], endOfInput);
    else consume(arguments[1], arguments[2], arguments[3], endOfInput);
  }

  private static void produce(String bootstrap, String name, String topic, Future<?> endOfInput)
      throws InterruptedException {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap);
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (int sent = 0; !endOfInput.isDone(); sent++) {
        var value = name + "-" + sent;
        System.out.println("sending " + value);
        producer.send(new ProducerRecord<>(topic, value), (stored, error) -> System.out.println(
            error == null ? "acked " + value : "failed " + value + " " + error.getClass().getSimpleName()));
        Thread.sleep(PAUSE.toMillis());
      }
    }
  }

  private static void consume(String bootstrap, String name, String topic, Future<?> endOfInput) {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "group.id", name);
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (!endOfInput.isDone()) {
        try {
          for (var record : consumer.poll(PAUSE)) System.out.println("record " + record.value());
        } catch (KafkaException error) {
          System.out.println("error " + error.getClass().getSimpleName());
        }
      }
    }
  }
}

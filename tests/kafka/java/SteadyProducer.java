import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.StringSerializer;

/** Does what ../drivers/steady_producer.py does. Idempotence is this client's default. */
public final class SteadyProducer {
  public static void main(String[] arguments) throws InterruptedException {
    var endOfInput = new CountDownLatch(1);
    CompletableFuture.runAsync(new Scanner(System.in)::hasNextLine).thenRun(endOfInput::countDown);
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "linger.ms", 0);
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (int sent = 0; !endOfInput.await(2, TimeUnit.MILLISECONDS); sent++) {
        var value = arguments[2] + "-" + sent;
        producer.send(new ProducerRecord<>(arguments[1], String.valueOf(sent), value), (stored, error) -> {
          if (error != null) {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
          }
          System.out.println(stored.partition() + " " + stored.offset() + " " + value);
        });
      }
    }
  }
}

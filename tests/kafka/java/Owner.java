import java.time.Duration;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Like ../drivers/confluent_owner.py. */
public final class Owner implements ConsumerRebalanceListener {
  public static void main(String[] arguments) {
    var settings = new Properties();
    settings.put("bootstrap.servers", arguments[0]);
    settings.put("group.id", arguments[1]);
    for (var each : Arrays.copyOfRange(arguments, 3, arguments.length)) {
      settings.put(each.split("=")[0], each.split("=")[1]);
    }
    var endOfInput = CompletableFuture.runAsync(new Scanner(System.in)::hasNextLine);
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(arguments[2]), new Owner());
      while (!endOfInput.isDone()) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          System.out.println("record " + record.partition() + " " + record.offset());
        }
      }
    }
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
    report("got", partitions);
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    report("released", partitions);
  }

  private static void report(String event, Collection<TopicPartition> partitions) {
    for (var each : partitions) System.out.println(event + " " + each.partition() + " " + System.nanoTime());
  }
}

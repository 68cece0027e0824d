import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A worker of a queue (../README.md). */
public final class Worker {
  private static final Duration POLL = Duration.ofMillis(100);
  private static final Map<String, ConsumerRecord<String, String>> polled = new HashMap<>();

  public static void main(String[] arguments) {
    var settings = new Properties();
    for (var setting : Arrays.copyOfRange(arguments, 1, arguments.length)) {
      settings.put(setting.split("=")[0], setting.split("=")[1]);
    }
    try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(arguments[0]));
      for (var input = new Scanner(System.in); input.hasNextLine(); ) {
        try {
          System.out.println("ok " + String.join(" ", run(consumer, input.nextLine().split(" "))));
        } catch (RuntimeException error) {
          System.out.println("error " + error.toString().replace('\n', ' '));
        }
      }
    }
  }

  private static List<String> run(ShareConsumer<String, String> consumer, String[] words) {
    var answer = new ArrayList<String>();
    switch (words[0]) {
      case "poll" -> {
        for (var record : consumer.poll(POLL)) {
          polled.put(record.value(), record);
          answer.add(record.value() + "#" + record.deliveryCount().orElseThrow());
        }
      }
      case "commit" -> consumer.commitSync().values()
          .forEach(outcome -> outcome.ifPresent(error -> answer.add(error.getClass().getSimpleName())));
      default -> {
        var type = AcknowledgeType.valueOf(words[0].toUpperCase(Locale.ROOT));
        for (int i = 1; i < words.length; i++) consumer.acknowledge(polled.get(words[i]), type);
      }
    }
    return answer;
  }
}

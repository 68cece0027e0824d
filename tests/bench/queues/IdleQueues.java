import io.catamaran.client.*;
import java.time.Duration;
import java.util.*;
import java.util.stream.IntStream;

/**
 * The client of measure.py for idle queues. Its arguments are the brokers, a topic with one record, and the number of
 * queues. Each line of the input names a step, and is answered when that step is done.
 */
public final class IdleQueues {
  public static void main(String[] arguments) throws Exception {
    var names = IntStream.range(0, Integer.parseInt(arguments[2])).mapToObj(number -> "idle-" + number).toList();
    var consumers = new ArrayList<QueueConsumer>();
    for (var input = new Scanner(System.in); input.hasNextLine(); System.out.println("done")) {
      switch (input.nextLine()) {
        case "create" -> {
          var admin = new Admin(arguments[0]);
          names.parallelStream().forEach(name -> admin.createQueue(name, List.of(arguments[1])));
        }
        case "receive" -> {
          for (var name : names) consumers.add(new QueueConsumer(arguments[0], name));
          for (var consumer : consumers) { // This shows that each stream works.
            Objects.requireNonNull(consumer.poll(Duration.ofSeconds(60)), "a queue delivered nothing").accept().get();
          }
        }
        case "close" -> consumers.forEach(QueueConsumer::close);
        default -> throw new IllegalArgumentException("unknown step");
      }
    }
  }
}

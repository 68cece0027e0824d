import java.io.FileReader;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Properties;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.processor.StateRestoreListener;

/**
 * Hashtags BOOTSTRAP STATE-DIRECTORY [SETTINGS]: counts the hashtags of popular posts per minute, with Kafka Streams. A
 * post is its number of likes and its text. Prints how many records it has restored for each partition of its state.
 */
public final class Hashtags implements StateRestoreListener {
  private static final int LIKES_MIN = 10;

  public static void main(String[] arguments) throws IOException {
    var builder = new StreamsBuilder();
    builder.<String, String>stream("posts")
        .filter((author, post) -> Integer.parseInt(post.split(" ")[0]) >= LIKES_MIN)
        .flatMapValues(post -> Arrays.stream(post.split(" ")).filter(word -> word.startsWith("#")).toList())
        .groupBy((author, hashtag) -> hashtag, Grouped.as("by-tag"))
        .windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMinutes(1), Duration.ofHours(1)))
        .count()
        .toStream((hashtag, count) -> hashtag.key() + " " + hashtag.window().start())
        .mapValues(count -> count.toString())
        .to("counts");

    var settings = new Properties();
    settings.put("application.id", "hashtags");
    settings.put("bootstrap.servers", arguments[0]);
    settings.put("state.dir", arguments[1]);
    settings.put("processing.guarantee", "at_least_once");
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    // These only make the test quick.
    settings.put("commit.interval.ms", 200);
    settings.put("repartition.purge.interval.ms", 200);
    settings.put("session.timeout.ms", 6000);
    settings.put("heartbeat.interval.ms", 500);
    if (arguments.length > 2) settings.load(new FileReader(arguments[2]));

    var streams = new KafkaStreams(builder.build(), settings);
    streams.setGlobalStateRestoreListener(new Hashtags());
    streams.setStateListener((state, before) -> {
      if (state == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
    });
    streams.start();
  }

  @Override
  public void onRestoreStart(TopicPartition partition, String store, long start, long end) {}

  @Override
  public void onBatchRestored(TopicPartition partition, String store, long end, long records) {}

  @Override
  public void onRestoreEnd(TopicPartition partition, String store, long records) {
    System.out.println(records);
  }
}

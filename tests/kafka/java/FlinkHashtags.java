import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.reader.deserializer.KafkaRecordDeserializationSchema;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.util.Collector;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * FlinkHashtags BOOTSTRAP CHECKPOINT-DIRECTORY [CHECKPOINT]: counts like Hashtags, with Flink's exactly-once sink in a
 * cluster inside this process. It writes each new value of a count.
 */
public final class FlinkHashtags implements KafkaRecordDeserializationSchema<Tuple2<String, Long>> {
  private static final int LIKES_MIN = 10;
  private static final long MINUTE_MS = 60_000;

  public static void main(String[] arguments) throws Exception {
    var settings = new Configuration();
    settings.setString("execution.checkpointing.interval", "500 ms");
    settings.setString("execution.checkpointing.dir", "file://" + arguments[1]);
    if (arguments.length > 2) settings.setString("execution.state-recovery.path", "file://" + arguments[2]);
    // The test must see a failure, which a restart would hide.
    settings.setString("restart-strategy.type", "none");
    for (var key : new String[] {"rest.bind-address", "jobmanager.bind-host", "taskmanager.bind-host"}) {
      settings.setString(key, "127.0.0.1");
    }

    var posts = KafkaSource.<Tuple2<String, Long>>builder().setBootstrapServers(arguments[0]).setTopics("posts")
        .setGroupId("hashtags").setDeserializer(new FlinkHashtags()).build();
    KafkaRecordSerializationSchema<Tuple2<String, Long>> format = (count, context, timestamp) ->
        new ProducerRecord<>("counts", count.f0.getBytes(), count.f1.toString().getBytes());
    var counts = KafkaSink.<Tuple2<String, Long>>builder().setBootstrapServers(arguments[0]).setRecordSerializer(format)
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix("hashtags").build();

    var flink = StreamExecutionEnvironment.createLocalEnvironment(2, settings);
    flink.fromSource(posts, WatermarkStrategy.noWatermarks(), "posts").keyBy(count -> count.f0).sum(1).sinkTo(counts);
    flink.execute();
  }

  @Override
  public void deserialize(ConsumerRecord<byte[], byte[]> post, Collector<Tuple2<String, Long>> counts) {
    var words = new String(post.value()).split(" ");
    if (Integer.parseInt(words[0]) < LIKES_MIN) return;
    for (var word : words) {
      if (word.startsWith("#")) counts.collect(Tuple2.of(word + " " + post.timestamp() / MINUTE_MS * MINUTE_MS, 1L));
    }
  }

  @Override
  public TypeInformation<Tuple2<String, Long>> getProducedType() {
    return Types.TUPLE(Types.STRING, Types.LONG);
  }
}

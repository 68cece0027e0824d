package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.catamaran.client.FakeBroker.Call;
import io.catamaran.v1.ConsumeRequest;
import io.catamaran.v1.ConsumeResponse;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a group consumer logs. */
@Timeout(60)
class WarningsTest {
  private final Logger log = Logger.getLogger("io.catamaran.client");
  private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
  private final GroupConsumerOptions options = new GroupConsumerOptions();
  private FakeBroker broker;
  private GroupConsumer consumer;

  @BeforeEach
  void start() throws Exception {
    broker = new FakeBroker();
    options.topicCheckDelayMs = FakeBroker.NEVER_MS;
    log.setFilter(line -> {
      lines.add(new SimpleFormatter().formatMessage(line));
      return false;
    });
  }

  @AfterEach
  void stop() {
    consumer.close();
    broker.close();
    log.setFilter(null);
  }

  private Call<ConsumeRequest, ConsumeResponse> subscribe(String... topics) throws InterruptedException {
    consumer = new GroupConsumer(broker.brokers(), "g", List.of(topics), options);
    return FakeBroker.take(broker.members);
  }

  private Call<ConsumeRequest, ConsumeResponse> join(String... topics) throws InterruptedException {
    Call<ConsumeRequest, ConsumeResponse> member = subscribe(topics);
    member.answer(FakeBroker.alive(FakeBroker.NEVER_MS));
    member.answer(ConsumeResponse.newBuilder().setAssignment(ConsumeResponse.Assignment.getDefaultInstance()).build());
    return member;
  }

  @Test
  void aMissingTopic() throws Exception {
    broker.topics.add("cars");
    options.topicCheckDelayMs = 1;
    join("cars", "bikes");
    assertEquals("A member of group g waits for topic bikes: It doesn't exist, or the user has no right on it.",
        FakeBroker.take(lines));
  }

  @Test
  void noTopics() throws Exception {
    subscribe();
    assertEquals("A member of group g has no topics: It will get no records.", FakeBroker.take(lines));
  }

  @Test
  void aBrokenConnection() throws Exception {
    join("cars").breakConnection();
    assertEquals("Group g reconnects: The connection to broker " + broker.name + " broke. Cause: UNAVAILABLE",
        FakeBroker.take(lines));
  }

  @Test
  void aBrokerThatNeverResponded() throws Exception {
    subscribe("cars").breakConnection();
    String line = FakeBroker.take(lines);
    assertTrue(line.startsWith("Group g reconnects: Broker " + broker.name + " can't be reached. The call"), line);
    assertTrue(line.contains("both sides use TLS"), line);
  }

  @Test
  void theReasonOfABroker() throws Exception {
    join("cars").fail(Status.Code.UNKNOWN, "OUTCOME_UNKNOWN");
    assertEquals("Group g reconnects: OUTCOME_UNKNOWN: ", FakeBroker.take(lines));
  }
}

package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.catamaran.v1.DeleteTopicRequest;
import io.catamaran.v1.DeleteTopicResponse;
import io.catamaran.v1.TopicServiceGrpc;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How clients move from broker to broker. */
@Timeout(60)
class BrokersTest {
  @Test
  void rejectsInvalidAddressesAtOnce() {
    for (String address : List.of("", "a:b", "a:65536", "[zz]:7400", "::1", "http://a:7400", "a:7400,b c")) {
      assertThrows(IllegalArgumentException.class, () -> new Producer(address), address);
    }
    assertEquals(4, new Brokers("a_b:7400, [::1]:7400,dns:///c:1,d", InProcessChannelBuilder::forName).count());
  }

  @Test
  void pausesOnlyWhenAllBrokersWereTried() {
    Brokers brokers = new Brokers("a,b,c", InProcessChannelBuilder::forName);
    for (int failures = 1; failures < 100; failures++) {
      assertEquals(failures % 3 == 0, brokers.pauseMs(failures) > 0);
      assertTrue(brokers.pauseMs(failures) <= 1_000);
    }
  }

  @Test
  void avoidsSilentBrokersWhileThereAreOthers() {
    Brokers brokers = new Brokers("a,b,c", InProcessChannelBuilder::forName);
    brokers.wasSilent("b");
    assertEquals("c", brokers.next("a"));
    brokers.wasSilent("a");
    brokers.wasSilent("c");
    assertEquals("b", brokers.next("a"));
  }

  @Test
  void staysForAWhileWithABrokerThatAllowsIt() {
    Stay stay = new Stay();
    stay.onEnd(true, false, 0);
    stay.onEnd(true, true, Stay.NANOS_MAX);
    assertTrue(stay.isOn(), "a stream has worked in between");
    stay.onEnd(true, false, 2 * Stay.NANOS_MAX);
    assertFalse(stay.isOn());
    stay.onEnd(true, false, 2 * Stay.NANOS_MAX);
    assertTrue(stay.isOn(), "the next broker gets its own time");
    stay.onEnd(false, true, 2 * Stay.NANOS_MAX);
    assertFalse(stay.isOn());
  }

  @Test
  void aBrokerOfAnotherClusterHidesNoTlsFailure() {
    Brokers brokers = new Brokers("a,b", InProcessChannelBuilder::forName);
    CatamaranException tls = new CatamaranException("TLS_FAILED", "");
    assertFalse(brokers.judge("a", tls).isFinal());
    brokers.judge("b", new CatamaranException("LEADER_UNKNOWN", "", Map.of("other_cluster", "true"), null));
    assertTrue(brokers.judge("a", tls).isFinal());
  }

  @Test
  void leavesABrokerThatNeverResponds() throws Exception {
    try (FakeBroker broker = new FakeBroker(); GroupConsumer consumer = new GroupConsumer(
        new Brokers(broker.name, InProcessChannelBuilder::forName, 4), "billing", List.of("cars"),
        new GroupConsumerOptions())) {
      assertFalse(FakeBroker.take(broker.members).wasHalfClosed.get());
      FakeBroker.take(broker.members);
    }
  }

  @Test
  void aChangeStaysInDoubtAfterAnAttemptWithoutAnAnswer() throws Exception {
    List<String> ids = new CopyOnWriteArrayList<>();
    Server server = InProcessServerBuilder.forName("doubt").directExecutor()
        .addService(new TopicServiceGrpc.TopicServiceImplBase() {
          @Override
          public void deleteTopic(DeleteTopicRequest request, StreamObserver<DeleteTopicResponse> answers) {
            ids.add(request.getRequestId());
            if (ids.size() > 1) new FakeBroker.Call<>(answers).fail(io.grpc.Status.Code.UNAVAILABLE, "LEADER_UNKNOWN");
          }
        })
        .build().start();
    try {
      Admin admin = new Admin(new Brokers("doubt", InProcessChannelBuilder::forName), 1_500);
      assertEquals("OUTCOME_UNKNOWN", assertThrows(CatamaranException.class, () -> admin.deleteTopic("cars")).reason());
      assertTrue(Set.copyOf(ids).size() <= 1, "each attempt has the same request id");
    } finally {
      server.shutdownNow();
    }
  }
}

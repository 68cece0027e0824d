package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.catamaran.client.FakeBroker.Call;
import io.catamaran.v1.ListUsersRequest;
import io.catamaran.v1.ListUsersResponse;
import io.catamaran.v1.ProduceSessionRequest;
import io.catamaran.v1.ProduceSessionResponse;
import io.catamaran.v1.ProduceSessionResume;
import io.catamaran.v1.ProducerServiceGrpc;
import io.catamaran.v1.SecurityServiceGrpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerCredentials;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class SecurityTest {
  @TempDir Path folder;

  private final List<Server> servers = new ArrayList<>();
  private final BlockingQueue<Call<ProduceSessionRequest, ProduceSessionResponse>> sessions = new LinkedBlockingQueue<>();
  private volatile Metadata received;
  private Path ca;
  private String address;

  @BeforeEach
  void start() throws Exception {
    ca = certificate("broker");
    address = serve(tls("broker"));
  }

  @AfterEach
  void stop() {
    servers.forEach(Server::shutdownNow);
  }

  /** It's its own authority. The key is beside it. */
  private Path certificate(String name) throws Exception {
    String command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=NAME"
        + " -keyout NAME.key -out NAME.pem -addext subjectAltName=IP:127.0.0.1,DNS:brokers.example,DNS:cars_1";
    ProcessBuilder openssl = new ProcessBuilder(command.replace("NAME", name).split(" "));
    assertEquals(0, openssl.directory(folder.toFile()).start().waitFor());
    return folder.resolve(name + ".pem");
  }

  private ServerCredentials tls(String name) throws IOException {
    return TlsServerCredentials.create(folder.resolve(name + ".pem").toFile(), folder.resolve(name + ".key").toFile());
  }

  private String serve(ServerCredentials credentials) throws IOException {
    Server server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0), credentials)
        .addService(new SecurityServiceGrpc.SecurityServiceImplBase() {
          @Override
          public void listUsers(ListUsersRequest request, StreamObserver<ListUsersResponse> answers) {
            answers.onNext(ListUsersResponse.getDefaultInstance());
            answers.onCompleted();
          }
        })
        .addService(new ProducerServiceGrpc.ProducerServiceImplBase() {
          @Override
          public StreamObserver<ProduceSessionRequest> produceSession(StreamObserver<ProduceSessionResponse> answers) {
            Call<ProduceSessionRequest, ProduceSessionResponse> session = new Call<>(answers);
            sessions.add(session);
            return session;
          }
        })
        .intercept(new ServerInterceptor() {
          @Override
          public <Q, A> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            received = headers;
            return next.startCall(call, headers);
          }
        })
        .build().start();
    servers.add(server);
    return "127.0.0.1:" + server.getPort();
  }

  private String received(String name) {
    return received.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));
  }

  private static Admin admin(String address, Security security) {
    return new Admin(address, new AdminOptions().security(security));
  }

  private static String assertFails(String reason, String text, Admin admin) {
    CatamaranException error = assertThrows(CatamaranException.class, admin::listUsers);
    assertEquals(reason, error.reason(), error.getMessage());
    assertTrue(error.getMessage().contains(text), error.getMessage());
    return error.getMessage();
  }

  @Test
  void sendsThePasswordAndTheClientId() {
    Path caFile = ca;
    String password = "pä:ss";
    // The example of README.md.
    Security security = new Security().caFile(caFile).password("ada", password);
    new Admin(address, new AdminOptions().security(security).clientId("billing")).listUsers();
    assertEquals("Basic YWRhOnDDpDpzcw==", received("authorization"));
    assertEquals("billing", received("catamaran-client-id"));
  }

  @Test
  void asksForATokenAtEachCall() {
    AtomicReference<String> token = new AtomicReference<>("first\n");
    Admin admin = admin(address, new Security().caFile(ca).token(token::get));
    admin.listUsers();
    assertEquals("Bearer first", received("authorization"));
    token.set("top\nsecret");
    assertFalse(assertFails("UNAUTHENTICATED", "visible ASCII", admin).contains("secret"));
  }

  @Test
  void retriesATokenCallbackThatFails() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    Security security = new Security().caFile(ca).token(() -> {
      if (calls.incrementAndGet() <= 2) throw new IOException("the provider is down");
      return "token";
    });
    admin(address, security).listUsers();
    calls.set(0);
    try (Producer producer = new Producer(address, new ProducerOptions().security(security))) {
      CompletableFuture<Delivery> delivery = producer.send(Record.of("cars", null, "parked"));
      Call<ProduceSessionRequest, ProduceSessionResponse> session = FakeBroker.take(sessions);
      assertTrue(session.next().hasOpen());
      ProduceSessionResume.Builder resume = ProduceSessionResume.newBuilder().setPartitionCount(1);
      session.answer(FakeBroker.opened().setResume(resume).build());
      assertEquals(1, session.next().getSend().getRecordsCount());
      ProduceSessionResponse.Builder stored = ProduceSessionResponse.newBuilder().setResume(resume.setNextMessageId(1));
      stored.addResultsBuilder().addRecordIndexes(0).getReceiptBuilder().setBaseOffset(7);
      session.answer(stored.build());
      assertEquals(7, delivery.get().offset());
      assertEquals(List.of(), session.unread());
      assertTrue(sessions.isEmpty());
    }
  }

  @Test
  void rejectsInvalidSettings() {
    assertThrows(IllegalArgumentException.class, () -> new Security().password("a:b", "c"));
    assertThrows(IllegalArgumentException.class, () -> admin(address, new Security().caFile(folder.resolve("none"))));
    assertThrows(IllegalArgumentException.class, () -> admin(address, new Security().certificate(ca, ca)));
    assertThrows(IllegalArgumentException.class, () -> new Admin(address, new AdminOptions().clientId("a\nb")));
    assertThrows(IllegalArgumentException.class, () -> admin(address, new Security().serverName("a b")));
    assertThrows(IllegalArgumentException.class, () -> new Producer("http://" + address));
  }

  @Test
  void aFailedHandshakeNamesItsCause() throws Exception {
    admin(address, new Security().caFile(ca).serverName("brokers.example")).listUsers();
    assertFails("TLS_FAILED", "certification path", admin(address, new Security().caFile(certificate("other"))));
    assertFails("TLS_FAILED", "other.example", admin(address, new Security().caFile(ca).serverName("other.example")));
    String plain = serve(InsecureServerCredentials.create());
    assertFails("TLS_FAILED", "not an SSL/TLS record", admin(plain, new Security().password("ada", "secret")));
  }

  @Test
  void connectsToANameWithAnUnderscore() throws Exception {
    String plain = serve(InsecureServerCredentials.create());
    new Admin(plain.replace("127.0.0.1", "cars_1")).listUsers(); // src/test/hosts has the name
    String named = address.replace("127.0.0.1", "cars_1");
    admin(named, new Security().caFile(ca).password("ada", "secret")).listUsers();
    admin(address, new Security().caFile(ca).serverName("cars_1")).listUsers();
    assertFails("TLS_FAILED", "certification path", admin(named, new Security().caFile(certificate("other"))));
    assertFails("TLS_FAILED", "cars_2", admin(address.replace("127.0.0.1", "cars_2"), new Security().caFile(ca)));
  }

  @Test
  void logsInWithACertificateAtANameWithAnUnderscore() throws Exception {
    Path own = certificate("ada");
    String named = serve(TlsServerCredentials.newBuilder()
        .keyManager(ca.toFile(), folder.resolve("broker.key").toFile())
        .trustManager(own.toFile()).clientAuth(TlsServerCredentials.ClientAuth.REQUIRE).build())
        .replace("127.0.0.1", "cars_1");
    admin(named, new Security().caFile(ca).certificate(own, folder.resolve("ada.key"))).listUsers();
  }

  @Test
  void aWildcardStandsForOneLabel() {
    assertTrue(NameCheck.matches("*.brokers.example", "Cars_1.Brokers.example"));
    assertFalse(NameCheck.matches("*.brokers.example", "a.cars_1.brokers.example"));
    assertFalse(NameCheck.matches("*.cars_1.example", "cars_1.example"));
    assertFalse(NameCheck.matches("*.example", "cars_1.example"));
  }

  @Test
  void aPortWithTlsIsNamedAsACause() {
    ManagedChannel channel = new Channels("billing", null).to(address).build();
    StatusRuntimeException failure = assertThrows(StatusRuntimeException.class,
        () -> SecurityServiceGrpc.newBlockingStub(channel).listUsers(ListUsersRequest.getDefaultInstance()));
    channel.shutdownNow();
    assertTrue(CatamaranException.from(failure).getMessage().contains("both sides use TLS"), failure.toString());
  }

  @Test
  void oneBadCertificateLeadsToTheNextBroker() throws Exception {
    certificate("other");
    String both = serve(tls("other")) + "," + address;
    for (int i = 0; i < 8; i++) admin(both, new Security().caFile(ca)).listUsers(); // the first broker is random
  }

  @Test
  void readsReplacedFiles() throws Exception {
    Path trusted = certificate("other");
    Admin admin = admin(address, new Security().caFile(trusted));
    assertFails("TLS_FAILED", "", admin);
    Files.write(trusted, Files.readAllBytes(ca));
    admin.listUsers();
    Files.writeString(trusted, "half written");
    admin.listUsers();
  }
}

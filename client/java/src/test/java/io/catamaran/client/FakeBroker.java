package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import io.catamaran.v1.AbortTransactionRequest;
import io.catamaran.v1.AbortTransactionResponse;
import io.catamaran.v1.Broker;
import io.catamaran.v1.ClusterServiceGrpc;
import io.catamaran.v1.ConsumeRequest;
import io.catamaran.v1.ConsumeResponse;
import io.catamaran.v1.GetMetadataRequest;
import io.catamaran.v1.GetMetadataResponse;
import io.catamaran.v1.GetWriterRequest;
import io.catamaran.v1.GetWriterResponse;
import io.catamaran.v1.GroupServiceGrpc;
import io.catamaran.v1.ListTransactionsRequest;
import io.catamaran.v1.ListTransactionsResponse;
import io.catamaran.v1.ProduceSessionRequest;
import io.catamaran.v1.ProduceSessionResponse;
import io.catamaran.v1.ProduceSessionResume;
import io.catamaran.v1.ProducerServiceGrpc;
import io.catamaran.v1.QueueServiceGrpc;
import io.catamaran.v1.ReceiveRequest;
import io.catamaran.v1.ReceiveResponse;
import io.catamaran.v1.Topic;
import io.catamaran.v1.TransactRequest;
import io.catamaran.v1.TransactResponse;
import io.catamaran.v1.TransactionServiceGrpc;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A broker in this process. The test reads each message of a client and writes each answer. */
final class FakeBroker implements AutoCloseable {
  /** An interval between signs of life that no test outlasts. */
  static final int NEVER_MS = 600_000;
  static final String CLUSTER_ID = "ours";

  private static final long WAIT_SECONDS_MAX = 30;

  /** One stream of a client. */
  static final class Call<Q, A> implements StreamObserver<Q> {
    private final BlockingQueue<Q> requests = new LinkedBlockingQueue<>();
    private final StreamObserver<A> answers;
    /** True after a half-close by the client, false if it canceled the stream. */
    final CompletableFuture<Boolean> wasHalfClosed = new CompletableFuture<>();

    Call(StreamObserver<A> answers) {
      this.answers = answers;
    }

    /** The requests that {@link #next} hasn't returned. */
    List<Q> unread() {
      return List.copyOf(requests);
    }

    Q next() throws InterruptedException {
      return take(requests);
    }

    void answer(A answer) {
      answers.onNext(answer);
    }

    void end() {
      answers.onCompleted();
    }

    void breakConnection() {
      answers.onError(Status.UNAVAILABLE.asException());
    }

    void fail(Status.Code code, String reason) {
      fail(code, reason, Map.of());
    }

    void fail(Status.Code code, String reason, Map<String, String> metadata) {
      answers.onError(StatusProto.toStatusException(com.google.rpc.Status.newBuilder()
          .setCode(code.value())
          .addDetails(Any.pack(
              ErrorInfo.newBuilder().setDomain("catamaran").setReason(reason).putAllMetadata(metadata).build()))
          .build()));
    }

    @Override
    @SuppressWarnings("unchecked")
    public void onNext(Q request) {
      boolean isEncoded = request instanceof ProduceSessionRequest;
      requests.add(isEncoded ? (Q) asReceived((ProduceSessionRequest) request) : request);
    }

    @Override
    public void onError(Throwable failure) {
      wasHalfClosed.complete(false);
    }

    @Override
    public void onCompleted() {
      wasHalfClosed.complete(true);
      answers.onCompleted();
    }
  }

  final BlockingQueue<Call<ProduceSessionRequest, ProduceSessionResponse>> sessions = new LinkedBlockingQueue<>();
  final BlockingQueue<Call<ConsumeRequest, ConsumeResponse>> members = new LinkedBlockingQueue<>();
  final BlockingQueue<Call<ReceiveRequest, ReceiveResponse>> workers = new LinkedBlockingQueue<>();
  final BlockingQueue<Call<TransactRequest, TransactResponse>> transactions = new LinkedBlockingQueue<>();
  final BlockingQueue<Call<AbortTransactionRequest, AbortTransactionResponse>> aborts = new LinkedBlockingQueue<>();
  final BlockingQueue<ListTransactionsResponse> transactionPages = new LinkedBlockingQueue<>();
  final BlockingQueue<String> others = new LinkedBlockingQueue<>(); // brokers in the metadata
  final BlockingQueue<String> topics = new LinkedBlockingQueue<>(); // that exist
  final Set<String> expectedClusters = ConcurrentHashMap.newKeySet(); // by all calls; empty text: any
  final String name = UUID.randomUUID().toString();
  private final Server server;

  FakeBroker() throws IOException {
    server = InProcessServerBuilder.forName(name).directExecutor()
        .intercept(new ServerInterceptor() {
          @Override
          public <Q, A> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            expectedClusters.add(Objects.requireNonNullElse(headers.get(Brokers.CLUSTER_ID), ""));
            return next.startCall(call, headers);
          }
        })
        .addService(new ProducerServiceGrpc.ProducerServiceImplBase() {
          @Override
          public StreamObserver<ProduceSessionRequest> produceSession(StreamObserver<ProduceSessionResponse> answers) {
            return add(sessions, new Call<>(answers));
          }
        })
        .addService(new GroupServiceGrpc.GroupServiceImplBase() {
          @Override
          public StreamObserver<ConsumeRequest> consume(StreamObserver<ConsumeResponse> answers) {
            return add(members, new Call<>(answers));
          }
        })
        .addService(new QueueServiceGrpc.QueueServiceImplBase() {
          @Override
          public StreamObserver<ReceiveRequest> receive(StreamObserver<ReceiveResponse> answers) {
            return add(workers, new Call<>(answers));
          }
        })
        .addService(new TransactionServiceGrpc.TransactionServiceImplBase() {
          @Override
          public void getWriter(GetWriterRequest request, StreamObserver<GetWriterResponse> answers) {
            answers.onNext(GetWriterResponse.newBuilder().setSequence(7).setState(ByteString.copyFromUtf8("old")).build());
            answers.onCompleted();
          }

          @Override
          public void transact(TransactRequest request, StreamObserver<TransactResponse> answers) {
            add(transactions, new Call<>(answers)).onNext(request);
          }

          @Override
          public void abortTransaction(AbortTransactionRequest request, StreamObserver<AbortTransactionResponse> answers) {
            add(aborts, new Call<>(answers)).onNext(request);
          }

          @Override
          public void listTransactions(ListTransactionsRequest request, StreamObserver<ListTransactionsResponse> answers) {
            answers.onNext(transactionPages.remove());
            answers.onCompleted();
          }
        })
        .addService(new ClusterServiceGrpc.ClusterServiceImplBase() {
          @Override
          public void getMetadata(GetMetadataRequest request, StreamObserver<GetMetadataResponse> answers) {
            GetMetadataResponse.Builder answer = GetMetadataResponse.newBuilder().setClusterId(CLUSTER_ID);
            for (String other : others) answer.addBrokers(Broker.newBuilder().setAddress(other));
            for (String topic : request.getTopicsList()) {
              if (topics.contains(topic)) answer.addTopics(Topic.newBuilder().setName(topic));
            }
            answers.onNext(answer.build());
            answers.onCompleted();
          }
        })
        .build().start();
  }

  /** The answer to the {@code open} of a ProduceSession, for a topic with one partition. */
  static ProduceSessionResponse.Builder opened() {
    return ProduceSessionResponse.newBuilder().setMessageId(-1).setResume(ProduceSessionResume.newBuilder())
        .setClusterId(CLUSTER_ID).setPartitionCount(1).setAliveIntervalMs(NEVER_MS)
        .setWindowBytes(1 << 20).setMessageBytesMax(2 << 20)
        .setLayout(ProduceSessionResponse.Layout.newBuilder().setBatchBytesMax(1 << 20));
  }

  /** The first response on a Consume stream, and each sign of life after it. */
  static ConsumeResponse alive(int intervalMs) {
    return ConsumeResponse.newBuilder().setAlive(ConsumeResponse.Alive.newBuilder().setIntervalMs(intervalMs)).build();
  }

  /** Within one process, gRPC passes on the object. But the records of a request show only after it was parsed. */
  static ProduceSessionRequest asReceived(ProduceSessionRequest request) {
    try {
      return ProduceSessionRequest.parseFrom(request.toByteString());
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private static <T> T add(BlockingQueue<T> queue, T call) {
    queue.add(call);
    return call;
  }

  static <T> T take(BlockingQueue<T> queue) throws InterruptedException {
    T next = queue.poll(WAIT_SECONDS_MAX, TimeUnit.SECONDS);
    assertNotNull(next, "the client sent nothing");
    return next;
  }

  Brokers brokers() {
    return new Brokers(name, InProcessChannelBuilder::forName, NEVER_MS);
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}

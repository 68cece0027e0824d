package io.catamaran.client;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.catamaran.v1.AbortTransactionRequest;
import io.catamaran.v1.Acl;
import io.catamaran.v1.CreateAclsRequest;
import io.catamaran.v1.CreatePartitionsRequest;
import io.catamaran.v1.CreateQueueRequest;
import io.catamaran.v1.CreateTopicRequest;
import io.catamaran.v1.DeleteAclsRequest;
import io.catamaran.v1.DeleteQueueRequest;
import io.catamaran.v1.DeleteTopicRequest;
import io.catamaran.v1.DeleteUserRequest;
import io.catamaran.v1.DescribeQueueRequest;
import io.catamaran.v1.DescribeQueueResponse;
import io.catamaran.v1.DescribeTransactionRequest;
import io.catamaran.v1.DescribeTransactionResponse;
import io.catamaran.v1.GetTopicRequest;
import io.catamaran.v1.ListAclsRequest;
import io.catamaran.v1.ListQueuesRequest;
import io.catamaran.v1.ListQueuesResponse;
import io.catamaran.v1.ListQuotasRequest;
import io.catamaran.v1.ListTopicsRequest;
import io.catamaran.v1.ListTopicsResponse;
import io.catamaran.v1.ListTransactionsRequest;
import io.catamaran.v1.ListTransactionsResponse;
import io.catamaran.v1.ListUsersRequest;
import io.catamaran.v1.QueueServiceGrpc;
import io.catamaran.v1.QueueStart;
import io.catamaran.v1.QueueSummary;
import io.catamaran.v1.Quota;
import io.catamaran.v1.QuotaEntity;
import io.catamaran.v1.RedriveQueueRequest;
import io.catamaran.v1.RedriveQueueResponse;
import io.catamaran.v1.ResetQueueRequest;
import io.catamaran.v1.SecurityServiceGrpc;
import io.catamaran.v1.Topic;
import io.catamaran.v1.TopicServiceGrpc;
import io.catamaran.v1.TransactionServiceGrpc;
import io.catamaran.v1.TransactionSummary;
import io.catamaran.v1.UpdateQuotaRequest;
import io.catamaran.v1.UpdateUserRequest;
import io.catamaran.v1.User;
import io.catamaran.v1.WriteKeysRequest;
import io.catamaran.v1.UserExpectation;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Manages a cluster: with methods for the common tasks, and with {@link #call}. Thread-safe. Each call retries on all
 * brokers for up to 30 seconds, and then throws a {@link CatamaranException}. It makes its change at most once.
 */
public final class Admin {
  private static final long TIMEOUT_MS = 30_000;
  private static final int ATTEMPTS_MIN = 3; // fit into the timeout, also if no broker answers
  // A table remembers a request id for two minutes. A later attempt could be stored a second time.
  private static final long TABLE_WRITE_NANOS_MAX = TimeUnit.SECONDS.toNanos(90);
  private static final int WAIT_MS_MAX = 60_000; // brokers refuse a longer max_wait_ms
  private static final Set<String> ACCESS_REASONS = Set.of("UNAUTHENTICATED", "PERMISSION_DENIED", "TLS_FAILED");

  /** What follows an attempt with an unknown outcome. */
  private enum Kind {
    READ, // another attempt, since it changes nothing
    WITH_ID, // another attempt, which decides unless the first has changed the caller's own access
    TABLE_WRITE, // another attempt, which decides only if it succeeds: the first can still arrive
    IDEMPOTENT, // another attempt, whose refusal says nothing about the first
    ONCE // nothing: a second request could make a second change
  }

  private final Brokers brokers;
  private final long timeoutNanos;

  /** Addresses of one or more brokers as {@code host:port}, separated by commas. */
  public Admin(String bootstrap) {
    this(bootstrap, new AdminOptions());
  }

  public Admin(String bootstrap, AdminOptions options) {
    this(new Brokers(bootstrap, new Channels(options.clientId, options.security)::to), TIMEOUT_MS);
  }

  Admin(Brokers brokers, long timeoutMs) {
    this.brokers = brokers;
    this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
  }

  /** With the cluster's default replication factor. */
  public void createTopic(String name, int partitions) {
    createTopic(name, partitions, 0, Map.of());
  }

  /** A replication factor of 0 is the cluster's default. Settings have Kafka's names. */
  public void createTopic(String name, int partitions, int replicationFactor, Map<String, String> configs) {
    CreateTopicRequest request = CreateTopicRequest.newBuilder()
        .setName(name).setPartitionCount(partitions).setReplicationFactor(replicationFactor)
        .putAllConfigs(configs).build();
    call(TopicServiceGrpc.getCreateTopicMethod(), request);
  }

  /** A topic with its partitions and settings. */
  public Topic describeTopic(String name) {
    return call(TopicServiceGrpc.getGetTopicMethod(), GetTopicRequest.newBuilder().setName(name).build()).getTopic();
  }

  /** Adds partitions, up to this total. New records with an existing key might then go to a different partition. */
  public void addPartitions(String name, int total) {
    CreatePartitionsRequest request =
        CreatePartitionsRequest.newBuilder().setName(name).setPartitionCount(total).build();
    call(TopicServiceGrpc.getCreatePartitionsMethod(), request);
  }

  /** Deletes a topic and its records. */
  public void deleteTopic(String name) {
    DeleteTopicRequest request = DeleteTopicRequest.newBuilder().setName(name).build();
    call(TopicServiceGrpc.getDeleteTopicMethod(), request);
  }

  /** The names of all topics, sorted, without internal ones. */
  public List<String> listTopics() {
    List<String> names = new ArrayList<>();
    String token = "";
    do {
      ListTopicsRequest request = ListTopicsRequest.newBuilder().setPageToken(token).build();
      ListTopicsResponse page = call(TopicServiceGrpc.getListTopicsMethod(), request);
      for (Topic topic : page.getTopicsList()) names.add(topic.getName());
      token = page.getNextPageToken();
    } while (!token.isEmpty());
    return names;
  }

  /** A queue of existing topics, with the default settings and the topic {@code dlq.NAME} for its dead letters. */
  public void createQueue(String name, List<String> topics) {
    createQueue(name, topics, Map.of());
  }

  /** With settings such as {@code share.delivery.count.limit}. QUEUE_EXISTS: the name is taken. */
  public void createQueue(String name, List<String> topics, Map<String, String> configs) {
    CreateQueueRequest request =
        CreateQueueRequest.newBuilder().setQueue(name).addAllTopics(topics).putAllConfigs(configs).build();
    call(QueueServiceGrpc.getCreateQueueMethod(), request);
  }

  /** All queues with their counts of records, sorted by name. */
  public List<QueueSummary> listQueues() {
    List<QueueSummary> all = new ArrayList<>();
    String token = "";
    do {
      ListQueuesRequest request = ListQueuesRequest.newBuilder().setPageToken(token).build();
      ListQueuesResponse page = call(QueueServiceGrpc.getListQueuesMethod(), request);
      all.addAll(page.getQueuesList());
      token = page.getNextPageToken();
    } while (!token.isEmpty());
    return all;
  }

  /** A queue with its partitions and members. */
  public DescribeQueueResponse describeQueue(String name) {
    DescribeQueueRequest request = DescribeQueueRequest.newBuilder().setQueue(name).build();
    return call(QueueServiceGrpc.getDescribeQueueMethod(), request);
  }

  /** Deletes a queue with its state and its settings. Its topics stay. */
  public void deleteQueue(String name) {
    call(QueueServiceGrpc.getDeleteQueueMethod(), DeleteQueueRequest.newBuilder().setQueue(name).build());
  }

  /** Sets where partitions start: earlier records are finished, and all later ones wait as if they were new. */
  public void resetQueue(String name, List<QueueStart> starts) {
    ResetQueueRequest request = ResetQueueRequest.newBuilder().setQueue(name).addAllStarts(starts).build();
    call(QueueServiceGrpc.getResetQueueMethod(), request);
  }

  /** Makes all dead records wait again. The answer has their number, and the partitions that didn't confirm it. */
  public RedriveQueueResponse redriveQueue(String name) {
    return redriveQueue(RedriveQueueRequest.newBuilder().setQueue(name).build());
  }

  /** The same for the dead records of one topic, partition or offset. */
  public RedriveQueueResponse redriveQueue(RedriveQueueRequest request) {
    return call(QueueServiceGrpc.getRedriveQueueMethod(), request);
  }

  /**
   * The writers and transactional ids with an unfinished transaction, or all of them, sorted. Throws if some are
   * missing because their coordinators can't be reached.
   */
  public List<TransactionSummary> listTransactions(boolean includeFinished) {
    List<TransactionSummary> all = new ArrayList<>();
    String token = "";
    do {
      ListTransactionsRequest request =
          ListTransactionsRequest.newBuilder().setIncludeFinished(includeFinished).setPageToken(token).build();
      ListTransactionsResponse page = call(TransactionServiceGrpc.getListTransactionsMethod(), request);
      if (page.hasIncomplete()) throw CatamaranException.from(page.getIncomplete());
      all.addAll(page.getTransactionsList());
      token = page.getNextPageToken();
    } while (!token.isEmpty());
    return all;
  }

  /** A writer or transactional id with its unfinished transactions. UNKNOWN_TRANSACTION: the id isn't in use. */
  public DescribeTransactionResponse describeTransaction(String id) {
    DescribeTransactionRequest request = DescribeTransactionRequest.newBuilder().setId(id).build();
    return call(TransactionServiceGrpc.getDescribeTransactionMethod(), request);
  }

  /**
   * Aborts the open transaction of an id. INVALID_TRANSACTION_STATE: none is open. After an unknown outcome, the
   * request isn't sent again: it could abort the id's next transaction.
   */
  public void abortTransaction(String id) {
    AbortTransactionRequest request = AbortTransactionRequest.newBuilder().setId(id).build();
    call(TransactionServiceGrpc.getAbortTransactionMethod(), request);
  }

  /** Creates a user. One that logs in with a certificate or a token needs no password: pass null. */
  public User createUser(String name, String password, List<String> groups) {
    return updateUser(name, password, groups, List.of(), UserExpectation.USER_EXPECTATION_NEW);
  }

  /** Changes a user. A new password ends its connections and tokens; null keeps the old one. */
  public User updateUser(String name, String password, List<String> addGroups, List<String> removeGroups) {
    return updateUser(name, password, addGroups, removeGroups, UserExpectation.USER_EXPECTATION_EXISTING);
  }

  private User updateUser(
      String name, String password, List<String> addGroups, List<String> removeGroups, UserExpectation expectation) {
    UpdateUserRequest.Builder request = UpdateUserRequest.newBuilder()
        .setName(name).addAllAddGroups(addGroups).addAllRemoveGroups(removeGroups)
        .setExpectation(expectation);
    if (password != null) request.setPassword(password);
    return call(SecurityServiceGrpc.getUpdateUserMethod(), request.build()).getUser();
  }

  /** Deletes a user and its allowances, and ends its connections and tokens. */
  public void deleteUser(String name) {
    DeleteUserRequest request = DeleteUserRequest.newBuilder().setName(name).build();
    call(SecurityServiceGrpc.getDeleteUserMethod(), request);
  }

  /** All users, sorted by name. */
  public List<User> listUsers() {
    return call(SecurityServiceGrpc.getListUsersMethod(), ListUsersRequest.getDefaultInstance()).getUsersList();
  }

  /** Adds ACLs, all or none. One that exists is no error. */
  public void createAcls(List<Acl> acls) {
    call(SecurityServiceGrpc.getCreateAclsMethod(), CreateAclsRequest.newBuilder().addAllAcls(acls).build());
  }

  /** Removes the ACLs that match any of the filters. Returns those that the last attempt removed. */
  public List<Acl> deleteAcls(List<Acl> filters) {
    DeleteAclsRequest request = DeleteAclsRequest.newBuilder().addAllFilters(filters).build();
    return call(SecurityServiceGrpc.getDeleteAclsMethod(), request).getAclsList();
  }

  /** The ACLs that match a filter, in which each field that isn't set matches anything. */
  public List<Acl> listAcls(Acl filter) {
    ListAclsRequest request = ListAclsRequest.newBuilder().setFilter(filter).build();
    return call(SecurityServiceGrpc.getListAclsMethod(), request).getAclsList();
  }

  /** Sets and removes limits of a quota. They have Kafka's names, such as {@code producer_byte_rate}. */
  public Quota updateQuota(QuotaEntity entity, Map<String, Double> set, List<String> remove) {
    UpdateQuotaRequest request =
        UpdateQuotaRequest.newBuilder().setEntity(entity).putAllSet(set).addAllRemove(remove).build();
    return call(SecurityServiceGrpc.getUpdateQuotaMethod(), request).getQuota();
  }

  /** All quotas. */
  public List<Quota> listQuotas() {
    return call(SecurityServiceGrpc.getListQuotasMethod(), ListQuotasRequest.getDefaultInstance()).getQuotasList();
  }

  /**
   * Makes any call of the API that isn't a stream, such as {@code BrokerServiceGrpc.getListBrokersMethod()}.
   * "Administration" in client/README.md says when it's retried.
   */
  public <Q extends Message, A> A call(MethodDescriptor<Q, A> method, Q request) {
    if (method.getType() != MethodDescriptor.MethodType.UNARY) {
      throw new IllegalArgumentException(method.getFullMethodName() + " is a stream: use a call with one response");
    }
    FieldDescriptor id = request.getDescriptorForType().findFieldByName("request_id");
    FieldDescriptor dry = request.getDescriptorForType().findFieldByName("validate_only");
    if (method.isSafe() || dry != null && request.getField(dry).equals(true)) return retry(method, request, Kind.READ);
    if (id == null) return retry(method, request, method.isIdempotent() ? Kind.IDEMPOTENT : Kind.ONCE);
    Kind kind = request instanceof WriteKeysRequest ? Kind.TABLE_WRITE : Kind.WITH_ID;
    return retry(method, request.hasField(id) ? request : with(request, id, UUID.randomUUID().toString()), kind);
  }

  @SuppressWarnings("unchecked") // a message's builder builds the same type
  private static <Q extends Message> Q with(Q request, FieldDescriptor field, Object value) {
    return (Q) request.toBuilder().setField(field, value).build();
  }

  private <Q extends Message, A> A retry(MethodDescriptor<Q, A> method, Q request, Kind kind) {
    // The time for which the request lets the broker wait is added to the limits. All attempts share it.
    FieldDescriptor wait = request.getDescriptorForType().findFieldByName("max_wait_ms");
    int waitMs = wait == null ? 0 : (Integer) request.getField(wait);
    boolean waits = waitMs > 0 && waitMs <= WAIT_MS_MAX;
    long waitEnd = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waits ? waitMs : 0);
    long limitNanos = kind == Kind.TABLE_WRITE ? Math.min(timeoutNanos, TABLE_WRITE_NANOS_MAX) : timeoutNanos;
    long deadline = waitEnd + limitNanos;
    String broker = brokers.first();
    CatamaranException doubt = null; // of an attempt that might have made the change
    CatamaranException last = null;
    boolean mayBeDone = false;
    for (int failures = 1;; failures++) {
      ManagedChannel channel = brokers.connect(broker);
      Attempt attempt = new Attempt();
      try {
        long waitLeft = Math.max(waitEnd - System.nanoTime(), 0);
        long left = Math.min(deadline - System.nanoTime(), waitLeft + limitNanos / ATTEMPTS_MIN);
        Q sent = waits ? with(request, wait, (int) Math.ceil(waitLeft / 1e6)) : request;
        A answer = ClientCalls.blockingUnaryCall(ClientInterceptors.intercept(channel, attempt), method,
            CallOptions.DEFAULT.withDeadlineAfter(left, TimeUnit.NANOSECONDS), sent);
        brokers.answered(broker, channel);
        return answer;
      } catch (StatusRuntimeException e) {
        last = attempt.errorOf(e, last);
        CatamaranException error = brokers.judge(broker, last);
        // Only the controller serves the quorum's calls, so the other brokers must be learned.
        if (error.reason().equals("NOT_LEADER")) brokers.answered(broker, channel);
        mayBeDone |= attempt.isSent && error.outcome() == CatamaranException.Outcome.UNKNOWN;
        if (error.reason().equals(CatamaranException.OUTCOME_UNKNOWN)) {
          doubt = error;
        } else if (!error.isRetriable()) {
          boolean leavesDoubt = kind == Kind.IDEMPOTENT || kind == Kind.TABLE_WRITE
              || kind == Kind.WITH_ID && ACCESS_REASONS.contains(error.reason());
          throw doubt != null && mayBeDone && leavesDoubt ? unanswered(doubt, error) : error;
        } else if (doubt != null) {
          error = unanswered(doubt, error);
        }
        if (e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED) brokers.wasSilent(broker);
        long pauseMs = brokers.pauseMs(failures, error);
        if (System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(pauseMs) - deadline > 0) throw error;
        broker = brokers.next(broker); // the next call avoids the failed one, too
        if (mayBeDone && kind == Kind.ONCE) throw error;
        try {
          Thread.sleep(pauseMs);
        } catch (InterruptedException interrupted) {
          Thread.currentThread().interrupt();
          throw error;
        }
      } finally {
        channel.shutdown(); // after the call of `answered`
      }
    }
  }

  private static CatamaranException unanswered(CatamaranException doubt, CatamaranException last) {
    return new CatamaranException(CatamaranException.OUTCOME_UNKNOWN,
        "An attempt got no answer. Last error: " + last.getMessage(), Map.of(), doubt);
  }
}

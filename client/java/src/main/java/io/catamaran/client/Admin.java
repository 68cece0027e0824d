package io.catamaran.client;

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
import io.catamaran.v1.QueueServiceGrpc.QueueServiceBlockingStub;
import io.catamaran.v1.QueueStart;
import io.catamaran.v1.QueueSummary;
import io.catamaran.v1.Quota;
import io.catamaran.v1.QuotaEntity;
import io.catamaran.v1.RedriveQueueRequest;
import io.catamaran.v1.RedriveQueueResponse;
import io.catamaran.v1.ResetQueueRequest;
import io.catamaran.v1.SecurityServiceGrpc;
import io.catamaran.v1.SecurityServiceGrpc.SecurityServiceBlockingStub;
import io.catamaran.v1.Topic;
import io.catamaran.v1.TopicServiceGrpc;
import io.catamaran.v1.TopicServiceGrpc.TopicServiceBlockingStub;
import io.catamaran.v1.TransactionServiceGrpc;
import io.catamaran.v1.TransactionServiceGrpc.TransactionServiceBlockingStub;
import io.catamaran.v1.TransactionSummary;
import io.catamaran.v1.UpdateQuotaRequest;
import io.catamaran.v1.UpdateUserRequest;
import io.catamaran.v1.User;
import io.catamaran.v1.UserExpectation;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Manages topics, queues, transactions, users, ACLs and quotas. Thread-safe. Each call retries on all brokers for up to
 * 30 seconds, and then throws a {@link CatamaranException}. It makes its change at most once.
 */
public final class Admin {
  private static final long TIMEOUT_MS = 30_000;
  private static final int ATTEMPTS_MIN = 3; // fit into the timeout, also if no broker answers

  /** When a request can be sent again. */
  private enum Repeat {
    ALWAYS, // it changes nothing, has a request id, or sets a state
    IF_REJECTED // a second request could make a second change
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
        .putAllConfigs(configs).setRequestId(UUID.randomUUID().toString()).build();
    callTopics(stub -> stub.createTopic(request));
  }

  /** A topic with its partitions and settings. */
  public Topic describeTopic(String name) {
    return callTopics(stub -> stub.getTopic(GetTopicRequest.newBuilder().setName(name).build())).getTopic();
  }

  /** Adds partitions, up to this total. New records with an existing key might then go to a different partition. */
  public void addPartitions(String name, int total) {
    CreatePartitionsRequest request = CreatePartitionsRequest.newBuilder()
        .setName(name).setPartitionCount(total).setRequestId(UUID.randomUUID().toString()).build();
    callTopics(stub -> stub.createPartitions(request));
  }

  /** Deletes a topic and its records. */
  public void deleteTopic(String name) {
    DeleteTopicRequest request = DeleteTopicRequest.newBuilder()
        .setName(name).setRequestId(UUID.randomUUID().toString()).build();
    callTopics(stub -> stub.deleteTopic(request));
  }

  /** The names of all topics, sorted, without internal ones. */
  public List<String> listTopics() {
    List<String> names = new ArrayList<>();
    String token = "";
    do {
      ListTopicsRequest request = ListTopicsRequest.newBuilder().setPageToken(token).build();
      ListTopicsResponse page = callTopics(stub -> stub.listTopics(request));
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
    callQueues(Repeat.IF_REJECTED, stub -> stub.createQueue(request));
  }

  /** All queues with their counts of records, sorted by name. */
  public List<QueueSummary> listQueues() {
    List<QueueSummary> all = new ArrayList<>();
    String token = "";
    do {
      ListQueuesRequest request = ListQueuesRequest.newBuilder().setPageToken(token).build();
      ListQueuesResponse page = callQueues(Repeat.ALWAYS, stub -> stub.listQueues(request));
      all.addAll(page.getQueuesList());
      token = page.getNextPageToken();
    } while (!token.isEmpty());
    return all;
  }

  /** A queue with its partitions and members. */
  public DescribeQueueResponse describeQueue(String name) {
    DescribeQueueRequest request = DescribeQueueRequest.newBuilder().setQueue(name).build();
    return callQueues(Repeat.ALWAYS, stub -> stub.describeQueue(request));
  }

  /** Deletes a queue with its state and its settings. Its topics stay. */
  public void deleteQueue(String name) {
    callQueues(Repeat.IF_REJECTED, stub -> stub.deleteQueue(DeleteQueueRequest.newBuilder().setQueue(name).build()));
  }

  /** Sets where partitions start: earlier records are finished, and all later ones wait as if they were new. */
  public void resetQueue(String name, List<QueueStart> starts) {
    ResetQueueRequest request = ResetQueueRequest.newBuilder().setQueue(name).addAllStarts(starts).build();
    callQueues(Repeat.IF_REJECTED, stub -> stub.resetQueue(request));
  }

  /** Makes all dead records wait again. The answer has their number, and the partitions that didn't confirm it. */
  public RedriveQueueResponse redriveQueue(String name) {
    return redriveQueue(RedriveQueueRequest.newBuilder().setQueue(name).build());
  }

  /** The same for the dead records of one topic, partition or offset. */
  public RedriveQueueResponse redriveQueue(RedriveQueueRequest request) {
    return callQueues(Repeat.IF_REJECTED, stub -> stub.redriveQueue(request));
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
      ListTransactionsResponse page = callTransactions(stub -> stub.listTransactions(request));
      if (page.hasIncomplete()) throw CatamaranException.from(page.getIncomplete());
      all.addAll(page.getTransactionsList());
      token = page.getNextPageToken();
    } while (!token.isEmpty());
    return all;
  }

  /** A writer or transactional id with its unfinished transactions. UNKNOWN_TRANSACTION: the id isn't in use. */
  public DescribeTransactionResponse describeTransaction(String id) {
    DescribeTransactionRequest request = DescribeTransactionRequest.newBuilder().setId(id).build();
    return callTransactions(stub -> stub.describeTransaction(request));
  }

  /**
   * Aborts the open transaction of an id. INVALID_TRANSACTION_STATE: none is open. After an unknown outcome, the
   * request isn't sent again: it could abort the id's next transaction.
   */
  public void abortTransaction(String id) {
    AbortTransactionRequest request = AbortTransactionRequest.newBuilder().setId(id).build();
    call(TransactionServiceGrpc::newBlockingStub, Repeat.IF_REJECTED, stub -> stub.abortTransaction(request));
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
        .setExpectation(expectation).setRequestId(UUID.randomUUID().toString());
    if (password != null) request.setPassword(password);
    return callSecurity(stub -> stub.updateUser(request.build())).getUser();
  }

  /** Deletes a user, and ends its connections and tokens. Its ACLs and quotas stay. */
  public void deleteUser(String name) {
    DeleteUserRequest request = DeleteUserRequest.newBuilder()
        .setName(name).setRequestId(UUID.randomUUID().toString()).build();
    callSecurity(stub -> stub.deleteUser(request));
  }

  /** All users, sorted by name. */
  public List<User> listUsers() {
    return callSecurity(stub -> stub.listUsers(ListUsersRequest.getDefaultInstance())).getUsersList();
  }

  /** Adds ACLs, all or none. One that exists is no error. */
  public void createAcls(List<Acl> acls) {
    callSecurity(stub -> stub.createAcls(CreateAclsRequest.newBuilder().addAllAcls(acls).build()));
  }

  /** Removes the ACLs that match any of the filters. Returns those that the last attempt removed. */
  public List<Acl> deleteAcls(List<Acl> filters) {
    return callSecurity(stub -> stub.deleteAcls(DeleteAclsRequest.newBuilder().addAllFilters(filters).build()))
        .getAclsList();
  }

  /** The ACLs that match a filter, in which each field that isn't set matches anything. */
  public List<Acl> listAcls(Acl filter) {
    return callSecurity(stub -> stub.listAcls(ListAclsRequest.newBuilder().setFilter(filter).build())).getAclsList();
  }

  /** Sets and removes limits of a quota. They have Kafka's names, such as {@code producer_byte_rate}. */
  public Quota updateQuota(QuotaEntity entity, Map<String, Double> set, List<String> remove) {
    UpdateQuotaRequest request =
        UpdateQuotaRequest.newBuilder().setEntity(entity).putAllSet(set).addAllRemove(remove).build();
    return callSecurity(stub -> stub.updateQuota(request)).getQuota();
  }

  /** All quotas. */
  public List<Quota> listQuotas() {
    return callSecurity(stub -> stub.listQuotas(ListQuotasRequest.getDefaultInstance())).getQuotasList();
  }

  private <T> T callTopics(Function<TopicServiceBlockingStub, T> request) {
    return call(TopicServiceGrpc::newBlockingStub, Repeat.ALWAYS, request);
  }

  private <T> T callQueues(Repeat repeat, Function<QueueServiceBlockingStub, T> request) {
    return call(QueueServiceGrpc::newBlockingStub, repeat, request);
  }

  private <T> T callTransactions(Function<TransactionServiceBlockingStub, T> request) {
    return call(TransactionServiceGrpc::newBlockingStub, Repeat.ALWAYS, request);
  }

  private <T> T callSecurity(Function<SecurityServiceBlockingStub, T> request) {
    return call(SecurityServiceGrpc::newBlockingStub, Repeat.ALWAYS, request);
  }

  private <S extends AbstractStub<S>, T> T call(
      Function<ManagedChannel, S> service, Repeat repeat, Function<S, T> request) {
    long deadline = System.nanoTime() + timeoutNanos;
    String broker = brokers.first();
    CatamaranException doubt = null; // of an attempt that might have made the change
    CatamaranException last = null;
    for (int failures = 1;; failures++) {
      ManagedChannel channel = brokers.connect(broker);
      Attempt attempt = new Attempt();
      try {
        long left = Math.min(deadline - System.nanoTime(), timeoutNanos / ATTEMPTS_MIN);
        T answer = request.apply(
            service.apply(channel).withInterceptors(attempt).withDeadlineAfter(left, TimeUnit.NANOSECONDS));
        brokers.answered(broker, channel);
        return answer;
      } catch (StatusRuntimeException e) {
        last = attempt.errorOf(e, last);
        CatamaranException error = brokers.judge(broker, last);
        boolean mayBeDone = attempt.isSent && error.outcome() == CatamaranException.Outcome.UNKNOWN;
        if (error.reason().equals(CatamaranException.OUTCOME_UNKNOWN)) {
          doubt = error;
        } else if (!error.isRetriable()) {
          throw error;
        } else if (doubt != null) {
          error = new CatamaranException(CatamaranException.OUTCOME_UNKNOWN,
              "An attempt got no answer. Last error: " + error.getMessage(), Map.of(), doubt);
        }
        if (e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED) brokers.wasSilent(broker);
        long pauseMs = brokers.pauseMs(failures, error);
        if (System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(pauseMs) - deadline > 0) throw error;
        broker = brokers.next(broker); // the next call avoids the failed one, too
        if (mayBeDone && repeat == Repeat.IF_REJECTED) throw error;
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
}

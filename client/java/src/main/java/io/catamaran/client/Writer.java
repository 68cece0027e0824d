package io.catamaran.client;

import com.google.protobuf.ByteString;
import io.catamaran.v1.Compression;
import io.catamaran.v1.GetWriterRequest;
import io.catamaran.v1.GetWriterResponse;
import io.catamaran.v1.TransactRequest;
import io.catamaran.v1.TransactResponse;
import java.util.List;
import java.util.Map;

/**
 * Stores records and commits offsets in transactions, each of which takes effect once. Thread-safe: all methods wait
 * for a {@link #transact} that is running.
 */
public final class Writer implements AutoCloseable {
  static final String VERSION_MISMATCH = "VERSION_MISMATCH";

  private final String name;
  private final Compression compression;
  private final WriterCalls calls;

  private long sequence;
  private ByteString state;
  private TransactRequest doubt; // whose outcome isn't known; null: none
  private CatamaranException failure; // for all later calls; null: none
  private boolean isClosed;

  /**
   * Continues after the last committed transaction of this name, which has 1 to 249 bytes. Only one writer at a time
   * can use a name. Addresses as {@code host:port}, separated by commas.
   *
   * @throws CatamaranException if no broker tells it about the name within the timeout
   */
  public Writer(String bootstrap, String name) {
    this(bootstrap, name, new WriterOptions());
  }

  public Writer(String bootstrap, String name, WriterOptions options) {
    this(new Brokers(bootstrap, new Channels(options.clientId, options.security)::to), name, options);
  }

  Writer(Brokers brokers, String name, WriterOptions options) {
    this.name = name;
    this.compression = options.compression;
    this.calls = new WriterCalls(brokers, options.timeout);
    GetWriterRequest request = GetWriterRequest.newBuilder().setWriter(name).build();
    try {
      GetWriterResponse last = calls.call(0, stub -> stub.getWriter(request));
      sequence = last.getSequence();
      state = last.getState();
    } catch (CatamaranException e) {
      calls.close();
      throw withoutEffect(e);
    }
  }

  /** The number of the last transaction that is known to be committed. 0: there is none. */
  public synchronized long sequence() {
    return sequence;
  }

  /** The state as of that transaction. */
  public synchronized byte[] state() {
    return state.toByteArray();
  }

  /** As {@link #transact(List, TransactRequest.Progress, byte[])}, without offsets and with the same state. */
  public List<TransactResponse.Written> transact(List<Record> records) {
    return transact(records, null, null);
  }

  /**
   * Stores the records, commits the offsets and replaces the state, all or nothing.
   *
   * @param records at most 100,000, for at most 1,000 partitions. Those of one partition keep their order.
   * @param progress the offsets to commit, or null
   * @param newState up to 4,096 bytes, such as the position in a source. Null: unchanged.
   * @return where the records are, sorted by topic and partition
   * @throws CatamaranException with OUTCOME_UNKNOWN if the transaction might be committed. The writer then accepts only
   *     the same transaction again. To continue in another way, open a new writer and look at its {@link #state}. With
   *     VERSION_MISMATCH and the metadata {@code last_sequence} if another writer has used the name: then all later
   *     calls fail. After any other error, nothing was stored.
   */
  public synchronized List<TransactResponse.Written> transact(
      List<Record> records, TransactRequest.Progress progress, byte[] newState) {
    if (isClosed) throw new IllegalStateException("the writer is closed");
    if (failure != null) throw failure;
    TransactRequest request = request(records, progress, newState);
    if (doubt != null && !doubt.equals(request)) {
      throw new CatamaranException(CatamaranException.OUTCOME_UNKNOWN, "The previous transaction of writer " + name
          + " might have been committed, so this one wasn't sent. Send the previous one again, or open the writer "
          + "again and continue from its state.");
    }
    TransactResponse answer = send(request);
    if (answer.getDuplicate() && !isInDoubt()) {
      String last = Long.toString(request.getSequence());
      failure = new CatamaranException(VERSION_MISMATCH, "Another instance of writer " + name
          + " has committed the same content as transaction " + last + ". Stop one of them.",
          Map.of("writer", name, "last_sequence", last), null);
      throw failure;
    }
    sequence = request.getSequence();
    state = request.getState();
    doubt = null;
    return answer.getPartitionsList();
  }

  /** Whether an attempt of the last request, in this call or an earlier one, had an unknown outcome. */
  private boolean isInDoubt() {
    return doubt != null || calls.isInDoubt();
  }

  private TransactResponse send(TransactRequest request) {
    try {
      return calls.call(request.getSerializedSize(), stub -> stub.transact(request));
    } catch (CatamaranException e) {
      String last = e.reason().equals(VERSION_MISMATCH) ? e.metadata().get("last_sequence") : null;
      // Any other number leaves the doubt: after a lost attempt of this writer, another instance might have continued,
      // or the name might have been forgotten.
      if (last != null && (!isInDoubt() || Long.parseLong(last) == request.getSequence())) {
        failure = e;
        throw e;
      }
      if (!isInDoubt()) throw withoutEffect(e);
      doubt = request;
      throw new CatamaranException(CatamaranException.OUTCOME_UNKNOWN, "The transaction might have been committed. "
          + "Send it again, or open writer " + name + " again and continue from its state. Last error: "
          + e.getMessage(), Map.of(), e);
    }
  }

  private TransactRequest request(List<Record> records, TransactRequest.Progress progress, byte[] newState) {
    TransactRequest.Builder request = TransactRequest.newBuilder()
        .setWriter(name).setSequence(sequence + 1).setCompression(compression)
        .setState(newState == null ? state : ByteString.copyFrom(newState));
    if (progress != null) request.setProgress(progress);
    for (Record record : records) {
      TransactRequest.Write.Builder write =
          TransactRequest.Write.newBuilder().setTopic(record.topic()).setRecord(record.proto());
      if (record.partition() != Record.CHOSEN_BY_KEY) write.setPartition(record.partition());
      request.addRecords(write);
    }
    return request.build();
  }

  /** The error of a call that has surely changed nothing. */
  private static CatamaranException withoutEffect(CatamaranException last) {
    if (last.outcome() == CatamaranException.Outcome.REJECTED) return last;
    return new CatamaranException("DEADLINE_EXCEEDED",
        "No broker answered in time. Nothing was stored. Last error: " + last.text(), Map.of(), last);
  }

  /** Closes the connection. */
  @Override
  public synchronized void close() {
    isClosed = true;
    calls.close();
  }
}

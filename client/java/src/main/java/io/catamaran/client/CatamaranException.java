package io.catamaran.client;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLException;

/** An error of a broker, or of the connection to it. docs/errors.md lists the reasons. */
public final class CatamaranException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** What a failed request did. */
  public enum Outcome {
    /** Nothing was changed or stored. */
    REJECTED,
    /** The change might have been made, or the record might have been stored. */
    UNKNOWN
  }

  static final String OUTCOME_UNKNOWN = "OUTCOME_UNKNOWN";
  static final String LOGIN_EXPIRED = "LOGIN_EXPIRED";
  static final String TLS_FAILED = "TLS_FAILED";

  // The columns "retriable" and "outcome" of docs/errors.md. A test compares them.
  private static final Set<String> RETRIABLE =
      Set.of("NOT_LEADER", "LEADER_UNKNOWN", "FENCED_EPOCH", "NOT_ENOUGH_REPLICAS", "OVERLOADED",
          "QUOTA_EXCEEDED", "STORAGE_FULL", "DEADLINE_EXCEEDED", "SHUTTING_DOWN", LOGIN_EXPIRED, "TRANSACTION_PENDING");
  private static final Set<String> UNKNOWN =
      Set.of("INTERNAL", "STORAGE_FAILED", OUTCOME_UNKNOWN, "CANCELLED");

  private final String reason;
  private final Outcome outcome;
  private final transient Map<String, String> metadata;

  CatamaranException(String reason, String message, Map<String, String> metadata, Throwable cause) {
    super(reason + ": " + message, cause);
    this.reason = reason;
    this.outcome = UNKNOWN.contains(reason) ? Outcome.UNKNOWN : Outcome.REJECTED;
    this.metadata = Map.copyOf(metadata);
  }

  CatamaranException(String reason, String message) {
    this(reason, message, Map.of(), null);
  }

  /** A stable code for programs, such as {@code UNKNOWN_TOPIC}. */
  public String reason() {
    return reason;
  }

  public Outcome outcome() {
    return outcome;
  }

  /** Whether the same request can succeed later, without a change. */
  public boolean isRetriable() {
    return RETRIABLE.contains(reason);
  }

  /** Whether the request was rejected, and would be again. */
  boolean isFinal() {
    return outcome == Outcome.REJECTED && !isRetriable();
  }

  /** The values in the message, such as {@code log_start}. */
  public Map<String, String> metadata() {
    return metadata == null ? Map.of() : metadata;
  }

  static CatamaranException from(io.catamaran.v1.Error error) {
    return new CatamaranException(error.getReason(), error.getMessage(), error.getMetadataMap(), null);
  }

  /** The error with which a broker has ended a call. Null if the failure comes from gRPC itself. */
  static CatamaranException fromBroker(Throwable failure) {
    com.google.rpc.Status details = StatusProto.fromThrowable(failure);
    if (details != null) {
      for (Any detail : details.getDetailsList()) {
        try {
          if (!detail.is(ErrorInfo.class)) continue;
          ErrorInfo info = detail.unpack(ErrorInfo.class);
          if (!info.getDomain().equals("catamaran")) continue;
          return new CatamaranException(
              info.getReason(), details.getMessage(), info.getMetadataMap(), failure);
        } catch (InvalidProtocolBufferException e) {
          failure.addSuppressed(e);
        }
      }
    }
    return null;
  }

  /** The error of a failed call. */
  static CatamaranException from(Throwable failure) {
    CatamaranException error = fromBroker(failure);
    if (error != null) return error;
    Status status = Status.fromThrowable(failure);
    if (status.getCause() instanceof CatamaranException) return (CatamaranException) status.getCause(); // of the login
    if (isTooLarge(status)) {
      return new CatamaranException("REQUEST_TOO_LARGE", status.getDescription(), Map.of(), failure);
    }
    if (status.getCode() == Status.Code.UNAUTHENTICATED || status.getCode() == Status.Code.PERMISSION_DENIED) {
      return new CatamaranException(status.getCode().name(), status.getDescription(), Map.of(), failure);
    }
    boolean mayNeedTls = status.getCode() == Status.Code.UNAVAILABLE;
    for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
      if (isHandshakeFailure(cause)) {
        return new CatamaranException(TLS_FAILED, "The TLS handshake failed. Check the CA, the server name and that "
            + "the port uses TLS. Cause: " + cause.getMessage(), Map.of(), failure);
      }
      if (cause instanceof ConnectException || cause instanceof UnknownHostException) mayNeedTls = false;
    }
    String advice = !mayNeedTls ? ""
        : ". If no call succeeds, check that both sides use TLS or neither does, and the client's certificate.";
    return new CatamaranException(
        OUTCOME_UNKNOWN, "The call failed with " + describe(status) + advice, Map.of(), failure);
  }

  /** The error of a failed unary call, which an older broker might not have. */
  static CatamaranException fromUnary(StatusRuntimeException failure) {
    if (failure.getStatus().getCode() != Status.Code.UNIMPLEMENTED || fromBroker(failure) != null) return from(failure);
    return new CatamaranException(
        "NOT_SUPPORTED", "The broker doesn't have this call. Upgrade the cluster.", Map.of(), failure);
  }

  /** For a stream whose first response lacks what every supported broker sends. */
  static CatamaranException brokerTooOld() {
    return new CatamaranException(
        "NOT_SUPPORTED", "The broker is older than version 0.5.0. Upgrade it, or use the library of its version.");
  }

  /** What gRPC says about a failure. */
  static String describe(Status status) {
    String text = status.getCode() + (status.getDescription() == null ? "" : ": " + status.getDescription());
    // The description alone can be as vague as "io exception".
    Throwable cause = status.getCause();
    return cause == null || cause.getMessage() == null ? text : text + " (" + cause.getMessage() + ")";
  }

  /** The message without the reason. */
  String text() {
    return getMessage().substring((reason + ": ").length());
  }

  /**
   * The broker's gRPC library doesn't read a message that is far above the limit. With other words, the same code ends
   * a stream for lack of memory, and its messages might be stored.
   */
  private static boolean isTooLarge(Status status) {
    String text = status.getDescription();
    return status.getCode() == Status.Code.RESOURCE_EXHAUSTED && text != null
        && (text.contains("larger than max") || text.contains("exceeds maximum size"));
  }

  /** Other SSLExceptions are about timeouts and broken connections. */
  private static boolean isHandshakeFailure(Throwable cause) {
    return cause instanceof CertificateException
        || cause instanceof SSLException && String.valueOf(cause.getMessage()).matches("(?is).*(not an SSL|alert).*");
  }
}

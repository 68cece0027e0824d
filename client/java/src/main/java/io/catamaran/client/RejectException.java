package io.catamaran.client;

/** A handler of a {@link QueueWorker} throws it to make its record dead at once. The message is the reason. */
public class RejectException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public RejectException(String reason) {
    super(reason);
  }

  public RejectException(String reason, Throwable cause) {
    super(reason, cause);
  }
}

package io.catamaran.client;

/** One stream of requests at a time. {@link Link} has real ones, and tests have simulated ones. */
interface Streams<Q> {
  /** What happens on the streams. */
  interface Listener<A> {
    void onResponse(A response);

    /** The stream has ended. {@code isClean}: with the status OK. */
    void onEnd(CatamaranException error, boolean isClean);

    /** The pause of {@link Streams#moveOn} is over. */
    void onCanOpen();
  }

  boolean canOpen();

  /** Opens a stream to any broker. */
  void open(Q first);

  /** Opens a stream to an address that this cluster has named. The caller must check who answers there. */
  void openAt(String address, String clusterId, Q first);

  void send(Q request);

  /** Ends the stream, if there is one, without calling the listener. */
  void cancel();

  /** The broker of this stream responds at least this often. */
  void expectResponsesEvery(int intervalMs);

  /** The stream has carried records or a result, not only signs of life. */
  void noteProgress();

  /** The broker ends this stream, and doesn't ask for another broker. So {@link #moveOn} can keep it. */
  void allowStay();

  /** Prepares the stream after a failed one: at the next broker at once, and with a pause when all were tried. */
  void moveOn(CatamaranException error);
}

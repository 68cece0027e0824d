package io.catamaran.client;

import io.catamaran.v1.Compression;
import java.time.Duration;

/** Settings of a {@link Writer}. */
public final class WriterOptions {
  Duration timeout = Duration.ofSeconds(30);
  Compression compression = Compression.COMPRESSION_UNSPECIFIED;
  Security security;
  String clientId = Channels.CLIENT_ID_DEFAULT;

  /** How long the constructor and each {@code transact} retry, at most a day. Default: 30 seconds. */
  public WriterOptions timeout(Duration timeout) {
    if (timeout.isNegative() || timeout.isZero() || timeout.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException("timeout must be positive, and at most a day");
    }
    this.timeout = timeout;
    return this;
  }

  /** How the broker compresses the records. Default: not at all. */
  public WriterOptions compression(Compression compression) {
    this.compression = compression;
    return this;
  }

  /** TLS and the login. Default: neither. */
  public WriterOptions security(Security security) {
    this.security = security;
    return this;
  }

  /** The name of this client for the brokers' quotas. Default: {@code catamaran-java}. */
  public WriterOptions clientId(String id) {
    clientId = id;
    return this;
  }
}

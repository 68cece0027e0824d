package io.catamaran.client;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/**
 * How a client encrypts its connections and logs in. Any {@code Security} turns TLS on: a new one trusts the
 * authorities of the Java runtime and doesn't log in. The files are PEM. They are read again for each new
 * connection, so they can be replaced.
 */
public final class Security {
  Path caFile;
  String serverName;
  Path certificateFile;
  Path keyFile;
  Supplier<String> authorization; // the value of that header, or a CatamaranException

  /** The authorities of the brokers' certificates. */
  public Security caFile(Path file) {
    caFile = Objects.requireNonNull(file);
    return this;
  }

  /** The name that the brokers' certificates must have. Default: the host of each broker's address. */
  public Security serverName(String name) {
    serverName = Objects.requireNonNull(name);
    return this;
  }

  /** Logs in with a certificate. The key is in the format PKCS #8 ("BEGIN PRIVATE KEY"). */
  public Security certificate(Path certificateFile, Path keyFile) {
    this.certificateFile = Objects.requireNonNull(certificateFile);
    this.keyFile = Objects.requireNonNull(keyFile);
    return this;
  }

  /** Logs in with a password. Replaces an earlier password or token. */
  public Security password(String user, String password) {
    if (user.isEmpty() || user.contains(":") || password.isEmpty()) {
      throw new IllegalArgumentException("user and password can't be empty, and user can't have a colon");
    }
    String basic = Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    authorization = () -> "Basic " + basic;
    return this;
  }

  /**
   * Logs in with tokens. Replaces an earlier password or token. {@code source} returns a token that is valid
   * now. It's called for each call and each new stream, on any thread, so it should keep a token until that is
   * about to expire. If it throws, the client retries, with the reason {@code LOGIN_EXPIRED}.
   */
  public Security token(Callable<String> source) {
    Objects.requireNonNull(source);
    authorization = () -> {
      String token;
      try {
        token = source.call();
      } catch (Exception e) {
        throw new CatamaranException(CatamaranException.LOGIN_EXPIRED, "The token callback failed: " + e, Map.of(), e);
      }
      if (token == null || !token.strip().matches("[!-~]+")) {
        throw new CatamaranException("UNAUTHENTICATED", "The token is empty, or has characters other than visible ASCII.");
      }
      return "Bearer " + token.strip();
    };
    return this;
  }
}

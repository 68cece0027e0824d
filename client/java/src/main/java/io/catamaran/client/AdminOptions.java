package io.catamaran.client;

/** Settings of an {@link Admin}. */
public final class AdminOptions {
  Security security;
  String clientId = Channels.CLIENT_ID_DEFAULT;

  /** TLS and the login. Default: neither. */
  public AdminOptions security(Security security) {
    this.security = security;
    return this;
  }

  /** The name of this client for the brokers' quotas. Default: {@code catamaran-java}. */
  public AdminOptions clientId(String id) {
    clientId = id;
    return this;
  }
}

package io.catamaran.client;

import io.grpc.CallCredentials;
import io.grpc.ChannelCredentials;
import io.grpc.CompositeChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Prepares channels that say who the client is. Thread-safe. */
final class Channels {
  static final String CLIENT_ID_DEFAULT = "catamaran-java";

  private static final System.Logger LOG = System.getLogger("io.catamaran.client");

  // Twice the largest credit of a consumer, since gRPC renews a window when half of it is used.
  private static final int WINDOW_BYTES = 64 << 20;

  private final Metadata headers = new Metadata();
  private final Security security; // null: no TLS
  private volatile TlsChannelCredentials files; // the last usable content of the TLS files

  Channels(String clientId, Security security) {
    if (!clientId.matches("[!-~]{1,64}")) {
      throw new IllegalArgumentException(
          "\"" + clientId + "\" isn't a valid client id: use 1 to 64 visible ASCII characters");
    }
    headers.put(key("catamaran-client-id"), clientId);
    this.security = security;
    if (security != null && security.serverName != null && !security.serverName.matches("[\\w.:\\[\\]-]+")) {
      throw new IllegalArgumentException("\"" + security.serverName + "\" isn't a valid server name: use a host name");
    }
    try {
      if (security != null) reload();
    } catch (IOException e) {
      throw new IllegalArgumentException("the TLS files can't be used: " + e.getMessage(), e);
    }
  }

  ManagedChannelBuilder<?> to(String broker) {
    ManagedChannelBuilder<?> channel = Grpc.newChannelBuilder(HostResolver.targetOf(broker), credentials(broker));
    if (security != null && security.serverName != null) channel.overrideAuthority(security.serverName);
    widenWindow(channel);
    return channel.intercept(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** gRPC's own window is too small for a distant broker. The application chooses the transport, and so the class. */
  private static void widenWindow(ManagedChannelBuilder<?> channel) {
    try {
      channel.getClass().getMethod("flowControlWindow", int.class).invoke(channel, WINDOW_BYTES);
    } catch (ReflectiveOperationException e) {
      LOG.log(System.Logger.Level.DEBUG, "The gRPC transport keeps its own flow-control window", e);
    }
  }

  private ChannelCredentials credentials(String broker) {
    if (security == null) return InsecureChannelCredentials.create();
    try {
      reload();
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "The TLS files can''t be used, so the old ones stay: {0}", e.getMessage());
    }
    String name = HostResolver.hostOf(security.serverName != null ? security.serverName : broker);
    ChannelCredentials tls = name.contains("_") ? NameCheck.addTo(files, name) : files;
    if (security.authorization == null) return tls;
    return CompositeChannelCredentials.create(tls, new Login(security.authorization));
  }

  private void reload() throws IOException {
    TlsChannelCredentials.Builder tls = TlsChannelCredentials.newBuilder();
    if (security.caFile != null) tls.trustManager(security.caFile.toFile());
    if (security.keyFile != null) tls.keyManager(security.certificateFile.toFile(), security.keyFile.toFile());
    TlsChannelCredentials next = (TlsChannelCredentials) tls.build();
    try {
      Grpc.newChannelBuilder("unused", next); // parses the files
    } catch (RuntimeException e) {
      throw new IOException(e.getMessage(), e);
    }
    files = next;
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /** Adds the password or a token to each call. */
  private static final class Login extends CallCredentials {
    private final Supplier<String> authorization;

    Login(Supplier<String> authorization) {
      this.authorization = authorization;
    }

    @Override
    public void applyRequestMetadata(RequestInfo request, Executor executor, MetadataApplier applier) {
      executor.execute(() -> {
        Metadata login = new Metadata();
        try {
          login.put(key("authorization"), authorization.get());
        } catch (CatamaranException e) {
          applier.fail(Status.UNAUTHENTICATED.withDescription(e.text()).withCause(e));
          return;
        }
        applier.apply(login);
      });
    }
  }
}

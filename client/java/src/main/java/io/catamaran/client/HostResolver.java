package io.catamaran.client;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;

/**
 * Resolves the host names that gRPC's own resolver rejects because {@link URI} does, such as those with an
 * underscore. It looks its name up once, since each channel makes one connection.
 */
final class HostResolver extends NameResolver {
  private static final String SCHEME = "catamaran+host"; // no host name: gRPC would take host:port for it
  private static final int PORT_DEFAULT = 443; // as in gRPC

  static {
    NameResolverRegistry.getDefaultRegistry().register(new Provider());
  }

  private final String address;
  private final Args args;

  private HostResolver(String address, Args args) {
    this.address = address;
    this.args = args;
  }

  /** The target of a channel to {@code host:port}. */
  static String targetOf(String address) {
    boolean isForGrpc = address.contains("[") || URI.create("//" + address).getHost() != null;
    return isForGrpc ? address : SCHEME + ":///" + address;
  }

  static String hostOf(String address) {
    return address.replaceFirst(":\\d+$", "");
  }

  @Override
  public String getServiceAuthority() {
    return hostOf(address);
  }

  @Override
  public void start(Listener2 listener) {
    args.getOffloadExecutor().execute(() -> {
      String host = hostOf(address);
      int port = host.equals(address) ? PORT_DEFAULT : Integer.parseInt(address.substring(host.length() + 1));
      List<EquivalentAddressGroup> found = new ArrayList<>();
      try {
        for (InetAddress ip : InetAddress.getAllByName(host)) {
          found.add(new EquivalentAddressGroup(new InetSocketAddress(ip, port)));
        }
        listener.onResult(ResolutionResult.newBuilder().setAddressesOrError(StatusOr.fromValue(found)).build());
      } catch (UnknownHostException | IllegalArgumentException e) {
        listener.onError(Status.UNAVAILABLE.withDescription("Unable to resolve " + address).withCause(e));
      }
    });
  }

  @Override
  public void shutdown() {}

  private static final class Provider extends NameResolverProvider {
    @Override
    public NameResolver newNameResolver(URI target, Args args) {
      return SCHEME.equals(target.getScheme()) ? new HostResolver(target.getPath().substring(1), args) : null;
    }

    @Override
    public String getDefaultScheme() {
      return SCHEME;
    }

    @Override
    protected boolean isAvailable() {
      return true;
    }

    @Override
    protected int priority() {
      return 0; // the lowest: never the default for the application's channels
    }
  }
}

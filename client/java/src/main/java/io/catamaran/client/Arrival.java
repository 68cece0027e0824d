package io.catamaran.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;

/**
 * Notices the bytes of a stream's responses as they arrive, since no sign of life can pass a large response. A stream
 * of a {@link Link} owns it. gRPC writes it on a thread of its own.
 */
final class Arrival extends ClientStreamTracer.Factory implements ClientInterceptor {
  private volatile boolean hasNews;

  /** Whether bytes have arrived since the last call. */
  boolean takeNews() {
    if (!hasNews) return false;
    hasNews = false;
    return true;
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return next.newCall(method, options.withStreamTracerFactory(this));
  }

  @Override
  public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
    return new ClientStreamTracer() {
      @Override
      public void inboundWireSize(long bytes) {
        if (bytes > 0) hasNews = true;
      }
    };
  }
}

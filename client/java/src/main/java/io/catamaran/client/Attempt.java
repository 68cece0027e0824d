package io.catamaran.client;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/** Notices whether a request gets a connection. Without one, it can't have reached the broker. */
final class Attempt extends ClientStreamTracer.Factory implements ClientInterceptor {
  volatile boolean isSent;

  /**
   * The error of this attempt. If its time ran out before it was sent, a login that has failed before says more.
   * {@code previous} is the error of the attempt before, or null.
   */
  CatamaranException errorOf(StatusRuntimeException failure, CatamaranException previous) {
    boolean isCutOff = !isSent && failure.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED;
    boolean hadNoLogin = previous != null && previous.reason().equals(CatamaranException.LOGIN_EXPIRED);
    return isCutOff && hadNoLogin ? previous : CatamaranException.fromUnary(failure);
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return next.newCall(method, options.withStreamTracerFactory(this));
  }

  @Override
  public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
    return new ClientStreamTracer() {
      @Override
      public void streamCreated(Attributes transport, Metadata sent) {
        isSent = true;
      }
    };
  }
}

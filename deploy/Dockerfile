# An image with only the broker and the command line. It has no shell, no package manager and no root user.
#
#   docker build -f deploy/Dockerfile -t catamaran .
#
# docs/start/install.md says how to run it.
# tests/deploy/image_build.sh runs the same steps where there is no container engine.
FROM debian:12-slim AS build
WORKDIR /src
COPY deploy/install-deps.sh deploy/
RUN deploy/install-deps.sh build
COPY . .
RUN cmake --preset quickstart && cmake --build --preset quickstart --target catamarand catamaran catamaran_client
RUN cpack --config build/release/CPackConfig.cmake -D CPACK_CATAMARAN_WITHOUT_SITE=ON
RUN deploy/stage-image.sh build/release/packages /image

FROM scratch
LABEL org.opencontainers.image.title="Catamaran" \
      org.opencontainers.image.description="A distributed log that coordinates itself" \
      org.opencontainers.image.source="https://github.com/catamaran-log/catamaran"
COPY --from=build /image /
# The user's number shows an orchestrator that it isn't root.
USER 65532:65532
WORKDIR /var/lib/catamaran
VOLUME /var/lib/catamaran
EXPOSE 7400 7401 7402 7403 9092
# You can mount your own file there. Environment variables such as CATAMARAN_NODE_ID take precedence over it.
# The broker listens on all addresses, so it starts only with TLS and logins, or with CATAMARAN_SECURITY_PROFILE=open.
ENV CATAMARAN_CONFIG=/etc/catamaran/broker.toml
# The check asks only this broker. Missing other brokers or a long recovery don't make it unhealthy.
# If the port requires TLS or a login, the check needs the command line's variables (docs/start/install.md).
HEALTHCHECK --start-period=60s --interval=10s --timeout=10s \
  CMD ["/usr/bin/catamaran", "--brokers=127.0.0.1:7400", "--timeout=5s", "-q", "quorum", "status", "--stale"]
# The broker handles SIGTERM as PID 1 and has no child processes. A clean stop can take longer than the 10 s that
# `docker stop` waits by default, so use `docker run --stop-timeout=120`.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/bin/catamarand"]

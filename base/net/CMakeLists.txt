find_package(OpenSSL 3 REQUIRED GLOBAL)

catamaran_library(
  NAME catamaran_net
  SOURCES accept.cc channel.cc dial.cc event_loop.cc frame_stream.cc peer_certificate.cc resolver.cc socket.cc tls.cc
          tunnel.cc
  DEPS catamaran_base OpenSSL::SSL
  EXCEPTIONS)

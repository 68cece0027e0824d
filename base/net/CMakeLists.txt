find_package(OpenSSL 3 REQUIRED GLOBAL)

catamaran_library(NAME catamaran_host_openssl COLD host_openssl.cc DEPS catamaran_base OpenSSL::SSL)
if(CATAMARAN_CONDA)
  target_compile_definitions(catamaran_host_openssl PRIVATE CATAMARAN_OWN_OPENSSL)
endif()
catamaran_library(
  NAME catamaran_net
  SOURCES accept.cc channel.cc dial.cc event_loop.cc foreign_tls.cc frame_stream.cc handshakes.cc peer_certificate.cc
          resolver.cc socket.cc tls.cc tunnel.cc
  DEPS catamaran_host_openssl
  EXCEPTIONS)

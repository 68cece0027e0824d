catamaran_library(
  NAME catamaran_net
  SOURCES accept.cc dial.cc event_loop.cc frame_stream.cc resolver.cc socket.cc
  DEPS catamaran_base)
if(CATAMARAN_SANITIZE MATCHES "thread")
  # The sanitizer doesn't support Asio's fences. A loop has one thread, and doesn't rely on them.
  target_compile_definitions(catamaran_net PUBLIC ASIO_DISABLE_FENCED_BLOCK)
endif()

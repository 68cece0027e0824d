catamaran_library(
  NAME catamaran_net
  SOURCES accept.cc dial.cc event_loop.cc frame_stream.cc resolver.cc socket.cc
  DEPS catamaran_base)

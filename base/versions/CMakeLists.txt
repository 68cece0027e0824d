catamaran_library(NAME catamaran_versions COLD grpc.cc DEPS catamaran_base gRPC::grpc++)

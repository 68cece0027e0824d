catamaran_library(NAME catamaran_versions COLD grpc.cc DEPS catamaran_base gRPC::grpc++)

add_library(catamaran_jemalloc INTERFACE)
target_link_libraries(catamaran_jemalloc INTERFACE jemalloc)
if(CATAMARAN_CONDA)
  target_sources(catamaran_jemalloc INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/aligned_alloc.cc)
endif()

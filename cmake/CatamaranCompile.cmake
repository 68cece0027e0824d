# How the sources of a target are compiled: at which level, with which precompiled header, and how many as one unit.
#
#   HOT   on the path of a record, or run by simulations: the flags of the build type
#   COLD  administration, start and stop, the command line's texts: less optimized
#   TEST  not optimized
#
# Most of a compilation goes into the same headers and templates. So each level has a precompiled header, and another
# one with gRPC, protobuf and our generated messages; and the sources of a target are compiled together. A name of a
# file's own must then be unique in its target. -DCATAMARAN_UNITY=OFF compiles each file by itself.
#
# Our code throws and catches nothing. Targets with gRPC are compiled without exceptions, which saves a sixth of their
# time. The client library keeps them, since it calls its user's code, and so do Asio, spdlog and CLI11.
set(CATAMARAN_UNIT_SOURCES_MAX 16)

set(CATAMARAN_FLAGS_HOT "")
set(CATAMARAN_FLAGS_COLD "")
set(CATAMARAN_FLAGS_TEST "")
if(CATAMARAN_SANITIZE)
  set(CATAMARAN_FLAGS_COLD -O0)
  set(CATAMARAN_FLAGS_TEST -O0)
  if(CATAMARAN_SANITIZE STREQUAL "thread")
    set(CATAMARAN_FLAGS_HOT -O0)  # its tests take seconds, and optimizing for them takes minutes
  endif()
elseif(CMAKE_BUILD_TYPE STREQUAL "Release")
  # Not -O0: the linker can take a template's instance from a cold unit for a hot one, too.
  set(CATAMARAN_FLAGS_COLD -O1 -g0)
  set(CATAMARAN_FLAGS_TEST -O0 -g0)
endif()
if(CATAMARAN_FUZZ)
  # Coverage feedback; the fuzzers add the engine when they link.
  list(APPEND CATAMARAN_FLAGS_HOT -fsanitize=fuzzer-no-link)
  list(APPEND CATAMARAN_FLAGS_COLD -fsanitize=fuzzer-no-link)
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # As CMake's own, but in a form that ccache understands.
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -include-pch <PCH_FILE>)
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
endif()

# Declares the target `name`, which precompiles the headers of a level.
function(catamaran_precompile name level grpc)
  set(headers
      algorithm array atomic charconv chrono cstdint cstring deque filesystem fstream functional map memory optional set
      span string string_view utility variant vector absl/container/flat_hash_map.h absl/container/flat_hash_set.h
      absl/functional/any_invocable.h absl/status/statusor.h absl/strings/numbers.h absl/strings/str_cat.h)
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/empty.cc CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/empty.cc)
  target_compile_options(${name} PRIVATE ${CATAMARAN_FLAGS_${level}})
  if(grpc)
    get_property(messages GLOBAL PROPERTY CATAMARAN_MESSAGE_HEADERS)
    list(APPEND headers grpcpp/grpcpp.h grpcpp/support/client_callback.h grpcpp/support/server_callback.h ${messages})
    target_include_directories(${name} SYSTEM PRIVATE ${PROJECT_BINARY_DIR}/proto)
    target_compile_options(${name} PRIVATE -fno-exceptions)
    add_dependencies(${name} catamaran_protoc)
  endif()
  if(level STREQUAL "TEST")
    list(APPEND headers gmock/gmock.h gtest/gtest.h)
    target_link_libraries(${name} PRIVATE GTest::gmock)
  endif()
  list(TRANSFORM headers REPLACE ".+" "<\\0>")
  target_precompile_headers(${name} PRIVATE ${headers})
  # ccache must tell whether a unit's precompiled header has changed. With GCC it hashes that file, which it has cached,
  # too. clang writes the build tree's path into it, so no other clone would find a unit. There ccache takes the file
  # beside it: the sum of the headers.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/sum_headers.sh)
  else()
    set(launcher ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/remove_output.sh ${CMAKE_CXX_COMPILER_LAUNCHER})
    set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER "${launcher}")
  endif()
endfunction()

# catamaran_compile(target level grpc). A precompiled header needs the flags that it was compiled with, so a target adds
# no options of its own.
function(catamaran_compile target level grpc)
  target_include_directories(${target} PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
  target_compile_options(${target} PRIVATE ${CATAMARAN_FLAGS_${level}})
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${CATAMARAN_UNITY}
                                             UNITY_BUILD_BATCH_SIZE ${CATAMARAN_UNIT_SOURCES_MAX})
  string(TOLOWER catamaran_headers_${level} headers)
  if(grpc)
    target_link_libraries(${target} PUBLIC catamaran_proto)
    target_compile_options(${target} PRIVATE -fno-exceptions)
    string(APPEND headers _grpc)
  endif()
  if(CATAMARAN_PCH)
    if(NOT TARGET ${headers})
      catamaran_precompile(${headers} ${level} ${grpc})
    endif()
    target_precompile_headers(${target} REUSE_FROM ${headers})
  endif()
endfunction()

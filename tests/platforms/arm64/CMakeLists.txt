# Only base/ and its tests, for ../arm64.sh. The project's own CMakeLists.txt would need gRPC and RocksDB for arm64.
cmake_minimum_required(VERSION 3.25)
project(catamaran_arm64 LANGUAGES CXX)

# The project's modules take this for the root of the sources.
get_filename_component(PROJECT_SOURCE_DIR ../../.. ABSOLUTE)
list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
set(CATAMARAN_PCH OFF)  # it has protobuf's headers
set(CATAMARAN_WERROR ON)
set(MOLD_PROGRAM OFF)  # a cross compiler doesn't find it
include(CatamaranOptions)
include(CatamaranCompile)
include(CatamaranTargets)
include(CatamaranTests)
find_package(Threads REQUIRED)
find_package(absl REQUIRED)

# What these tests use of tests/sim, whose other parts need the broker.
set(sim ${PROJECT_SOURCE_DIR}/tests/sim)
catamaran_library(
  NAME catamaran_sim
  COLD ${sim}/sim_disk.cc ${sim}/sim_executor.cc ${sim}/sim_file_data.cc ${sim}/sim_file_system.cc ${sim}/sim_network.cc
  DEPS catamaran_base)
catamaran_library(NAME catamaran_sim_http COLD ${sim}/http/sim_http.cc DEPS catamaran_http catamaran_sim)

add_library(catamaran_httplib INTERFACE)
target_link_libraries(catamaran_httplib INTERFACE cpp-httplib)

enable_testing()
foreach(folder base base/batch base/net base/http tests/base)
  add_subdirectory(${PROJECT_SOURCE_DIR}/${folder} ${folder})
endforeach()

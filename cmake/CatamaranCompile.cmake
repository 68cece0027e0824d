# How the sources of a target are compiled: at which level, with which precompiled header, and how many as one unit.
#
#   HOT   on the path of a record, or run by simulations: the flags of the build type
#   COLD  administration, start and stop, the command line's texts: less optimized
#   TEST  not optimized
#
# Most of a compilation goes into the same headers and templates. So the headers of libraries are precompiled, and the
# sources of a target are compiled together. A name of a file's own must then be unique in its target.
# -DCATAMARAN_UNITY=OFF compiles each file by itself, and CATAMARAN_EDITING the files that it lists.
#
# No header of this project is precompiled, and no generated one, since its change would compile everything again.
#
# Our code throws nothing, and is compiled without exceptions, which saves a sixth of the time. The client library keeps
# them, since it calls its user's code, and so do the users of Asio, spdlog and CLI11.
set(CATAMARAN_UNIT_SOURCES_MAX 64)
set(CATAMARAN_PRECOMPILED_HEADERS
    algorithm array atomic charconv chrono condition_variable cstdint cstring deque filesystem fstream functional list
    map memory optional set span string string_view thread utility variant vector absl/container/btree_map.h
    absl/container/flat_hash_map.h absl/container/flat_hash_set.h absl/functional/any_invocable.h
    absl/status/statusor.h absl/strings/numbers.h absl/strings/str_cat.h absl/strings/str_format.h
    absl/strings/str_join.h absl/strings/str_split.h google/protobuf/extension_set.h google/protobuf/map_field_inl.h
    google/protobuf/message.h)

set(CATAMARAN_FLAGS_HOT "")
set(CATAMARAN_FLAGS_COLD "")
set(CATAMARAN_FLAGS_TEST "")
set(CATAMARAN_FLAGS_EDITING "")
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
  # The least optimization that can use an optimized level's precompiled header. It sees too little for that warning.
  set(CATAMARAN_FLAGS_EDITING -Og -g0 $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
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

# Declares the target `name`, which precompiles the headers of a level with the options that follow.
function(catamaran_precompile name level)
  set(headers ${CATAMARAN_PRECOMPILED_HEADERS})
  if(NOT EXISTS ${Protobuf_INCLUDE_DIRS}/google/protobuf/map_field_inl.h)
    list(TRANSFORM headers REPLACE map_field_inl map_field)  # which has its content in current versions
  endif()
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/empty.cc CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/empty.cc)
  target_compile_options(${name} PRIVATE ${ARGN})
  target_include_directories(${name} SYSTEM PRIVATE ${Protobuf_INCLUDE_DIRS})
  if(level STREQUAL "TEST")
    list(APPEND headers gmock/gmock.h gtest/gtest.h)
    target_link_libraries(${name} PRIVATE GTest::gmock)
  endif()
  list(TRANSFORM headers REPLACE ".+" "<\\0>")
  target_precompile_headers(${name} PRIVATE ${headers})
  # ccache must tell whether a unit's precompiled header has changed. That file has hundreds of megabytes, and differs
  # from one compilation to the next. So ccache takes the file beside it: the sum of the headers.
  set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/sum_headers.sh)
endfunction()

# Spreads the sources of a target evenly over as few units as possible. A source leaves its unit if it's in
# CATAMARAN_EDITING or was given to catamaran_alone(), and the other units stay as they are.
#
# CMake's own units name their sources by absolute paths, so the compiler cache would serve no other clone.
function(catamaran_form_units target level)
  get_target_property(sources ${target} SOURCES)
  list(LENGTH sources count)
  math(EXPR last "(${count} - 1) / ${CATAMARAN_UNIT_SOURCES_MAX}")
  set(index 0)
  foreach(source IN LISTS sources)
    math(EXPR unit "${index} * (${last} + 1) / ${count}")
    math(EXPR index "${index} + 1")
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    string(REPLACE ${PROJECT_SOURCE_DIR}/ "" path ${source})
    get_source_file_property(is_alone ${source} CATAMARAN_ALONE)
    if(path IN_LIST CATAMARAN_EDITING)
      if(NOT level STREQUAL "TEST")
        set_property(SOURCE ${source} PROPERTY COMPILE_OPTIONS ${CATAMARAN_FLAGS_EDITING})
      endif()
    elseif(CATAMARAN_UNITY AND NOT is_alone)
      list(APPEND unit_sources_${unit} ${source})
      string(APPEND unit_text_${unit} "#include \"${path}\"\n")
    endif()
  endforeach()
  foreach(unit RANGE ${last})
    if(unit_sources_${unit})
      set(file ${CMAKE_CURRENT_BINARY_DIR}/${target}_${unit}.cc)
      file(CONFIGURE OUTPUT ${file} CONTENT "${unit_text_${unit}}")
      target_sources(${target} PRIVATE ${file})
      set_property(SOURCE ${file} PROPERTY OBJECT_DEPENDS ${unit_sources_${unit}})  # some are generated
      set_property(SOURCE ${unit_sources_${unit}} PROPERTY HEADER_FILE_ONLY ON)
    endif()
  endforeach()
endfunction()

# catamaran_alone(a.cc ...): each is a unit of its own. Call it before their target is declared.
function(catamaran_alone)
  set_property(SOURCE ${ARGN} PROPERTY CATAMARAN_ALONE ON)
endfunction()

# catamaran_compile(target level grpc exceptions). A precompiled header needs the flags that it was compiled with, so a
# target adds no options of its own.
function(catamaran_compile target level grpc exceptions)
  set(options ${CATAMARAN_FLAGS_${level}})
  string(TOLOWER catamaran_headers_${level} headers)
  if(exceptions)
    string(APPEND headers _exceptions)
  else()
    list(APPEND options -fno-exceptions)
  endif()
  target_include_directories(${target} PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
  target_compile_options(${target} PRIVATE ${options})
  # Coverage slows down both the compiler and the tests, and no fuzzer explores clients or tests.
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  if(CATAMARAN_FUZZ AND folder MATCHES "^(client|tests)" AND NOT target MATCHES "_fuzz$")
    target_compile_options(${target} PRIVATE
                           -fno-sanitize-coverage=inline-8bit-counters,indirect-calls,pc-table,stack-depth,trace-cmp)
  endif()
  if(grpc)
    target_link_libraries(${target} PUBLIC catamaran_proto)
  endif()
  catamaran_form_units(${target} ${level})
  if(CATAMARAN_PCH)
    if(NOT TARGET ${headers})
      catamaran_precompile(${headers} ${level} ${options})
    endif()
    target_precompile_headers(${target} REUSE_FROM ${headers})
  endif()
endfunction()

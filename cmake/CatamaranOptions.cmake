# Compiler settings that every target shares.
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE OFF)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
# Invariants stay checked in release builds (base/check.h), so nothing depends on NDEBUG.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g")

# A project that takes this one in with FetchContent gets the client library, without broker and tests.
if(PROJECT_IS_TOP_LEVEL)
  set(part_of_another OFF)
else()
  set(part_of_another ON)
endif()
option(CATAMARAN_CLIENT_ONLY "Build nothing but the client library" ${part_of_another})
if(CATAMARAN_CLIENT_ONLY)
  set(CATAMARAN_TESTS OFF)
endif()
option(CATAMARAN_TESTS "Build the tests, fuzzers and benchmarks" ON)
# Another compiler finds other warnings, which must not keep a user from building. The developers' presets set this.
option(CATAMARAN_WERROR "Make the compiler's warnings errors" OFF)
option(CATAMARAN_PCH "Precompile the headers that most sources include" ON)
option(CATAMARAN_UNITY "Compile several sources of a target as one" ON)
set(CATAMARAN_EDITING "" CACHE STRING "Sources to compile alone and with little optimization, as paths from the root")
option(CATAMARAN_FUZZ "Build the fuzzers with libFuzzer (clang only)" OFF)

set(CATAMARAN_SANITIZE "" CACHE STRING "Comma-separated sanitizers, e.g. address,undefined or thread")
# What a sanitized test adds to its environment. gRPC, protobuf and abseil are Debian's shared libraries and not
# instrumented. libstdc++ annotates no containers by default, so a vector that one side grows and the other
# reads isn't a container overflow; only the one-definition check has to be off, because their inline
# variables exist in both.
set(CATAMARAN_TEST_ENVIRONMENT "")
if(CATAMARAN_SANITIZE)
  set(CMAKE_CXX_FLAGS_RELEASE "-O1 -g1")
  add_compile_options(-fsanitize=${CATAMARAN_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${CATAMARAN_SANITIZE})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CATAMARAN_SANITIZE MATCHES "undefined")
    # A check at every access makes compiling and running a third slower. What a null pointer or a wrong size does, the
    # address sanitizer sees, too.
    add_compile_options(-fno-sanitize=null,alignment,object-size,vptr)
  endif()
  if(CATAMARAN_SANITIZE MATCHES "thread")
    # The sanitizer doesn't support Asio's fences. A loop has one thread, and doesn't rely on them.
    add_compile_definitions(ASIO_DISABLE_FENCED_BLOCK)
  endif()
  # No detect_stack_use_after_return: GCC 12 places what is aligned to 64 bytes wrongly in its fake stack.
  # Without the symbolizer, whose name has a version on Debian, no suppression matches.
  find_program(CATAMARAN_SYMBOLIZER llvm-symbolizer HINTS /usr/lib/llvm-14/bin)
  set(CATAMARAN_TEST_ENVIRONMENT
      "ASAN_OPTIONS=path_list_append:detect_odr_violation=0:detect_stack_use_after_return=0:strict_string_checks=1"
      "LSAN_OPTIONS=path_list_append:suppressions=${CMAKE_CURRENT_LIST_DIR}/lsan.supp:print_suppressions=0"
      "TSAN_OPTIONS=path_list_append:suppressions=${CMAKE_CURRENT_LIST_DIR}/tsan.supp:second_deadlock_stack=1"
      "UBSAN_OPTIONS=path_list_append:print_stacktrace=1"
      "ASAN_SYMBOLIZER_PATH=set:${CATAMARAN_SYMBOLIZER}"
      "TSAN_OPTIONS=path_list_append:history_size=4:external_symbolizer_path=${CATAMARAN_SYMBOLIZER}")
endif()
if(CATAMARAN_FUZZ AND NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  message(FATAL_ERROR "CATAMARAN_FUZZ needs clang: use the preset 'asan', or CXX=clang++-14")
endif()

# Paths in debug information and __FILE__ are relative to the root, so that objects are the same whichever
# directory a clone stands in, and a compiler cache serves them all.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)

find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # Precompiled headers need the sloppiness settings (ccache manual, "Precompiled headers"). Settings of
  # the user's own environment or ccache.conf stay in force; the directory and the size are ccache's.
  # CatamaranCompile.cmake explains the sum. The quicker depend mode isn't safe: it hashes a source after its
  # compilation, when it might have been saved again. What the quickstart has compiled also serves the tests: its
  # warnings are printed again, and only those of files that have changed since are errors.
  set(CMAKE_CXX_COMPILER_LAUNCHER
      ${CMAKE_COMMAND} -E env
      CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
      CCACHE_BASEDIR=${PROJECT_SOURCE_DIR}
      CCACHE_IGNOREOPTIONS=-Werror
      CCACHE_NOHASHDIR=1
      CCACHE_PCH_EXTSUM=1
      ${CCACHE_PROGRAM})
endif()

# clang, unlike GCC, spends much of its time in the allocator. The broker's, with huge pages, saves a seventh.
find_library(CATAMARAN_JEMALLOC jemalloc)
if(CATAMARAN_SANITIZE AND CATAMARAN_JEMALLOC AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env LD_PRELOAD=${CATAMARAN_JEMALLOC} MALLOC_CONF=thp:always)
endif()

# As many compilers at a time as have a processor and their memory.
cmake_host_system_information(RESULT machine QUERY NUMBER_OF_LOGICAL_CORES TOTAL_PHYSICAL_MEMORY)
list(POP_FRONT machine CATAMARAN_COMPILERS memory_mib)
math(EXPR with_memory "${memory_mib} / 2560")
if(with_memory EQUAL 0)
  set(with_memory 1)
endif()
if(with_memory LESS CATAMARAN_COMPILERS)
  set(CATAMARAN_COMPILERS ${with_memory})
endif()
set_property(GLOBAL APPEND PROPERTY JOB_POOLS catamaran_compilers=${CATAMARAN_COMPILERS})
set(CMAKE_JOB_POOL_COMPILE catamaran_compilers)

find_program(MOLD_PROGRAM mold)
if(MOLD_PROGRAM)
  add_link_options(-fuse-ld=mold)
endif()

add_compile_options(
  -Wall -Wextra -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wno-missing-field-initializers
  -fstack-protector-strong -pthread)
if(CATAMARAN_WERROR)
  add_compile_options(-Werror)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_compile_options(-Wthread-safety)
else()
  # GCC takes a source that is compiled with others for a header, in which an unnamed namespace would be wrong.
  add_compile_options(-Wno-subobject-linkage)
  # What GCC 12's flow analysis warns of depends on what it inlines into a unit, and it names paths that don't exist.
  add_compile_options(-Wno-array-bounds -Wno-restrict -Wno-stringop-overflow -Wno-stringop-overread)
  # GCC collects its garbage from 128 MiB on, which takes a fifth of its time. A unit needs up to 2.5 GiB this way.
  add_compile_options(--param=ggc-min-heapsize=1048576)
endif()

# The kinds of tests. Each runs in the root of the source tree, and has a time limit.
find_package(GTest REQUIRED)

# Sets `variable` to `default` unless it has a value. Sanitizers get three times as long.
macro(catamaran_time_limit variable default)
  if(NOT ${variable})
    set(${variable} ${default})
  endif()
  if(CATAMARAN_SANITIZE)
    math(EXPR ${variable} "3 * ${${variable}}")
  endif()
endmacro()

# catamaran_test(NAME name [FOLDERS folders ...] [SOURCES a_test.cc ...] [DEPS targets ...] [GRPC] [LEVEL level]
#                [TIMEOUT seconds] [LABELS ...])
# A program of GoogleTest, of SOURCES and of each *_test.cc in FOLDERS that no earlier program has. The files of a
# folder are compiled as one. Each suite is a test of ctest, "name.Suite", with TIMEOUT seconds for itself.
function(catamaran_test)
  cmake_parse_arguments(ARG "GRPC" "NAME;LEVEL;TIMEOUT" "FOLDERS;SOURCES;DEPS;LABELS" ${ARGN})
  list(TRANSFORM ARG_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
  get_property(taken GLOBAL PROPERTY CATAMARAN_TEST_SOURCES)
  foreach(folder IN LISTS ARG_FOLDERS)
    get_filename_component(folder ${folder} ABSOLUTE)
    file(GLOB found CONFIGURE_DEPENDS ${folder}/*_test.cc)
    list(REMOVE_ITEM found ${taken})
    list(APPEND ARG_SOURCES ${found})
  endforeach()
  set_property(GLOBAL APPEND PROPERTY CATAMARAN_TEST_SOURCES ${ARG_SOURCES})
  if(NOT ARG_LEVEL)
    set(ARG_LEVEL TEST)
  endif()
  catamaran_time_limit(ARG_TIMEOUT 300)
  add_executable(${ARG_NAME} ${ARG_SOURCES})
  target_link_libraries(${ARG_NAME} PRIVATE ${ARG_DEPS} GTest::gmock GTest::gtest_main)
  if(CATAMARAN_SANITIZE MATCHES "thread")
    target_sources(${ARG_NAME} PRIVATE ${PROJECT_SOURCE_DIR}/tests/base/watched_status.cc)
  endif()
  catamaran_compile(${ARG_NAME} ${ARG_LEVEL} ${ARG_GRPC})
  set_target_properties(${ARG_NAME} PROPERTIES UNITY_BUILD_MODE GROUP)
  foreach(source IN LISTS ARG_SOURCES)
    get_filename_component(folder ${source} DIRECTORY)
    file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${folder})
    string(MAKE_C_IDENTIFIER ${folder} group)
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
  endforeach()
  if(threads IN_LIST ARG_LABELS)
    add_dependencies(catamaran_threads_tests ${ARG_NAME})
  endif()
  set(program ${CMAKE_CURRENT_BINARY_DIR}/${ARG_NAME})
  configure_file(${PROJECT_SOURCE_DIR}/cmake/add_suites.cmake.in ${program}_suites.cmake @ONLY)
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${program}_suites.cmake)
endfunction()
# What the thread sanitizer runs: the programs with the label `threads`, which have several threads and start no gRPC.
add_custom_target(catamaran_threads_tests)

# Fails if a file of tests is in no program, where it would never run.
function(catamaran_check_all_tests_are_built)
  file(GLOB_RECURSE forgotten CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/*_test.cc)
  get_property(taken GLOBAL PROPERTY CATAMARAN_TEST_SOURCES)
  list(REMOVE_ITEM forgotten ${taken})
  if(forgotten)
    message(FATAL_ERROR "No catamaran_test() has these files. Add their folder to one: ${forgotten}")
  endif()
endfunction()

# catamaran_check(NAME name COMMAND command ... [TIMEOUT seconds] [LABELS ...]): a test that is a script or a program.
function(catamaran_check)
  cmake_parse_arguments(ARG "" "NAME;TIMEOUT" "COMMAND;LABELS" ${ARGN})
  catamaran_time_limit(ARG_TIMEOUT 120)
  add_test(NAME ${ARG_NAME} COMMAND ${ARG_COMMAND} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${ARG_NAME} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS "${ARG_LABELS}"
                       COST ${ARG_TIMEOUT}  # the long ones start first
                       ENVIRONMENT_MODIFICATION "${CATAMARAN_TEST_ENVIRONMENT}")
endfunction()

# catamaran_sanitize_too(test ...): the stage asan runs these, although it leaves out their labels.
function(catamaran_sanitize_too)
  if(CATAMARAN_SANITIZE)
    set_tests_properties(${ARGN} PROPERTIES LABELS "")
  endif()
endfunction()

# catamaran_fuzzer(NAME name SOURCES a_fuzz.cc [DEPS ...] [GRPC]): libFuzzer under CATAMARAN_FUZZ, else a
# plain program and a ctest test that runs the seed corpus tests/fuzz/corpus/<name>/ through the same entry.
# The target catamaran_fuzzers builds them all; fuzzers.txt in the build tree lists "name path runs" of each. The
# variable NAME_runs has the number of inputs that the stage fuzz tries, if it isn't 20,000.
function(catamaran_fuzzer name_keyword name)
  catamaran_binary(NAME ${name} LEVEL COLD ${ARGN})
  add_dependencies(catamaran_fuzzers ${name})
  if(CATAMARAN_FUZZ)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    if(NOT ${name}_runs)
      set(${name}_runs 20000)
    endif()
    file(APPEND ${PROJECT_BINARY_DIR}/fuzzers.txt "${name} ${CMAKE_CURRENT_BINARY_DIR}/${name} ${${name}_runs}\n")
  else()
    target_link_libraries(${name} PRIVATE catamaran_corpus_main)
    catamaran_check(NAME ${name} COMMAND ${name} tests/fuzz/corpus/${name} LABELS fuzz)
  endif()
endfunction()
add_custom_target(catamaran_fuzzers)
file(WRITE ${PROJECT_BINARY_DIR}/fuzzers.txt "")

# catamaran_benchmark(NAME name ...): as catamaran_binary, but only the target catamaran_benchmarks builds it.
function(catamaran_benchmark name_keyword name)
  catamaran_binary(NAME ${name} ${ARGN})
  set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)
  add_dependencies(catamaran_benchmarks ${name})
endfunction()
add_custom_target(catamaran_benchmarks)

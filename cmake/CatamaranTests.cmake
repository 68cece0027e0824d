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

# Adds a row to tests.tsv in the build tree, from which tests/runner chooses tests before anything is built.
function(catamaran_list_test kind name labels targets files)
  string(REPLACE ${PROJECT_SOURCE_DIR}/ "" files "${files}")
  file(APPEND ${PROJECT_BINARY_DIR}/tests.tsv "${kind}\t${name}\t${labels}\t${targets}\t${files}\n")
endfunction()
file(WRITE ${PROJECT_BINARY_DIR}/tests.tsv "")

# catamaran_test(NAME name [FOLDERS folders ...] [SOURCES a_test.cc ...] [DEPS targets ...] [GRPC] [LEVEL level]
#                [TIMEOUT seconds] [LABELS ...])
# A program of GoogleTest, of SOURCES and of each *_test.cc in FOLDERS that no earlier program has. Each suite is a test
# of ctest, "name.Suite", with TIMEOUT seconds for itself.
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
  catamaran_compile(${ARG_NAME} ${ARG_LEVEL} ${ARG_GRPC} FALSE)
  if(threads IN_LIST ARG_LABELS)
    add_dependencies(catamaran_threads_tests ${ARG_NAME})
  endif()
  catamaran_list_test(suites ${ARG_NAME} "${ARG_LABELS}" ${ARG_NAME} "${ARG_SOURCES}")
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

# Sets `targets` to the programs that a command runs, and `files` to its scripts, pages and sources in the source tree.
function(catamaran_inputs_of_command)
  set(targets "")
  set(files "")
  foreach(word IN LISTS ARGN)
    string(REGEX REPLACE ".*<TARGET_FILE:(.*)>" "\\1" word "${word}")
    if(TARGET ${word})
      list(APPEND targets ${word})
      get_target_property(folder ${word} SOURCE_DIR)
      if(folder STREQUAL CMAKE_CURRENT_SOURCE_DIR)
        get_target_property(sources ${word} SOURCES)
        list(FILTER sources EXCLUDE REGEX "^/")  # the units
        list(TRANSFORM sources PREPEND ${folder}/)
        list(APPEND files ${sources})
      endif()
    elseif(word STREQUAL PROJECT_BINARY_DIR)
      list(APPEND targets catamaran catamarand connected_cars)
    elseif(word MATCHES "\\.(md|py|sh)$")
      list(APPEND files ${word})
    endif()
  endforeach()
  return(PROPAGATE targets files)
endfunction()

# catamaran_check(NAME name COMMAND command ... [TIMEOUT seconds] [LABELS ...]): a test that is a script or a program.
# In a sanitized tree, all but simulations get the label `whole`: only `tests/run.sh --whole` repeats them there.
function(catamaran_check)
  cmake_parse_arguments(ARG "" "NAME;TIMEOUT" "COMMAND;LABELS" ${ARGN})
  if(lint IN_LIST ARG_LABELS)
    # A linter waits for nothing but a processor or its first download. A busy machine must not fail it.
    catamaran_time_limit(ARG_TIMEOUT 3600)
  else()
    catamaran_time_limit(ARG_TIMEOUT 120)
  endif()
  catamaran_inputs_of_command(${ARG_COMMAND})
  catamaran_list_test(check ${ARG_NAME} "${ARG_LABELS}" "${targets}" "${files}")
  if(CATAMARAN_SANITIZE AND NOT sim IN_LIST ARG_LABELS)
    list(APPEND ARG_LABELS whole)
  endif()
  add_test(NAME ${ARG_NAME} COMMAND ${ARG_COMMAND} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  set_tests_properties(${ARG_NAME} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS "${ARG_LABELS}"
                       COST ${ARG_TIMEOUT}  # the long ones start first
                       ENVIRONMENT_MODIFICATION "${CATAMARAN_TEST_ENVIRONMENT}")
endfunction()

# catamaran_sanitize_too(test ...): the stage asan runs these checks, unless they are matrices.
function(catamaran_sanitize_too)
  if(CATAMARAN_SANITIZE)
    set_tests_properties(${ARGN} PROPERTIES LABELS "")
  endif()
endfunction()

# catamaran_only_for(group target ...): the target `group` builds these, and a build without a target doesn't.
function(catamaran_only_for group)
  set_target_properties(${ARGN} PROPERTIES EXCLUDE_FROM_ALL ON)
  add_dependencies(${group} ${ARGN})
endfunction()
# The programs of the tests with the label `sim`.
add_custom_target(catamaran_simulations)

# catamaran_fuzzer(NAME name SOURCES a_fuzz.cc [DEPS ...] [GRPC]): a program of libFuzzer, under CATAMARAN_FUZZ. Only
# the target catamaran_fuzzers builds them; fuzzers.txt in the build tree lists "name path runs" of each. The variable
# NAME_runs has the number of inputs that the whole stage fuzz tries after the corpus, if it isn't 20,000.
function(catamaran_fuzzer name_keyword name)
  if(NOT CATAMARAN_FUZZ)
    return()
  endif()
  catamaran_binary(NAME ${name} LEVEL COLD ${ARGN})
  catamaran_only_for(catamaran_fuzzers ${name})
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  if(NOT ${name}_runs)
    set(${name}_runs 20000)
  endif()
  file(APPEND ${PROJECT_BINARY_DIR}/fuzzers.txt "${name} ${CMAKE_CURRENT_BINARY_DIR}/${name} ${${name}_runs}\n")
endfunction()
add_custom_target(catamaran_fuzzers)
file(WRITE ${PROJECT_BINARY_DIR}/fuzzers.txt "")

# catamaran_benchmark(NAME name ...): as catamaran_binary, but only the target catamaran_benchmarks builds it.
function(catamaran_benchmark name_keyword name)
  catamaran_binary(NAME ${name} ${ARGN})
  catamaran_only_for(catamaran_benchmarks ${name})
endfunction()
add_custom_target(catamaran_benchmarks)

# The libraries and programs. Each names its dependencies, so the list of targets is the dependency table of the
# project. tests/tidy holds the include arrows against the folders.
#
# GRPC: the target uses the generated messages, or gRPC. EXCEPTIONS: it's compiled with exceptions.
# CatamaranCompile.cmake explains the levels.

# catamaran_library(NAME name [SOURCES hot.cc ...] [COLD cold.cc ...] [DEPS targets ...] [GRPC] [EXCEPTIONS])
function(catamaran_library)
  cmake_parse_arguments(ARG "GRPC;EXCEPTIONS" "NAME" "SOURCES;COLD;DEPS" ${ARGN})
  if(ARG_SOURCES)
    add_library(${ARG_NAME} STATIC ${ARG_SOURCES})
    catamaran_compile(${ARG_NAME} HOT ${ARG_GRPC} ${ARG_EXCEPTIONS})
  else()
    add_library(${ARG_NAME} STATIC ${ARG_COLD})
    catamaran_compile(${ARG_NAME} COLD ${ARG_GRPC} ${ARG_EXCEPTIONS})
  endif()
  target_link_libraries(${ARG_NAME} PUBLIC ${ARG_DEPS})
  if(ARG_SOURCES AND ARG_COLD)
    set(exceptions "")
    if(ARG_EXCEPTIONS)
      set(exceptions EXCEPTIONS)
    endif()
    catamaran_part(${ARG_NAME} cold COLD ${ARG_COLD} ${exceptions})
  endif()
endfunction()

# catamaran_part(library part level a.cc ... [EXCEPTIONS]): more sources of a library, as a unit of their own.
function(catamaran_part library part level)
  cmake_parse_arguments(ARG "EXCEPTIONS" "" "" ${ARGN})
  set(name ${library}_${part})
  add_library(${name} OBJECT ${ARG_UNPARSED_ARGUMENTS})
  catamaran_compile(${name} ${level} FALSE ${ARG_EXCEPTIONS})
  get_property(dependencies TARGET ${library} PROPERTY LINK_LIBRARIES)
  target_link_libraries(${name} PRIVATE ${dependencies})
  target_sources(${library} PRIVATE $<TARGET_OBJECTS:${name}>)
endfunction()

# catamaran_binary(NAME name SOURCES a.cc ... [LEVEL HOT|COLD|TEST] [DEPS targets ...] [GRPC] [EXCEPTIONS]).
# The default is HOT.
function(catamaran_binary)
  cmake_parse_arguments(ARG "GRPC;EXCEPTIONS" "NAME;LEVEL" "SOURCES;DEPS" ${ARGN})
  if(NOT ARG_LEVEL)
    set(ARG_LEVEL HOT)
  endif()
  add_executable(${ARG_NAME} ${ARG_SOURCES})
  target_link_libraries(${ARG_NAME} PRIVATE ${ARG_DEPS})
  catamaran_compile(${ARG_NAME} ${ARG_LEVEL} ${ARG_GRPC} ${ARG_EXCEPTIONS})
endfunction()

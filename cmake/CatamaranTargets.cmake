# The libraries and programs. Each names its dependencies, so the list of targets is the dependency table of the
# project. tests/tidy holds the include arrows against the folders.
#
# GRPC: the target uses the generated messages, or gRPC. CatamaranCompile.cmake explains the levels.

# catamaran_library(NAME name [SOURCES hot.cc ...] [COLD cold.cc ...] [DEPS targets ...] [GRPC])
function(catamaran_library)
  cmake_parse_arguments(ARG "GRPC" "NAME" "SOURCES;COLD;DEPS" ${ARGN})
  if(ARG_SOURCES)
    add_library(${ARG_NAME} STATIC ${ARG_SOURCES})
    catamaran_compile(${ARG_NAME} HOT ${ARG_GRPC})
  else()
    add_library(${ARG_NAME} STATIC ${ARG_COLD})
    catamaran_compile(${ARG_NAME} COLD ${ARG_GRPC})
  endif()
  target_link_libraries(${ARG_NAME} PUBLIC ${ARG_DEPS})
  if(ARG_SOURCES AND ARG_COLD)
    add_library(${ARG_NAME}_cold OBJECT ${ARG_COLD})
    catamaran_compile(${ARG_NAME}_cold COLD ${ARG_GRPC})
    target_link_libraries(${ARG_NAME}_cold PRIVATE ${ARG_DEPS})
    target_sources(${ARG_NAME} PRIVATE $<TARGET_OBJECTS:${ARG_NAME}_cold>)
  endif()
endfunction()

# catamaran_binary(NAME name SOURCES a.cc ... [LEVEL HOT|COLD|TEST] [DEPS targets ...] [GRPC]). The default is HOT.
function(catamaran_binary)
  cmake_parse_arguments(ARG "GRPC" "NAME;LEVEL" "SOURCES;DEPS" ${ARGN})
  if(NOT ARG_LEVEL)
    set(ARG_LEVEL HOT)
  endif()
  add_executable(${ARG_NAME} ${ARG_SOURCES})
  target_link_libraries(${ARG_NAME} PRIVATE ${ARG_DEPS})
  catamaran_compile(${ARG_NAME} ${ARG_LEVEL} ${ARG_GRPC})
endfunction()

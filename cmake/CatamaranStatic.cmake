# The broker and the command line contain gRPC, protobuf and abseil, and the broker also RocksDB and jemalloc. As shared
# libraries these are about fifty files, and each has its own pages and tables of jumps. A small write runs through most
# of them, and costs more (README.md). OpenSSL, the codecs and all other libraries stay shared, so
# that the system's security updates reach them.
#
# The archives stand first on the linker's command line, and the shared libraries that the targets name are then unused.
# That needs mold, which takes from an archive what a later file needs. Sanitizers replace the allocator themselves.
include(CMakeDependentOption)
cmake_dependent_option(CATAMARAN_STATIC "Link gRPC, protobuf, abseil, RocksDB and jemalloc into the two programs" ON
                       "MOLD_PROGRAM;NOT CATAMARAN_SANITIZE" OFF)

# An RE2 that uses abseil, as Debian 13's does, is contained, too. As a shared library, it would load a second abseil.
find_file(CATAMARAN_RE2_HEADER re2/re2.h)
if(CATAMARAN_RE2_HEADER)
  file(STRINGS ${CATAMARAN_RE2_HEADER} CATAMARAN_RE2_USES_ABSEIL REGEX "^#include \"absl/")
endif()

# Sets `result` to the paths of the static libraries with the given names.
function(catamaran_find_archives result)
  set(paths "")
  foreach(name IN LISTS ARGN)
    find_library(CATAMARAN_ARCHIVE_${name} NAMES lib${name}.a)
    if(NOT CATAMARAN_ARCHIVE_${name})
      message(FATAL_ERROR "lib${name}.a isn't installed. Install it, or configure with -DCATAMARAN_STATIC=OFF.")
    endif()
    list(APPEND paths ${CATAMARAN_ARCHIVE_${name}})
  endforeach()
  set(${result} ${paths} PARENT_SCOPE)
endfunction()

# catamaran_link_statically(PROGRAM [ALSO names ...] [WHOLE names ...] [REPLACEMENTS targets ...])
# ALSO: libraries besides gRPC's. WHOLE: libraries with parts that the program never names.
# REPLACEMENTS: our libraries that define a function of the others again. The linker takes the first definition.
function(catamaran_link_statically program)
  cmake_parse_arguments(ARG "" "" "ALSO;WHOLE;REPLACEMENTS" ${ARGN})
  if(NOT CATAMARAN_STATIC)
    return()
  endif()
  if(CATAMARAN_RE2_USES_ABSEIL)
    list(APPEND ARG_ALSO re2)
  endif()
  catamaran_find_archives(archives grpc++ grpc gpr upb address_sorting protobuf ${ARG_ALSO})
  catamaran_find_archives(whole ${ARG_WHOLE})
  catamaran_find_archives(abseil absl_base)
  string(REPLACE absl_base absl_* abseil ${abseil})
  file(GLOB abseil ${abseil})
  list(TRANSFORM whole PREPEND "-Wl,--whole-archive,")
  list(TRANSFORM whole APPEND ",--no-whole-archive")
  target_link_options(${program} PRIVATE LINKER:--as-needed LINKER:--gc-sections)
  if(ARG_REPLACEMENTS)
    target_link_options(${program} PRIVATE LINKER:--allow-multiple-definition)
  endif()
  get_target_property(libraries ${program} LINK_LIBRARIES)
  list(PREPEND libraries ${ARG_REPLACEMENTS} ${whole} ${archives} ${abseil})
  set_target_properties(${program} PROPERTIES LINK_LIBRARIES "${libraries}")
endfunction()

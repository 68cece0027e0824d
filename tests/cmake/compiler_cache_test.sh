#!/usr/bin/env bash
# A change of a precompiled header must reach the units that the compiler cache has.
#
#   compiler_cache_test.sh COMPILER
set -euo pipefail
root=$(cd -P "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export CCACHE_DIR=$work/cache

cat >CMakeLists.txt <<END
cmake_minimum_required(VERSION 3.25)
project(cached LANGUAGES CXX)
foreach(part Options Compile Targets)
  include($root/cmake/Catamaran\${part}.cmake)
endforeach()
include_directories(SYSTEM library)
catamaran_binary(NAME size SOURCES size.cc LEVEL COLD)
END
echo 'int main() { return sizeof(Message); }' >size.cc
mkdir -p library/absl/strings
cmake -G Ninja -B build -DCMAKE_CXX_COMPILER="$1" >/dev/null

for bytes in 1 2; do
  # It stands in for one of the headers that are precompiled.
  printf '#pragma once\n#include_next <absl/strings/numbers.h>\nstruct Message { char bytes[%d]; };\n' "$bytes" \
    >library/absl/strings/numbers.h
  cmake --build build --clean-first
  size=0
  build/size || size=$?
  if [[ $size -ne $bytes ]]; then
    echo "The header says $bytes bytes, and the program was compiled for $size."
    exit 1
  fi
done

#!/usr/bin/env bash
# The compiler cache must never return an outdated unit, and must serve another clone.
#
#   compiler_cache_test.sh COMPILER
set -euo pipefail
root=$(cd -P "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/first/library"
cd "$work/first"
export CCACHE_DIR=$work/cache CCACHE_STATSLOG=$work/results

# The compiler, and an editor that saves the text in SAVED just after the compiler has read the file.
export CXX=$work/${1##*/}
cat >"$CXX" <<END
#!/usr/bin/env bash
"$(command -v "$1")" "\$@" || exit
[[ -z \${SAVED:-} || \$* != *size_0.cc || " \$* " == *" -E "* ]] || echo "\$SAVED" >../main.h
END
chmod +x "$CXX"
cat >CMakeLists.txt <<END
cmake_minimum_required(VERSION 3.25)
project(cached LANGUAGES CXX)
foreach(part Options Compile Targets)
  include($root/cmake/Catamaran\${part}.cmake)
endforeach()
set(CATAMARAN_PRECOMPILED_HEADERS message.h)
include_directories(SYSTEM library)
catamaran_binary(NAME size SOURCES size.cc LEVEL COLD)
END
echo '#include "main.h"' >size.cc
echo 'int main() { return sizeof(Message); }' >main.h

fail() {
  echo "$*"
  cat "$CCACHE_STATSLOG"
  exit 1
}
# expect NUMBER CHANGE: builds the program, which must return the number.
expect() {
  local status=0
  cmake --build build
  build/size || status=$?
  [[ $status -eq $1 ]] || fail "After $2, the program returns $status instead of $1."
}

cmake -G Ninja -B build >/dev/null
for bytes in 1 2; do
  printf '#pragma once\nstruct Message { char bytes[%d]; };\n' "$bytes" >library/message.h
  expect "$bytes" "a change of a precompiled header"
done

mkdir ../second
cp -r CMakeLists.txt library main.h size.cc ../second
cd ../second
cmake -G Ninja -B build >/dev/null
rm "$CCACHE_STATSLOG"
expect 2 "a new clone"
grep -A1 size_0 "$CCACHE_STATSLOG" | grep -q cache_hit || fail "The second clone has compiled its unit again."

echo 'int main() { return 3; }' >main.h
SAVED='int main() { return 4; }' expect 3 "a change of a cached unit's header"
rm build/CMakeFiles/size.dir/size_0.cc.o
expect 4 "a change during the compilation"

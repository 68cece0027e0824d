#!/usr/bin/env bash
# A program outside of the checkout uses the client library, against a real broker.
#
#   client_test.sh BUILD installed     after `cmake --install` into a folder that is then moved: CMake and pkg-config
#   client_test.sh BUILD fetched       with FetchContent from the last commit; compiles the library
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

[[ $# -eq 2 ]] || { sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2; exit 2; }
build=$(realpath "$1")
way=$2
source=$PWD
work=$(mktemp -d)
broker=
clean_up() {
  if [[ -n $broker ]]; then
    kill "$broker"
    wait "$broker" || true
  fi
  rm -rf "$work"
}
trap clean_up EXIT
cd "$work"

# greet PROGRAM: runs the program against a new broker.
greet() {
  rm -rf data ports
  "$build/broker/catamarand" --data=data --listen=127.0.0.1:0 --http=127.0.0.1:0 --ports-file=ports 2>log &
  broker=$!
  timeout 60 bash -c 'until [[ -s ports ]]; do read -r -t 0.1 <> <(:) || true; done' || { cat log >&2; return 1; }
  local address answer
  address=$(sed -n 's/^client=//p' ports)
  answer=$("$1" "$address")
  kill "$broker"
  wait "$broker"
  broker=
  [[ $answer == $'offset 0\nhello' ]] || { printf '%s: unexpected output: %s\n' "$1" "$answer" >&2; return 1; }
  printf '%s: passed\n' "$1"
}

case $way in
  installed)
    cmake --install "$build" --component dev --prefix "$work/first" >/dev/null
    mv first moved
    "$source/tests/packages/project.sh" find_package project
    cmake -S project -B cmake -DCMAKE_PREFIX_PATH="$work/moved" >/dev/null
    cmake --build cmake >/dev/null
    greet cmake/my_program
    PKG_CONFIG_PATH=$(dirname "$(find "$work/moved" -name catamaran-client.pc)")
    export PKG_CONFIG_PATH
    # shellcheck disable=SC2046
    c++ project/main.cc -o by-pkg-config $(pkg-config --cflags --libs catamaran-client)
    greet ./by-pkg-config
    ;;
  fetched)
    "$source/tests/packages/project.sh" FetchContent project
    sed -i "s|/path/to/catamaran GIT_TAG main|$source GIT_TAG $(git -C "$source" rev-parse HEAD)|" \
      project/CMakeLists.txt
    cmake -S project -B cmake >/dev/null
    cmake --build cmake --parallel
    if find cmake/_deps/catamaran-build -name '*rocksdb*' -o -name 'catamarand*' -o -name '*internal*.a' | grep .; then
      echo 'it brings parts of the broker' >&2
      exit 1
    fi
    greet cmake/my_program
    ;;
  *)
    echo "unknown way '$way'" >&2
    exit 2
    ;;
esac

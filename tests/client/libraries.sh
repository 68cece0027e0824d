#!/usr/bin/env bash
# Runs the tests of the client libraries: their own, and the cases of tests/conformance with real brokers.
#
#   tests/client/libraries.sh [--all] BUILD [python|go|java|node]...     default: all four
#
# Without --all, only the quick conformance cases run.
#
# BUILD is a build tree with catamarand and catamaran. deploy/install-deps.sh test installs the tools. The languages run
# side by side, since their tests mostly wait. The output of each is in BUILD/libraries, and is shown if it fails.
#
# CATAMARAN_LIBRARY_SECONDS  time limit of each language, with its downloads and compilation: 1200, with --all 1800
set -euo pipefail

usage() {
  sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2
  exit 2
}
say() { printf '== libraries: %s\n' "$*"; }

cases=--quick
seconds=1200
if [[ ${1:-} == --all ]]; then
  cases=
  seconds=1800
  shift
fi
[[ -d ${1:-} ]] || usage
build=$(realpath "$1")
shift
[[ $# -gt 0 ]] || set -- python go java node
for language; do
  [[ $language =~ ^(python|go|java|node)$ ]] || usage
done
mapfile -t languages < <(printf '%s\n' "$@" | sort -u)
cd -P "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly SECONDS_MAX=${CATAMARAN_LIBRARY_SECONDS:-$seconds}
export cases build out=$build/libraries tools=$PWD/build/tools

# conform DRIVER [OPTION...]
conform() { tests/conformance/run.py ${cases:+"$cases"} --build "$build" --driver "$@"; }

test_python() {
  tests/tools/fetch.sh python
  export PYTHONPATH=$PWD/client/python/src
  "$tools/venv/bin/python" -m unittest discover --buffer --start-directory client/python/tests
  conform "build/tools/venv/bin/python client/python/tests/conformance_driver.py"
  # asyncio differs only in how it waits, so its quick part has just a case for each kind of wait.
  local few=()
  [[ -z $cases ]] || few=(--case={commit_in_reconnect,unknown_outcome,order,resume,typed_errors,writer_again,copy_once}
    --case={lost_records,close_commits_nothing} --case=queue_{outcomes,handler} --case=worker_{stop,lost_lock})
  conform "build/tools/venv/bin/python client/python/tests/conformance_driver.py --aio" "${few[@]}"
}

test_go() {
  tests/tools/fetch.sh go
  "$tools/go/bin/go" -C client/go test -race -count=1 ./...
  "$tools/go/bin/go" -C client/go build -race -buildvcs=false -o "$out/go-driver" ./internal/conformance
  conform "'$out/go-driver'"
}

test_java() {
  # These programs end before an optimizing compiler pays off.
  export JAVA_TOOL_OPTIONS="${JAVA_TOOL_OPTIONS:-} -XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
  mvn --batch-mode --no-transfer-progress --strict-checksums --file client/java/pom.xml -DfailIfNoTests test
  conform client/java/conformance_driver.sh
}

test_node() {
  tests/tools/fetch.sh node
  CATAMARAN=$build/client/cli/catamaran npm --prefix client/node test
  conform "node client/node/conformance_driver.mjs"
}

# Without protoc, the tests that compare the generated stubs would skip themselves.
for program in protoc "$build/broker/catamarand" "$build/client/cli/catamaran"; do
  command -v "$program" >/dev/null || { say "FAILED: $program is missing" && exit 1; }
done

# run LANGUAGE: its tests within the time limit, and a line with the result.
run() {
  local log=$out/$1.log
  # `timeout` passes a signal on to all processes of the language.
  timeout --kill-after=15 "$SECONDS_MAX" bash -euo pipefail -c "test_$1" </dev/null >"$log" 2>&1 &
  trap 'kill $!' TERM
  if wait $!; then
    say "$1: passed in $SECONDS s"
    return
  fi
  tail -n 100 "$log"
  [[ $SECONDS -lt $SECONDS_MAX ]] || say "$1: reached its time limit of $SECONDS_MAX s"
  say "$1: FAILED after $SECONDS s; the whole output is in $log"
  return 1
}

mkdir -p "$out"
export -f conform test_python test_go test_java test_node
declare -A runs
trap 'kill "${runs[@]}" 2>/dev/null || true; exit 130' INT TERM
for language in "${languages[@]}"; do
  run "$language" &
  runs[$language]=$!
done
failed=()
for language in "${languages[@]}"; do
  wait "${runs[$language]}" || failed+=("$language")
done
[[ ${#failed[@]} -eq 0 ]] || { say "FAILED: ${failed[*]}" && exit 1; }

#!/usr/bin/env bash
# Builds and tests everything, from a clean clone or a used tree, and installs what is missing first.
#
#   tests/run.sh                 all stages, in the order below
#   tests/run.sh --quick         only: deps, build, test
#   tests/run.sh --only STAGE    only this stage (may be repeated); deps always comes first. Only this form runs the
#                                stages packages and kafka
#   tests/run.sh --list          names the stages
#
# A stage that fails doesn't stop the others; the last lines name it and the exit code is 1. When all pass,
# the last lines are ctest's own summary of the release tree. Build trees are build/release, build/asan and
# build/tsan.
#
# The stages sim and fuzz draw their seeds from the tree of the last commit, and run a fixed number of them: every
# machine that runs them on a commit sees the same.
#
# CATAMARAN_SEED       draws other seeds: a number
# CATAMARAN_SIM_SCALE  runs so many times the usual number of seeds: 1
# CATAMARAN_FUZZ_RUNS  inputs that each fuzzer tries: 20000
# CATAMARAN_KAFKA      the parts of the stage kafka, as tests/kafka/run.sh takes them: all
# CATAMARAN_JOBS       parallel jobs: as many as there are processors
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# Stage and what it does. `test` is last, so that its summary closes the run.
readonly STAGES=(
  "deps:installs missing packages"
  "lint:tidy rules, formatting, shell and proto lint"
  "build:release build"
  "tsan:build and tests with the thread sanitizer, without gRPC"
  "sim:simulation of seeds that each commit draws, of one broker, of clusters, of their metadata and of Raft"
  "asan:build with clang (warnings, thread safety); tests with the address and undefined-behaviour sanitizers"
  "fuzz:every fuzzer from its corpus, with a seed that each commit draws, in the tree of asan"
  "quickstart:deploy/quickstart.sh, the way a newcomer starts it"
  "test:every test on the release build"
)
# Only with --only: they need more packages, or take long.
readonly EXTRA_STAGES=(
  "packages:Debian packages and client packages, installed outside of the checkout and used with real brokers"
  "kafka:Kafka's clients in four languages, its tools, Connect, Streams and MirrorMaker, with real brokers"
)
readonly QUICK_STAGES=(deps build test)
# ctest labels of tests that say nothing more in a sanitized tree.
readonly RELEASE_ONLY_LABELS='^(lint|docs|bench|deploy)$'

# The first seed of a commit: the start of its tree's hash, so that a change of the message alone changes nothing. 1
# outside of a checkout.
seed_of_tree() {
  local tree
  tree=$(git rev-parse --verify --quiet 'HEAD^{tree}' 2>/dev/null) || tree=1
  printf '%d\n' "0x${tree:0:7}"
}

seed=${CATAMARAN_SEED:-$(seed_of_tree)}
sim_scale=${CATAMARAN_SIM_SCALE:-1}
fuzz_runs=${CATAMARAN_FUZZ_RUNS:-20000}
jobs=${CATAMARAN_JOBS:-$(nproc)}
readonly seed sim_scale fuzz_runs jobs
# A time box for campaigns by hand. Here every test runs the seeds that it names.
unset CATAMARAN_SIM_SECONDS

say() { printf '== %s\n' "$*"; }

configure() { cmake --preset "$1" --log-level=WARNING >/dev/null; }
build() {
  configure "$1"
  cmake --build --preset "$1" --parallel "$jobs"
}

stage_deps() {
  bash deploy/install-deps.sh test
  tests/kafka/fetch.sh python
}

stage_lint() {
  configure release
  ctest --test-dir build/release --label-regex '^lint$' --output-on-failure --no-tests=error --parallel "$jobs"
}

stage_build() { build release; }

# The thread sanitizer of GCC 12 and the address sanitizer of clang 14 can't map their shadow where the kernel
# randomizes over 32 bits.
with_fixed_addresses() {
  if setarch --addr-no-randomize true 2>/dev/null; then
    setarch --addr-no-randomize "$@"
  else
    "$@"
  fi
}

run_sanitized() {
  build "$1"
  with_fixed_addresses ctest --preset "$1" --label-exclude "$RELEASE_ONLY_LABELS" --parallel "$jobs" \
    --no-tests=error
}

stage_asan() { run_sanitized asan; }

stage_tsan() { run_sanitized tsan; }

# run_fuzzer NAME BINARY: one fuzzer, the same way each time; its log is shown only when it fails.
run_fuzzer() {
  local name=$1 binary=$2
  local work=build/asan/fuzz/$name
  local seeds=tests/fuzz/corpus/$name
  if [[ ! -d $seeds || -z $(ls -A "$seeds") ]]; then
    say "fuzz: $name has no seed corpus; put at least one input into $seeds"
    return 1
  fi
  # What a former run has found would lead this one elsewhere.
  rm -rf "$work/corpus"
  mkdir -p "$work/corpus" "$work/artifacts"
  if "$binary" -seed="$seed" -runs="$fuzz_runs" -timeout=10 -rss_limit_mb=2048 -print_final_stats=1 \
    -artifact_prefix="$work/artifacts/" "$work/corpus" "$seeds" >"$work/log" 2>&1 </dev/null; then
    say "fuzz: $name: $(sed -n 's/^stat::number_of_executed_units: *//p' "$work/log") inputs"
  else
    say "fuzz: $name FAILED; the input is in $work/artifacts/ and its log ends with:"
    tail -n 40 "$work/log"
    return 1
  fi
}

stage_fuzz() {
  configure asan
  if [[ ! -s build/asan/fuzzers.txt ]]; then
    say "fuzz: this tree declares no fuzzer"
    return 1
  fi
  cmake --build --preset fuzz --parallel "$jobs"
  export -f run_fuzzer say
  export seed fuzz_runs
  export ASAN_OPTIONS=detect_odr_violation=0 UBSAN_OPTIONS=print_stacktrace=1
  # shellcheck disable=SC2016
  with_fixed_addresses xargs -P "$jobs" -L 1 bash -c 'run_fuzzer "$1" "$2"' run_fuzzer <build/asan/fuzzers.txt
}

# simulate PROGRAM SEEDS [ARGUMENT...]: so many seeds from the commit's first one on. Prints at its end, since others
# run beside it.
simulate() {
  local binary=build/release/tests/$1 seeds=$(($2 * sim_scale)) status=0 output
  shift 2
  output=$("$binary" --start="$seed" --seeds="$seeds" "$@" 2>&1 </dev/null) || status=$?
  say "sim: ${binary##*/} --start=$seed --seeds=$seeds $*"
  printf '%s\n' "$output"
  return "$status"
}

stage_sim() {
  build release
  export -f simulate say
  export seed sim_scale
  # The longest first.
  # shellcheck disable=SC2016
  printf '%s\n' 'sim/catamaran_sim_run 600' 'sim/catamaran_sim_run 60 --brokers=3' \
    'sim/catamaran_sim_run 20 --brokers=4 --moves' 'metadata/sim/catamaran_metadata_sim 40' \
    'raft/sim/catamaran_raft_sim 1000' |
    xargs -P "$jobs" -L 1 bash -c 'simulate "$@"' simulate
}

stage_quickstart() { timeout 900 bash deploy/quickstart.sh </dev/null; }

stage_test() {
  build release
  ctest --preset release --parallel "$jobs" --no-tests=error --no-label-summary
}

stage_packages() {
  bash deploy/install-deps.sh packages
  build release
  tests/packages/run.sh build/release
}

stage_kafka() {
  local parts
  read -ra parts <<<"${CATAMARAN_KAFKA:-}"
  bash deploy/install-deps.sh kafka
  configure release
  cmake --build --preset release --parallel "$jobs" --target catamarand catamaran
  tests/kafka/run.sh "${parts[@]}"
}

usage() { sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}"; }

readonly names=("${STAGES[@]}" "${EXTRA_STAGES[@]}")
is_stage() {
  local stage
  for stage in "${names[@]}"; do
    [[ ${stage%%:*} == "$1" ]] && return 0
  done
  return 1
}

chosen=()
while [[ $# -gt 0 ]]; do
  case $1 in
    -h | --help)
      usage
      exit 0
      ;;
    --list)
      printf '%s\n' "${names[@]}" | sed 's/:/\t/'
      exit 0
      ;;
    --quick) chosen+=("${QUICK_STAGES[@]}") ;;
    --only)
      if [[ $# -lt 2 ]] || ! is_stage "$2"; then
        echo "tests/run.sh: --only needs a stage, one of: $(printf '%s ' "${names[@]%%:*}")" >&2
        exit 2
      fi
      chosen+=(deps "$2")
      shift
      ;;
    *)
      echo "tests/run.sh: unknown argument '$1'; see tests/run.sh --help" >&2
      exit 2
      ;;
  esac
  shift
done
[[ ${#chosen[@]} -gt 0 ]] || chosen=("${STAGES[@]%%:*}")

failed=()
for stage in "${names[@]}"; do
  name=${stage%%:*}
  [[ " ${chosen[*]} " == *" $name "* ]] || continue
  say "$name: ${stage#*:}"
  started=$SECONDS
  set +e
  (
    set -euo pipefail
    "stage_$name"
  )
  status=$?
  set -e
  if [[ $status -ne 0 ]]; then
    failed+=("$name")
    say "$name: FAILED after $((SECONDS - started)) s"
  elif [[ $name != test ]]; then
    say "$name: passed in $((SECONDS - started)) s"
  fi
done
if [[ ${#failed[@]} -gt 0 ]]; then
  say "FAILED stages: ${failed[*]}; run one again with tests/run.sh --only ${failed[0]}"
  exit 1
fi

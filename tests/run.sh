#!/usr/bin/env bash
# Builds and tests, from a clean clone or a used tree, and installs what is missing first.
#
#   tests/run.sh                 linters, the release build, tests of every subject, the tests of the client libraries
#   tests/run.sh --changed       builds and runs only the tests close to the files that aren't committed
#   tests/run.sh --changed=REV   the same for all changes since a commit, such as HEAD~ or main
#   tests/run.sh --all           all stages: also long matrices, simulations, sanitizers, packages, Kafka and more
#   tests/run.sh --quick         only: deps, build, test
#   tests/run.sh --only STAGE    only this stage (can be repeated); deps always comes first
#   tests/run.sh --list          names the stages
#   --whole                      with --only, as with --all: asan adds its slow tests, and fuzz tries more inputs
#   --compile-only               with the stages asan, sim, fuzz and tsan: compiles, and runs no test
#
# A stage that fails doesn't stop the others. The last lines give each stage's result and time, and the exit code is 1
# if one has failed. A stage that lacks root or a program says why, ends with 77, and counts as failed.
# Build trees are build/release, build/asan and build/tsan.
#
# The stages sim and fuzz draw their seeds from the code that the simulations run, and run a fixed number of them. So
# every machine sees the same, and a change of text draws no new ones.
#
# CATAMARAN_SEED       draws other seeds: a number
# CATAMARAN_SIM_SCALE  runs so many times the usual number of seeds: 1
# CATAMARAN_FUZZ_RUNS  inputs that each fuzzer tries, in place of its own number
# CATAMARAN_MEANWHILE  a preset whose tree is compiled whenever the stages leave a processor idle: none
# CATAMARAN_KAFKA      the parts of the stage kafka, as tests/kafka/run.sh takes them: all
# CATAMARAN_JOBS       parallel jobs: as many as there are processors
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# Stage and what it does, in the order in which they run.
readonly STAGES=(
  "deps:installs missing packages and tools"
  "lint:house rules, formatting, linters and type checkers"
  "build:release build"
  "test:unit tests, and every subject with real brokers, also with Kafka's clients"
  "clients:tests of the libraries for Python, Go, Java and Node, with the quick conformance cases"
  "matrices:the long series of tests/runner/matrices.py: damaged files, faults under load, rights and more"
  "sim:simulations of brokers, clusters, mirrors, groups, metadata and Raft, with fixed and with drawn seeds"
  "quickstart:deploy/quickstart.sh, the way a newcomer starts it"
  "tsan:the tests that have threads and start no gRPC, with the thread sanitizer"
  "asan:build with clang (warnings, thread safety); tests with the address and undefined-behavior sanitizers"
  "fuzz:every fuzzer from its corpus, with a drawn seed, in the tree of asan"
  "benchmarks:compiles the benchmarks"
  "conformance:all conformance cases with all client libraries"
  "packages:Debian and client packages, installed and used with real brokers; deploy/{k8s,helm} on a real API server"
  "kafka:Kafka's clients in four languages, its tools, Connect, Streams, Flink and MirrorMaker, with real brokers"
  "recipes:the recipes with Quix Streams, DuckDB and PostgreSQL, while they and brokers are killed"
  "rust:the examples in Rust on generated stubs: rustfmt, clippy, and runs with real brokers that fail"
  "buckets:the client for object stores, and tiered topics under its failures, with MinIO and SeaweedFS"
  "upgrade:builds the latest release from git, and upgrades a cluster from it under load"
  "soak:all features at once in a secured cluster, upgraded from the latest release, through an hour of faults"
  "kubernetes:the image, the chart and the manifests in the pods of a real node, under load"
  "debian13:the quickstart and tests/run.sh in a tree of Debian 13, as a plain user with sudo"
  "conda:the quickstart and the tests with the compiler and libraries of conda-forge"
  "arm64:cross-compiles base/ for arm64, and runs its tests in an emulator"
  "campaign:10,000 fresh seeds of whole clusters, over all profiles of the simulation"
  "mutations:plants each bug of tests/mutations in a copy of the tree, where a test must find it"
)
readonly USUAL_STAGES=(deps lint build test clients)
# Their time on one core: of a current server, and of one that is a few years old.
readonly BUILD_MINUTES_MIN=20 BUILD_MINUTES_MAX=48 TEST_MINUTES_MIN=14 TEST_MINUTES_MAX=36
readonly QUICK_STAGES=(deps build test)
# ctest labels of tests that say nothing more in a sanitized tree.
readonly RELEASE_ONLY_LABELS='lint|docs|bench|deploy|build'
# Tests that a sanitizer makes slow, and whose code others run, too.
readonly SLOW_TESTS=(
  '*/CrashTest.PowerLoss*' '*/CrashTest.SecondCrash*' 'CompactionCrashTest.Process*'
  'CompactionCrashTest.ACheckpoint*' 'EveryReaderTest.*'
  'StoreCrashTest.*FirstWrites' 'StoreCrashTest.*Compactions' 'StoreFaultTest.AFailedSyncOfAFile*'
  'StoreFaultTest.*NoFailure' 'StoreFaultTest.AFlippedBit*' 'DriverSim.WhatASlowDisk*' 'Quorum.ALargeBatch*'
  'StoreFaultTest.*AreMerged*' 'JsonSchemaLimits.Rings*' 'JsonSchemaLimits.Exponential*' 'JsonSchemaLimits.Wide*'
  'SessionSeedsTest.*'
)

sim_scale=${CATAMARAN_SIM_SCALE:-1}
fuzz_runs=${CATAMARAN_FUZZ_RUNS:-}
whole=no
jobs=${CATAMARAN_JOBS:-$(nproc)}
readonly sim_scale fuzz_runs jobs
# A time box for campaigns by hand. Here every test runs the seeds that it names.
unset CATAMARAN_SIM_SECONDS
export NINJA_STATUS='[%f/%t, %e s] '
# Debian 13 has /tmp in memory. Brokers use no journal there, and the doctor warns.
if [[ -z ${TMPDIR:-} && $(stat --file-system --format=%T /tmp) == tmpfs ]]; then export TMPDIR=/var/tmp; fi

say() { printf '== %s\n' "$*"; }

configure() { cmake --preset "$1" --log-level=WARNING >/dev/null; }
# build PRESET [TARGET...]
build() {
  local preset=$1
  shift
  configure "$preset"
  cmake --build --preset "$preset" --parallel "$jobs" ${1:+--target "$@"}
}
# Half of the tests' time is waiting.
run_ctest() { ctest --parallel $((2 * jobs)) --no-tests=error --no-label-summary "$@"; }
# After the stage deps, which installs Python.
draw_seed() { seed=${CATAMARAN_SEED:-$(python3 tests/runner/seed.py)}; }
is_chosen() { [[ " ${chosen[*]} " == *" $1 "* ]]; }

stage_deps() {
  bash deploy/install-deps.sh test
  tests/kafka/fetch.sh python
}

stage_lint() {
  configure release
  run_ctest --preset release --label-regex '^lint$'
}

stage_build() { build release; }

# The sanitizers of clang 14 can't map their shadow where the kernel randomizes over 32 bits.
with_fixed_addresses() {
  if setarch --addr-no-randomize true 2>/dev/null; then
    setarch --addr-no-randomize "$@"
  else
    "$@"
  fi
}

# Each report goes into a file, and fails the stage: a test can overlook one, in a broker that it kills or in a command
# that it expects to fail.
run_sanitized() {
  local reports=$PWD/build/$1/reports status=0 report labels=$RELEASE_ONLY_LABELS left_out=()
  if [[ $whole == no ]]; then
    labels+='|whole'
    left_out=(--exclude-regex "$(python3 tests/runner/matrices.py)")
    CATAMARAN_TESTS_LEFT_OUT=$(IFS=: && echo "${SLOW_TESTS[*]}")
    export CATAMARAN_TESTS_LEFT_OUT
  fi
  build "$1"
  [[ $compile_only == no ]] || return 0
  rm -rf "$reports"
  mkdir -m 1777 "$reports"
  export {A,UB,T}SAN_OPTIONS=log_path="$reports/report"
  with_fixed_addresses ctest --preset "$1" --label-exclude "^($labels)$" --parallel $((2 * jobs)) \
    "${left_out[@]}" --no-tests=error --no-label-summary || status=$?
  for report in "$reports"/*; do
    [[ -e $report ]] || continue
    say "$1: SANITIZER REPORT in $report:"
    head -n 60 "$report"
    status=1
  done
  return "$status"
}

stage_asan() { run_sanitized asan; }

stage_tsan() { run_sanitized tsan; }

# run_fuzzer NAME BINARY RUNS: one fuzzer, the same way each time; its log is shown only when it fails.
run_fuzzer() {
  local name=$1 binary=$2 runs=$3 started=$SECONDS
  [[ $whole == yes ]] || runs=$((runs / 4))
  runs=${fuzz_runs:-$runs}
  local work=build/asan/fuzz/$name
  local seeds=tests/fuzz/corpus/$name
  if [[ ! -d $seeds || -z $(ls -A "$seeds") ]]; then
    say "fuzz: $name has no seed corpus; put at least one input into $seeds"
    return 1
  fi
  # libFuzzer counts the corpus among its runs.
  runs=$((runs + $(find "$seeds" -type f | wc -l)))
  # What a former run has found would lead this one elsewhere.
  rm -rf "$work/corpus"
  mkdir -p "$work/corpus" "$work/artifacts"
  if "$binary" -seed="$seed" -runs="$runs" -timeout=10 -rss_limit_mb=2048 -print_final_stats=1 \
    -artifact_prefix="$work/artifacts/" "$work/corpus" "$seeds" >"$work/log" 2>&1 </dev/null; then
    runs=$(sed -n 's/^stat::number_of_executed_units: *//p' "$work/log")
    say "fuzz: $name: $runs inputs in $((SECONDS - started)) s"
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
  [[ $compile_only == no ]] || return 0
  draw_seed
  export -f run_fuzzer say
  export seed fuzz_runs whole
  export ASAN_OPTIONS=detect_odr_violation=0 UBSAN_OPTIONS=print_stacktrace=1
  # shellcheck disable=SC2016
  with_fixed_addresses xargs -P "$jobs" -L 1 bash -c 'run_fuzzer "$@"' run_fuzzer <build/asan/fuzzers.txt
}

# simulate PROGRAM SEEDS [ARGUMENT...]: so many seeds from the drawn one on. Prints at its end, since others run beside
# it.
simulate() {
  local binary=build/release/tests/$1 seeds=$(($2 * sim_scale)) status=0 output
  [[ $1 != *.sh ]] || binary=tests/$1
  shift 2
  output=$("$binary" --start="$seed" --seeds="$seeds" "$@" 2>&1 </dev/null) || status=$?
  say "sim: ${binary##*/} --start=$seed --seeds=$seeds $*"
  printf '%s\n' "$output"
  return "$status"
}

stage_sim() {
  local status=0
  build release catamaran_simulations
  [[ $compile_only == no ]] || return 0
  draw_seed
  run_ctest --preset release --label-regex '^sim$' || status=1
  export -f simulate say
  export seed sim_scale
  # The longest first.
  # shellcheck disable=SC2016
  printf '%s\n' 'sim/catamaran_sim_run 600 --coverage' 'sim/catamaran_sim_run 60 --brokers=3' \
    'sim/catamaran_sim_run 60 --transactions --brokers=3' 'sim/catamaran_sim_run 20 --brokers=4 --moves' \
    'sim/catamaran_sim_run 15 --transactions --brokers=4 --moves' 'metadata/sim/catamaran_metadata_sim 40' \
    'sim/catamaran_sim_run 60 --queues --brokers=3' 'sim/catamaran_sim_run 20 --queues --brokers=4 --moves' \
    'raft/sim/catamaran_raft_sim 1000 --coverage' 'sim/catamaran_sim_run 80 --queues' \
    'sim/catamaran_mirror_sim 40' 'sim/catamaran_mirror_sim 8 --source=3 --target=3' \
    'sim/storage/catamaran_storage_sim 330' 'sim/tables/porcupine.sh 60 --brokers=3' \
    'sim/catamaran_sim_run 40 --tables' 'sim/catamaran_sim_run 8 --tables --brokers=5 --moves' \
    'sim/catamaran_mirror_sim 20 --back' 'sim/catamaran_mirror_sim 4 --back --source=3' \
    'sim/catamaran_sim_run 15 --tier --brokers=3' 'sim/catamaran_sim_run 10 --tier --transactions --brokers=3' \
    'sim/catamaran_sim_run 10 --tier --queues --brokers=4 --moves' 'sim/catamaran_sim_run 5 --brokers=5' |
    xargs -P "$jobs" -L 1 bash -c 'simulate "$@"' simulate
  return "$status"
}

# The same programs continue their campaign, or repeat its verdict. Other programs get a new one.
stage_campaign() {
  local programs
  build release catamaran_sim_run catamaran_mirror_sim
  tests/linearizability/build.sh
  programs=$(cat build/release/tests/sim/catamaran_{sim_run,mirror_sim} build/tools/linearizability \
    tests/runner/campaign_profiles.py | sha256sum)
  tests/runner/campaign.py --jobs="$jobs" --folder="build/campaigns/${programs:0:12}"
}

stage_quickstart() { timeout 3600 bash deploy/quickstart.sh </dev/null; }

# Ends with this script. Its errors come again when that tree's own stage compiles the rest.
compile_meanwhile() {
  configure "$1" || return 0
  nice -n 19 ninja -C "build/$1" -j "$jobs" all catamaran_simulations </dev/null &>/dev/null &
  trap 'kill $! 2>/dev/null || true; wait' EXIT
}

stage_test() {
  build release
  local others=sim matrices
  matrices=$(python3 tests/runner/matrices.py)
  ! is_chosen lint || others+='|lint'
  run_ctest --preset release --label-exclude "^($others)$" --exclude-regex "$matrices"
}

stage_matrices() {
  build release
  run_ctest --preset release --tests-regex "$(python3 tests/runner/matrices.py)"
}

stage_clients() {
  build release catamarand catamaran
  tests/client/libraries.sh build/release
}

stage_conformance() {
  build release catamarand catamaran conformance_cpp_driver
  local status=0
  tests/conformance/run.py --driver build/release/tests/conformance/conformance_cpp_driver || status=1
  tests/client/libraries.sh --all build/release || status=1
  return "$status"
}

stage_benchmarks() {
  build release catamaran_benchmarks
  build/tools/go/bin/go -C tests/bench/tables vet .
}

stage_buckets() {
  tests/buckets/fetch.sh
  build release catamarand catamaran tier_test cluster_faults
  python3 tests/buckets/buckets_test.py --catamarand build/release/broker/catamarand \
    --catamaran build/release/client/cli/catamaran
  # 77: it needs root.
  build/release/tests/cluster/cluster_faults fault_storm build/release/broker/catamarand --tier --minutes=2 ||
    (($? == 77))
}

stage_upgrade() {
  local release
  release=$(tests/releases/build.sh)
  build release catamarand catamaran
  RELEASE=$release build/kafka/venv/bin/python tests/releases/upgrade_test.py \
    --catamarand build/release/broker/catamarand --catamaran build/release/client/cli/catamaran
  release=$(tests/releases/build.sh 0.4.0)
  RELEASE=$release python3 tests/releases/older_test.py -k Rolled \
    --catamarand build/release/broker/catamarand --catamaran build/release/client/cli/catamaran
}

stage_soak() {
  local release
  release=$(tests/releases/build.sh)
  build release catamarand catamaran cluster_faults
  tests/cluster/soak/run.py --release "$release"
}

stage_kubernetes() {
  build release catamarand catamaran
  tests/kubernetes/run.sh build/release
}

stage_debian13() {
  bash deploy/install-deps.sh platforms
  tests/platforms/debian.sh trixie
}

stage_conda() { tests/platforms/conda.sh; }

stage_arm64() {
  bash deploy/install-deps.sh arm64
  tests/platforms/arm64.sh
}

stage_mutations() { tests/mutations/run.py; }

stage_packages() {
  bash deploy/install-deps.sh packages
  build release
  tests/packages/run.sh build/release
}

stage_kafka() {
  local parts
  read -ra parts <<<"${CATAMARAN_KAFKA:-}"
  bash deploy/install-deps.sh kafka
  build release catamarand catamaran
  tests/kafka/run.sh "${parts[@]}"
}

stage_recipes() {
  local file status=0
  bash deploy/install-deps.sh recipes
  build release catamarand catamaran
  for file in tests/recipes/*_test.py; do
    python3 "$file" || status=1
  done
  return "$status"
}

stage_rust() {
  build release catamarand catamaran
  CARGO_BUILD_JOBS=$jobs tests/client/examples/rust.sh build/release
}

say_duration() {
  local tests_min=$((TEST_MINUTES_MIN / jobs + 3)) tests_max=$((TEST_MINUTES_MAX / jobs + 3))
  say "With $jobs cores, the first run takes $((tests_min + BUILD_MINUTES_MIN / jobs)) to" \
    "$((tests_max + BUILD_MINUTES_MAX / jobs)) minutes, and $tests_min to $tests_max once everything is built."
  say "After an edit, tests/run.sh --changed is much quicker."
}

usage() { sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' tests/run.sh; }

is_stage() {
  local stage
  for stage in "${STAGES[@]}"; do
    [[ ${stage%%:*} == "$1" ]] && return 0
  done
  return 1
}

chosen=()
compile_only=no
changed_since=
while [[ $# -gt 0 ]]; do
  case $1 in
    -h | --help)
      usage
      exit 0
      ;;
    --list)
      printf '%s\n' "${STAGES[@]}" | sed 's/:/\t/'
      exit 0
      ;;
    --all | --whole)
      [[ $1 == --whole ]] || chosen+=("${STAGES[@]%%:*}")
      whole=yes
      ;;
    --changed) changed_since=HEAD ;;
    --changed=?*) changed_since=${1#*=} ;;
    --compile-only) compile_only=yes ;;
    --quick) chosen+=("${QUICK_STAGES[@]}") ;;
    --only)
      if [[ $# -lt 2 ]] || ! is_stage "$2"; then
        echo "tests/run.sh: --only needs a stage, one of: $(printf '%s ' "${STAGES[@]%%:*}")" >&2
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
if [[ -n $changed_since ]]; then
  if [[ ${#chosen[@]} -gt 0 || $compile_only == yes ]]; then
    echo "tests/run.sh: --changed chooses the tests itself, and takes no other argument" >&2
    exit 2
  fi
  stage_deps
  exec python3 tests/runner/changed.py "$changed_since" "$jobs"
fi
if [[ ${#chosen[@]} -eq 0 ]]; then
  chosen=("${USUAL_STAGES[@]}")
  say_duration
fi
passed=passed
if [[ $compile_only == yes ]]; then
  passed='compiled'
  if [[ ! " ${chosen[*]}" =~ ^(\ deps\ ([at]san|sim|fuzz))+$ ]]; then
    echo "tests/run.sh: --compile-only needs --only with asan, sim, fuzz or tsan, and no other stage" >&2
    exit 2
  fi
fi

results=()
failed=()
for stage in "${STAGES[@]}"; do
  name=${stage%%:*}
  is_chosen "$name" || continue
  say "$name: ${stage#*:}"
  started=$SECONDS
  set +e
  (
    set -euo pipefail
    "stage_$name"
  )
  status=$?
  set -e
  if [[ $status -eq 0 ]]; then
    [[ $name == deps ]] && result=passed || result=$passed
    results+=("$name: $result in $((SECONDS - started)) s")
  elif [[ $status -eq 77 ]]; then
    results+=("$name: CAN'T RUN HERE; its last line says why")
    failed+=("$name")
  else
    results+=("$name: FAILED after $((SECONDS - started)) s; run it again with tests/run.sh --only $name")
    failed+=("$name")
  fi
  say "${results[-1]}"
  [[ $name != deps || -z ${CATAMARAN_MEANWHILE:-} ]] || compile_meanwhile "$CATAMARAN_MEANWHILE"
done
printf '\nAll stages, %d s:\n' "$SECONDS"
printf '  %s\n' "${results[@]}"
printf 'stages: %d passed, %d failed\n' $((${#results[@]} - ${#failed[@]})) ${#failed[@]}
[[ ${#failed[@]} -eq 0 ]]

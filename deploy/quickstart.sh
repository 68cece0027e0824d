#!/usr/bin/env bash
# Tries out Catamaran on a fresh Linux machine: installs missing packages, builds, starts a cluster of three
# brokers, writes a file to a topic and kills a broker meanwhile, compares the records with the file, and runs
# the connected-cars example.
#
#   deploy/quickstart.sh [--conda] [--keep] [FILE]
#
# FILE: the file to store, line by line. Default: this machine's package log, /var/log/dpkg.log, or else CHANGELOG.md.
# --conda: take the compiler and the libraries from conda-forge, and build in build/conda instead of build/release.
#          That needs micromamba, mamba or conda, and no root. It's the default where the distribution's packages
#          can't be installed.
# --keep: leave the brokers running on 127.0.0.1:7400, 7410 and 7420 (metrics on 7401, the console on 7404, and
#         so on; Kafka clients on 9092 to 9094 if these are free), and print commands to try next. Without it, the
#         brokers use free ports, and everything except the build is removed at the end.
set -euo pipefail

# Processor time of a build from nothing: on a current server, and on one that is a few years old.
readonly BUILD_MINUTES_MIN=12 BUILD_MINUTES_MAX=28
readonly NO_SYSTEM_PACKAGES=3 # the exit code of deploy/install-deps.sh
readonly READY_SECONDS_MAX=30
readonly STOP_SECONDS_MAX=30
readonly CARS=20
readonly READINGS=5000
readonly SESSION_SECONDS=3 # after this time, a failed group member is replaced

step() { printf '\n==> %s\n' "$*"; }
fail() {
  reason=$*
  printf 'quickstart: %s\n' "$reason" >&2
  exit 1
}
# crash PID: without the shell's notice, which looks like an error.
crash() {
  disown "$1"
  kill -9 "$1"
}
# count_lines FILE: a last line without a newline counts, too.
count_lines() { LC_ALL=C grep -a -c '' "$1"; }

conda=no
keep=no
input=/var/log/dpkg.log
[[ -s $input && -r $input ]] || input=CHANGELOG.md
for argument in "$@"; do
  case $argument in
    --conda) conda=yes ;;
    --keep) keep=yes ;;
    -h | --help)
      sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}"
      exit 0
      ;;
    -*) fail "unknown option '$argument'; try --help" ;;
    *) input=$(realpath -- "$argument") ;;
  esac
done

root=$(cd -P "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$root"
[[ -r $input ]] || fail "can't read '$input'. Choose another file: deploy/quickstart.sh FILE"
[[ -s $input ]] || fail "'$input' is empty. Choose a file with content: deploy/quickstart.sh FILE"

step "1/5 Install missing packages"
if [[ $conda == no ]]; then
  deploy/install-deps.sh build || {
    code=$?
    [[ $code -eq $NO_SYSTEM_PACKAGES ]] || exit "$code"
    printf 'The compiler and the libraries come from conda-forge instead.\n'
    conda=yes
  }
fi
if [[ $conda == yes ]]; then
  deploy/install-conda.sh
  readonly cmake=build/conda-forge/bin/cmake preset=conda-quickstart build=$root/build/conda
else
  readonly cmake=cmake preset=quickstart build=$root/build/release
fi

step "2/5 Build"
"$cmake" --preset "$preset" >/dev/null
cores=$(nproc)
printf 'With %s cores, the first build takes %s to %s minutes. Later ones compile only what has changed.\n' "$cores" \
  $((BUILD_MINUTES_MIN / cores + 1)) $((BUILD_MINUTES_MAX / cores + 2))
NINJA_STATUS='[step %f of %t, %e s] ' "$cmake" --build --preset "$preset" --target catamarand catamaran connected_cars
PATH=$build/broker:$build/client/cli:$build/client/examples:$PATH

work=$(mktemp -d "${TMPDIR:-/tmp}/catamaran-quickstart.XXXXXX")
broker_pids=()
reader_pids=()
cleanup() {
  local code=$? command=$BASH_COMMAND
  trap - EXIT
  for pid in "${reader_pids[@]}"; do kill "$pid" 2>/dev/null || true; done
  if [[ $code -ne 0 ]]; then
    printf '\nquickstart: failed. The last lines of the logs:\n' >&2
    tail -n 20 "$work"/*.log >&2 || true # there might be no logs yet, but the cleanup must continue
    printf '\nquickstart: failed (exit code %s): %s\n' "$code" "${reason:-$command}" >&2
  fi
  if [[ $keep == no || $code -ne 0 ]]; then
    for pid in "${broker_pids[@]}"; do kill "$pid" 2>/dev/null || true; done
    wait 2>/dev/null || true
    rm -rf "$work"
  fi
  exit "$code"
}
trap cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

step "3/5 Start three brokers: the first creates a cluster, the others join it"
# value_of KEY NODE: prints the value of KEY in the ports file of broker NODE.
value_of() { sed -n "s/^$1=//p" "$work/ports-$2"; }

# has_listener PORT: whether a process listens there, such as Kafka itself.
has_listener() { grep -qsE ":$(printf %04X "$1") 0+:0000 0A " /proc/net/tcp /proc/net/tcp6; }

# start_broker NODE [FLAG ...]
start_broker() {
  local node=$1 port=0 http=0 kafka=0 console='' pid deadline
  shift
  if [[ $keep == yes ]]; then
    port=$((7390 + 10 * node))
    http=$((port + 1))
    console=127.0.0.1:$((port + 4))
    ! has_listener $((port + 4)) || console=127.0.0.1:0
    has_listener $((9091 + node)) || kafka=$((9091 + node))
  fi
  rm -f "$work/ports-$node"
  # In its own session, so that with --keep the brokers continue after the terminal is closed.
  setsid catamarand --node.id="$node" --data.directory="$work/data-$node" --listen.client="127.0.0.1:$port" \
    --listen.http="127.0.0.1:$http" --listen.kafka="127.0.0.1:$kafka" --listen.console="$console" \
    --ports-file="$work/ports-$node" "$@" >>"$work/broker-$node.log" 2>&1 &
  pid=$!
  broker_pids[node - 1]=$pid
  deadline=$((SECONDS + READY_SECONDS_MAX))
  until [[ -s $work/ports-$node ]]; do
    kill -0 "$pid" 2>/dev/null || fail "broker $node didn't start"
    ((SECONDS < deadline)) || fail "broker $node wasn't ready within $READY_SECONDS_MAX s"
    sleep 0.05
  done
}

# seeds_but NODE: prints the peer addresses of the other brokers.
seeds_but() {
  local node seeds=
  for node in 1 2 3; do [[ $node -eq $1 ]] || seeds+=${seeds:+,}$(value_of peer "$node"); done
  printf '%s' "$seeds"
}

start_broker 1
start_broker 2 --seeds="$(value_of peer 1)"
start_broker 3 --seeds="$(value_of peer 1),$(value_of peer 2)"
tell_brokers() {
  CATAMARAN_BROKERS=$(value_of client 1),$(value_of client 2),$(value_of client 3)
  export CATAMARAN_BROKERS
}
tell_brokers
# The first broker is the only voter until the others have caught up. Only then does the cluster tolerate the
# failure of any one broker.
catamaran cluster health --exit-when-healthy="${READY_SECONDS_MAX}s"
printf '\n'
catamaran cluster info
printf '\n'
catamaran quorum status

step "4/5 Store $input line by line on three brokers, kill one of them half-way, read it back and compare"
catamaran topic create files --partitions 1
# Write half of the lines, kill the partition's leader, then write the rest.
lines=$(count_lines "$input")
half=$((lines / 2))
head -n "$half" "$input" | catamaran produce files --keep-delimiter
leader=$(catamaran topic describe files -o json | sed -n 's/.*"leader": *\([0-9]*\).*/\1/p' | head -n 1)
crash "${broker_pids[leader - 1]}"
printf 'Killed broker %s, the leader of the partition (kill -9).\n' "$leader"
tail -n "+$((half + 1))" "$input" | catamaran produce files --keep-delimiter
# Every line is one record, including its newline.
catamaran consume files --offset start --num "$lines" -f '%v' >"$work/read-back"
[[ $(sha256sum <"$input") == "$(sha256sum <"$work/read-back")" ]] || fail "the records differ from '$input'"
printf 'No data was lost: read back the same %s bytes in %s records, sha256 %s\n' "$(wc -c <"$input")" "$lines" \
  "$(sha256sum <"$work/read-back" | cut -c 1-16)..."

printf 'Restarting broker %s. It copies the records that it missed.\n' "$leader"
start_broker "$leader" --seeds="$(seeds_but "$leader")"
tell_brokers
catamaran cluster health --exit-when-healthy="${READY_SECONDS_MAX}s"

step "5/5 Connected cars: $CARS cars send $READINGS readings to two consumer groups"
# As a table, the topic also answers look-ups by key. For that it's compacted, but only readings older than a day.
catamaran topic create cars --partitions 4 -c cleanup.policy=compact -c min.compaction.lag.ms=86400000 -c table=read
catamaran -q topic create cars-archive --partitions 2
# start_hot NUMBER: starts a member of the group "hot", and returns when it has partitions.
start_hot() {
  connected_cars hot --session-seconds "$SESSION_SECONDS" >"$work/hot-$1" 2>"$work/hot-$1.log" &
  reader_pids[$1]=$!
  local deadline=$((SECONDS + READY_SECONDS_MAX))
  until [[ -s $work/hot-$1.log ]]; do
    ((SECONDS < deadline)) || fail "member $1 of the group 'hot' got no partitions within $READY_SECONDS_MAX s"
    sleep 0.05
  done
}
start_hot 1
start_hot 2
# The member of the group "cold" copies the readings to an archive in transactions, and stops half-way. After its
# restart it resumes at the group's committed offsets.
cold() { connected_cars cold --session-seconds "$SESSION_SECONDS" --archive cars-archive --readings "$1"; }
cold $((READINGS / 2)) >"$work/cold-half" 2>/dev/null &
reader_pids[0]=$!
crash "${reader_pids[1]}"
printf 'The group "hot" has two members. Killed one of them (kill -9) while the cars send readings:\n'
connected_cars drive --cars "$CARS" --readings "$READINGS" >"$work/drive"
catamaran group describe hot
printf '\nThe other member gets the partitions of the killed one, and reads them to the end:\n'
catamaran group describe hot --exit-when-read="${READY_SECONDS_MAX}s"
printf '\nGroup "hot", cars that need attention (the last 5):\n'
tail -n 5 "$work/hot-2" | sed 's/^/  /'

wait "${reader_pids[0]}" || fail "the member of the group 'cold' failed"
unset 'reader_pids[0]'
printf 'Group "cold", total fuel half-way: %s\n' "$(head -n 1 "$work/cold-half")"
cold "$READINGS" >"$work/cold" 2>/dev/null || fail "the member of the group 'cold' failed"
printf 'Group "cold", total fuel after its member was restarted and resumed where it had stopped:\n'
sed 's/^/  /' "$work/cold"
[[ $(head -n 1 "$work/cold") == "$(cat "$work/drive")" ]] ||
  fail "the cars sent '$(cat "$work/drive")', but the group 'cold' read '$(head -n 1 "$work/cold")'"
printf 'The totals match those of the cars: no reading was lost or counted twice.\n'
printf '\nThe topic is also a table, so the present state of one car needs no consumer:\n'
connected_cars state car-0007 | sed 's/^/  /'
kill "${reader_pids[2]}"
wait "${reader_pids[2]}" || fail "the member of the group 'hot' ended with exit code $?"
reader_pids=()

if [[ $keep == yes ]]; then
  cat <<EOF

The brokers are still running (processes ${broker_pids[*]}, data and logs in $work). Try:
  export CATAMARAN_BROKERS=$CATAMARAN_BROKERS PATH=$build/client/cli:\$PATH
  catamaran topic list
  catamaran quorum status
  catamaran consume cars --offset start --num 3 -f '%p %o %k %v\n'
  catamaran group describe cold
  catamaran table get cars car-0007
  curl -s http://127.0.0.1:7401/metrics | grep ^catamaran_
The console is at:
  http://$(value_of console 1)
Kafka clients connect with:
  bootstrap.servers=$(value_of kafka 1),$(value_of kafka 2),$(value_of kafka 3)
To stop the brokers and delete their data:
  kill -9 ${broker_pids[*]}; sleep 1; rm -rf $work
EOF
  exit 0
fi
# The last broker first: each moves its partition leadership to the remaining ones.
for ((i = ${#broker_pids[@]} - 1; i >= 0; --i)); do
  pid=${broker_pids[i]}
  kill -TERM "$pid"
  deadline=$((SECONDS + STOP_SECONDS_MAX))
  while kill -0 "$pid" 2>/dev/null; do
    ((SECONDS < deadline)) || fail "broker $((i + 1)) didn't stop within $STOP_SECONDS_MAX s"
    sleep 0.05
  done
  wait "$pid" || fail "broker $((i + 1)) ended with exit code $?"
done
broker_pids=()
printf '\nDone. All data was read back correctly, and the brokers stopped cleanly.\n'

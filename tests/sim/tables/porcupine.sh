#!/usr/bin/env bash
# Runs seeds of `catamaran_sim_run --tables`, and gives their histories to Porcupine (tests/linearizability).
#
#   tests/sim/tables/porcupine.sh --start=1 --seeds=1500 --brokers=3     any arguments of catamaran_sim_run
#
# Porcupine also gets the history of a seed that the simulation's own checker has rejected at its end. After a
# failure, the histories stay.
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")/../../.."
tests/linearizability/build.sh
histories=$(mktemp -d "${TMPDIR:-/tmp}/catamaran-histories.XXXXXX")
status=0
build/release/tests/sim/catamaran_sim_run --tables --history="$histories" "$@" || status=1
# Without a history, the pattern stays as it is, and is an invalid file.
printf '%s\0' "$histories"/*.jsonl | xargs -0 build/tools/linearizability --quiet || status=1
if [[ $status -eq 0 ]]; then rm -r "$histories"; else echo "The histories are in $histories"; fi
exit "$status"

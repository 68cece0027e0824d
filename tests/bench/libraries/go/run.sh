#!/usr/bin/env bash
# Builds and runs the benchmark of the Go library and of franz-go.
#
#   tests/bench/libraries/go/run.sh catamaran|kafka write|read ADDRESS TOPIC RECORDS BYTES
#
# CATAMARAN_CPU_PROFILE  a file for a profile that `go tool pprof` reads
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../../.." && pwd)
program=$root/build/bench/libraries/go

"$root/tests/tools/fetch.sh" go >&2
"$root/build/tools/go/bin/go" -C "$root/tests/bench/libraries/go" build -buildvcs=false -o "$program" .
exec "$program" "$@"

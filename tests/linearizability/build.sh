#!/usr/bin/env bash
# Tests the checker, and builds build/tools/linearizability. Go's caches make a second run quick.
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")/../.."
tests/tools/fetch.sh go
export CGO_ENABLED=0 GOTOOLCHAIN=local
build/tools/go/bin/go -C tests/linearizability test -buildvcs=false . >&2
build/tools/go/bin/go -C tests/linearizability build -buildvcs=false -o "$PWD/build/tools/linearizability" .

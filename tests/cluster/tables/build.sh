#!/usr/bin/env bash
# Builds build/tools/table_clients, and the checker that it runs. Go's caches make a second run quick.
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")/../../.."
tests/linearizability/build.sh
build/tools/go/bin/go -C tests/cluster/tables test -buildvcs=false . >&2
build/tools/go/bin/go -C tests/cluster/tables build -buildvcs=false -o "$PWD/build/tools/table_clients" .

#!/usr/bin/env bash
# Measures the library for Node, or kafkajs on the Kafka port.
#
#   tests/bench/libraries/node/run.sh catamaran|kafka write|read ADDRESS TOPIC RECORDS BYTES
set -euo pipefail
here=$(cd -P "$(dirname "${BASH_SOURCE[0]}")" && pwd)
"$here/../../../tools/fetch.sh" node
[[ ${1:-} != kafka ]] || "$here/../../../kafka/fetch.sh" node
exec node "$here/bench.mjs" "$@"

#!/usr/bin/env bash
# Measures the library for Python, or confluent-kafka:
#
#   tests/bench/libraries/python/run.sh catamaran|kafka write|read ADDRESS TOPIC RECORDS BYTES
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")/../../../.."

if [[ ${1:-} == kafka ]]; then
  tests/kafka/fetch.sh python >&2
  python=build/kafka/venv/bin/python
else
  tests/tools/fetch.sh python >&2
  python=build/tools/venv/bin/python
fi
PYTHONPATH=client/python/src exec "$python" tests/bench/libraries/python/bench.py "$@"

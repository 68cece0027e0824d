#!/usr/bin/env bash
# Runs the tests with Kafka's clients and programs. Each fetches what it needs the first time.
#
#   tests/kafka/run.sh [--build DIR] [PART ...]
#
# The parts are: clients stored defaults undelete kill protocols transactions queues jobs tools connect streams mirror
# oidc security identity schemas schemas_kill tier sources manual moving moving_schemas failback large versions.
# Without one, all run. A part can name a class or a test: clients:Sarama, tools:Tools.test_topics.
# DIR is the build tree: build/release.
set -euo pipefail
here=$(cd -P "$(dirname "${BASH_SOURCE[0]}")" && pwd)
readonly here

build=$here/../../build/release
if [[ ${1:-} == --build && $# -ge 2 ]]; then
  build=$2
  shift 2
fi
[[ $# -gt 0 ]] || set -- clients stored defaults undelete kill protocols transactions queues jobs tools connect \
  streams mirror oidc security identity schemas schemas_kill tier sources manual moving moving_schemas failback large \
  versions
for part; do
  if [[ ! -e $here/${part%%:*}_test.py ]]; then
    sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2
    exit 2
  fi
done

"$here/fetch.sh" python
status=0
results=()
for part; do
  IFS=: read -r file name <<<"$part"
  started=$SECONDS
  if "$here/../../build/kafka/venv/bin/python" "$here/${file}_test.py" --build "$build" ${name:+"$name"}; then
    results+=("$part: passed in $((SECONDS - started)) s")
  else
    results+=("$part: FAILED after $((SECONDS - started)) s")
    status=1
  fi
done
printf '%s\n' "${results[@]}"
exit "$status"

#!/usr/bin/env bash
# Builds the driver of a library, and prints the command that starts it.
#
#   tests/conformance/make_driver.sh python|asyncio|go|java|node [TREE]
#
# TREE has the folders client and proto of any version. Default: this checkout, whose tools are used in any case.
set -euo pipefail
root=$(cd -P "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
tree=$(realpath "${2:-$root}")
readonly root tree tools=$root/build/tools

case ${1:-} in
  python | asyncio)
    "$root/tests/tools/fetch.sh" python >&2
    command=(env "PYTHONPATH=$tree/client/python/src" "$tools/venv/bin/python"
      "$tree/client/python/tests/conformance_driver.py")
    [[ $1 == python ]] || command+=(--aio)
    ;;
  go)
    "$root/tests/tools/fetch.sh" go >&2
    command=("$tree/build/go-conformance-driver")
    "$tools/go/bin/go" -C "$tree/client/go" build -buildvcs=false -o "${command[0]}" ./internal/conformance >&2
    ;;
  java)
    mvn --quiet --batch-mode --strict-checksums --file "$tree/client/java/pom.xml" process-test-classes >&2
    command=("$tree/client/java/conformance_driver.sh")
    ;;
  node)
    "$root/tests/tools/fetch.sh" node >&2
    command=(node "$tree/client/node/conformance_driver.mjs")
    ;;
  *)
    sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2
    exit 2
    ;;
esac
echo "${command[*]@Q}"

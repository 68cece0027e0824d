#!/usr/bin/env bash
# Installs the project in every way that docs/start/install.md names, outside of the checkout,
# and uses it with real brokers.
#
#   tests/packages/run.sh BUILD [WAY]...     default: all
#
# Ways: cmake fetch debian kubernetes python go java node, and released for the libraries of the last release.
# deploy/install-deps.sh packages installs the tools. tests/client/libraries.sh has the libraries' own tests.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

[[ $# -ge 1 ]] || { sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2; exit 2; }
build=$(realpath "$1")
shift
[[ $# -gt 0 ]] || set -- cmake fetch debian kubernetes python go java node released

say() { printf '== packages: %s\n' "$*"; }

way_cmake() { tests/packages/client_test.sh "$build" installed; }
way_fetch() { tests/packages/client_test.sh "$build" fetched; }
way_debian() { tests/packages/debian_test.sh "$build"; }

way_kubernetes() {
  tests/deploy/fetch.sh
  local path=$PWD/build/kubernetes/programs/bin:$PATH
  PATH=$path /usr/bin/python3 tests/deploy/helm_test.py --catamarand "$build/broker/catamarand"
  PATH=$path /usr/bin/python3 tests/deploy/apiserver_test.py
}

way_python() {
  # New environments get the versions that the other tests use.
  tests/tools/fetch.sh python
  build/tools/venv/bin/pip freeze --all >"$build/constraints.txt"
  PIP_CONSTRAINT=$build/constraints.txt client/python/tests/install_test.sh "$build"
}

way_go() {
  tests/tools/fetch.sh go
  PATH=$PWD/build/tools/go/bin:$PATH client/go/install_test.sh "$build"
}

way_java() { client/java/install_test.sh "$build"; }

way_node() { client/node/install_test.sh "$build"; }

way_released() { tests/packages/released_test.sh "$build"; }

failed=()
for way in "$@"; do
  declare -F "way_$way" >/dev/null || { echo "There is no way '$way'." >&2; exit 2; }
  say "$way"
  started=$SECONDS
  set +e
  (
    set -e
    "way_$way"
  )
  status=$?
  set -e
  if [[ $status -eq 0 ]]; then
    say "$way: passed in $((SECONDS - started)) s"
  else
    say "$way: FAILED after $((SECONDS - started)) s"
    failed+=("$way")
  fi
done
[[ ${#failed[@]} -eq 0 ]] || { say "FAILED: ${failed[*]}"; exit 1; }

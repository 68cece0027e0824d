#!/usr/bin/env bash
# The libraries of the last release pass that release's conformance cases on the brokers of BUILD.
#
#   tests/packages/released_test.sh BUILD [python|go|java]...     default: all
#
# The release is the first commit in the table of CHANGELOG.md. The clone must have it.
set -euo pipefail
[[ -d ${1:-} ]] || { sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2; exit 2; }
build=$(realpath "$1")
shift
[[ $# -gt 0 ]] || set -- python go java
cd -P "$(dirname "${BASH_SOURCE[0]}")/../.."

commit=$(sed -nE '/^\| [0-9.]+ \| [0-9a-f]{7,} \|/{s/^\| [0-9.]+ \| ([0-9a-f]+) .*/\1/p;q}' CHANGELOG.md)
if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
  echo "This clone doesn't have the commit '$commit' of the last release. Run git fetch --unshallow." >&2
  exit 1
fi
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
git archive "$commit" client proto tests/conformance tests/harness | tar -x -C "$tree"
names=$("$tree/tests/conformance/run.py" --list)
mapfile -t cases < <(awk '{ print "--case=" $1 }' <<<"$names")

status=0
for language; do
  echo "== $language of $commit"
  driver=$(tests/conformance/make_driver.sh "$language" "$tree")
  tests/conformance/run.py --build "$build" --driver "$driver" "${cases[@]}" || status=1
done
exit "$status"

#!/usr/bin/env bash
# Builds the programs of a release from git, unless they are there, and prints their folder.
#
#   tests/releases/build.sh [VERSION]     default: the latest one in the table of CHANGELOG.md
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")/../.."

commit=$(awk -v wanted="${1:-}" '$1 == "|" && $4 ~ /^[0-9a-f]+$/ && (wanted == "" || wanted == $2) { print $4; exit }' \
  CHANGELOG.md)
if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
  echo "CHANGELOG.md has no such release, or this clone lacks its commit '$commit'. Try git fetch --unshallow." >&2
  exit 1
fi
programs=$PWD/build/releases/$commit
if [[ ! -x $programs/catamarand ]]; then
  tree=$programs/tree
  mkdir -p "$tree"
  git archive "$commit" | tar -x -C "$tree"
  # A release can need libraries that today's code doesn't.
  (cd "$tree" && bash deploy/install-deps.sh && cmake --preset quickstart --log-level=WARNING &&
    cmake --build --preset quickstart --target catamarand catamaran) >&2
  mv "$tree/build/release/client/cli/catamaran" "$tree/build/release/broker/catamarand" "$programs"
  rm -r "$tree"
fi
echo "$programs"

#!/usr/bin/env bash
# Builds the manual as a site, and fails at a broken link or at a page that the navigation lacks (README.md).
#
#   docs/site/build.sh [FOLDER]     default: build/site. MkDocs empties the folder first.
set -euo pipefail
root=$(cd -P "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
if [[ $# -gt 1 || ${1:-} == -* ]]; then
  sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2
  exit 2
fi
site=$(realpath --canonicalize-missing -- "${1:-$root/build/site}")
if [[ -d $site && -n $(ls -A "$site") && ! -e $site/search.js ]]; then
  echo "build.sh: $site has other files than a site, which MkDocs would delete. Name a new folder." >&2
  exit 2
fi
"$root/tests/tools/fetch.sh" python
"$root/build/tools/venv/bin/mkdocs" build --config-file "$root/mkdocs.yml" --site-dir "$site"

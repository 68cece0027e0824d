#!/usr/bin/env bash
# Packs the programs of build/conda with their libraries, for any Linux on x86-64 with glibc 2.28 or newer.
# It prints the archive's path.
#
#   deploy/pack-archive.sh [FOLDER]     writes FOLDER/catamaran-VERSION-linux-x86_64.tar.gz
#
# FOLDER: by default build/conda/packages. `deploy/quickstart.sh --conda` builds the programs.
set -euo pipefail

if [[ $# -gt 1 || ${1:-} == -* ]]; then
  sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}"
  [[ $1 == -h || $1 == --help ]] || exit 2
  exit 0
fi
root=$(cd -P "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
for file in conda-forge/bin/python conda/broker/catamarand conda/client/cli/catamaran; do
  [[ ! -x $root/build/$file ]] || continue
  printf 'pack-archive: build/%s is missing. Run deploy/quickstart.sh --conda first.\n' "$file" >&2
  exit 1
done
exec "$root/build/conda-forge/bin/python" -I "$root/deploy/pack_archive.py" "${1:-$root/build/conda/packages}"

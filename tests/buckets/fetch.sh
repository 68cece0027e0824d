#!/usr/bin/env bash
# Fetches MinIO and SeaweedFS from conda-forge into build/buckets/programs. Ends quickly if nothing has changed.
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")/../deploy"
# shellcheck source=tests/tools/step.sh
source ../tools/step.sh
mkdir -p ../../build/buckets
out=$(cd ../../build/buckets && pwd)
readonly out
export XDG_CACHE_HOME=$out/cache
readonly PROGRAMS=(minio-server=2025.01.20 seaweedfs==4.18)

make_programs() { conda_install "$out/programs" "${PROGRAMS[@]}"; }

step venv requirements.txt
step programs <(echo "${PROGRAMS[*]}")

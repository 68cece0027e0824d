#!/usr/bin/env bash
# Fetches Kubernetes' programs from conda-forge into build/kubernetes/programs. Ends quickly if nothing has changed.
#
# Debian 12 has no client for conda's packages, so pip installs one first: rattler, the conda project's own library.
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")"
# shellcheck source=tests/tools/step.sh
source ../tools/step.sh
mkdir -p ../../build/kubernetes
out=$(cd ../../build/kubernetes && pwd)
readonly out
export XDG_CACHE_HOME=$out/cache
readonly PROGRAMS=(
  coredns==1.8.4 etcd==3.4.16 kubernetes-helm==4.2.0
  kubernetes-client==1.34.3 kubernetes-node==1.34.3 kubernetes-server==1.34.3
)
readonly FETCH_SECONDS_MAX=900

make_programs() {
  timeout --verbose "$FETCH_SECONDS_MAX" "$out/venv/bin/python" - "$out/programs" "${PROGRAMS[@]}" <<'PYTHON'
import asyncio, os, sys, rattler
records = asyncio.run(rattler.solve(["conda-forge"], sys.argv[2:], virtual_packages=rattler.VirtualPackage.detect()))
asyncio.run(rattler.install(records, sys.argv[1], show_progress=False))
os._exit(0)  # rattler has threads that can crash while Python shuts down
PYTHON
}

step venv requirements.txt
step programs <(echo "${PROGRAMS[*]}")

#!/usr/bin/env bash
# Fetches Kubernetes' programs from conda-forge into build/kubernetes/programs. Ends quickly if nothing has changed.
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

make_programs() { conda_install "$out/programs" "${PROGRAMS[@]}"; }

step venv requirements.txt
step programs <(echo "${PROGRAMS[*]}")

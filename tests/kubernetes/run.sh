#!/usr/bin/env bash
# Runs the image, the chart and the manifests in the pods of a real Kubernetes node, under load.
#
#   tests/kubernetes/run.sh BUILD [CASE]...     default: all. A case is a test of pods_test.py, without "test_"
#
# It writes only into BUILD/kubernetes-node, where the logs stay, and into build/kubernetes. If this machine can't run
# the node, it says why and exits with 77. deploy/install-deps.sh kubernetes installs the packages.
set -euo pipefail

[[ $# -ge 1 ]] || { sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2; exit 2; }
build=$(realpath "$1")
shift
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly build work=$build/kubernetes-node
readonly IMAGE=localhost/catamaran:test
readonly OLD_CHART=6fbee3a  # 0.3.0, the last chart without a rollout guard
readonly VOLUMES=50  # each claim of each case needs a fresh one

# need REASON COMMAND...
need() {
  "${@:2}" &>/dev/null || { echo "kubernetes: can't run: $1" >&2 && exit 77; }
}

node() { tests/kubernetes/node.sh "$work" "$@"; }

for program in broker/catamarand client/cli/catamaran; do
  [[ -x $build/$program ]] || { echo "kubernetes: $build/$program is missing. Build it first." >&2 && exit 2; }
done
need "it needs root." test "$EUID" -eq 0
need "the node needs writable cgroups of version 1." test -w /sys/fs/cgroup/memory/cgroup.procs
for program in conntrack containerd gcc git ip iptables openssl runc /usr/lib/cni/bridge; do
  need "$program is missing. Run deploy/install-deps.sh kubernetes." command -v "$program"
done
need "python3-confluent-kafka is missing. Run deploy/install-deps.sh kubernetes." \
  /usr/bin/python3 -c 'import confluent_kafka'
need "root can't create namespaces here." unshare --net --mount --pid --fork --uts --ipc --cgroup true
need "the kernel lacks bridges or their netfilter. Run modprobe br_netfilter." \
  unshare --net sh -c 'ip link add type bridge && test -e /proc/sys/net/bridge/bridge-nf-call-iptables'
need "containerd can't store images on the overlay file system of $build." \
  test "$(stat --file-system --format=%T "$build")" != overlayfs
need "this clone lacks the commit $OLD_CHART, from whose chart it upgrades." git cat-file -e "$OLD_CHART"
tests/deploy/fetch.sh

node down  # of a run that was killed
rm -rf "$work"
trap 'node down' EXIT
node up
{
  tests/kubernetes/image.sh "$build" "$work" "$IMAGE"
  node volumes "$VOLUMES"
} >"$work/logs/setup.log"
git archive "$OLD_CHART:deploy/helm" | tar -x -C "$work"
# That chart needs three nodes.
sed -i '/minDomains/d' "$work/catamaran/templates/stateful-set.yaml"
node run /usr/bin/python3 -B tests/kubernetes/pods_test.py --image "$IMAGE" --old-chart "$work/catamaran" \
  "${@/#/PodsTest.test_}"

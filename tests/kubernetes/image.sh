#!/usr/bin/env bash
# Imports the last stage of deploy/Dockerfile into a running node, with the two programs of a build.
#
#   image.sh BUILD WORK NAME
#
# deploy/stage-image.sh takes packages. These have only the programs, so that the stage needs no other target.
# tests/deploy/image_test.py checks the image of the real packages.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly build=$1 work=$2 name=$3
readonly folder=$work/node/image

# pack PACKAGE PROGRAM
pack() {
  local tree=$folder/$1
  install -D --strip "$2" "$tree/usr/bin/${2##*/}"
  install -D /dev/null "$tree/usr/share/doc/$1/copyright.libc6"
  install -d -m 755 "$tree/DEBIAN"
  printf 'Package: %s\nVersion: 0\nArchitecture: all\nMaintainer: test\nDescription: test\n' "$1" \
    >"$tree/DEBIAN/control"
  TMPDIR=$folder dpkg-deb -Znone --build "$tree" "$folder/$1_0.deb"
}

instruction() { sed -n "s/^$1 //p" deploy/Dockerfile | tail -n 1; }

pack catamaran-broker "$build/broker/catamarand"
pack catamaran "$build/client/cli/catamaran"
deploy/stage-image.sh "$folder" "$folder/root"
config=$(printf '{"User":"%s","WorkingDir":"%s","Env":["PATH=/usr/bin","%s"],"Entrypoint":%s}' \
  "$(instruction USER)" "$(instruction WORKDIR)" "$(instruction ENV)" "$(instruction ENTRYPOINT)")
tests/kubernetes/node.sh "$work" image "$name" "$folder/root" "$config"

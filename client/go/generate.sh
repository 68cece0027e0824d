#!/usr/bin/env bash
# Generates internal/catamaranv1 from proto/. Run it after a change of the protos; the tests fail until then.
# Needs protoc. Go builds the plugins in the versions below.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

readonly PACKAGE=github.com/catamaran-log/catamaran/client/go/internal/catamaranv1
readonly FILES=(common records producer_service group_service topic_service cluster_service security_service)

plugins=$(mktemp -d)
trap 'rm -rf "$plugins"' EXIT
GOBIN=$plugins go install google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.6
GOBIN=$plugins go install google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.5.1

sources=()
options=(--go_opt="module=$PACKAGE" --go-grpc_opt="module=$PACKAGE")
for file in "${FILES[@]}"; do
  sources+=("catamaran/v1/$file.proto")
  mapping="Mcatamaran/v1/$file.proto=$PACKAGE"
  options+=(--go_opt="$mapping" --go-grpc_opt="$mapping")
done

rm -rf internal/catamaranv1
mkdir -p internal/catamaranv1
PATH=$plugins:$PATH protoc -I ../../proto --go_out=internal/catamaranv1 --go-grpc_out=internal/catamaranv1 \
  "${options[@]}" "${sources[@]}"

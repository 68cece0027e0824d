#!/usr/bin/env bash
# Generates catamaranv1/*.pb.go from proto/. Run it after a change of the protos; the tests fail until then.
# Needs protoc. Go builds the plugins in the versions below.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

readonly PACKAGE=github.com/catamaran-log/catamaran/client/go/catamaranv1

plugins=$(mktemp -d)
trap 'rm -rf "$plugins"' EXIT
GOBIN=$plugins go install google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.6
GOBIN=$plugins go install google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.5.1

sources=()
options=(--go_opt="module=$PACKAGE" --go-grpc_opt="module=$PACKAGE")
for file in ../../proto/catamaran/v1/*.proto; do
  sources+=("${file#../../proto/}")
  mapping="M${sources[-1]}=$PACKAGE"
  options+=(--go_opt="$mapping" --go-grpc_opt="$mapping")
done

rm -f catamaranv1/*.pb.go
PATH=$plugins:$PATH protoc -I ../../proto --go_out=catamaranv1 --go-grpc_out=catamaranv1 "${options[@]}" "${sources[@]}"

# The plugin has no option for other registries than the global ones. See catamaranv1/registry.go.
sed -i -e '/:= protoimpl.TypeBuilder{$/a TypeRegistry: Types,' \
  -e '/File: protoimpl.DescBuilder{$/a FileRegistry: Files,' catamaranv1/*.pb.go
"$(go env GOROOT)/bin/gofmt" -w catamaranv1

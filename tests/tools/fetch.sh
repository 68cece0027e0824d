#!/usr/bin/env bash
# Fetches the tools that Debian 12 lacks into build/tools (README.md). Ends quickly if nothing has changed.
#
#   tests/tools/fetch.sh python|go|grpcurl|kustomize|node|typescript ...
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")"
# shellcheck source=tests/tools/step.sh
source ./step.sh
root=$(cd ../.. && pwd)
readonly root out=$root/build/tools
# What tests/kafka/drivers/go/go.mod needs. An older Go only fetches the release that go.sum names.
readonly GO_MINOR_MIN=26
readonly GRPCURL=github.com/fullstorydev/grpcurl/cmd/grpcurl@v1.9.3
readonly KUSTOMIZE=sigs.k8s.io/kustomize/kustomize/v5@v5.5.0

need() {
  command -v "$1" >/dev/null && return
  echo "fetch.sh: $1 isn't installed. Run deploy/install-deps.sh test" >&2
  return 1
}

make_go() {
  export GOTOOLCHAIN=local
  need go
  if [[ $(go env GOVERSION) =~ ^go1\.([0-9]+) && ${BASH_REMATCH[1]} -ge $GO_MINOR_MIN ]]; then
    ln -s "$(go env GOROOT)" "$out/go"
    return
  fi
  # Go's releases are modules, which any Go downloads and checks. From 1.21 on, it unpacks them in this way itself.
  local module work=$out/go.download
  module=$(sed -n '1s/ /@/; 1s/linux-.*//p' go.sum)$(go env GOHOSTOS)-$(go env GOHOSTARCH)
  mkdir -p "$work"
  cp go.sum "$work"
  echo 'module download' >"$work/go.mod"
  (cd "$work" && go mod download "$module")
  cp -r --no-preserve=mode "$(go env GOMODCACHE)/$module" "$out/go"
  chmod -R +x "$out/go/bin" "$out/go/pkg/tool"
  find "$out/go" -name _go.mod -execdir cp _go.mod go.mod ';'
  rm -r "$work"
}

# Without optimization, which would only prolong the build.
go_install() { GOBIN=$out CGO_ENABLED=0 "$out/go/bin/go" install -gcflags=all="-N -l" "$1"; }
make_grpcurl() { go_install "$GRPCURL"; }
make_kustomize() { go_install "$KUSTOMIZE"; }

make_node() {
  need npm
  npm_ci "$root/client/node"
  # If that folder is removed, the link leads nowhere and the step runs again.
  ln -s "$root/client/node/node_modules" "$out/node"
}

make_typescript() {
  need npm
  mkdir "$out/typescript"
  cp package*.json "$out/typescript"
  npm_ci "$out/typescript"
}

mkdir -p "$out"
for tool in "${@:-}"; do
  case $tool in
    python) step venv requirements.txt ;;
    go) step go go.sum ;;
    grpcurl)
      step go go.sum
      step grpcurl <(echo "$GRPCURL")
      ;;
    kustomize)
      step go go.sum
      step kustomize <(echo "$KUSTOMIZE")
      ;;
    node) step node "$root"/client/node/package*.json ;;
    typescript) step typescript package*.json ;;
    *)
      echo "usage: tests/tools/fetch.sh python|go|grpcurl|kustomize|node|typescript ..." >&2
      exit 2
      ;;
  esac
done

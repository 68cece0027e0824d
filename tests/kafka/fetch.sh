#!/usr/bin/env bash
# Fetches Kafka's clients and programs into build/kafka, and builds the test programs that use them. Ends quickly if
# nothing has changed.
#
#   tests/kafka/fetch.sh python|java|go|node ...
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")"
mkdir -p ../../build/kafka
out=$(cd ../../build/kafka && pwd)
readonly out
# Go from this version on fetches the compiler that go.mod names.
readonly GO_MINOR_MIN=21

# step NAME FILE...: runs make_NAME, unless it has succeeded with the same files.
step() (
  local stamp=$out/$1.stamp sum
  sum=$(cat "${@:2}" | sha256sum)
  exec 9>"$out/$1.lock"
  flock 9
  [[ ! -e $stamp || $(<"$stamp") != "$sum" ]] || exit 0
  echo "fetch.sh: making build/kafka/$1" >&2
  rm -rf "$stamp" "${out:?}/$1"
  "make_$1"
  echo "$sum" >"$stamp"
)

make_venv() {
  python3 -m venv "$out/venv"
  "$out/venv/bin/pip" install --quiet --disable-pip-version-check --requirement requirements.txt
}

make_jars() {
  local profile
  for profile in old-client streams connect; do
    mvn --quiet --batch-mode --no-transfer-progress --file java/pom.xml --activate-profiles "$profile" \
      dependency:copy-dependencies -DincludeScope=runtime "-DoutputDirectory=$out/jars/$profile"
  done
}

make_classes() {
  javac -J-XX:TieredStopAtLevel=1 -proc:none -d "$out/classes" -cp "$out/jars/streams/*" java/*.java
}

make_go() {
  local minor
  minor=$(GOTOOLCHAIN=local go env GOVERSION 2>/dev/null | cut -d. -f2) || true
  if [[ ${minor:-0} -lt $GO_MINOR_MIN ]]; then
    echo "fetch.sh: franz-go and sarama need Go 1.$GO_MINOR_MIN or newer in PATH: https://go.dev/doc/install" >&2
    return 1
  fi
  # Without optimization, which would take longer than the tests.
  CGO_ENABLED=0 go -C drivers/go build -buildvcs=false -gcflags='all=-N -l -dwarf=false' -o "$out/go/driver" .
}

make_node() {
  mkdir "$out/node"
  cp drivers/node/package*.json "$out/node"
  npm ci --prefix "$out/node" --ignore-scripts --no-audit --no-fund --loglevel=error
}

for language in "${@:-}"; do
  case $language in
    python) step venv requirements.txt ;;
    java)
      ../bench/kafka/kafka.sh fetch
      step jars java/pom.xml
      step classes java/*
      ;;
    go) step go drivers/go/* ;;
    node) step node drivers/node/package*.json ;;
    *)
      echo "usage: tests/kafka/fetch.sh python|java|go|node ..." >&2
      exit 2
      ;;
  esac
done

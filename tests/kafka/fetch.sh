#!/usr/bin/env bash
# Fetches Kafka's clients and programs into build/kafka, and builds the test programs that use them. Ends quickly if
# nothing has changed.
#
#   tests/kafka/fetch.sh python|java|old_kafkas|go|node|oidc ...
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")"
# shellcheck source=tests/tools/step.sh
source ../tools/step.sh
mkdir -p ../../build/kafka
out=$(cd ../../build/kafka && pwd)
readonly out

make_jars() {
  local profile
  for profile in old-client streams connect flink; do
    maven --file java/pom.xml --activate-profiles "$profile" dependency:copy-dependencies \
      -DincludeScope=runtime "-DoutputDirectory=$out/jars/$profile"
  done
}

make_old_kafkas() {
  local release kafka scala zookeeper
  for release in 2.1.1:2.12:3.5.9 2.8.2:2.13:3.5.9 3.9.1:2.13:3.8.4; do
    IFS=: read -r kafka scala zookeeper <<<"$release"
    maven --file java/old_kafka.xml "-Dkafka.version=$kafka" "-Dscala.version=$scala" "-Dzookeeper.version=$zookeeper" \
      dependency:copy-dependencies -DincludeScope=runtime "-DoutputDirectory=$out/old_kafkas/$kafka"
  done
}

make_classes() {
  javac -J-XX:TieredStopAtLevel=1 -proc:none -d "$out/classes" -cp "$out/jars/streams/*:$out/jars/flink/*" java/*.java
}

make_go() {
  local -x CGO_ENABLED=0
  local go=$out/../tools/go/bin/go
  # Without optimization, which would take longer than the tests.
  local flags=(-buildvcs=false -gcflags='all=-N -l -dwarf=false')
  ../tools/fetch.sh go
  "$go" -C drivers/go build "${flags[@]}" -o "$out/go/driver" .
  "$go" -C drivers/go vet "${flags[@]}" .
}

make_node() {
  mkdir "$out/node"
  cp drivers/node/package*.json "$out/node"
  npm_ci "$out/node"
}

make_oidc() {
  mkdir "$out/oidc"
  cp oidc/package*.json "$out/oidc"
  npm_ci "$out/oidc"
}

for language in "${@:-}"; do
  case $language in
    python) step venv requirements.txt ;;
    java)
      ../bench/kafka/kafka.sh fetch
      step jars java/pom.xml
      step classes java/*.java java/pom.xml
      ;;
    old_kafkas) step old_kafkas java/old_kafka.xml fetch.sh ;;
    go) step go drivers/go/* ;;
    node) step node drivers/node/package*.json ;;
    oidc) step oidc oidc/package*.json ;;
    *)
      echo "usage: tests/kafka/fetch.sh python|java|old_kafkas|go|node|oidc ..." >&2
      exit 2
      ;;
  esac
done

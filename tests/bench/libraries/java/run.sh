#!/usr/bin/env bash
# Measures the Java library or kafka-clients. ../speed.py describes the arguments and the output.
#
#   run.sh catamaran|kafka write|read ADDRESS TOPIC RECORDS BYTES
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")/../../../.."
# shellcheck source=tests/tools/step.sh
source tests/tools/step.sh
readonly out=$PWD/build/bench/java
mkdir -p "$out"

make_jars() {
  local maven=(mvn --quiet --batch-mode --no-transfer-progress --strict-checksums)
  local copy=(dependency:copy-dependencies -DincludeScope=runtime "-DoutputDirectory=$out/jars")
  "${maven[@]}" --file client/java/pom.xml -Dmaven.test.skip package "${copy[@]}"
  cp client/java/target/catamaran-client-*.jar "$out/jars"
  # This profile has the newest kafka-clients that the tests use.
  "${maven[@]}" --file tests/kafka/java/pom.xml --activate-profiles streams "${copy[@]}"
}

make_classes() { javac -proc:none -d "$out/classes" -cp "$out/jars/*" tests/bench/libraries/java/Speed.java; }

step jars client/java/pom.xml client/java/src/main/java/io/catamaran/client/* proto/catamaran/v1/* \
  tests/kafka/java/pom.xml >&2
step classes tests/bench/libraries/java/Speed.java "$out/jars.stamp" >&2
exec java -Dorg.slf4j.simpleLogger.defaultLogLevel=warn -cp "$out/classes:$out/jars/*" Speed "$@"

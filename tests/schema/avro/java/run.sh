#!/usr/bin/env bash
# Compares our Avro with Apache Avro for Java, which it fetches into build/avro.
#
#   tests/schema/avro/java/run.sh build/release/tests/schema/avro/avro_driver [PAIRS [FIRST_SEED]]
set -euo pipefail
driver=$(realpath "$1")
cd -P "$(dirname "${BASH_SOURCE[0]}")"
# shellcheck source=tests/tools/step.sh
source ../../../tools/step.sh
mkdir -p ../../../../build/avro
out=$(cd ../../../../build/avro && pwd)
readonly driver out

make_jars() { maven dependency:copy-dependencies "-DoutputDirectory=$out/jars"; }

make_classes() { javac -J-XX:TieredStopAtLevel=1 -proc:none -d "$out/classes" -cp "$out/jars/*" ./*.java; }

step jars pom.xml
step classes pom.xml ./*.java
exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dslf4j.internal.verbosity=ERROR -cp "$out/classes:$out/jars/*" \
  Comparison "$driver" "${2:-500}" "${3:-1}"

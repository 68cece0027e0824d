#!/usr/bin/env bash
# The driver of the Java library for tests/conformance/run.py. Needs `mvn test` before.
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")"
exec java -cp "target/test-classes:target/classes:$(<target/test.classpath)" io.catamaran.client.ConformanceDriver

#!/usr/bin/env bash
# Installs the library into the local Maven repository: from a clone of the last commit, and then from this folder. Each
# time, builds the programs of README.md outside of the checkout, and runs them with a real broker: with the protobuf
# that the library brings, and with protobuf 4.
#
#   client/java/install_test.sh BUILD      # a build of the project, such as build/release
set -euo pipefail

readonly PROTOBUF_4=4.36.2
readonly AVRO=1.12.2 # for the README's record with a schema
build=$(cd "$1" && pwd)
here=$(cd -P "$(dirname "${BASH_SOURCE[0]}")" && pwd)
folder=$(mktemp -d)
trap 'kill "$broker" 2>/dev/null && wait "$broker" || true; rm -rf "$folder"' EXIT
free_port() { python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])'; }
maven() { mvn --batch-mode --no-transfer-progress --quiet --strict-checksums "$@"; }
# These programs end before an optimizing compiler pays off.
export JAVA_TOOL_OPTIONS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"

address=127.0.0.1:$(free_port)
"$build/broker/catamarand" --data.directory="$folder/data" --listen.client="$address" \
  --listen.http="127.0.0.1:$(free_port)" --listen.peer="127.0.0.1:$(free_port)" 2>"$folder/log" &
broker=$!
catamaran() { timeout 120 "$build/client/cli/catamaran" --brokers "$address" --quiet "$@"; }

# block LANGUAGE NUMBER: that block of code in README.md.
block() {
  awk -v start="\`\`\`$1" -v wanted="$2" '
    /^```/ { inside = $0 == start && ++count == wanted; next }
    inside' "$here/README.md"
}

# run NAME SOURCE PROTOBUF [DEPENDENCY]: the programs as a project with the jar that SOURCE has installed, and with
# names of their own. PROTOBUF is the start of the version that they must get.
run() (
  mkdir -p "$folder/$1/src/main/java"
  cd "$folder/$1"
  cat >pom.xml <<END
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>cars</artifactId>
  <version>1</version>
  <properties>
    <maven.compiler.source>11</maven.compiler.source>
    <maven.compiler.target>11</maven.compiler.target>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  <dependencies>
    $(block xml 1)${4:-}
    <dependency><groupId>org.apache.avro</groupId><artifactId>avro</artifactId><version>$AVRO</version></dependency>
  </dependencies>
</project>
END
  local own="s/127.0.0.1:7400/$address/; s/\"cars\"/\"$1\"/g; s/\"billing\"/\"$1\"/"
  own+="; s/\"import\"/\"$1\"/; s/\"sales\"/\"$1-sales\"/; s/\"invoices\"/\"$1-invoices\"/"
  own+="; s/\"wash\"/\"$1-wash\"/; s/\"cars-value\"/\"$1-value\"/; s/\"config\"/\"$1-config\"/"
  local programs=(Store Read Write Sales Wash)
  for index in "${!programs[@]}"; do
    block java $((index + 1)) | sed "$own" >"src/main/java/${programs[index]}.java"
  done
  sed "$own" >src/main/java/Schedule.java <<END
import io.catamaran.client.Producer;
import io.catamaran.client.Record;
import java.nio.charset.StandardCharsets;
import java.time.*;

public class Schedule {
  public static void main(String[] args) throws Exception {
    try (Producer producer = new Producer("$address")) {
      $(block java 6)
    }
  }
}
END
  sed "$own" >src/main/java/WithSchema.java <<END
import io.catamaran.client.Admin;
import io.catamaran.client.Producer;
import io.catamaran.client.Record;
import io.catamaran.v1.*;
import org.apache.avro.generic.*;

public class WithSchema {
  public static void main(String[] args) throws Exception {
    Admin admin = new Admin("$address");
    try (Producer producer = new Producer("$address")) {
      $(block java 7)
    }
  }
}
END
  sed "$own" >src/main/java/Table.java <<END
import com.google.protobuf.ByteString;
import io.catamaran.client.Admin;
import io.catamaran.v1.*;

public class Table {
  public static void main(String[] args) {
    Admin admin = new Admin("$address");
    $(block java 8)
  }
}
END
  programs+=(Schedule WithSchema Table)
  maven compile org.apache.maven.plugins:maven-dependency-plugin:3.9.0:copy-dependencies
  cmp target/dependency/catamaran-client-*.jar "$2"/target/catamaran-client-*.jar
  ls target/dependency/protobuf-java-"$3".*.jar
  catamaran topic create "$1-invoices"
  catamaran table create "$1-config"
  for program in "${programs[@]}"; do
    timeout 120 java -cp "target/classes:target/dependency/*" "$program"
  done | tee output
  grep -qx 'partition [01], offset 0' output
  grep -qx parked output
  grep -qx 'the limit is 80' output
  grep -qx 'transaction 1 ended at line 2' output
  grep -qx 'washed a car in attempt 1' output
  [[ $(catamaran consume "$1-invoices" --offset start --num 1) == sold ]]
  catamaran consume "$1" --offset start:end --output json | grep -E 'catamaran.deliver-at"[^0-9]*[0-9]{13}"' >/dev/null
  [[ $(catamaran consume "$1" --offset start:end --grep TX-7) == '{"plate":"TX-7"}' ]]
)

git clone --quiet --depth 1 "file://$(git -C "$here" rev-parse --show-toplevel)" "$folder/clone"
maven --file "$folder/clone/client/java/pom.xml" -Dmaven.test.skip install
run from-git "$folder/clone/client/java" 3.25

maven --file "$here/pom.xml" -Dmaven.test.skip install
run from-jar "$here" 3.25
run protobuf-4 "$here" 4 "<dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId>
  <version>$PROTOBUF_4</version></dependency>"

#!/usr/bin/env bash
# Builds a program with the installed library, outside of this folder, and runs it with a real broker.
#
#   client/java/install_test.sh BUILD      # a build of the project, such as build/release
#
# Needs `mvn install` before.
set -euo pipefail

build=$(cd "$1" && pwd)
folder=$(mktemp -d)
trap 'kill "$broker" 2>/dev/null && wait "$broker" || true; rm -rf "$folder"' EXIT
free_port() { python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])'; }

address=127.0.0.1:$(free_port)
"$build/broker/catamarand" --data.directory="$folder/data" --listen.client="$address" \
  --listen.http="127.0.0.1:$(free_port)" --listen.peer="127.0.0.1:$(free_port)" 2>"$folder/log" &
broker=$!

mkdir -p "$folder/program/src/main/java"
cat >"$folder/program/pom.xml" <<'END'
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
    <dependency>
      <groupId>io.catamaran</groupId>
      <artifactId>catamaran-client</artifactId>
      <version>0.3.0</version>
    </dependency>
  </dependencies>
</project>
END
cat >"$folder/program/src/main/java/Cars.java" <<'END'
import io.catamaran.client.Admin;
import io.catamaran.client.ConsumerRecord;
import io.catamaran.client.GroupConsumer;
import io.catamaran.client.Producer;
import io.catamaran.client.Record;
import java.time.Duration;
import java.util.List;

public class Cars {
  public static void main(String[] args) throws Exception {
    new Admin(args[0]).createTopic("cars", 2);
    try (Producer producer = new Producer(args[0])) {
      System.out.println("stored in " + producer.send(Record.of("cars", "car-1", "parked")).get());
    }
    try (GroupConsumer consumer = new GroupConsumer(args[0], "billing", List.of("cars"))) {
      for (ConsumerRecord record : consumer.poll(Duration.ofSeconds(30))) {
        System.out.println("read " + record.valueText());
      }
      consumer.commit();
    }
  }
}
END
cd "$folder/program"
mvn -B -ntp -q --strict-checksums compile org.apache.maven.plugins:maven-dependency-plugin:3.9.0:build-classpath \
  -Dmdep.outputFile="$folder/classpath"
java -cp "target/classes:$(<"$folder/classpath")" Cars "$address" | tee "$folder/output"
grep -qx 'read parked' "$folder/output"

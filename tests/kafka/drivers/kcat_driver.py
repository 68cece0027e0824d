"""The driver of kcat, which can't set timestamps, and can't administer beyond listing."""

import json
import re
import subprocess
import sys
import threading

import serve

KCAT = ["setpriv", "--pdeathsig", "KILL", "kcat"]


class Driver:
    def __init__(self, _variant, bootstrap):
        self.bootstrap = bootstrap

    def kcat(self, *words, stdin=""):
        done = subprocess.run([*KCAT, "-b", self.bootstrap, *words], input=stdin, capture_output=True, text=True,
                              check=False)
        if done.returncode != 0:
            raise RuntimeError(done.stderr)
        return done

    def produce(self, topic, codec, *records):
        rows = [["" if field == "-" else field for field in record.split(",")] for record in records]
        done = self.kcat("-P", "-t", topic, "-p0", "-z", codec, "-K,", "-Z", "-H", f"h={rows[0][3]}", "-vvv",
                         "-Xlinger.ms=100", stdin="".join(f"{key},{value}\n" for _, key, value, _ in rows))
        return re.findall(r"delivered to partition 0 \(offset (\d+)\)", done.stderr)

    def consume(self, topic, offset, count):
        done = self.kcat("-C", "-t", topic, "-p0", "-o", offset, "-c", count, "-Xcheck.crcs=true", "-Z",
                         f"-Xfetch.wait.max.ms={serve.FETCH_WAIT_MS}", "-f", r"%o,%T,%k,%s,%h\n")
        return re.sub(r",h=([^,\n]*).*", r",\1", done.stdout).replace("NULL", "-").split()

    def offset(self, topic, time):
        return self.kcat("-Q", "-t", f"{topic}:0:{time}").stdout.split()[-1:]

    def metadata(self, *words):
        return json.loads(self.kcat("-L", "-J", *words).stdout)

    def brokers(self):
        return [broker["name"] for broker in self.metadata()["brokers"]]

    def topics(self):
        return [topic["topic"] for topic in self.metadata()["topics"]]

    def partitions(self, topic):
        return [len(self.metadata("-t", topic)["topics"][0]["partitions"])]


def member(_variant, bootstrap, group, topic):
    # kcat gives auto.commit.interval.ms to the topic, where a group ignores it: commits come every 5 s.
    kcat = subprocess.Popen([*KCAT, "-b", bootstrap, "-Xauto.offset.reset=earliest", "-Xheartbeat.interval.ms=200",
                             "-u", "-f", r"record %s\n", "-G", group, topic],
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def stop_at_end_of_input():
        sys.stdin.read()
        kcat.terminate()

    threading.Thread(target=stop_at_end_of_input, daemon=True).start()
    for line in kcat.stdout:
        if line.startswith("record "):
            serve.say(line.strip())
        elif "rebalanced" in line:
            serve.say("assigned", *re.findall(r"\[(\d+)\]", line.partition("assigned:")[2]))
        else:
            sys.stderr.write(line)
    sys.exit(kcat.wait())


if __name__ == "__main__":
    serve.main(Driver, member)

#!/usr/bin/env python3
"""The life of a StatefulSet, played by real brokers (pods.py), under load: nothing acknowledged may be lost.

  lifecycle_test.py --catamaran PATH --catamarand PATH [--long]

Prints for each step how long it took, and for how long at most no record was acknowledged in a partition meanwhile.
Needs root and network namespaces: without them it says so and ends with 77. --long restarts more often, also by kill
-9, and waits between two pods as long as the manifest says; it takes some minutes.
"""

import argparse
import json
import pathlib
import shutil
import subprocess
import sys
import threading
import time

import pods

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import namespaces

TOPIC = "life"
PARTITIONS = 3
INTERVAL_SECONDS = 0.01
SETTINGS = {"CATAMARAN_QUORUM_DEAD_AFTER_MS": "5000"}


class Writer:
    """A producer of one partition that remembers what was acknowledged, and when."""

    def __init__(self, cluster, partition, name):
        self.name = f"{name}-{partition}"
        self.partition = partition
        self.receipts = {}  # offset: value
        self.last = time.monotonic()
        self.longest = 0.0
        self.enough = threading.Event()
        self.process = subprocess.Popen(
            cluster.client_command("-q", "--timeout", "60s", "produce", TOPIC, "--partition", str(partition),
                                   "--receipts"),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.threads = [threading.Thread(target=work) for work in (self.feed, self.listen)]
        for thread in self.threads:
            thread.start()

    def feed(self):
        number = 0
        try:
            while not self.enough.wait(INTERVAL_SECONDS):
                number += 1
                self.process.stdin.write(f"{self.name}-{number}\n")
                self.process.stdin.flush()
            self.process.stdin.close()
        except BrokenPipeError:
            pass

    def listen(self):
        for line in self.process.stdout:
            number, _, offset = map(int, line.split())
            self.receipts[offset] = f"{self.name}-{number}"
            now = time.monotonic()
            self.longest, self.last = max(self.longest, now - self.last), now

    def take_longest(self):
        """The longest silence since the last call, the present one too."""
        longest = max(self.longest, time.monotonic() - self.last)
        self.longest = 0.0
        return longest

    def finish(self):
        self.enough.set()
        for thread in self.threads:
            thread.join()
        errors = self.process.stderr.read()
        if self.process.wait() != 0:
            raise AssertionError(f"the producer of partition {self.partition} failed: {errors}")


class Life:
    def __init__(self, cluster, rounds, ready_seconds):
        self.cluster = cluster
        self.rounds = rounds
        self.ready_seconds = ready_seconds  # how long a pod has to be ready before the next one is restarted
        self.writers = []
        self.acknowledged = {}  # (partition, offset): value

    def step(self, what, work):
        for writer in self.writers:
            writer.take_longest()
        began = time.monotonic()
        work()
        took = time.monotonic() - began
        silences = [writer.take_longest() for writer in self.writers]
        silence = f", at most {max(silences):.2f} s without an acknowledgement" if silences else ""
        print(f"{what}: {took:.1f} s{silence}", flush=True)

    def write(self, name):
        self.writers = [Writer(self.cluster, partition, name) for partition in range(PARTITIONS)]

    def stop_writing(self):
        for writer in self.writers:
            writer.finish()
            if not writer.receipts:
                raise AssertionError("nothing was written")
            self.acknowledged.update({(writer.partition, offset): value for offset, value in writer.receipts.items()})
        self.writers = []
        self.check_records()

    def check_records(self):
        """Each acknowledged record is where it was said to be, and none is there twice."""
        text = self.cluster.cli("-q", "consume", TOPIC, "--offset", "start:end", "-f", "%p %o %v\\n")
        rows = [line.split(" ") for line in text.splitlines()]
        stored = {(int(partition), int(offset)): value for partition, offset, value in rows}
        lost = {place: value for place, value in self.acknowledged.items() if stored.get(place) != value}
        if lost:
            raise AssertionError(f"{len(lost)} acknowledged records are lost: {sorted(lost.items())[:5]}")
        if len(set(stored.values())) != len(stored):
            raise AssertionError("records were stored twice")

    def healthy(self):
        self.cluster.cli("cluster", "health", "--exit-when-healthy=90s")

    # ---- what happens to a StatefulSet ----

    def first_start(self):
        self.cluster.scale_out(3)
        self.healthy()
        voters = json.loads(self.cluster.cli("quorum", "status", "-o", "json"))["members"]
        if sorted(each["node_id"] for each in voters if each["membership"] == "voter") != [0, 1, 2]:
            raise AssertionError(f"not the three founders vote: {voters}")
        self.cluster.cli("topic", "create", TOPIC, "-p", str(PARTITIONS), "-r", "3", "-c", "min.insync.replicas=2")

    def kafka_clients(self):
        """Each pod advertises its own name, and kcat writes and reads a partition that the pod leads."""
        names = {pod.ordinal: f"{pod.name}.{pods.DOMAIN}:9092" for pod in self.cluster.pods}
        topic = "kafka"
        self.cluster.cli("topic", "create", topic, *(f"--assignment={ordinal}" for ordinal in names))
        listed = json.loads(self.cluster.kcat("-L", "-J"))["brokers"]
        if {broker["id"]: broker["name"] for broker in listed} != names:
            raise AssertionError(f"not every pod advertises its own name: {listed}")
        written = [f"record-{partition}" for partition in range(len(names))]
        for partition, value in enumerate(written):
            self.cluster.kcat("-P", "-t", topic, "-p", str(partition), stdin=value)
        read = self.cluster.kcat("-q", "-e", "-X", "auto.offset.reset=earliest", "-G", topic, topic).split()
        if sorted(read) != written:
            raise AssertionError(f"kcat has read {read}")
        # Its partitions have one replica, which the next steps would lose.
        self.cluster.cli("topic", "delete", topic, "--purge", "--yes")

    def rolling_restart(self, end=pods.Pod.terminate):
        """The highest ordinal first, as the controller does it, and with the checks that an operator has."""
        for pod in reversed(self.cluster.pods):
            self.cluster.cli("broker", "check-restart", str(pod.ordinal), "--wait=90s")
            code = end(pod)
            if code not in (0, None):
                raise AssertionError(f"{pod.name} ended with {code}")
            pod.start()
            pod.await_ready()
            self.cluster.cli("broker", "check-restart", str(pod.ordinal), "--after", "--wait=90s")
            threading.Event().wait(self.ready_seconds)

    def lose_volume(self):
        pod = self.cluster.pods[1]
        pod.kill()
        shutil.rmtree(pod.volume)
        pod.start()
        pod.await_ready()
        self.cluster.cli("broker", "check-restart", str(pod.ordinal), "--after", "--wait=90s")

    def kill_all(self):
        """All at once; they come back at other addresses."""
        for pod in self.cluster.pods:
            pod.broker.check()
            pod.broker.process.kill()
        for pod in self.cluster.pods:
            pod.broker.wait()
        for pod in self.cluster.pods:
            pod.start()
        for pod in self.cluster.pods:
            pod.await_ready()
        self.healthy()

    def scale_out(self):
        self.cluster.scale_out(5)
        listed = json.loads(self.cluster.cli("broker", "list", "-o", "json"))["brokers"]
        if [(each["broker_id"], each["state"]) for each in listed] != [(each, "running") for each in range(5)]:
            raise AssertionError(f"not all five serve: {listed}")

    def scale_in(self):
        """The highest ordinals leave, each only when it's empty, as docs/operate/kubernetes.md says."""
        for _ in range(2):
            ordinal = self.cluster.pods[-1].ordinal
            self.cluster.cli("broker", "decommission", str(ordinal), "--yes", "--wait=120s")
            self.cluster.remove_last()
        self.healthy()
        left = self.cluster.cli("broker", "list", "-o", "name").split()
        if left != ["0", "1", "2"]:
            raise AssertionError(f"not the first three are left: {left}")

    def run(self):
        self.step("three pods start together", self.first_start)
        self.step("kcat writes and reads", self.kafka_clients)
        self.write("rolled")
        for _ in range(self.rounds):
            self.step("rolling restart", self.rolling_restart)
        if self.rounds > 1:
            self.step("the same with kill -9", lambda: self.rolling_restart(pods.Pod.kill))
        self.step("a volume is lost", self.lose_volume)
        self.stop_writing()
        self.step("all are killed at once and move", self.kill_all)
        self.check_records()
        self.write("scaled")
        self.step("from three to five pods", self.scale_out)
        # Something to hold, so that there's something to move.
        self.cluster.cli("topic", "create", "spread", "-p", "10", "-r", "3")
        self.step("and back to three", self.scale_in)
        self.stop_writing()
        print(f"{len(self.acknowledged)} records were acknowledged, and all are there")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--catamaran", required=True)
    parser.add_argument("--catamarand", required=True)
    parser.add_argument("--long", action="store_true")
    options = parser.parse_args()
    namespaces.isolate(needs_root=True)
    namespaces.need_tools("kcat")
    with pods.Cluster(options.catamarand, options.catamaran, SETTINGS) as cluster:
        life = Life(cluster, *((5, pods.SPEC["minReadySeconds"]) if options.long else (1, 0)))
        try:
            life.run()
        finally:
            for writer in life.writers:
                writer.enough.set()
                writer.process.kill()


if __name__ == "__main__":
    main()

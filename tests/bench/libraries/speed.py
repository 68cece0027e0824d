"""Records per second of each library and of the Kafka client of its language, and what they cost the brokers.

LANGUAGE/run.sh is the program. It takes `catamaran|kafka write|read ADDRESS TOPIC RECORDS BYTES`, and prints
`{"records": N, "seconds": S}`. The time runs from the first send to the last result, or from the first record that is
read to the last.
"""

from __future__ import annotations

import collections
import dataclasses
import json
import pathlib
import statistics
import subprocess
import sys
import time

import brokers

HERE = pathlib.Path(__file__).resolve().parent
KAFKA_CLIENTS = {"python": "confluent-kafka", "go": "franz-go", "java": "kafka-clients", "node": "kafkajs"}
CLIENTS = ["catamaran", "kafka"]
RECORD_BYTES = 1024
WARM_UP_RECORDS = 1000
RUN_SECONDS_MAX = 900  # the first run also builds the program


@dataclasses.dataclass(frozen=True)
class Run:
    records_per_second: float
    broker_seconds: float


Runs = dict[tuple[str, str], list[Run]]  # by task and client


def broker_seconds(cluster: brokers.Cluster) -> float:
    """The processor time of all brokers. The clock of a process is what clock_getcpuclockid(3) returns on Linux."""
    return sum(time.clock_gettime((~broker.process.pid << 3) | 2) for broker in cluster.brokers)


def run(cluster: brokers.Cluster, language: str, client: str, task: str, topic: str, records: int) -> Run:
    address = cluster.brokers[0].kafka if client == "kafka" else cluster.brokers[0].client
    command = [str(HERE / language / "run.sh"), client, task, address, topic, str(records), str(RECORD_BYTES)]
    before = broker_seconds(cluster)
    output = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, timeout=RUN_SECONDS_MAX,
                            check=True).stdout
    spent = broker_seconds(cluster) - before
    result = json.loads(output.splitlines()[-1])
    assert result["records"] == records, f"{' '.join(command)} reports {result}"
    return Run(records / max(result["seconds"], 1e-6), spent)


def play_round(cluster: brokers.Cluster, language: str, clients: list[str], records: int, partitions: int,
               name: str) -> dict[tuple[str, str], Run]:
    """Each client writes a topic. Both read the same one, since the size of its batches matters."""
    topics = {client: f"{language}-{name}-{client}" for client in clients}
    for topic in topics.values():
        cluster.run("topic", "create", topic, f"--partitions={partitions}", "--replication-factor=3")
    runs = {("write", client): run(cluster, language, client, "write", topics[client], records) for client in clients}
    for client in clients:
        runs["read", client] = run(cluster, language, client, "read", topics["catamaran"], records)
    for topic in topics.values():
        cluster.run("topic", "delete", topic, "--yes")
    return runs


def measure(cluster: brokers.Cluster, language: str, rounds: int, records: int, partitions: int) -> Runs:
    play_round(cluster, language, CLIENTS, WARM_UP_RECORDS, partitions, "warm-up")
    runs: Runs = collections.defaultdict(list)
    for number in range(rounds):
        clients = CLIENTS[::-1] if number % 2 else CLIENTS
        for (task, client), result in play_round(cluster, language, clients, records, partitions, str(number)).items():
            print(f"{language} {task} {client}: {result.records_per_second:,.0f} records/s, "
                  f"brokers {result.broker_seconds:.2f} s", file=sys.stderr)
            runs[task, client].append(result)
    return runs


def report(cluster: brokers.Cluster, languages: list[str], rounds: int, records: int, partitions: int) -> None:
    measured = {language: measure(cluster, language, rounds, records, partitions) for language in languages}
    print(f"\n{records:,} records of {RECORD_BYTES} bytes in {partitions} partitions, medians of {rounds} rounds\n")
    print("| language | Kafka client | task | records/s: ours | Kafka client | ratio "
          "| brokers' processor time: ours | Kafka client | ratio |")
    print("| --- " * 9 + "|")
    for language, runs in measured.items():
        for task in ("write", "read"):
            rates = [statistics.median(each.records_per_second for each in runs[task, client]) for client in CLIENTS]
            costs = [statistics.median(each.broker_seconds for each in runs[task, client]) for client in CLIENTS]
            print(f"| {language} | {KAFKA_CLIENTS[language]} | {task} "
                  f"| {rates[0]:,.0f} | {rates[1]:,.0f} | {rates[0] / rates[1]:.2f} "
                  f"| {costs[0]:.2f} s | {costs[1]:.2f} s | {costs[0] / costs[1]:.2f} |", flush=True)

"""Distributed workers of Kafka Connect copy a file, at least once or exactly once, while they are killed."""

import json
import urllib.request

import crashes
import harness
import programs
from witness import Witness

TOPIC = "lines"
LINES = 1000  # of each part of the file
CONNECTORS = ("source", "sink")
INTERNAL_TOPICS = {"config": "connect-configs", "offset": "connect-offsets", "status": "connect-status"}


class Workers:
    BROKERS = 3

    def client_settings(self):
        return {"bootstrap.servers": self.cluster.bootstrap}

    def start_worker(self):
        port = self.enterContext(harness.reserved_port())
        converter = "org.apache.kafka.connect.storage.StringConverter"
        settings = {
            **self.client_settings(), "group.id": "workers", "listeners": f"http://127.0.0.1:{port}",
            "key.converter": converter, "value.converter": converter,
            # These only make the test quick.
            "plugin.discovery": "service_load", "offset.flush.interval.ms": 500, "scheduled.rebalance.max.delay.ms": 0,
            "session.timeout.ms": 6000, "heartbeat.interval.ms": 500, "consumer.session.timeout.ms": 6000,
            "consumer.heartbeat.interval.ms": 500}
        for kind, topic in INTERNAL_TOPICS.items():
            settings |= {f"{kind}.storage.topic": topic, f"{kind}.storage.replication.factor": self.cluster.size}
        file = programs.write_properties(self.cluster.directory / f"worker-{port}.properties", settings)
        self.workers[f"127.0.0.1:{port}"] = self.start(
            "worker", programs.java("jars/connect", "org.apache.kafka.connect.cli.ConnectDistributed", file))

    def rest(self, path, body=None):
        """Asks the newest worker, again while it starts or rebalances."""
        address, worker = list(self.workers.items())[-1]
        request = urllib.request.Request(f"http://{address}/{path}", body and json.dumps(body).encode(),
                                         {"Content-Type": "application/json"}, method="PUT" if body else "GET")
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def attempt():
            try:
                with opener.open(request, timeout=harness.WAIT_SECONDS_MAX) as answer:
                    return json.load(answer)
            except OSError:
                return None

        return worker.wait_for(f"an answer to /{path}", attempt)

    def worker_of(self, connector):
        """The address of the live worker that runs the connector's task, or None."""
        for task in self.rest(f"connectors/{connector}/status")["tasks"]:
            self.assertNotEqual(task["state"], "FAILED", task.get("trace"))
            if task["state"] == "RUNNING" and task["worker_id"] in self.workers:
                return task["worker_id"]
        return None

    def append(self, part):
        with open(self.source, "a") as file:
            file.write("".join(f"{part}-{n}\n" for n in range(LINES)))


class Connect(Workers, harness.ClusterTest):
    def wait_until_copied(self):
        for connector in CONNECTORS:
            harness.wait_for(f"the task of {connector}", lambda: self.worker_of(connector))
        # A killed sink can leave half a line in front of the next one.
        harness.eventually(lambda: self.missing_in(self.sink.read_text()), [])

    def missing_in(self, copy):
        return [line for line in harness.whole_lines(self.source) if f"{line}\n" not in copy]

    def test_nothing_is_lost_with_a_worker(self):
        harness.fetch("java")
        witness = Witness(self.cluster)
        self.source, self.sink = (self.cluster.directory / name for name in CONNECTORS)
        self.sink.touch()
        self.workers = {}
        self.append("first")
        self.start_worker()
        self.start_worker()
        self.rest("health")
        self.rest("connectors/source/config",
                  {"connector.class": "FileStreamSource", "file": str(self.source), "topic": TOPIC})
        self.rest("connectors/sink/config",
                  {"connector.class": "FileStreamSink", "file": str(self.sink), "topics": TOPIC})
        self.wait_until_copied()
        harness.eventually(lambda: [each["offset"] for each in self.rest("connectors/source/offsets")["offsets"]],
                           [{"position": self.source.stat().st_size}])
        harness.eventually(lambda: witness.committed("connect-sink", TOPIC), [len(witness.read(TOPIC))])
        committed = self.sink.read_text().count("first")

        for connector in CONNECTORS:
            victim = harness.wait_for(f"the task of {connector}", lambda: self.worker_of(connector))
            self.append(f"before-{connector}")
            self.workers.pop(victim).kill()
            self.append(f"after-{connector}")
            self.start_worker()
            self.wait_until_copied()

        self.assertEqual(self.sink.read_text().count("first"), committed, "a task didn't resume at its offset")
        for topic in INTERNAL_TOPICS.values():
            self.assertEqual(witness.setting(topic, "cleanup.policy"), "compact")
            self.assertTrue(witness.read(topic), f"{topic} is empty")


class ExactlyOnce(Workers, harness.ClusterTest):
    def client_settings(self):
        return {**super().client_settings(), "exactly.once.source.support": "enabled"}

    def feed(self):
        self.append(self.source.stat().st_size)

    def wait_until_stored(self):
        lines = harness.whole_lines(self.source)
        harness.wait_for("the last line", lambda: self.worker_of("source") and lines[-1] in self.stored())
        self.assertTrue(self.stored() == lines, "the topic differs from the file")

    def stored(self):
        return [each.value().decode() for each in self.witness.read(TOPIC)]

    def test_a_source_writes_once_while_a_broker_and_its_worker_are_killed(self):
        self.needs_catamaran()
        harness.fetch("java")
        self.witness = Witness(self.cluster)
        self.witness.create(TOPIC)
        self.source = self.cluster.directory / "source"
        self.workers = {}
        self.append("first")
        self.start_worker()
        self.rest("connectors/source/config", {
            "connector.class": "FileStreamSource", "file": str(self.source), "topic": TOPIC,
            "exactly.once.support": "required", "transaction.boundary": "interval"})
        self.wait_until_stored()
        ((address, worker),) = self.workers.items()
        crashes.kill_coordinator(self.cluster, worker, "workers-source", self.feed)
        self.wait_until_stored()
        crashes.kill_application(self.cluster, self.workers.pop(address), "workers-source", self.feed)
        self.feed()
        self.start_worker()
        self.wait_until_stored()


if __name__ == "__main__":
    harness.main()

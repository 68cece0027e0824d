"""The schema registry of three brokers, while brokers are killed or lag behind."""

import concurrent.futures
import functools
import itertools
import json
import signal
import threading
from typing import ClassVar

import confluent_kafka
import httpx2
from confluent_kafka.schema_registry import Schema, SchemaRegistryError

import harness
from registry import RegistryTest

ROUNDS = 4
RACES_PER_STEP = 3
NO_RETRIES = {"max.retries": 0, "timeout": harness.WAIT_SECONDS_MAX}
# A record without fields can get either of them, but neither can read the other.
RIVALS = ({"name": "size", "type": "int", "default": 0}, {"name": "size", "type": "string", "default": ""})


def record(name, *fields):
    return {"type": "record", "name": name, "fields": list(fields)}


def register(client, subject, schema):
    """The id, or None for an incompatible schema. Retries while there is no answer."""
    def attempt():
        try:
            return [client.register_schema(subject, Schema(json.dumps(schema)))]
        except httpx2.TransportError:
            return None
        except SchemaRegistryError as error:
            if error.error_code not in (40901, 50002, 50301):
                raise
            return [None] if error.error_code == 40901 else None

    return harness.wait_for(f"an answer for {subject}", attempt)[0]


class ThreeBrokers(RegistryTest):
    BROKERS = 3
    FLAGS: ClassVar = {"quorum.election_timeout_ms": 500}

    def by_role(self):
        """The running brokers, with the controller first."""
        running = [each for each in self.cluster.brokers if each.up]
        controller, *_ = harness.wait_for("a controller", lambda: [
            each for each in running if "\ncatamaran_controller_is_active 1" in each.get("/metrics")[1]])
        return [controller, *(each for each in running if each is not controller)]


class Races(ThreeBrokers):
    def setUp(self):
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(3))
        self.numbers = itertools.count()
        self.answered = {}  # the id and the schema of each subject and version

    def race(self, clients):
        """Both clients register a schema in two subjects, another in one subject, and then rival changes of that."""
        def at_once(subjects, schemas):
            return list(self.pool.map(register, clients, subjects, schemas))

        name = f"race{next(self.numbers)}"
        for subjects, schema in (([f"{name}-a", f"{name}-b"], record(f"{name}_shared")), ([name] * 2, record(name))):
            one, other = at_once(subjects, [schema] * 2)
            self.assertIsNotNone(one)
            self.assertEqual(one, other, f"two ids for {schema}")
            self.answered |= {(subject, 1): (one, schema) for subject in subjects}
        changes = [record(name, field) for field in RIVALS]
        accepted = [pair for pair in zip(at_once([name] * 2, changes), changes, strict=True) if pair[0]]
        self.assertEqual(len(accepted), 1, accepted)
        self.answered[name, 2] = accepted[0]

    def race_until(self, over, clients):
        while not over.is_set():
            self.race(clients)

    def wait_for_races(self, racing):
        goal = len(self.answered) + 4 * RACES_PER_STEP  # a race adds four versions
        harness.wait_for("more races", lambda: racing.result() if racing.done() else len(self.answered) >= goal)

    def kill_the_controller(self, has_a_client):
        controller, *others = self.by_role()
        clients = [self.client(each, NO_RETRIES) for each in (controller if has_a_client else others[0], others[1])]
        over = threading.Event()
        racing = self.pool.submit(self.race_until, over, clients)
        try:
            self.wait_for_races(racing)
            controller.kill()
            if not has_a_client:
                self.wait_for_races(racing)
            controller.start()
            self.wait_for_races(racing)
        finally:
            over.set()
        racing.result()
        self.cluster.wait_until_healthy()

    def test_answers_hold_while_controllers_are_killed(self):
        for number in range(ROUNDS):
            self.kill_the_controller(has_a_client=number % 2 == 1)
        for broker in self.cluster.brokers:
            with httpx2.Client(base_url=f"http://{broker.schemas}", timeout=harness.WAIT_SECONDS_MAX,
                               trust_env=False) as http:
                for number, schema in self.answered.values():
                    self.assertEqual(http.get(f"/schemas/ids/{number}/schema").json(), schema)
                self.assertEqual({(each["subject"], each["version"]): (each["id"], json.loads(each["schema"]))
                                  for each in http.get("/schemas").json()}, self.answered)


class Lag(ThreeBrokers):
    def write_to_a_late_leader(self, topic, leader, register_schema):
        """The leader is paused during the registration, so the record and the news of its schema arrive together."""
        errors = []
        leader.process.send_signal(signal.SIGSTOP)
        try:
            value = b"\0" + register_schema().to_bytes(4)
            self.producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error))
            self.producer.flush(0.01)  # sends it
        finally:
            leader.process.send_signal(signal.SIGCONT)
        self.producer.flush(harness.WAIT_SECONDS_MAX)
        self.assertEqual(errors, [None])

    def test_a_record_can_follow_its_schema_at_once(self):
        controller, leader, _ = self.by_role()
        client = self.client(controller, NO_RETRIES)
        self.producer = confluent_kafka.Producer({"bootstrap.servers": leader.kafka, "linger.ms": 0})
        self.addCleanup(delattr, self, "producer")
        client.set_compatibility(level="NONE")
        for strategy, subject in (("topic", "topic-value"), ("record", "{}"), ("topic_record", "topic_record-{}")):
            self.witness.create(strategy, replicas=[leader.node],
                                settings={"schema.validation.value": "full", "schema.strategy.value": strategy})
            for number in range(10):
                name = f"{strategy}{number}"
                schema = record(name)
                if number % 2:  # the leader knows the id, but not in this subject
                    self.client(leader).get_schema(register(client, "elsewhere", schema))
                with self.subTest(name):
                    self.write_to_a_late_leader(strategy, leader,
                                                functools.partial(register, client, subject.format(name), schema))


class NoQuorum(ThreeBrokers):
    def test_a_broker_serves_the_ids_that_it_knows(self):
        controller, survivor, third = self.by_role()
        number = register(self.client(survivor, NO_RETRIES), "lonely", record("Lonely"))
        third.kill()
        controller.kill()
        client = self.client(survivor, NO_RETRIES)
        with self.refused(50301):
            client.get_schema(number + 1)
        self.assertEqual(json.loads(client.get_schema(number).schema_str), record("Lonely"))


if __name__ == "__main__":
    harness.main()

"""Prepares a cluster for the browser through the console's port, which is quicker than the command line."""

import base64
import contextlib
import http.client
import json
import pathlib
import sys
from collections.abc import Iterable, Mapping
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers


class Api:
    def __init__(self, address: str, login: str = "") -> None:
        """`login` is USER:PASSWORD."""
        self.address = address
        self.headers = {"Content-Type": "application/json"}
        if login:
            self.headers["Authorization"] = "Basic " + base64.b64encode(login.encode()).decode()

    def post(self, path: str, body: object) -> Any:
        """Repeats the request while a leader is missing."""
        def attempt() -> list[Any]:
            with contextlib.closing(http.client.HTTPConnection(self.address, timeout=brokers.WAIT_SECONDS_MAX)) as web:
                web.request("POST", f"/api/{path}", json.dumps(body), self.headers)
                response = web.getresponse()
                answer = json.load(response)
            assert response.status == 200 or answer["reason"] == "LEADER_UNKNOWN", f"{path}: {answer}"
            return [answer] if response.status == 200 else []

        return brokers.wait_for(path, attempt)[0]

    def call(self, method: str, **fields: object) -> Any:
        return self.post(f"catamaran.v1.{method}", fields)

    def create_topic(self, name: str, records: Iterable[Mapping[str, object]] = (), partitions: int = 1,
                     **fields: object) -> None:
        self.call("TopicService/CreateTopic", name=name, partition_count=partitions, **fields)
        if listed := list(records):
            self.produce(name, *listed)

    def produce(self, topic: str, *records: Mapping[str, object]) -> None:
        self.post(f"topics/{topic}/records", records)

    def register(self, subject: str, schema: object, language: str = "AVRO", **fields: object) -> int:
        """Takes a text, or the value of a JSON text. Returns the schema's id."""
        text = schema if isinstance(schema, str) else json.dumps(schema)
        return int(self.call("SchemaService/RegisterSchema", subject=subject,
                             schema={"format": f"SCHEMA_FORMAT_{language}", "text": text, **fields})["schema"]["id"])

    def commit(self, group: str, topic: str, *offsets: int) -> None:
        """One offset for each partition."""
        commits = [{"topic": topic, "partition": index, "offset": offset} for index, offset in enumerate(offsets)]
        results = self.call("GroupService/CommitOffsets", group=group, offsets=commits)["results"]
        assert not any("error" in result for result in results), results

    def reject(self, queue: str, records: int, reason: str = "") -> None:
        """Makes dead letters of the next records."""
        for _ in range(records):
            [delivery] = brokers.wait_for("a delivery", lambda: self.call(
                "QueueService/Pull", queue=queue, max_wait_ms=1000)["deliveries"])
            rejection = {"receipt": delivery["receipt"], "outcome": "OUTCOME_REJECT", "reason": reason}
            assert not self.call("QueueService/Settle", queue=queue, settlements=[rejection])["failures"]

    def join(self, group: str, topic: str, member: str, **subscription: object) -> None:
        """Adds a member that stays for half an hour without a heartbeat."""
        self.call("GroupService/GroupHeartbeat", group=group, member_id=member,
                  subscription={"topics": [topic], "session_timeout_ms": 1_800_000, **subscription})

#!/usr/bin/env python3
"""The API on listen.console, with three brokers that need no login."""

import base64
import contextlib
import gzip
import http.client
import itertools
import json
import pathlib
import re
import socket
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "web"))
from web_client import Web, brokers, events

ROOT = pathlib.Path(__file__).resolve().parents[4]
MIB = 1 << 20


def metric(broker, name):
    return float(re.search(rf"^catamaran_{name} (\S+)$", broker.get("/metrics")[1], re.MULTILINE)[1])


class Api(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(brokers.Cluster(3, "--console.hosts=Logs.example.org", console=True))
        cls.web = Web(cls.cluster.brokers[0])

    def create(self, partitions=3, **configs):
        name = self.id().rpartition(".test_")[2]
        self.web.call("TopicService/CreateTopic", name=name, partition_count=partitions, configs=configs)
        # Transact is rejected while a partition's leader doesn't know the topic.
        brokers.wait_for("all brokers to know the topic", lambda: all(
            Web(broker).ask("/api/catamaran.v1.TopicService/GetTopic", {"name": name}).status == 200
            for broker in self.cluster.brokers))
        return name

    def test_each_row_of_the_table_of_methods_has_its_route(self):
        rows = re.findall(r"X\((\w+Service), (\w+), (\w+),", (ROOT / "broker/methods/methods.h").read_text())
        self.assertGreater(len(rows), 60)
        described = self.web.ask("/api/openapi.json").json()["paths"]
        for service, method, kind in rows:
            path = f"/api/catamaran.v1.{service}/{method}"
            offered = service != "PeerService" and kind != "Stream"
            with self.subTest(path):
                self.assertEqual(any(name.endswith(path[1:]) for name in described), offered)
                refusal = self.web.ask(path, {"no_such_field": 1})
                if not offered:
                    self.assertEqual(refusal.status, 404 if service == "PeerService" else 501)
                    continue
                self.assertEqual(refusal.refusal(), (400, "INVALID_ARGUMENT"))
                self.assertRegex(refusal.json()["message"], f"valid catamaran.v1.{method}Request: .*no_such_field")
                self.assertEqual(self.web.ask(path).status, 405)
                with self.web.open(path, {}) as response:  # the handler answers
                    self.assertIn(response.status, (403,) if method == "ExportPasswordHashes" else (200, 400, 404))
                    if kind == "Watch":
                        self.assertEqual(len(next(events(response))["data"]["snapshot"]["brokers"]), 3)
                    else:
                        self.assertEqual("reason" in json.load(response), response.status != 200)

    def test_any_broker_takes_and_returns_records(self):
        topic = self.create()
        sent = [{"key": f"k{i % 7}", "value": str(i)} for i in range(100)]
        places = self.web.post(topic, *sent).json()["records"]
        expected = sorted(self.cluster.records(topic), key=lambda record: int(record["value"]))
        self.assertEqual(places, [{"partition": r["partition"], "offset": r["offset"]} for r in expected])
        for broker in self.cluster.brokers:
            got = Web(broker).ask(f"/api/topics/{topic}/records").lines()
            self.assertEqual(sorted(got, key=lambda record: int(record["value"])), expected)
        self.assertEqual(self.web.values(topic, "key=k3&regex=^[0-9]$"), ["3"])
        self.assertEqual(len(self.web.values(topic, "limit=10")), 10)
        fetched = self.web.call("ConsumerService/Fetch", topic=topic, partition=places[0]["partition"], maxRecords=1)
        self.assertEqual((fetched["records"][0]["value"], fetched["next_offset"]), ("MA==", "1"))

    def test_a_number_that_looks_like_a_schema_id_is_decoded_only_on_request(self):
        topic = self.create(1)
        schema = self.web.call("SchemaService/RegisterSchema", subject="elsewhere-key",
                               schema={"format": "SCHEMA_FORMAT_AVRO", "text": '"long"'})["schema"]
        number = {"key_base64": base64.b64encode(((schema["id"] << 24) + 0x818101).to_bytes(8, "big")).decode()}
        self.web.post(topic, number, {**number, "headers": [{"key": "__dlq.errors.topic", "value": "elsewhere"}]})
        for query, decoded in (("", [None, "-8257"]), ("decode=all", ["-8257"] * 2), ("decode=false", [None] * 2)):
            lines = self.web.ask(f"/api/topics/{topic}/records?{query}").lines()
            self.assertEqual([each.get("key_decoded") for each in lines], decoded, query)

    def test_offsets_and_times_choose_the_records(self):
        topic = self.create(1)
        self.web.post(topic, *({"value": str(i), "timestamp_ms": 1_700_000_000_000 + 1000 * i} for i in range(9)))
        for query, values in {"from=-2": "78", "from=2&until=5": "234", "from=end": "", "until=-7": "01",
                              "from=@1700000006500": "78", "until=@2023-11-14T22:13:22Z": "01",
                              "from=@-1h": ""}.items():
            self.assertEqual("".join(self.web.values(topic, query)), values, query)
        self.web.call("TopicService/DeleteRecords", topic=topic, before_offset=7)
        self.assertEqual(self.web.ask(f"/api/topics/{topic}/records?from=1").refusal(), (400, "OFFSET_OUT_OF_RANGE"))
        self.assertEqual(self.web.ask(f"/api/topics/{topic}/records?format=value").body, b"7\n8\n")

    def transact(self, topic, sequence, *values):
        records = [{"topic": topic, "record": {"value": base64.b64encode(each.encode()).decode()}} for each in values]
        answer = self.web.call("TransactionService/Transact", writer=topic, sequence=sequence, records=records)
        return int(answer["partitions"][0]["last_offset"])

    def assert_agree(self, topic, expected, query, *words):
        self.assertEqual(self.web.values(topic, query), expected, query)
        self.assertEqual(self.cluster.run("consume", topic, *words).splitlines(), expected, words)

    def test_the_last_records_are_counted_without_markers(self):
        topic = self.create(1)
        for sequence in range(1, 6):
            self.transact(topic, sequence, str(sequence))
        brokers.wait_for("the last marker", lambda: len(self.web.values(topic)) == 5)
        for start, end, values in (("-1", "end", "5"), ("-3", "-1", "34"), ("-9", "-4", "1"), ("-0", "end", "")):
            self.assert_agree(topic, list(values), f"from={start}&until={end}", "--offset", f"{start}:{end}")

    def test_a_deleted_marker_is_not_called_a_record(self):
        topic = self.create(1)
        self.transact(topic, 1, "v")
        brokers.wait_for("the marker", lambda: self.web.values(topic))
        self.web.call("TopicService/DeleteRecords", topic=topic, before_offset=2)
        with self.assertRaisesRegex(AssertionError, "The offsets 1 to 1 were deleted"):
            self.cluster.run("consume", topic, "--offset", "1:end")

    def test_times_and_filters_agree_with_the_command_line(self):
        topic = self.create(1)
        values = ['{"id": 17}', '{"id":18}', '{"id": 19}']
        self.web.post(topic, *({"value": value, "timestamp_ms": 1_700_000_000_000 + late,
                                "headers": [{"key": "late", "value": str(late)}]}
                               for value, late in zip(values, (0, 9000, 1000), strict=True)))
        for start, end, chosen in (("2023-11-14", "2023-11-14T22:13:25Z", [0, 2]), ("-36500d", "@-1h30m", [0, 1, 2]),
                                   ("@-7d", "end", [])):
            self.assert_agree(topic, [values[i] for i in chosen], f"from={start}&until={end}",
                              "--offset", f"{start}:{end}")
        self.assert_agree(topic, values[:1], 'regex="id":17', "--offset", ":end", "--grep", '"id":17')
        self.assert_agree(topic, values[1:2], "header=late=9000", "--offset", ":end", "--header", "late=9000")

    def test_a_file_is_stored_as_the_command_line_stores_it(self):
        topic = self.create(1)
        a, b, mark, deep = b'{"value": "a"}', b'{"value": [1, 2]}', b"\xef\xbb\xbf", "[" * 99 + "]" * 99
        both = [(None, "a", []), (None, "[1, 2]", [])]
        files = dict.fromkeys((
            a + b"\n" + b, a + b"\r\n" + b + b"\r\n", a + b"\r" + b + b"\r", b"\n \n" + a + b"\n\n\t" + b + b" \n\n",
            mark + a + b"\n" + b, mark + a + b"\r\n" + mark + b, mark + a + mark + b, a + b, a + b" [" + b + b"]",
            a + b",\n" + b + b",\n", b"[\r\n" + a + b",\r\n" + b + b",\r\n]", b"// a\n" + a + b" # b\n" + b,
            a + b"\r# b\r" + b, b'{\n"value":\n"a", "partition": -1, "timestamp_ms": -1}\n' + b,
            b'{"value_base64": "YQ==\\n"}\n' + b), both)
        files |= {
            b' {"key": 7, "value": {"a": 1.50}, "value_decode_error": "x", "headers": [{"key": "h", "value": [1]}]}':
                [("7", '{"a": 1.50}', [{"key": "h", "value": "[1]"}])],
            b'{"value": {"a": 1, "a": 2}}': [(None, '{"a": 1, "a": 2}', [])],
            f'{{"value": {deep}}}'.encode(): [(None, deep, [])],
            b'{"value": null}': [(None, None, [])]}
        files |= {refused: [] for refused in (
            a[:-1], a + b"\0", a.decode().encode("utf-16"), b'{"value": "K\xf6ln"}', b'{"vaule": 1}', b"[7]",
            b'{"value": 1, "headers": [{"value": "x"}]}', b'{"value": "a", "value_bytes": 9}')}
        expected = []
        for file, records in files.items():
            with self.subTest(file):
                posted = self.web.ask(f"/api/topics/{topic}/records", file)
                produced = brokers.run(self.cluster.addresses, "produce", topic, "--json", stdin=file)
                self.assertEqual((posted.status, produced.returncode), (200, 0) if records else (400, 2))
            expected += records * 2
        self.assertEqual([(each["key"], each["value"], each["headers"]) for each in self.cluster.records(topic)],
                         expected)

    def test_a_file_is_encoded_as_the_command_line_encodes_it(self):
        topic = self.create(1)
        self.cluster.run("schema", "register", f"{topic}-value", "-", "--format", "json", stdin="{}")
        file = '{"value": {"a": 1}}\n{"value_base64": "/w==", "value_decoded": "[1, 2]"}'
        self.web.ask(f"/api/topics/{topic}/records?value_subject={topic}-value", file.encode())
        self.cluster.run("produce", topic, "--json", "--value-subject", f"{topic}-value", stdin=file)
        self.assertEqual([each["value_decoded"] for each in self.cluster.records(topic)], ['{"a":1}', "[1,2]"] * 2)

    def test_a_compressed_body_is_called_so(self):
        for headers in ({"Content-Encoding": "gzip"}, {}):
            answer = self.web.ask("/api/topics/none/records", gzip.compress(b'{"value": 1}'), headers)
            self.assertIn("The body is compressed", answer.json()["message"])

    def test_records_can_be_deleted_as_soon_as_their_commit_is_acknowledged(self):
        topic = self.create(1)
        for sequence in range(1, 21):
            end = self.transact(topic, sequence, "v") + 1
            answer = self.web.call("TopicService/DeleteRecords", topic=topic, before_offset=end if sequence % 2 else -1)
            self.assertGreaterEqual(int(answer["log_start_offset"]), end)

    def test_a_client_that_leaves_ends_its_wait(self):
        topic = self.create(1)
        self.cluster.run("queue", "create", topic, "--topic", topic, "--attempts", 1)
        calls = {"QueueService/Pull": {"queue": topic}, "ConsumerService/Fetch": {"topic": topic}}
        for broker, (method, fields), more in itertools.product(self.cluster.brokers, calls.items(), ("", "GET /")):
            body = json.dumps({**fields, "max_wait_ms": 60_000})
            with self.subTest(broker=broker.node, method=method, more=more), broker.connect("console") as line:
                line.settimeout(20)
                line.sendall(f"POST /api/catamaran.v1.{method} HTTP/1.1\r\nHost: localhost\r\nContent-Type: "
                             f"application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
                Web(broker).call(method, **fields, max_wait_ms=100)  # meanwhile, the first call begins to wait
                line.sendall(more.encode())
                line.shutdown(socket.SHUT_WR)
                self.assertTrue(line.recv(100).startswith(b"HTTP/1.1 "))
        self.web.post(topic, {"value": "pay"})
        self.assertEqual(len(self.web.call("QueueService/Pull", queue=topic, max_wait_ms=20_000)["deliveries"]), 1)

    def test_a_file_is_stored_in_order_in_several_batches(self):
        topic = self.create(**{"max.message.bytes": "2000"})
        values = [f"{i:0300}" for i in range(50)]
        self.assertEqual(self.web.post(topic, *({"value": value} for value in values)).status, 200)
        self.assertEqual(self.web.values(topic), values)

    def test_a_partial_failure_says_which_records_were_stored(self):
        topic = self.create(2, **{"max.message.bytes": "2000"})
        answer = self.web.post(topic, *({"partition": partition, "value": value} for partition, value in (
            (0, "a"), (0, "x" * 3000), (0, "b"), (1, "c"))))
        self.assertEqual(answer.refusal(), (409, "RECORD_TOO_LARGE"))
        self.assertEqual([record.get("reason", record.get("offset")) for record in answer.json()["records"]],
                         [0, "RECORD_TOO_LARGE", "NOT_SENT", 0])
        self.assertEqual(sorted(self.web.values(topic)), ["a", "c"])

    def test_a_record_of_8_mib_can_be_read_whole_or_cut(self):
        topic = self.create(1, **{"max.message.bytes": str(8 * MIB)})
        value = "0123456789abcdef" * (MIB // 2 - 8)  # with its batch, it has the largest size
        self.assertEqual(self.web.post(topic, {"value": value}).status, 200)
        whole = self.web.ask(f"/api/topics/{topic}/records?format=raw")
        self.assertTrue(whole.body == value.encode())
        self.assertIn("attachment", whole.headers["Content-Disposition"])
        [cut] = self.web.ask(f"/api/topics/{topic}/records?cut=4").lines()
        self.assertEqual((cut["value"], cut["value_bytes"]), ("0123", len(value)))

    def test_a_follower_misses_nothing_when_a_leader_is_killed(self):
        topic = self.create()
        victim = self.cluster.brokers[2]
        with self.web.open(f"/api/topics/{topic}/records?follow", headers={"Accept": "text/event-stream"}) as response:
            records = (event for event in events(response) if event["event"] not in ("start", "progress"))
            for value in "abc":
                self.cluster.run("produce", topic, "--json", stdin="".join(
                    json.dumps({"partition": partition, "value": value}) + "\n" for partition in range(3)))
                got = list(itertools.islice(records, 3))
                self.assertEqual([event["data"].get("value") for event in got], [value] * 3, got)
                if value == "a":
                    victim.kill()
                    self.addCleanup(self.cluster.wait_until_healthy)
                    self.addCleanup(victim.start)
                    resume = got[-1]["id"]
            self.web.call("TopicService/CreatePartitions", name=topic, partition_count=4)
            self.cluster.run("produce", topic, "--partition", 3, stdin="d\n")
            self.assertEqual(next(records)["data"]["value"], "d")
        again = self.web.ask(f"/api/topics/{topic}/records", headers={"Last-Event-ID": resume}).lines()
        self.assertEqual(sorted(record["value"] for record in again), list("bbbcccd"))

    def test_a_read_that_fails_is_not_taken_for_a_whole_one(self):
        topic = self.create(1)
        with self.web.open(f"/api/topics/{topic}/records?follow") as response:
            self.web.call("TopicService/DeleteTopic", name=topic)
            self.assertEqual(json.loads(response.readline())["error"]["reason"], "UNKNOWN_TOPIC")
            self.assertRaises(http.client.IncompleteRead, response.read)

    def test_streams_are_limited_and_end_with_their_clients(self):
        topic = self.create(1)
        broker = self.cluster.brokers[0]
        path = f"/api/topics/{topic}/records?follow"
        brokers.wait_for("the end of all streams", lambda: metric(broker, "console_streams") == 0)
        with contextlib.ExitStack() as streams:
            watch = streams.enter_context(self.web.open("/api/catamaran.v1.ClusterService/WatchMetadata", {}))
            self.assertEqual({streams.enter_context(self.web.open(path)).status for _ in range(127)}, {watch.status})
            self.assertEqual(self.web.ask(path).refusal(), (429, "OVERLOADED"))
        brokers.wait_for("the end of all streams", lambda: metric(broker, "console_streams") == 0)

    def test_activity_has_the_whole_cluster(self):
        topic = self.create()
        self.web.call("GroupService/AlterOffsets", group=topic, offsets=[{"topic": topic, "offset": 0}])

        def activity():
            self.web.post(topic, *({"partition": partition, "value": "v"} for partition in range(3)))
            page = {"contains": topic.upper(), "size": 5}
            answer = self.web.call("ActivityService/GetActivity", topics=page, groups=page, replicas_of=[topic])
            is_measured = answer["topics"] and answer["topics"][0].get("records_per_second") and answer["groups"]
            return is_measured and int(answer["groups"][0]["lag_records"]) > 0 and answer

        answer = brokers.wait_for("rates and lag", activity)
        self.assertEqual((answer["topic_count"], answer["group_count"], answer["missing_broker_ids"]), (1, 1, []))
        self.assertEqual([(replica["partition"], replica["broker_id"]) for replica in answer["replicas"]],
                         list(itertools.product((0, 1, 2), (1, 2, 3))))
        self.assertGreaterEqual(int(answer["all_topics"]["size_bytes"]), int(answer["topics"][0]["size_bytes"]))

    def test_bad_requests_get_a_clear_refusal_and_store_nothing(self):
        topic = self.create(1)
        records = f"/api/topics/{topic}/records"
        create = "/api/catamaran.v1.TopicService/CreateTopic"
        for path, body, status, words in (
                (records, b'{"value": 1}\n{"value": ', 400, "Record 2 isn't valid JSON"),
                (records, b'{"value": 1}{"value": 2, "partition": 1}', 404, "partitions 0 to 0"),
                (records, b'{"key": 1}' * 100_001, 413, "at most 100000 records"),
                (records + "?key=a", b'{"value": 1}', 400, "`key` has no meaning"),
                (records + "?limit=many", None, 400, "whole number"),
                ("/api/topics/%ff/records", None, 400, "name"),
                ("/api/topics/none/records", None, 404, "none"),
                (create, b"{name: 'a'}", 400, "JSON object"),
                (create, b'{"partition_count": "many"}', 400, "partition_count"),
                (create, b'{"configs":' + b"[" * 100_000 + b"]" * 100_000 + b"}", 400, "CreateTopicRequest"),
                ("/api/topics", None, 404, "openapi.json")):
            answer = self.web.ask(path, body)
            self.assertEqual(answer.status, status, answer)
            self.assertIn(words, answer.json()["message"])
        oversized = self.web.ask(records, b"", {"Content-Length": str(25 * MIB)})
        self.assertEqual((oversized.status, b"at most 25165824 bytes" in oversized.body), (413, True))
        self.assertEqual(self.web.values(topic), [])

    def test_other_origins_and_hosts_change_and_learn_nothing(self):
        topic = self.create(1)
        path = f"/api/topics/{topic}/records"
        for headers in ({"Origin": "http://127.0.0.1:1"}, {"Origin": "null"}, {"Sec-Fetch-Site": "same-site"},
                        {"Origin": "https://logs.example.org:8443", "Host": "logs.example.org"},
                        {"Origin": "http://other.example", "Host": "other.example"},
                        {"Host": "127.0.0.1.other.example"}):
            for body in (None, {"value": "v"}):
                answer = self.web.ask(path, body, headers)
                self.assertEqual(answer.refusal(), (403, "PERMISSION_DENIED"), headers)
                self.assertNotIn("Access-Control-Allow-Origin", answer.headers)
        for simple in ("text/plain", "application/x-www-form-urlencoded", "text/plain; application/json", ""):
            self.assertEqual(self.web.ask(path, {"value": "v"}, {"Content-Type": simple}).status, 415)
        self.assertEqual(self.web.values(topic), [])
        self.assertEqual(self.web.ask(path, {"value": "v"}, {"Origin": f"http://{self.web.address}"}).status, 200)

    def test_a_sidecar_on_another_loopback_address_is_another_machine(self) -> None:
        for source, read_only in (("127.0.0.1", False), ("127.0.0.6", True)):
            with contextlib.closing(http.client.HTTPConnection(self.web.address, timeout=brokers.WAIT_SECONDS_MAX,
                                                               source_address=(source, 0))) as connection:
                connection.request("GET", "/api/session", headers={"Host": "localhost"})
                self.assertEqual(json.load(connection.getresponse()).get("read_only", False), read_only, source)

    def test_without_a_login_other_machines_can_only_read(self):
        topic = self.create(1)
        for headers in ({"X-Forwarded-For": "192.0.2.1"},
                        {"Host": "logs.example.org", "Origin": "https://logs.example.org"}):
            remote = Web(self.cluster.brokers[0], headers)
            self.assertTrue(remote.ask("/api/session").json()["read_only"])
            self.assertEqual(remote.post(topic, {"value": "v"}).refusal(), (403, "PERMISSION_DENIED"))
            for method in ("TopicService/DeleteTopic", "ProducerService/Produce", "GroupService/AlterOffsets"):
                self.assertEqual(remote.ask(f"/api/catamaran.v1.{method}", {}).status, 403)
            self.assertEqual(remote.values(topic), [])
            self.assertEqual(remote.call("ConsumerService/Fetch", topic=topic)["records"], [])

    def test_the_page_is_protected_and_small(self):
        page = self.web.ask("/")
        self.assertIn("default-src 'none'", page.headers["Content-Security-Policy"])
        files = re.findall(r'"(?:\./)?(assets/[^"]+)"', page.body.decode())
        packed = [self.web.ask(f"/{file}", headers={"Accept-Encoding": "gzip"}).body for file in files]
        self.assertEqual([gzip.decompress(one) for one in packed], [self.web.ask(f"/{file}").body for file in files])
        self.assertTrue(0 < sum(map(len, packed)) < 150_000)
        self.assertEqual(self.cluster.brokers[0].get("/api/session")[0], 404)  # the port of the probes


if __name__ == "__main__":
    brokers.main()

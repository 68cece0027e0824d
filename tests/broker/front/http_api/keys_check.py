#!/usr/bin/env python3
"""The routes of tables on listen.console, with three brokers that need no login."""

import concurrent.futures
import gzip
import json
import pathlib
import socket
import sys
import unittest
import urllib.parse
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "web"))
from web_client import Answer, Web, brokers

TABLE = {"cleanup.policy": "compact", "min.compaction.lag.ms": "120000"}


class Keys(unittest.TestCase):
    cluster: brokers.Cluster
    web: Web

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.enterClassContext(brokers.Cluster(3, console=True))
        cls.web = Web(cls.cluster.brokers[0])

    def create(self, mode: str = "write", partitions: int = 1, **configs: str) -> None:
        self.topic = self.id().rpartition(".test_")[2]
        self.keys = f"/api/topics/{self.topic}/keys"
        self.web.call("TopicService/CreateTopic", name=self.topic, partition_count=partitions,
                      configs={**TABLE, "table": mode, **configs})
        brokers.wait_for("all brokers to know the topic", lambda: all(
            Web(broker).ask(f"/api/topics/{self.topic}/table").body == f'{{"table":"{mode}"}}\n'.encode()
            for broker in self.cluster.brokers))

    def ask(self, method: str, key: str, body: bytes | None = None, **headers: str) -> Answer:
        """`key` can have parameters. The names of headers have underscores for their hyphens."""
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        return self.web.ask(f"{self.keys}/{key}", body, named, method)

    def put(self, key: str, value: bytes, **headers: str) -> Answer:
        answer = self.ask("PUT", key, value, **headers)
        self.assertEqual(answer.status, 200, answer)
        return answer

    def pages(self, query: str) -> list[Any]:
        pages = [self.web.ask(f"{self.keys}?{query}").json()]
        while token := pages[-1]["next_page_token"]:
            pages.append(self.web.ask(f"{self.keys}?{query}&page_token={token}").json())
        return pages

    def test_any_broker_puts_gets_and_deletes(self) -> None:
        self.create(partitions=3)
        page = b"<script>alert(1)</script>"
        for broker in self.cluster.brokers:
            self.web = Web(broker)
            self.assertEqual(self.ask("GET", "a").refusal(), (404, "UNKNOWN_KEY"))
            stored = self.put("a", page, Content_Type="text/html")
            got = self.ask("GET", "a")
            self.assertEqual((got.status, got.body, got.headers["ETag"]), (200, page, stored.headers["ETag"]))
            self.assertEqual([int(got.headers[f"Catamaran-{name}"]) for name in ("Partition", "Version", "Token")],
                             [stored.json()[name] for name in ("partition", "version", "token")])
            self.assertEqual([got.headers[name] for name in (
                "Content-Type", "Content-Disposition", "X-Content-Type-Options", "Cache-Control")],
                ["application/octet-stream", "attachment", "nosniff", "no-store"])
            head = self.ask("HEAD", "a")
            self.assertEqual((head.headers["ETag"], int(head.headers["Content-Length"])),
                             (got.headers["ETag"], len(page)))
            deleted = self.ask("DELETE", "a")
            self.assertEqual((deleted.json()["version"], deleted.headers["ETag"]), (stored.json()["version"] + 1, None))

    def test_keys_and_values_are_any_bytes(self) -> None:
        self.create()
        keys = {"a/b/": b"a/b/", "a%2Fc": b"a/c", "..": b"..", "%2E": b".", "a+b": b"a+b", "a%20b": b"a b",
                "%00%ff%25%3F": b"\0\xff%?", "records": b"records", "%C3%A4" * 2048: "ä".encode() * 2048}
        for path, key in keys.items():
            self.put(path, key)
        for key in keys.values():
            self.assertEqual(self.ask("GET", urllib.parse.quote(key, safe="")).body, key)
        for value in (b"", gzip.compress(b"a file"), bytes(range(256)) * 2000):
            self.put("value", value)
            got = self.ask("GET", "value")
            self.assertTrue((got.status, got.body) == (200, value))

    def test_conditions_decide_and_a_refusal_has_the_present_tag(self) -> None:
        self.create()
        missing = self.ask("PUT", "k", b"0", If_Match="*")
        self.assertEqual((*missing.refusal(), missing.headers["ETag"]), (412, "VERSION_MISMATCH", None))
        first = self.put("k", b"1", If_None_Match="*").headers["ETag"]
        second = self.put("k", b"2", If_Match=first).headers["ETag"]
        for refused in (self.ask("PUT", "k", b"x", If_None_Match="*"), self.ask("PUT", "k", b"x", If_Match=first),
                        self.ask("PUT", "k", b"x", If_Match="0"), self.ask("DELETE", "k", If_Match=first),
                        self.ask("PUT", "k?if_token=0", b"x"), self.ask("GET", "k", If_Match=first)):
            self.assertEqual((*refused.refusal(), refused.headers["ETag"]), (412, "VERSION_MISMATCH", second))
        self.assertEqual(self.ask("GET", "k", If_None_Match=first).body, b"2")
        for tags in (second, "1", "*", f"{first}, W/{second}"):
            same = self.ask("GET", "k", If_None_Match=tags)
            self.assertEqual((same.status, same.headers["ETag"], same.headers["Content-Length"]), (304, second, None))
        self.put("k", b"3", If_Match='"1"')
        self.put("k", b"4", If_Match="*")
        self.assertEqual(self.ask("DELETE", "k", If_Match="3").status, 200)

    def test_a_tag_of_a_deleted_topic_matches_nothing(self) -> None:
        self.create()
        old = self.put("k", b"old").headers
        self.web.call("TopicService/DeleteTopic", name=self.topic)
        brokers.wait_for("the deletion", lambda: all(
            Web(broker).ask(self.keys).status == 404 for broker in self.cluster.brokers))
        self.create()
        self.assertEqual(self.put("k", b"new").headers["Catamaran-Version"], old["Catamaran-Version"])
        pinned = f"topic_id={old['Catamaran-Topic-Id']}"
        for refused in (self.ask("PUT", "k", b"x", If_Match=old["ETag"]), self.ask("DELETE", f"k?if_token=0&{pinned}")):
            self.assertEqual(refused.refusal(), (412, "TOPIC_ID_MISMATCH"))
        for key in ("k", "k?wait=60s"):
            self.assertEqual(self.ask("GET", key, If_None_Match=old["ETag"]).body, b"new")
        for path in (f"keys/k?{pinned}", f"keys?{pinned}", f"records?watch={old['Catamaran-Topic-Id']}"):
            self.assertEqual(self.web.ask(f"/api/topics/{self.topic}/{path}").refusal(), (400, "TOPIC_ID_MISMATCH"))

    def test_a_get_waits_for_a_creation_a_change_and_an_expiry(self) -> None:
        self.create()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            headers: dict[str, str] = {}
            for value, unchanged in ((b"1", 404), (b"2", 304)):
                waiting = pool.submit(self.web.ask, f"{self.keys}/k?wait=60s", None, headers)
                self.assertEqual(self.web.ask(f"{self.keys}/k?wait=100ms", None, headers).status, unchanged)
                self.assertFalse(waiting.done())
                headers = {"If-None-Match": self.put("k", value).headers["ETag"]}
                self.assertEqual(waiting.result().body, value)
        lease = self.put("k?ttl=1s", b"3").headers["ETag"]
        self.assertEqual(self.ask("GET", "k?wait=60s", If_None_Match=lease).refusal(), (404, "UNKNOWN_KEY"))

    def test_a_client_that_leaves_ends_its_wait(self) -> None:
        self.create()
        for broker in self.cluster.brokers:
            with broker.connect("console") as line:
                line.settimeout(20)
                line.sendall(f"GET {self.keys}/k?wait=60s HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
                Web(broker).ask(f"{self.keys}/k?wait=100ms")  # meanwhile, the first call begins to wait
                line.shutdown(socket.SHUT_WR)
                self.assertTrue(line.recv(100).startswith(b"HTTP/1.1 "))

    def test_a_lease_keeps_its_token_and_a_retry_takes_effect_once(self) -> None:
        self.create()
        first, again = (self.put("lock?ttl=10m", b"me", If_None_Match="*", Idempotency_Key="a1").json() for _ in "12")
        self.assertEqual((first["duplicate"], again), (False, {**first, "duplicate": True}))
        self.put(f"lock?ttl=5m&if_token={first['token']}", b"me")
        got = self.ask("GET", "lock?stale").headers
        self.assertEqual([got[f"Catamaran-{name}"] for name in ("Version", "Token", "Ttl-Ms")], ["1", "0", "300000"])

    def test_a_read_table_names_misplaced_and_ambiguous_keys(self) -> None:
        self.create("read", 3)
        home = self.web.post(self.topic, {"key": "k", "value": "home"}).json()["records"][0]["partition"]
        self.assertIsNone(self.ask("GET", "k").headers["Catamaran-Misplaced"])
        self.web.post(self.topic, {"key": "k", "value": "away", "partition": (home + 1) % 3})
        self.assertEqual(self.ask("GET", "k").refusal(), (409, "KEY_AMBIGUOUS"))
        away = self.ask("GET", f"k?partition={(home + 1) % 3}")
        self.assertEqual((away.body, away.headers["Catamaran-Misplaced"]), (b"away", "true"))
        self.assertEqual(sum(page["misplaced_keys"] for page in self.pages("")), 1)
        self.assertEqual(self.ask("PUT", "k", b"x").refusal(), (400, "NOT_A_TABLE"))

    def test_a_list_comes_in_pages_and_a_watch_continues_it(self) -> None:
        self.create(partitions=2)
        for key in [f"a{number}" for number in range(7)] + ["b", "%ff"]:
            self.put(key, b"value")
        pages = self.pages("prefix=a&page_size=2&cut=2")
        self.assertEqual(sorted((each["key"], each["value"], each["value_bytes"])
                                for page in pages for each in page["entries"]),
                         [(f"a{number}", "va", 5) for number in range(7)])
        self.assertEqual(max(len(page["entries"]) for page in pages), 2)
        [binary] = (each for page in self.pages("prefix=%ff&keys_only") for each in page["entries"])
        self.assertEqual((binary["key_base64"], "value" in binary), ("/w==", False))
        offsets = ",".join(str(next(page["offset"] for page in pages if page["partition"] == each)) for each in (0, 1))
        query = f"follow&from={offsets}&watch={pages[0]['topic_id']}"
        with self.web.open(f"/api/topics/{self.topic}/records?{query}") as watch:
            version = self.ask("DELETE", "a3").json()["version"]
            record = json.loads(watch.readline())
        self.assertEqual((record["key"], record["value"], record["offset"]), ("a3", None, version))

    def test_a_watch_that_has_missed_a_tombstone_fails(self) -> None:
        for broker in self.cluster.brokers:  # on a machine that has just started, tombstones would stay
            self.cluster.run("broker", "confirm-clock", broker.node, "--yes")
        self.create("read", **{"min.compaction.lag.ms": "0", "max.compaction.lag.ms": "1", "segment.ms": "1",
                               "delete.retention.ms": "0"})
        self.web.post(self.topic, {"key": "k", "value": "v"})
        [page] = self.pages("")
        for record in ({"key": "k", "value": None}, {"key": "other", "value": "v"}):
            self.web.post(self.topic, record)
        brokers.wait_for("the tombstone's removal", lambda: self.web.values(self.topic, "key=k") == [])
        path = f"/api/topics/{self.topic}/records?format=events&watch={page['topic_id']}&from="
        self.assertRegex(self.web.ask(path + str(page["offset"])).body, b"event: error\n.*List the keys again")
        self.assertNotIn(b"event: error", self.web.ask(path + str(self.pages("")[0]["offset"])).body)

    def test_bad_requests_get_a_clear_refusal_and_store_nothing(self) -> None:
        self.create(**{"max.message.bytes": "2000"})
        cases: list[tuple[str, str, dict[str, str], int, str]] = [
            ("PUT", "", {}, 400, "no key"), ("PUT", "50%", {}, 400, "%25"), ("PUT", "k" * 4097, {}, 400, "4096"),
            ("PUT", "k?if_version=1", {}, 400, "ttl, if_token, topic_id"), ("PUT", "k?if_token=", {}, 400, "number"),
            ("PUT", "k?ttl=10", {}, 400, "unit"), ("PUT", "k?ttl=0s", {}, 400, "1s to 10m"),
            ("PUT", "k?ttl=5ms", {}, 400, "1000"), ("PUT", "k?topic_id=7", {}, 400, "UUID"),
            ("PUT", "k", {"If_Match": ""}, 400, "ETag"), ("PUT", "k", {"If_Match": "1, 2"}, 400, "one ETag"),
            ("PUT", "k", {"If_Match": '"1@x"'}, 400, "ETag"), ("PUT", "k", {"If_None_Match": "1"}, 400, "only be *"),
            ("PUT", "k", {"Content_Encoding": "gzip"}, 400, "compressed"),
            ("PUT", "k", {"Content_Range": "bytes 0-0/9"}, 400, "whole value"),
            ("PUT", "k", {"Idempotency_Key": "\xe4"}, 400, "ASCII"), ("POST", "k", {}, 405, "PUT"),
            ("DELETE", "k?ttl=1s", {}, 400, "if_token"), ("GET", "k?wait=61s", {}, 400, "60s"),
            ("GET", "k?wait=1s", {"If_None_Match": "*"}, 400, "one ETag"),
            ("GET", "k?partition=1", {}, 404, "partition")]
        for method, key, headers, status, words in cases:
            with self.subTest(method=method, key=key[:30], headers=headers):
                answer = self.ask(method, key, b"v" if method in ("PUT", "POST") else None, **headers)
                self.assertEqual(answer.status, status, answer)
                self.assertIn(words, answer.json()["message"])
        self.assertEqual(self.ask("PUT", "k", b"v" * 3000).refusal(), (413, "RECORD_TOO_LARGE"))
        for route in ("records", "keys", "table"):
            for method in ("PUT", "DELETE"):
                self.assertEqual(self.web.ask(f"/api/topics/{self.topic}/{route}", method=method).status, 405)
        self.assertEqual(self.web.ask(f"{self.keys}?page_token=%ff").status, 400)
        self.assertEqual(self.web.ask("/api/topics/none/keys/k").refusal(), (404, "UNKNOWN_TOPIC"))
        self.assertEqual(self.web.values(self.topic), [])

    def test_other_origins_learn_nothing_and_other_machines_only_read(self) -> None:
        self.create()
        self.put("k", b"v")
        for method in ("GET", "PUT", "DELETE"):
            self.assertEqual(self.ask(method, "k", Origin="null").refusal(), (403, "PERMISSION_DENIED"))
        preflight = self.ask("OPTIONS", "k", Origin="null", Access_Control_Request_Method="PUT")
        self.assertEqual((preflight.status, preflight.headers["Access-Control-Allow-Origin"]), (405, None))
        self.web = Web(self.cluster.brokers[0], {"X-Forwarded-For": "192.0.2.1"})
        write = {"topic": self.topic, "changes": [{"key": "aw=="}]}
        for refused in (self.ask("PUT", "k", b"x"), self.ask("DELETE", "k"),
                        self.web.ask("/api/catamaran.v1.TableService/WriteKeys", write)):
            self.assertEqual(refused.refusal(), (403, "PERMISSION_DENIED"))
        self.assertEqual((self.ask("GET", "k").body, len(self.pages("")[0]["entries"])), (b"v", 1))
        self.assertEqual(self.web.call("TableService/GetKey", topic=self.topic, key="aw==")["entry"]["value"], "dg==")
        self.assertEqual(len(self.web.call("TableService/ListKeys", topic=self.topic)["entries"]), 1)

    def test_the_description_has_the_routes_and_their_parameters(self) -> None:
        self.create()
        paths = self.web.ask("/api/openapi.json").json()["paths"]
        self.assertIn("get", paths["/api/topics/{topic}/table"])
        for route, method in (("keys", "get"), ("keys/{key}", "get"), ("keys/{key}", "put"), ("keys/{key}", "delete")):
            described = paths[f"/api/topics/{{topic}}/{route}"]
            names = [each["name"] for each in described[method]["parameters"] + described["parameters"]
                     if each["in"] == "query"]
            refusal = self.web.ask(f"/api/topics/{self.topic}/{route.format(key='k')}?x", method=method.upper())
            self.assertIn(f"has the parameters {', '.join(names)}.", refusal.json()["message"])


if __name__ == "__main__":
    brokers.main()

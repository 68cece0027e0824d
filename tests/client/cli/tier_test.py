#!/usr/bin/env python3
"""`catamaran tier ...` against a real broker, with a folder as its bucket.

tier_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import json
import pathlib
import shutil
import sys
import unittest
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers

CREATE = "topic create cars -p 1 -c remote.storage.enable=true -c segment.bytes=64KiB -c local.retention.bytes=1"
SEGMENT = "x" * 40_000  # two of them don't fit into one


class TierTest(unittest.TestCase):
    def setUp(self) -> None:
        self.bucket = self.enterContext(brokers.Workspace()).directory / "bucket"
        self.bucket.mkdir()
        self.broker = self.enterContext(brokers.Broker(f"--tier.url=file://{self.bucket}", "--tier.upload_after_ms=1s"))

    def cli(self, line: str, stdin: str = "", code: int = 0) -> str:
        """Both streams."""
        done = brokers.run(self.broker.client, *line.split(), stdin=stdin.encode())
        self.assertEqual(done.returncode, code, f"{line}: {done.stdout!r} {done.stderr!r}")
        self.out = done.stdout
        return (done.stdout + done.stderr).decode()

    def document(self, line: str, code: int = 0) -> Any:
        self.cli(f"{line} -o json", code=code)
        return json.loads(self.out)

    def partition(self) -> Any:
        return self.document("tier describe cars")["topics"][0]["partitions"][0]

    def upload(self, count: int) -> pathlib.Path:
        """Makes an object of each record, and returns the topic's folder."""
        self.cli("tier enable --yes")
        self.cli(CREATE)
        for end in range(1, count + 1):
            self.cli("produce cars --compression none", SEGMENT)
            brokers.wait_for("the upload", lambda end=end: self.partition()["uploaded_offset"] == end)
        return self.bucket / self.document("tier describe")["topics"][0]["folder"]

    def test_enabling_names_the_topics_and_asks(self) -> None:
        self.cli(CREATE)
        self.cli("topic create bikes")
        self.assertIn("1 topic already asks for tiering: cars.", self.cli("tier enable", code=2))
        self.assertIn("Would enable tiering.", self.cli("tier enable --dry-run"))
        self.assertIn("Tiering isn't enabled", self.cli("tier describe cars"))
        self.assertEqual(self.document("tier describe"), {"enabled": False, "contested": False, "topics": []})
        enabled = self.document("tier enable --yes")
        self.assertEqual((enabled["enabled"], enabled["topics"]), (True, ["cars"]))
        self.assertIn("already enabled", self.cli("tier enable", code=2))
        self.assertEqual(self.cli("tier describe -o name"), "cars\n")
        self.assertIn("Topic bikes isn't tiered.", self.cli("tier describe bikes"))
        self.assertIn("nothing in the bucket", self.cli("tier repair bikes -p 0", code=2))
        self.cli("tier describe boats", code=3)

    def test_a_failed_check_enables_nothing(self) -> None:
        self.bucket.rmdir()
        self.assertIn(self.cli("tier check", code=10), self.cli("tier enable --yes", code=10))
        self.assertFalse(self.document("tier describe")["enabled"])

    def test_a_loss_is_shown_before_it_is_accepted(self) -> None:
        folder = self.upload(3)
        brokers.wait_for("the local deletion", lambda: self.partition()["local_start_offset"] >= 2)
        self.assertRegex(self.cli("tier describe cars"), r"LOCAL FROM +UPLOADED TO .*\n +0 +0 +2 +3 ")
        repair = "tier repair cars --partition 0"
        self.assertIn("nothing to repair", self.cli(repair))
        self.assertIn("All records in the bucket are intact.", self.cli("tier verify cars"))
        sorted((folder / "0").iterdir())[1].unlink()
        self.assertIn("offsets 1 to 1 (the only copy)", self.cli("tier verify cars", code=10))
        self.assertEqual(self.document(f"{repair} --yes", code=10)["lost"], [{"first_offset": 1, "last_offset": 1}])
        brokers.wait_for("the problem", lambda: "Partition 0: The bucket can't" in self.cli("tier describe cars"))
        self.assertIn("Topic cars: The bucket can't", self.cli("tier describe"))
        self.assertIn("cars-0: 1 to 1. Give them up", self.cli(f"{repair} --accept-loss", code=2))
        self.assertIn("Gave up these offsets of cars-0: 1 to 1.", self.cli(f"{repair} --accept-loss --yes"))
        self.assertEqual(self.document(repair)["outcome"], "unchanged")

    def test_nobody_passes_an_accepted_loss_unawares(self) -> None:
        folder = self.upload(3)
        brokers.wait_for("the local deletion", lambda: self.partition()["local_start_offset"] >= 2)
        lost = sorted((folder / "0").iterdir())[1]
        kept = lost.rename(self.bucket.parent / "kept")
        self.cli("tier repair cars --partition 0", code=10)
        self.cli("tier repair cars --partition 0 --accept-loss --yes")
        for words, code in (("", 8), ("--group readers", 8), ("--allow-partial", 0)):
            said = self.cli(f"-q consume cars --offset start:end -f %o, {words}", code=code)
            self.assertRegex(said, "^0,2,warning: cars-0: up to 1 record .* resumes at offset 2")
        self.assertEqual(self.cli("-q consume cars --offset 2:end -f %o,"), "2,")

        saved = self.bucket.parent / "saved"
        self.assertIn("cars has deleted 1 offset", self.cli(f"backup create {saved}", code=8))
        self.assertIn("had deleted 1 offset", self.cli(f"backup restore {saved} --topic cars --as back --yes", code=8))
        self.assertIn("1 to 1 of partition 0", self.cli("tier restore cars --as lacking", code=10))
        kept.rename(lost)
        self.cli("tier restore cars --as whole")
        self.assertEqual(self.cli("-q consume whole --offset start:end -f %o,"), "0,1,2,")

    def test_a_repeated_restore_can_not_ask_for_more(self) -> None:
        history = min((self.upload(3) / "0").iterdir()).name[-16:-8]
        self.cli("topic delete-records cars --partition 0 --before 2 --yes")
        restore = "tier restore cars --as saved"
        self.cli(f"{restore} --set segment.ms=1d")
        for words, lack in (("--include-deleted", "begins at offset 2 instead of 0"), ("--partitions 2", "1 partition"),
                            ("--set segment.ms=2d", "segment.ms=86400000"), ("--history 0000000a", "another history")):
            self.assertIn(lack, self.cli(f"{restore} {words}", code=4))
        self.assertIn("has begun earlier", self.cli(f"{restore} --set segment.ms=1d --history {history}"))

    def test_an_object_of_another_history_is_taken_only_by_its_id(self) -> None:
        folder = self.upload(3)
        brokers.wait_for("the local deletion", lambda: self.partition()["local_start_offset"] >= 2)
        lost = sorted((folder / "0").iterdir())[1]
        lost.rename(lost.with_name(lost.name[:-16] + "0000000a00000001"))  # which its trailer contradicts
        repair = "tier repair cars --partition 0"
        self.assertRegex(self.cli(repair, code=10), r"HISTORY .*\n0000000a +1 +1 ")
        self.assertIn("No history 0000000b", self.cli(f"{repair} --history 0000000b", code=2))
        self.assertIn("No repair undoes that", self.cli(f"{repair} --history 0000000a", code=2))
        self.assertEqual(self.document(f"{repair} --history 0000000a --yes", code=10)["outcome"], "lost")

    def test_deleted_records_come_back_on_request(self) -> None:
        self.upload(3)
        self.cli("topic delete-records cars --partition 0 --before 2 --yes")
        self.assertEqual(self.document("tier restore cars --as saved --dry-run")["partitions"][0]["start_offset"], 2)
        self.cli("tier restore cars --as saved --include-deleted")
        self.assertEqual(self.cli("-q consume saved --offset start:end -f %o,"), "0,1,2,")

    def test_a_queue_that_waits_at_a_loss_does_not_look_empty(self) -> None:
        folder = self.upload(3)
        brokers.wait_for("the local deletion", lambda: self.partition()["local_start_offset"] >= 2)
        min((folder / "0").iterdir()).unlink()
        self.cli("queue create work --topic cars")
        self.cli("acl allow ANONYMOUS --operation all --topic cars --group work")
        self.cli("acl deny ANONYMOUS --operation describe --group work")
        for is_denied in (False, True):
            if is_denied:  # then the worker can't ask whether the queue has records
                self.broker.stop()
                self.broker.start("--security.permissions=enforce", "--security.admins=User:admin")
                self.cli("queue describe work", code=5)
            done = brokers.run(self.broker.client, "--timeout", "5s", "queue", "receive", "work", "--wait", "100ms")
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(b"is missing from the bucket", done.stderr)

    def test_a_pause_and_the_end_are_shown(self) -> None:
        self.upload(1)
        self.cli("topic alter cars --set remote.log.copy.disable=true")
        self.assertIn("Uploads are paused", self.cli("tier describe cars"))
        end = "topic alter cars --set remote.storage.enable=false --set remote.log.delete.on.disable=true"
        self.assertIn("tiering ends", self.cli(end, code=2))
        self.cli(f"{end} --yes")
        self.assertIn("Tiering has ended", self.cli("tier describe cars"))

    def test_a_contested_bucket_needs_a_confirmation(self) -> None:
        self.cli("tier enable --yes")
        self.assertIn("nothing to confirm", self.cli("tier confirm --yes"))
        catalog = brokers.wait_for("a catalog", lambda: list(self.bucket.glob("*/catalog/" + 16 * "?")))[0]
        self.broker.stop()
        shutil.copy(catalog, catalog.with_name(16 * "1"))
        self.broker.start()
        brokers.wait_for("the warning", lambda: "is contested" in self.cli("-q tier describe"))
        self.assertIn("loses records permanently", self.cli("tier confirm", code=2))
        self.assertTrue(self.document("tier confirm --yes")["changed"])
        self.assertFalse(self.document("tier describe")["contested"])

    def test_a_deletion_says_where_the_objects_stay(self) -> None:
        folder = self.upload(1)
        name = f"{folder.relative_to(self.bucket)}/"
        self.cli("topic create bikes")
        self.assertIn(name, self.cli("topic delete cars", code=2))
        self.assertIn(name, self.cli("topic delete cars --dry-run"))
        file = '{"topics": {"bikes": {}}}'
        self.assertIn(f"/{folder.name}/", self.cli("cluster apply - --delete --delete-records --dry-run", file))
        deleted = self.document("topic delete bikes cars --yes")["topics"]
        self.assertEqual([topic.get("tier_folder") for topic in deleted], [None, name])
        self.assertTrue(list(folder.glob("0/*")))

    def test_a_deleted_topic_comes_back_without_what_is_given_up(self) -> None:
        folder = self.upload(3)
        self.assertIn("with --as", self.cli("tier restore cars", code=4))
        self.cli("topic delete cars --purge --yes")
        [stored] = self.document("tier list")["topics"]
        self.assertEqual((stored["topic"], stored["deleted"], self.bucket / stored["folder"]), ("cars", True, folder))
        self.assertIn("36 characters", self.cli("tier restore cars --folder production", code=2))
        self.assertIn("no objects of a topic 'boats'", self.cli("tier restore boats", code=2))
        self.assertEqual(self.document("tier restore cars --dry-run")["partitions"][0]["end_offset"], 3)
        self.cli("topic describe cars", code=3)
        sorted((folder / "0").iterdir())[1].unlink()
        self.assertIn("1 to 1 of partition 0", self.cli("tier restore cars --yes", code=10))
        self.assertIn("read-only until it's restored", str(self.document("topic describe cars")))
        self.assertIn("Continue without them?", self.cli("tier restore cars --accept-loss", code=2))
        self.assertIn("Restored cars.", self.cli("tier restore cars --accept-loss --yes"))
        self.cli("produce cars", "new")
        self.assertEqual(self.cli("-q consume cars --offset start:end -f %o,"), "0,2,1000000003,")
        self.assertEqual(self.cli("-q consume cars --offset -2:end -f %o,"), "2,1000000003,")
        self.assertIn("has begun earlier", self.cli("tier restore cars"))

    def register(self, subject: str, kind: str) -> int:
        file = self.bucket.parent / "schema.avsc"
        file.write_text(json.dumps(kind))
        return self.document(f"schema register {subject} {file}")["id"]

    def test_a_topic_of_a_lost_cluster_comes_back_with_its_schemas(self) -> None:
        lost = self.upload(2).parent
        ids = [self.register("bikes-value", "string"), self.register("cars-value", "int")]
        self.broker.stop()
        self.broker.start()  # a new controller stores a catalog
        brokers.wait_for("the catalog",
                         lambda: any(b"cars-value" in each.read_bytes() for each in lost.glob("catalog/" + 16 * "?")))
        self.broker.stop()
        self.broker = self.enterContext(brokers.Broker(f"--tier.url=file://{self.bucket}"))
        self.assertIn("tier enable", self.cli("tier restore cars", code=2))
        self.cli("tier enable --yes")
        self.assertIn("directly below tier.url", self.cli("tier restore cars", code=2))
        self.assertEqual(self.cli(f"-q tier list --cluster {lost.name} -o name"), "cars\n")
        self.cli("config set cluster topic.retention.ms=7d --yes")
        self.assertIn("retention.ms=-1 instead of 604800000", self.cli(f"tier restore cars --folder {lost.name}"))
        self.assertEqual(self.cli("-q consume cars --offset start:end -f %o,"), "0,1,")
        self.assertEqual(self.register("cars-value", "int"), ids[1])
        self.assertGreater(self.register("cars-value", "long"), max(ids) + 1_000_000)

    def test_a_file_that_ends_tiering_needs_a_flag(self) -> None:
        self.cli(CREATE)
        ended = {"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"}
        file = json.dumps({"topics": {"cars": {"settings": ended}}})
        self.assertIn("can delete records", self.cli("cluster apply - --yes", file, code=4))
        self.cli("cluster apply - --yes --delete-records", file)


if __name__ == "__main__":
    brokers.main()

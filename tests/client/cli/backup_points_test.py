#!/usr/bin/env python3
"""A backup's points in time: what each one restores, and what `backup prune` erases.

  backup_points_test.py --catamaran PATH --catamarand PATH [unittest arguments]
"""

import copy
import dataclasses
import json
import os
import random
import re
import shutil

from backup_test import DAMAGED, PARTIAL, Case, Side, brokers, crc32c, open_transaction

USAGE, NOT_FOUND = 2, 3
SEEDS = int(os.environ.get("CATAMARAN_BACKUP_SEEDS", "2"))


class PointsCase(Case):
    def setUp(self):
        super().setUp()
        self.side = Side(self)
        self.restores = 0

    def restore(self, topic, flags=""):
        """Returns the name of the new topic."""
        self.restores += 1
        name = f"restored-{self.restores}"
        self.side.cli(f"backup restore FOLDER --topic {topic} --as {name} --yes {flags}")
        return name

    def save(self, flags=""):
        return self.side.cli(f"backup create FOLDER --exclude restored-* --compression none {flags}")

    def points(self):
        return [point["point"] for point in self.side.ask("backup verify FOLDER")["points"]]

    def has(self, text):
        return any(text.encode() in path.read_bytes() for path in self.files())

    def edit_manifest(self, change):
        path = self.folder / "manifest.json"
        rest = change(path.read_bytes().split(b"\n", 2)[2])
        path.write_bytes(b'{\n  "checksum": "%08x",\n' % crc32c(rest) + rest)


@dataclasses.dataclass
class ModelTopic:
    logs: list[dict[int, str]]  # by partition, the committed values by their offsets
    ends: list[int]
    settings: dict[str, str] = dataclasses.field(default_factory=dict)
    offset: int | None = None  # of its group, in partition 0


class ModelTest(PointsCase):
    def test_each_point_restores_the_state_of_its_run(self):  # K3, K10
        for seed in range(SEEDS):
            with self.subTest(seed=seed):
                self.folder = self.directory / f"backup-{seed}"
                self.side = Side(self)
                self.play(random.Random(seed))

    def play(self, dice):
        topics, points = {}, {}
        for point in range(1, 7):
            saved = copy.deepcopy(topics)
            for _ in range(6):
                self.change(dice, topics, saved)
            self.save()
            points[point] = copy.deepcopy(topics)
            if point in (3, 5):
                del points[min(points)]
                self.side.cli(f"backup prune FOLDER --keep {len(points)} --yes")
        self.assertEqual(self.points(), list(points))
        for point, state in points.items():
            for name, topic in state.items():
                self.compare(self.restore(name, f"--point {point}"), name, topic)

    def change(self, dice, topics, saved):
        side, name = self.side, dice.choice("ab")
        if name not in topics:
            side.cli(f"topic create {name} --partitions 2")
            topics[name] = ModelTopic([{}, {}], [0, 0], side.settings(name))
        topic = topics[name]
        partition = dice.randrange(len(topic.logs))
        kind = dice.choices(["write", "abort", "delete", "set", "commit", "grow", "purge"], [8, 2, 4, 2, 2, 1, 1])[0]
        if kind == "write":
            values = [f"v{dice.getrandbits(32)}" for _ in range(dice.randint(1, 4))]
            side.add(name, values, f"-p {partition} --compression {dice.choice(['none', 'lz4'])}")
            topic.logs[partition].update(enumerate(values, topic.ends[partition]))
            topic.ends[partition] += len(values)
        elif kind == "abort":
            open_transaction(side.broker, "open", name, "aborted")
            side.cli("transaction abort open --yes")
            topic.ends[0] += 2
        elif kind == "delete" and partition < len(saved.get(name, ModelTopic([], [])).ends):
            before = dice.randint(0, saved[name].ends[partition])  # so that no run misses a record
            if any(offset < before for offset in topic.logs[partition]):
                side.cli(f"topic delete-records {name} --partition {partition} --before {before} --yes")
                topic.logs[partition] = {at: value for at, value in topic.logs[partition].items() if at >= before}
        elif kind == "set":
            topic.settings["max.message.bytes"] = str(dice.randint(10_000, 20_000))
            side.cli(f"topic alter {name} --set max.message.bytes={topic.settings['max.message.bytes']}")
        elif kind == "commit" and topic.logs[0]:
            topic.offset = dice.choice(sorted(topic.logs[0]))
            side.cli(f"group reset-offsets of-{name} --topic {name} -p 0 --to-offset {topic.offset} --yes")
        elif kind == "grow":
            topic.logs.append({})
            topic.ends.append(0)
            side.cli(f"topic add-partitions {name} --partitions {len(topic.logs)} --yes")
        elif kind == "purge":
            side.cli(f"topic delete {name} --purge --yes")
            del topics[name]
            saved.pop(name, None)

    def compare(self, restored, name, topic):
        self.assertEqual([(each["partition"], each["offset"], each["value"]) for each in self.side.records(restored)],
                         [(index, *record) for index, log in enumerate(topic.logs) for record in log.items()])
        exported = self.side.ask("cluster export --offsets")
        self.assertEqual((exported["topics"][restored]["partitions"], self.side.settings(restored)),
                         (len(topic.logs), topic.settings))
        self.assertEqual([(each["group"], each["offset"]) for each in exported["offsets"] if each["topic"] == restored],
                         [] if topic.offset is None else [(f"of-{name}", topic.offset)])


class RestoreTest(PointsCase):
    def test_a_point_is_chosen_by_its_number_or_time(self):
        self.side.fill("cars", "ab")
        self.save()
        self.side.add("cars", "c")
        self.side.cli("topic delete-records cars --partition 0 --before 1 --yes")
        self.save()
        first, second = (point["saved_at_ms"] for point in self.side.ask("backup verify FOLDER")["points"])
        for flags, values in (("", "bc"), ("--include-deleted", "abc"), ("--point 1", "ab"),
                              (f"--at {second - 1}", "ab"), (f"--at {second}", "bc")):
            self.assertEqual(self.side.values(self.restore("cars", flags)), values, flags)
        for flags in ("--point 3", f"--at {first - 1}"):
            self.assertIn("has no point", self.side.cli(f"backup restore FOLDER {flags} --yes", code=NOT_FOUND))
        again = self.side.ask("backup restore FOLDER --topic cars --as restored-1 --yes")["topics"][0]
        self.assertEqual((again["state"], again["record_count"], again["saved_record_count"]),
                         ("restored earlier", 2, 2))

    def test_a_run_names_what_has_vanished_and_the_earlier_point_keeps_it(self):
        side = self.side
        side.fill("orders", "a")
        side.cli("schema register orders-value - --format avro", '"string"')
        side.cli("queue create mails --topic orders --no-dead-letters")
        side.cli("consume orders --group billing --num 1")
        side.cli("acl allow auditor --operation describe --topic orders")
        self.save()
        before = side.ask("cluster export")
        for line in ("group delete billing", "queue delete mails", "schema delete orders-value",
                     "schema delete orders-value --permanent",
                     "acl remove auditor --operation describe --topic orders"):
            side.cli(f"{line} --yes")
        self.assertRegex(self.save(), "vanished: subject orders-value, queue mails, group billing, the ACL .*auditor")
        self.assertNotIn("vanished", self.save())
        side.cli(f"cluster apply {side.ask('backup verify FOLDER')['points'][0]['cluster_file']} --yes")
        self.assertEqual(side.ask("cluster export"), before)

    def test_compaction_that_came_after_the_records_is_held_back(self):  # K6
        side = self.side
        side.cli("topic create events -c retention.ms=1d")
        side.add("events", ["k:a", "k:b"], "--key-separator :")
        self.save()
        side.cli("topic alter events --set cleanup.policy=compact --yes")
        self.assertIn("events is compacted now", self.save())
        held = side.settings(self.restore("events"))
        self.assertEqual((held["cleanup.policy"], held["retention.ms"]), ("delete", "-1"))
        self.assertEqual(side.settings(self.restore("events", "--delete-records")), side.settings("events"))
        self.assertEqual(side.settings(self.restore("events", "--set cleanup.policy=delete --set segment.ms=1h")),
                         side.settings("events") | {"cleanup.policy": "delete", "segment.ms": "3600000"})

    def test_what_compaction_has_removed_stays_only_in_earlier_points(self):
        side = self.side
        side.cli("broker confirm-clock 1 --yes")
        side.cli("topic create state -c cleanup.policy=compact")
        side.add("state", [f"k:{'old' * 100}"] * 50, "--key-separator :")
        self.save()
        self.assertNotIn("Compaction", self.save())
        side.cli("topic alter state --set segment.ms=1 --set min.cleanable.dirty.ratio=0 --yes")
        brokers.wait_for("compaction", lambda: side.cli("produce state -k k --value new")
                         and "old" not in side.values("state"))
        self.assertIn("Compaction has removed most", self.save())
        self.assertNotIn("old", side.values(self.restore("state")))
        self.assertEqual(len(side.records(self.restore("state", "--point 1"))), 50)
        side.cli("backup prune FOLDER --keep 1 --yes")
        self.assertEqual((self.has("oldold"), self.points()), (False, [3]))

    def test_topics_are_left_out_and_repartition_topics_fail_no_run(self):
        side = self.side
        side.fill("scratch-1", "a")
        side.cli("consume scratch-1 --group reader --num 1")
        side.fill("app-counts-repartition", "a", "-c retention.ms=-1")
        self.save()
        side.add("app-counts-repartition", "bc")
        side.cli("topic delete-records app-counts-repartition --partition 0 --before 2 --yes")
        run = side.ask("backup create FOLDER --exclude scratch-*")
        self.assertEqual(([each["topic"] for each in run["copies"]], run["vanished"]), (["app-counts-repartition"], []))
        self.assertEqual(side.values(self.restore("app-counts-repartition")), "c")
        self.assertEqual(side.values(self.restore("scratch-1", "--point 1")), "a")
        self.assertIn("repeat --exclude", side.cli("backup create FOLDER --exclude a,b", code=USAGE))
        self.assertIn("- copy 2 of topic scratch-1", side.cli("backup prune FOLDER --keep 1 --dry-run"))

    def test_a_folder_without_points_becomes_the_first_one(self):
        self.side.fill("cars", "a")
        self.save()
        fields = b"log_start|missed_before|predates_compaction|feature_level|first_point|pruned_before|forg.*?|fronts"
        self.edit_manifest(lambda text: re.sub(rb',\n *"(%s)": [^,\n]*' % fields, b"", text))
        self.assertEqual((self.has("first_point"), self.points()), (False, [1]))
        self.side.add("cars", "b")
        self.save()
        self.assertEqual([self.side.values(self.restore("cars", f"--point {n}")) for n in self.points()], ["a", "ab"])


class PruneTest(PointsCase):
    def setUp(self):
        super().setUp()
        side = self.side
        side.fill("gone", ["of-a-deleted-topic"])
        side.fill("people", ["erased-1"])
        side.cli("acl allow auditor --operation describe --topic people")
        self.save()
        side.add("people", ["erased-2", "kept-1"])
        self.save()
        side.add("people", ["kept-2"])
        side.cli("topic delete gone --purge --yes")
        side.cli("topic delete-records people --partition 0 --before 2 --yes")
        side.cli("acl remove auditor --operation describe --topic people --yes")
        self.save()
        self.secrets = ["of-a-deleted-topic", "erased-1", "erased-2", "auditor"]

    def test_it_erases_what_only_the_removed_points_had(self):
        side = self.side
        side.cli("backup prune FOLDER", code=USAGE)
        side.cli("backup prune FOLDER --keep 1", code=USAGE)
        self.assertIn("- copy 1 of topic gone\n", side.cli("backup prune FOLDER --keep 1 --dry-run"))
        side.cli("backup prune FOLDER --keep 1 --before -1d --yes")
        side.cli("backup prune FOLDER --keep 2 --yes")
        self.assertEqual((self.points(), list(map(self.has, self.secrets))), ([2, 3], [True] * 4))
        side.cli("backup prune FOLDER --before -0s --yes")
        self.assertEqual((self.points(), list(map(self.has, self.secrets))), ([3], [False] * 4))
        self.assertEqual(side.copies(), [("people", "current", 2, 0)])
        self.assertEqual(side.values(self.restore("people", "--include-deleted")), "kept-1kept-2")
        for path in self.files():  # K4
            self.flip(path, -1)
            self.assertIn(f'"{path}"', side.cli("backup verify FOLDER", code=DAMAGED))
            self.flip(path, -1)

    def test_a_repetition_ends_an_interrupted_one(self):  # K10
        before = self.directory / "before"
        shutil.copytree(self.folder, before)
        self.side.cli("backup prune FOLDER --keep 1 --yes")
        for part in ("records", "points"):
            shutil.copytree(before / part, self.folder / part, dirs_exist_ok=True)
        self.assertEqual((self.points(), self.has("erased-1")), ([3], True))
        self.side.cli("backup prune FOLDER --keep 1 --yes")
        self.assertEqual((self.points(), list(map(self.has, self.secrets))), ([3], [False] * 4))

    def test_an_old_copy_goes_only_with_a_point(self):
        shutil.rmtree(self.folder / "points")  # as in a folder that has begun without points
        self.edit_manifest(lambda text: text.replace(b'"first_point": 1', b'"first_point": 3'))
        self.side.cli("backup prune FOLDER --keep 1 --yes")
        self.assertEqual(self.side.values(self.restore("gone")), "of-a-deleted-topic")

    def test_the_last_complete_point_stays(self):
        open_transaction(self.side.broker, "open", "people", "hidden")
        self.side.cli("--timeout 1s backup create FOLDER", code=PARTIAL)
        self.assertEqual(self.side.ask("backup prune FOLDER --keep 1 --yes")["kept_points"], [3, 4])

    def test_a_point_whose_copy_was_removed_restores_no_other_one(self):
        side = self.side
        side.fill("gone", "x")
        self.save()
        side.cli("topic delete gone --purge --yes")
        self.save()
        shutil.rmtree(self.folder / "records/3-gone")
        self.save()
        self.assertEqual([point["complete"] for point in side.ask("backup verify FOLDER")["points"]][2:5],
                         [True, False, True])
        side.cli("backup restore FOLDER --point 4 --topic gone --yes", code=NOT_FOUND)

    def test_a_damaged_file_is_not_replaced(self):
        self.flip(self.folder / "records/2-people/0-1.records", 100)
        self.assertIn("Deleted records stay", self.side.cli("backup prune FOLDER --keep 1 --yes", code=PARTIAL))
        self.assertIn("0-1.records", self.side.cli("backup verify FOLDER", code=DAMAGED))

    def test_the_folder_keeps_its_format_until_the_upgrade_is_finalized(self):
        self.edit_manifest(lambda text: re.sub(rb'"feature_level": \d+', b'"feature_level": 24', text))
        self.assertIn("Finalize", self.side.cli("backup prune FOLDER --keep 1 --yes", code=PARTIAL))
        self.assertEqual(json.loads((self.folder / "manifest.json").read_text())["format"], 1)
        self.assertEqual(list(map(self.has, self.secrets)), [False, True, True, False])


if __name__ == "__main__":
    brokers.main()

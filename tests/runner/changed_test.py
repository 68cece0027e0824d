#!/usr/bin/env python3
"""Which files `tests/run.sh --changed` finds, and which tests of a real build tree it chooses for them.

  changed_test.py TREE/tests.tsv
"""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import catalog
import changed
import concerns
import matrices

ROOT = changed.ROOT
TESTS = list(catalog.read(ROOT, pathlib.Path(sys.argv.pop(1)).parent))


def names_for(path):
    return {test.name for test in concerns.tests_for(ROOT, path, TESTS)}


def targets_for(path):
    return {target for test in concerns.tests_for(ROOT, path, TESTS) for target in test.targets}


class ConcernsTest(unittest.TestCase):
    def test_a_source_builds_only_the_programs_of_its_folder(self):
        self.assertEqual(targets_for("broker/replica/core/repair.cc"), {"replica_test"})
        self.assertEqual(targets_for("metadata/controller/controller_moves.cc"), {"metadata_test"})
        self.assertEqual(targets_for("broker/mirror/feed/feed.cc"), {"mirror_test", "mirroring_test"})

    def test_a_fixture_concerns_its_users_in_other_folders(self):
        self.assertIn("storage_test", targets_for("tests/sim/sim_file_system.cc"))

    def test_a_test_concerns_only_itself_also_if_it_is_long(self):
        self.assertEqual(names_for("tests/cluster/access_test.py"), {"cluster_access_test"})
        self.assertEqual(targets_for("tests/raft/sim/checker.cc"), {"catamaran_raft_sim"})
        self.assertLess(names_for("tests/storage/log/retention_test.cc"), names_for("storage/log/retention.cc"))

    def test_the_test_of_another_stage_is_not_replaced_by_its_neighbors(self):
        self.assertEqual(names_for("tests/kafka/connect_test.py"), set())

    def test_a_page_runs_its_commands_with_the_programs(self):
        self.assertGreater(names_for("docs/start/tutorial.md"), {"docs_docs_start_tutorial_md", "docs_links_test"})
        self.assertIn("broker_test", targets_for("docs/configuration.md"))
        self.assertIn("catamarand", targets_for("docs/start/tutorial.md"))
        self.assertEqual(targets_for("storage/README.md"), set())

    def test_a_library_has_its_own_tests(self):
        self.assertEqual(concerns.language_of("client/go/producer.go"), "go")
        self.assertEqual(names_for("client/go/producer.go"), set())

    def test_each_row_of_the_table_names_code_and_tests(self):
        for code, places in concerns.ALSO_TESTED_IN.items():
            self.assertTrue((ROOT / code).exists(), code)
            for place in places:
                self.assertTrue(concerns.below(place, TESTS), place)

    def test_each_test_of_a_matrix_exists(self):
        self.assertEqual([name for name in matrices.NAMES if not any(test.is_named(name) for test in TESTS)], [])

    def test_a_suite_has_all_its_instances(self):
        suite = catalog.Test("log_test.Crash", (), (), ())
        names = ["log_test.Crash", "log_test.All/Crash", "log_test.Crash/0", "log_test.Crashes", "raft_test.Crash"]
        self.assertEqual(list(filter(suite.is_named, names)), names[:3])


class FilesTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def shell(self, script):
        commit = "commit() { git add .; git -c user.name=a -c user.email=a@example.com commit -qm a; }"
        subprocess.run(["bash", "-ec", f"{commit}; {script}"], cwd=self.root, env={"PATH": os.environ["PATH"]},
                       check=True)

    def test_finds_edited_new_moved_and_committed_files(self):
        self.shell("git init -qb main; echo out >.gitignore; echo a | tee same edited old >committed; commit;"
                   "echo b >committed; commit; echo b >edited; git mv old moved; touch out 'new one'")
        uncommitted = ["edited", "moved", "new one", "old"]
        self.assertEqual(changed.changed_files(self.root, "HEAD"), uncommitted)
        self.assertEqual(changed.changed_files(self.root, "HEAD~"), ["committed", *uncommitted])

    def test_only_the_latest_sources_are_set_apart(self):
        paths = ["a.h", *(f"{age:02}.cc" for age in range(changed.SOURCES_APART_MAX + 1))]
        for age, path in enumerate(paths):
            (self.root / path).touch()
            os.utime(self.root / path, (0, 1000 - age))
        self.assertEqual(changed.sources_apart(self.root, ["", "deleted.cc", *paths]), paths[1:-1])


if __name__ == "__main__":
    unittest.main()

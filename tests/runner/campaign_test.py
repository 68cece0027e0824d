#!/usr/bin/env python3
"""campaign.py with fake simulations and a fake Porcupine."""

import collections
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import campaign_profiles

CAMPAIGN = pathlib.Path(__file__).resolve().with_name("campaign.py")
# Notes each seed in $WORK/ran, and runs the shell code in $WORK/seed-N.
SIMULATION = """#!/bin/bash
for flag; do case $flag in --start=* | --seeds=* | --history=*) declare "${flag#--}" ;; esac; done
totals() { echo "$seeds seeds, 9 events, 0.50 virtual hours in 0.1 s"; }
violate() { echo "seed $seed: VIOLATION: $1"; echo "the last events"; totals; exit 1; }
for ((seed = start; seed < start + seeds; ++seed)); do
  echo "$seed" >>"$WORK/ran"
  [[ -z $history ]] || echo 'exit 0' >"$history/seed-$seed-b.jsonl"
  [[ ! -e $WORK/seed-$seed ]] || . "$WORK/seed-$seed"
done
totals
"""
PORCUPINE = '#!/bin/bash\n. "$1"\n'
FIRST_OF_TABLES = 100 + 20 * next(i for i, each in enumerate(campaign_profiles.PROFILES) if "--tables" in each)


class CampaignTest(unittest.TestCase):
    def setUp(self):
        self.work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.install(SIMULATION)
        self.write("build/tools/linearizability", PORCUPINE)
        self.write("build/release/CMakeCache.txt", f"CMAKE_HOME_DIRECTORY:INTERNAL={self.work}/source\n")

    def write(self, name, text):
        (self.work / name).parent.mkdir(parents=True, exist_ok=True)
        (self.work / name).write_text(text)
        (self.work / name).chmod(0o755)

    def install(self, simulation):
        for name in (campaign_profiles.SYSTEM, campaign_profiles.MIRROR):
            self.write(f"build/release/tests/sim/{name}", simulation)

    def campaign(self, *flags, folder="state"):
        ended = subprocess.run(
            [sys.executable, CAMPAIGN, "--build=build/release", f"--folder={folder}", "--jobs=1", *flags],
            cwd=self.work, env={**os.environ, "WORK": str(self.work)}, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
        return ended.returncode, ended.stdout

    def ran(self):
        return [int(seed) for seed in (self.work / "ran").read_text().split()]

    def test_each_seed_runs_once_and_each_profile_gets_some(self):
        code, output = self.campaign("--start=100", "--seeds=610", "--jobs=2")
        self.assertEqual((code, sorted(self.ran())), (0, list(range(100, 710))), output)
        for profile in campaign_profiles.PROFILES:
            self.assertRegex(output, rf"\| `{profile}` \| [23]0 \| 0 \|")
        self.assertIn("| all | 610 | 0 | 15.5 |", output)

    def test_the_profiles_get_their_percentages(self):
        self.assertEqual(collections.Counter(campaign_profiles.in_turns(100)), campaign_profiles.PROFILES)

    def test_each_campaign_draws_and_prints_its_own_seeds(self):
        starts = [int(re.search(r"from (\d+) on", self.campaign("--seeds=1", folder=each)[1])[1]) for each in "ab"]
        self.assertEqual(self.ran(), starts)
        self.assertNotEqual(*starts)

    def test_it_continues_after_each_kind_of_violation(self):
        self.write("seed-103", "violate 'P7 is broken'")
        self.write("seed-104", 'echo "seed $seed: ABORTED" >&2; exit 134')
        self.write("seed-119", "violate 'two runs differ (see --twin)'")
        code, output = self.campaign("--start=100", "--seeds=40")
        self.assertEqual((code, self.ran()), (1, list(range(100, 140))))
        self.assertIn("3 in 40 seeds, or 75.00 in 1,000", output)
        replay = f"{self.work}/state/programs/catamaran_sim_run --brokers=1 --seed="
        self.assertIn(f"seed 103: VIOLATION: P7 is broken\n  replay: {replay}103\n", output)
        self.assertIn(f"{replay}119 --twin\n", output)
        self.assertTrue(os.access(replay.split()[0], os.X_OK))
        self.assertIn("the last events", (self.work / "state/violation-103.txt").read_text())

    def test_a_crash_is_traced_to_its_seed_or_else_to_its_piece(self):
        self.write("seed-105", "exit 139")
        self.write("seed-125", "((seeds == 1)) || exit 139")
        self.write("seed-145", "((seeds == 1)) || kill -TERM $$")
        output = self.campaign("--start=100", "--seeds=60")[1]
        self.assertEqual(re.findall(r"replay: .* (--start.*)", output),
                         ["--start=105 --seeds=1", "--start=120 --seeds=20"])

    def test_porcupine_must_accept_a_history_of_each_seed_of_tables(self):
        first = FIRST_OF_TABLES
        self.write(f"seed-{first}",
                   """echo 'echo "$1: not linearizable"; exit 1' >"$history/seed-$seed-b.jsonl" """)
        self.write(f"seed-{first + 1}", 'rm "$history/seed-$seed-b.jsonl"')
        code, output = self.campaign("--start=100", f"--seeds={first - 100 + 5}")
        self.assertEqual(code, 1)
        self.assertIn(f"seed {first}: PORCUPINE: not linearizable", output)
        self.assertIn("Violations: 2 in", output)
        self.assertEqual([file.name for file in self.work.glob("state/*/*.jsonl")], [f"seed-{first}-b.jsonl"])

    def test_after_a_kill_it_repeats_one_piece_with_the_same_programs(self):
        self.write("seed-122", 'rm "$WORK/seed-122"; kill -KILL $PPID; exit')
        self.assertEqual(self.campaign("--start=100", "--seeds=60")[0], -9)
        code, output = self.campaign("--table")
        self.assertEqual(code, 1)
        self.assertIn("40 seeds are left", output)
        self.install("#!/bin/bash\nexit 1\n")
        self.assertIn("has another campaign", self.campaign("--seeds=61")[1])
        self.assertEqual(self.campaign()[0], 0)
        self.assertEqual(self.ran(), [*range(100, 123), *range(120, 160)])

    def test_rejected_flags_end_it(self):
        self.install("#!/bin/bash\nexit 2\n")
        code, output = self.campaign("--seeds=40")
        self.assertEqual(code, 1)
        self.assertIn("rejects its flags", output)

    def test_it_names_the_commit_and_its_doubts(self):
        self.write("source/a.cc", "")
        commit = subprocess.check_output(
            "git init -q && git add . && git -c user.name=a -c user.email=a@example.com commit -qm a && "
            "git rev-parse --short=10 HEAD", shell=True, cwd=self.work / "source", text=True).strip()
        os.utime(self.work / "source/a.cc", (0, 0))
        self.assertIn(f"at commit {commit}\n", self.campaign("--seeds=1", folder="a")[1])
        self.write("source/a.cc", "int a;")
        os.utime(self.work / "source/a.cc", (0, 2**32))
        self.assertIn(f"{commit}, with uncommitted changes, but built before the last change of a.cc",
                      self.campaign("--seeds=1", folder="b")[1])


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""The recipes of docs/develop/tables.md, while they are killed or paused, and while a broker is killed."""

import json
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import recipes

import brokers
import harness

SHORT_TTL, LONG_TTL = "2", "600"  # in seconds. No test lasts as long as the second


class Tables(harness.ClusterTest):
    BROKERS = 3

    def setUp(self) -> None:
        subprocess.run([recipes.ROOT / "tests/tools/fetch.sh", "python"], check=True)
        self.table = self._testMethodName
        self.cluster.wait_until_healthy()
        self.cluster.create_table(self.table)

    def command(self, program: str, *words: str) -> list[brokers.Word]:
        return ["env", f"PYTHONPATH={recipes.ROOT}/client/python/src", recipes.ROOT / "build/tools/venv/bin/python",
                "-B", recipes.FOLDER / f"tables/{program}.py", self.cluster.addresses, self.table, *words]

    def launch(self, program: str, *words: str) -> harness.Process:
        process: harness.Process = self.start(program, self.command(program, *words))
        return process

    def await_state(self, watcher: harness.Process, state: dict[str, str]) -> None:
        watcher.wait_for(f"the state {state}", lambda: watcher.lines()[-1:] == [json.dumps(state)])

    def await_line(self, process: harness.Process, part: str) -> None:
        process.wait_for(f"a line with '{part}'", lambda: any(part in line for line in process.lines()))

    def reports(self) -> list[tuple[str, int]]:
        """The author and the token of each stored report."""
        texts = [record["value"].split() for record in self.cluster.records(self.table) if record["key"] == "report"]
        return [(words[1], int(words[-1])) for words in texts]

    def test_a_watch_shows_whole_changes_and_no_addition_is_lost(self) -> None:
        def change(*words: str) -> str:
            output: str = harness.run(*self.command("shared_config", *words))
            return output

        change("set", "low=1", "high=1")
        watcher = self.launch("shared_config", "watch")
        self.await_state(watcher, {"high": "1", "low": "1"})
        with ThreadPoolExecutor(4) as pool:
            self.assertEqual(sorted(map(int, pool.map(lambda _: change("add", "runs", "1"), range(4)))), [1, 2, 3, 4])
        leader = recipes.leader_of(self.cluster, self.table, 0)
        leader.kill()
        change("set", "low=2", "high=2")
        self.await_state(watcher, {"high": "2", "low": "2", "runs": "4"})
        for state in map(json.loads, watcher.lines()):
            self.assertEqual(state["low"], state["high"])
        leader.start()

    def test_a_paused_leader_is_replaced_and_stores_nothing_afterwards(self) -> None:
        first = self.launch("leader", "first", SHORT_TTL)
        first.wait_for("a report", self.reports)
        first.popen.send_signal(signal.SIGSTOP)
        second = self.launch("leader", "second", LONG_TTL)
        self.await_line(second, "second leads")
        before = self.reports()
        first.popen.send_signal(signal.SIGCONT)
        self.await_line(first, "first has lost")
        self.assertEqual(self.reports(), before)

        second.popen.terminate()  # it deletes its lease, so nobody waits for the expiry
        first.wait_for("a report with a new token", lambda: self.reports()[-1] != before[-1])
        self.assertLess(before[-1][1], int(second.lines()[0].split()[-1]))
        self.assertLess(int(second.lines()[0].split()[-1]), self.reports()[-1][1])

    def test_members_leave_the_list_when_they_stop_or_die(self) -> None:
        stopped = self.launch("members", "join", "a", "http://a", LONG_TTL)
        killed = self.launch("members", "join", "b", "http://b", SHORT_TTL)
        watcher = self.launch("members", "watch")
        self.await_state(watcher, {"a": "http://a", "b": "http://b"})
        killed.kill()
        self.await_state(watcher, {"a": "http://a"})
        stopped.popen.terminate()
        self.await_state(watcher, {})


if __name__ == "__main__":
    harness.main()

#!/usr/bin/env python3
"""postgres_changes.sh misses no change of a real PostgreSQL, while the program and brokers are killed."""

import glob
import json
import os
import shutil
import signal
import subprocess

import recipes

import brokers
import harness

# Of the newest PostgreSQL that has the plugin.
PROGRAMS = max(glob.glob("/usr/lib/postgresql/*/lib/wal2json.so"), default="").replace("lib/wal2json.so", "bin")
ROWS = 100  # of each call of change()

# Stands in for the command line, and kills the recipe that has called it with changes.
KILLING = """#!/bin/sh
changes=$(cat)
[ -n "$changes" ] || exit 0
printf '%s\\n' "$changes" | head -n {stored} | '{catamaran}' "$@"
kill -KILL $PPID
"""


class Postgres(brokers.Workspace):
    """A new server, which listens only on a socket in its directory."""

    def start(self):
        assert PROGRAMS, "PostgreSQL with wal2json isn't installed. Run deploy/install-deps.sh recipes"
        # No variable of the user's must lead to another server.
        for name in [name for name in os.environ if name.startswith("PG")]:
            del os.environ[name]
        os.environ.update(PGHOST=str(self.directory), PGUSER="postgres", PGDATABASE="postgres")
        as_user = []
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root
            shutil.chown(self.directory, "nobody")
            as_user = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "--pdeathsig=keep"]
        as_user += ["env", f"--chdir={self.directory}"]
        harness.run(*as_user, f"{PROGRAMS}/initdb", "--no-sync", "--username=postgres", "--encoding=UTF8",
                    "--no-locale", "data")
        server = self.enter_context(harness.Process(self.directory, "postgres", [
            *as_user, f"{PROGRAMS}/postgres", "-D", "data", "-k", self.directory, "--listen_addresses=",
            "--wal_level=logical"]))
        # A kill would leave its shared memory behind.
        self.callback(server.popen.wait, harness.WAIT_SECONDS_MAX)
        self.callback(server.popen.send_signal, signal.SIGQUIT)
        server.wait_for("its start", lambda: subprocess.call([f"{PROGRAMS}/pg_isready", "--quiet"]) == 0)

    def sql(self, statements):
        return harness.run("psql", "--no-psqlrc", "--quiet", "--tuples-only", "--no-align", "--set=ON_ERROR_STOP=1",
                           stdin=statements).strip()


class Changes(harness.ClusterTest):
    BROKERS = 3

    def setUp(self):
        self.postgres = self.enterContext(Postgres())
        self.postgres.sql("CREATE TABLE cars (id int PRIMARY KEY, state text); CREATE TABLE notes (note text);")
        self.postgres.sql(recipes.sql_of_page("SELECT pg_create"))
        self.cluster.run("topic", "create", "changes")
        self.expected = []  # action, id, state
        self.next_id = 0

    def change(self):
        """Inserts, updates and deletes rows, and returns the number of changes that were committed."""
        ids = range(self.next_id, self.next_id + ROWS)
        self.next_id += ROWS
        state = 'sold to "Zoë"\n\\'
        self.postgres.sql("".join([
            f"INSERT INTO cars SELECT id, 'new' FROM generate_series({ids[0]}, {ids[-1]}) AS id;",
            "BEGIN; DELETE FROM cars; ROLLBACK;",
            *(f"UPDATE cars SET state = '{state}' WHERE id = {each};" for each in ids[::5]),
            *(f"DELETE FROM cars WHERE id = {each};" for each in ids[::10])]))
        changes = [*(("I", each, "new") for each in ids), *(("U", each, state) for each in ids[::5]),
                   *(("D", each, None) for each in ids[::10])]
        self.expected += changes
        return len(changes)

    def stored(self, table="cars"):
        changes = []
        for record in self.cluster.records("changes"):
            if record["key"] == f"public.{table}":
                change = json.loads(record["value"])
                row = {column["name"]: column["value"] for column in change.get("columns") or change["identity"]}
                changes.append((change["action"], row.get("id"), row.get("state")))
        return changes

    def start_copying(self, *settings, folder=None):
        return self.start("copy", [*recipes.with_command_line(self.cluster, folder), *settings,
                                   recipes.FOLDER / "postgres_changes.sh", "catamaran", "changes"])

    def copy_until_killed(self, stored):
        program = self.cluster.directory / "catamaran"
        program.write_text(KILLING.format(stored=stored, catamaran=brokers.CATAMARAN))
        program.chmod(0o755)
        copying = self.start_copying(folder=program.parent)
        self.assertEqual(copying.popen.wait(harness.WAIT_SECONDS_MAX), -signal.SIGKILL)

    def assert_none_missing(self, program):
        position = self.postgres.sql("SELECT pg_current_wal_flush_lsn()")
        program.wait_for("the slot's advance", lambda: self.postgres.sql(
            f"SELECT confirmed_flush_lsn >= '{position}' FROM pg_replication_slots") == "t")
        stored = list(dict.fromkeys(self.stored()))
        self.assertEqual(len(stored), len(self.expected))
        self.assertEqual(stored, self.expected)

    def test_no_change_is_missing_while_the_program_and_brokers_are_killed(self):
        # Killed before it has stored a change, after some, and after all but before the slot's advance.
        count = self.change()
        for stored in (0, 10, count):
            self.copy_until_killed(stored)
        program = self.start_copying("CATAMARAN_TIMEOUT=3s")
        self.assert_none_missing(program)
        self.assertEqual(self.stored(), self.expected[:10] + 2 * self.expected)

        # A transaction that is open while the slot advances past its changes.
        session = self.start("psql", ["psql", "--no-psqlrc", "--quiet", "--tuples-only", "--no-align"])
        session.ask("BEGIN; INSERT INTO cars VALUES (-1, 'slow') RETURNING id;")
        self.change()
        self.assert_none_missing(program)
        session.ask("COMMIT; SELECT 1;")
        self.expected.append(("I", -1, "slow"))

        self.change()
        recipes.leader_of(self.cluster, "changes", 0).kill()
        self.change()
        self.assert_none_missing(program)

        for broker in self.cluster.brokers:
            broker.kill()
        self.change()
        failures = program.errors.read_text().count("Copying failed")
        # The first failure might be that of an attempt which began before the changes.
        program.wait_for("two failures", lambda: program.errors.read_text().count("Copying failed") >= failures + 2)
        for broker in self.cluster.brokers:
            broker.spawn()
        self.cluster.wait_until_healthy()
        self.assert_none_missing(program)

        # The page's pitfall: a table without a primary key needs REPLICA IDENTITY FULL.
        self.postgres.sql("INSERT INTO notes VALUES ('a'); UPDATE notes SET note = 'b'; DELETE FROM notes;"
                          "ALTER TABLE notes REPLICA IDENTITY FULL; INSERT INTO notes VALUES ('c'); DELETE FROM notes;")
        self.assert_none_missing(program)
        self.assertEqual({action for action, *_ in self.stored("notes")[:2]}, {"I"})
        self.assertEqual(self.stored("notes")[-1][0], "D")


if __name__ == "__main__":
    harness.main()

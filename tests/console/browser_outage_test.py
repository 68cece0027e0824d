#!/usr/bin/env python3
"""What the console says while brokers fail, and when its answers are old."""

from browser import brokers
from browser_test import VALUE, ConsoleTest


def see_nothing_green(tab):
    tab.wait_for("the end of all green", lambda: tab.evaluate("user.visible('.good').length") == 0)


class OldAnswers(ConsoleTest):
    SIZE = 1

    def test_a_broker_that_hangs_is_not_healthy(self):
        tab = self.tab
        tab.open("")
        tab.see("The cluster is healthy", "running")
        tab.hold_requests("api/")  # not even their time limit ends these
        tab.see("The cluster's health isn't known", "The last answer is", "doesn't answer in time")
        see_nothing_green(tab)
        tab.release_requests()
        tab.see("Running: 1 of 1 broker.")

    def test_what_is_deleted_loses_its_figures_and_buttons(self):
        tab, api = self.tab, self.api
        api.create_topic("jobs")
        api.commit("readers", "jobs", 0)
        api.call("QueueService/CreateQueue", queue="workers", topics=["jobs"])
        tab.expect_errors(r"/Describe(Group|Queue).* 404 ")
        for kind, name, figure in [("Group", "readers", "Lag time"), ("Queue", "workers", "Scheduled")]:
            tab.open(f"{kind.lower()}s/{name}")
            tab.see(figure, "Reset")
            api.call(f"{kind}Service/Delete{kind}", **{kind.lower(): name})
            tab.see_no(figure)
            self.assertNotIn("Reset", tab.text())


class Lifetime(ConsoleTest):
    def test_from_the_first_record_through_failures(self):
        tab = self.tab
        own, second, third = self.cluster.brokers
        tab.open("")
        tab.see("The cluster is healthy")
        tab.click("Create your first topic")
        self.run_shown_command("--dry-run")
        tab.click("Create")
        tab.see("Waiting for the first record")
        first = tab.command()  # both go away with the first record
        tab.click("curl")
        second_command = tab.wait_for("the other command", lambda: tab.command() != first and tab.command())
        for command in (first, second_command):
            self.run_shown_command(shown=command)
        tab.see_column("Records", VALUE, ["Hello, Catamaran"] * 2)

        tab.expect_errors(r"/api/.* (503|504) ")  # while leaders are elected
        third.kill()
        tab.click("Overview")
        tab.see("The cluster is degraded", "Broker 3 is fenced", "Next step:")
        tab.open("brokers/2")
        tab.see("Not now.", "Yes, but don't restart another broker yet.")
        tab.click("Overview")
        second.kill()
        tab.see("The quorum has no leader. An election needs 2 of 3 voters", "it isn't known which brokers are running")
        tab.see_column("Brokers", 1, ["not known", "not known", "fenced"])
        second.spawn()
        third.spawn()
        tab.see("The cluster is healthy", "Running: 3 of 3 brokers.")

        tab.open("topics/hello")
        tab.see("2 records")
        tab.expect_errors(r"/api/.*net::ERR_")
        own.kill()
        tab.see("doesn't answer")
        self.cluster.run("produce", "hello", "--value", "meanwhile")
        own.spawn()
        tab.see_column("Records", VALUE, ["meanwhile", "Hello, Catamaran", "Hello, Catamaran"])
        tab.see_no("doesn't answer")

        tab.open("brokers/1")
        tab.see("Yes. Before you restart the next broker")
        tab.wait_for("the names of the other brokers", lambda: tab.text() and not tab.running)
        own.kill()
        tab.see_no("Yes.")
        tab.see("Not known", "The last answer is", "broker 2 on 127.0.0.1, broker 3 on 127.0.0.1")
        see_nothing_green(tab)


if __name__ == "__main__":
    brokers.main()

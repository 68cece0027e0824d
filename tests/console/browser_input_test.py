#!/usr/bin/env python3
"""How the console reads what people type, and whether they find what they look for. On a single broker."""

from browser import brokers
from browser_test import ConsoleTest


class Input(ConsoleTest):
    SIZE = 1

    def see_in_command(self, text):
        self.tab.wait_for(text, lambda: f"{text} " in f"{self.tab.command()} ")

    def assert_refused(self, label, text, message):
        self.tab.fill(label, text)
        self.tab.see(message)
        self.assertFalse(self.tab.evaluate("user.scope().querySelector('form').checkValidity()"))

    def test_takes_the_units_that_it_prints(self):
        tab = self.tab
        tab.open("topics")
        tab.click("Create topic")
        for text, ms in {"1w": 604_800_000, "30 days": 2_592_000_000, "No limit": -1, "5 min": 300_000,
                         "1 d 12 h": 129_600_000, "1.1 s": 1100, "6m": 360_000}.items():
            tab.fill("Retention", text)
            self.see_in_command(f"retention.ms={ms}")
        for text in ("6M", "1.500s", "0.4ms"):
            self.assert_refused("Retention", text, f'"{text}" isn\'t a valid time')

        tab.open("security/quotas")
        tab.click("Set limit")
        for limit, text, value in [("Produce", "1 MiB/s", "producer_byte_rate=1048576"),
                                   ("Consume", "512 B/s", "consumer_byte_rate=512"),
                                   ("Request time", "50%", "request_percentage=50"),
                                   ("Partition changes", "5/s", "controller_mutation_rate=5")]:
            tab.choose("Limit", limit)
            tab.fill("Value", text)
            self.see_in_command(value)

        tab.open("queues")
        tab.click("Create queue")
        tab.fill("Lock duration", "1 min 30 s")
        self.see_in_command("--lock 90000ms")
        self.assert_refused("Delay", "6M", "isn't a valid time")

    def test_hex_shows_the_same_bytes(self):
        tab = self.tab
        self.api.create_topic("bytes")
        self.api.create_topic("limits", configs={"table": "write"})
        for topic, button in [("bytes", "Produce"), ("limits", "Add key")]:
            tab.open(f"topics/{topic}")
            tab.click(button)
            tab.fill("Value", "80")
            tab.choose("Value as", "Hex")
            tab.wait_for("hex", lambda: tab.value("Value") == "38 30")
            tab.fill("Value", "80")
            tab.wait_for("no choice of text", lambda: "Text" not in tab.evaluate("user.control('Value as').innerText"))
            tab.fill("Value", "c3 a4")
            tab.choose("Value as", "Text" if topic == "limits" else "Text or JSON")
            tab.wait_for("text", lambda: tab.value("Value") == "ä")

    def test_reads_the_time_of_a_job(self):
        tab = self.tab
        self.api.create_topic("jobs")
        tab.open("topics/jobs")
        tab.click("Produce")
        self.assert_refused("Headers", "catamaran.deliver-at=2030-05-17T09:00:00", "use one with a zone")
        tab.fill("Headers", "catamaran.deliver-at = 2030-05-17T09:00:00Z\nnote= a = b")
        tab.click("Produce")
        tab.see("Stored in jobs-0")
        self.assertEqual([(each["key"], each["value"]) for each in self.cluster.records("jobs")[0]["headers"]],
                         [("catamaran.deliver-at", "2030-05-17T09:00:00Z"), ("note", " a = b")])

    def test_takes_a_principal_as_it_is(self):
        tab = self.tab
        self.api.call("SecurityService/UpdateUser", name="al", add_groups=["ops"])
        self.api.call("SecurityService/CreateAcls", acls=[
            {"principal": principal, "resource": "ACL_RESOURCE_TOPIC", "operation": "ACL_OPERATION_READ", "name": "pay"}
            for principal in ("User:al", "User:alice", "Group:team")])
        tab.open("security/check-access?user=Group:team&name=pay")
        tab.see("An ACL allows Group:team")
        tab.click("Users")
        tab.click("al")
        tab.see_column("ACLs", 0, ["User:al"])
        tab.click("Show all ACLs")
        tab.see("User:alice")

    def test_creates_a_table_after_a_correction(self):
        tab = self.tab
        tab.expect_errors(r"/CreateTopic.* 400 ")
        tab.open("topics")
        tab.click("Create topic")
        tab.choose("Table", "write: with conditions and leases")
        tab.fill("Name", "no spaces")
        tab.click("Create")
        tab.wait_for("the error", lambda: tab.evaluate("user.visible('.failure').length"))
        tab.fill("Name", "config")
        tab.wait_for("its end", lambda: not tab.evaluate("user.visible('.failure').length"))
        self.run_shown_command("--dry-run")
        tab.click("Create")
        tab.see("write table", "Add key")

    def test_names_a_broker_that_overrides_a_setting(self):
        self.api.call("ConfigService/UpdateBrokerConfig", broker_id=1, set_configs={"log.level": "info"})
        self.tab.open("settings?q=log.level")
        self.tab.see("Broker 1 overrides it with info.")

    def test_shows_the_progress_of_a_move(self):
        tab = self.tab
        self.api.create_topic("nomad", [{"value": 1}])
        tab.open("topics")
        tab.see("nomad")
        tab.change_answers("for (const each of answer.topics?.[0]?.partitions ?? []) each.target_replicas = [2]")
        tab.open("topics/nomad/partitions")
        tab.see("moving to 2", "0 B of ")

    def test_a_broker_needs_a_number(self):
        self.tab.open("brokers/abc")
        self.tab.see("There is no such page")

    def test_long_names_fit_a_phone(self):
        tab, name = self.tab, "long" * 30
        self.api.create_topic(name)
        tab.resize(375, 700)
        tab.open("topics?q=long")
        tab.see(name, "no limit")
        self.assertTrue(tab.evaluate("user.visible('.scroller').every((each) => each.scrollWidth <= each.clientWidth)"))
        tab.open(f"topics/{name}/settings")
        tab.see("min.cleanable.dirty.ratio")
        self.assertEqual(tab.evaluate("Math.max(...user.visible('.setting-name').map((each) => "
                                      "each.getClientRects().length))"), 1)


if __name__ == "__main__":
    brokers.main()

"""Runs Kafka's own command-line tools against three brokers."""

import base64
import re
from collections.abc import Iterable

import harness
import programs
from brokers import wait_for
from witness import Witness


class ToolsTest(harness.ClusterTest):
    BROKERS = 3
    cluster: harness.Cluster
    witness: Witness
    jvm: harness.Process

    @classmethod
    def setUpClass(cls) -> None:
        harness.fetch("java")
        super().setUpClass()
        cls.witness = Witness(cls.cluster)
        cls.jvm = cls.enterClassContext(
            harness.Process(cls.cluster.directory, "tools", programs.java(programs.KAFKA_VERSION, "Tools")))

    def tool(self, name: str, arguments: str = "", command: Iterable[str] = (), refused: bool = False) -> str:
        words = [f"org.apache.kafka.tools.{name}", *command, "--bootstrap-server", self.cluster.bootstrap]
        code, _, encoded = self.jvm.ask("\t".join(words + arguments.split())).partition(" ")
        output = base64.b64decode(encoded).decode()
        # Some tools print an error and end with 0.
        failed = code != "0" or re.search(r"(?m)^Error|Exception", re.sub(r"(?m)^\[.*\] WARN .*$", "", output))
        self.assertEqual(bool(failed), refused, f"{name} {arguments} ended with {code}:\n{output}")
        return output

    def wait_for_output(self, name: str, arguments: str, pattern: str) -> None:
        wait_for(lambda: f"{pattern!r} in:\n{self.tool(name, arguments)}",
                 lambda: re.search(pattern, self.tool(name, arguments)))

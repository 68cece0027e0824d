"""Measures the client libraries beside Kafka's clients, on three brokers with default settings.

speed   records per second in writing and reading, and the brokers' processor time for each record (speed.py)
idle    the open calls, memory and processor time that an idle group on 1,000 partitions costs the brokers (idle.py)
pauses  how long a group consumer gets no record when its broker is stopped or killed (pauses.py)

The link `near` is loopback. On the link `far`, a round trip takes 60 ms between clients and brokers, and 2 ms between
brokers. Records are written with three replicas and acks=all. Speed and pauses are medians of the rounds.
"""

import argparse
import tempfile

import arguments
import idle
import machine
import pauses
import speed
import systems

TOOLS = {"python": [], "go": ["go"], "java": ["java", "mvn"], "node": ["node", "npm"]}


def sizes(text: str) -> list[int]:
    return [arguments.number(1, 100_000)(each) for each in dict.fromkeys(text.split(","))]


def add_options(parser: arguments.Parser) -> None:
    parser.data(tempfile.gettempdir())
    parser.seconds(20, most=600)
    parser.rounds(3)
    parser.some("only", ("speed", "idle", "pauses"), "parts")
    parser.some("languages", TOOLS, "libraries of speed and pauses")
    parser.some("tasks", speed.TASKS, "of speed")
    parser.some("links", speed.LINKS, "of speed")
    parser.option("sizes", sizes, "100,1024", "bytes of a record of speed, with commas between")
    parser.option("read-replicas", arguments.number(1, systems.BROKERS), systems.BROKERS, "of the topic that is read")
    parser.option("partitions", arguments.number(1, 10_000), 3, "of a topic of speed")


def measure(options: argparse.Namespace) -> None:
    machine.need(*(tool for language in options.languages for tool in TOOLS[language]))
    if "speed" in options.only:
        speed.compare(options)
    if "idle" in options.only:
        with systems.Catamaran(options.build, options.data) as system:
            idle.show(system, options.seconds)
    if "pauses" in options.only:
        with systems.Catamaran(options.build, options.data) as system:
            pauses.compare(system.cluster, options.build.folder, options.languages, options.rounds)

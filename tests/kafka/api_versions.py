"""Runs clients_test.py against Apache Kafka, and writes the requests in Kafka's log as a table to api_versions.md."""

import collections
import json
import re
import sys
import unittest

import clients_test
import harness
import programs
import witness

TABLE = harness.HERE / "api_versions.md"
INTRODUCTION = f"""# What clients send

The versions of each API that the clients of `clients_test.py` send to Apache Kafka {programs.KAFKA_VERSION},
from its request log. [README.md](README.md#clients) has the clients' versions. To write this file again, run
`build/kafka/venv/bin/python tests/kafka/api_versions.py`.
"""


def requests_in(log):
    """Connection, key, name and version of what the clients under test have sent."""
    for found in re.finditer(r'"requestHeader":(\{.*?\}).*"connection":"(.*?)".*"listener":"PLAINTEXT"', log):
        header = json.loads(found[1])
        if header["clientId"] != witness.CLIENT_ID:
            name = header["requestApiKeyName"].title().replace("_", "")
            yield found[2], header["requestApiKey"], name, header["requestApiVersion"]


def main():
    clients = clients_test.Cases.__subclasses__()
    versions = collections.defaultdict(lambda: {client: set() for client in clients})
    owners = {}  # A fetch is logged when its wait ends, which can be during the next client's turn.
    with harness.ApacheKafka(request_log=True) as kafka, open(kafka.log, errors="replace") as log:
        harness.options.kafka = kafka.bootstrap
        for client in clients:
            tests = unittest.defaultTestLoader.loadTestsFromTestCase(client)
            if not unittest.TextTestRunner().run(tests).wasSuccessful():
                sys.exit(f"{client.__name__} fails with Apache Kafka, so {TABLE.name} is unchanged")
            for connection, key, name, version in requests_in(log.read()):
                versions[key, name][owners.setdefault(connection, client)].add(version)
    rows = [["key", "API", *(client.__name__ for client in clients)], ["---"] * (2 + len(clients))]
    rows += [[str(key), name, *(", ".join(map(str, sorted(each))) for each in sent.values())]
             for (key, name), sent in sorted(versions.items())]
    TABLE.write_text("\n".join([INTRODUCTION, *(f"| {' | '.join(row)} |" for row in rows), ""]))


if __name__ == "__main__":
    main()

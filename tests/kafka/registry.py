"""What the tests of the schema registry share."""

import contextlib
import unittest
from collections.abc import Iterator
from typing import Any, ClassVar

from confluent_kafka.schema_registry import SchemaRegistryClient, SchemaRegistryError

import harness
from witness import Witness


class RegistryTest(unittest.TestCase):
    """The tests of a class share one cluster, whose brokers serve the registry."""
    BROKERS = 1
    FLAGS: ClassVar[dict[str, object]] = {}
    cluster: ClassVar[harness.Cluster]
    witness: ClassVar[Witness]

    @classmethod
    def setUpClass(cls) -> None:
        if harness.options.kafka:
            raise unittest.SkipTest("needs brokers of Catamaran")
        cls.cluster = cls.enterClassContext(harness.Cluster(cls.BROKERS, cls.FLAGS, schemas=True))
        cls.witness = Witness(cls.cluster)
        cls.addClassCleanup(delattr, cls, "witness")  # or it would reconnect until the program ends

    def client(self, broker: Any = None, settings: dict[str, object] | None = None) -> Any:
        """Confluent's client for Python, with an empty cache."""
        url = f"http://{(broker or self.cluster.brokers[0]).schemas}"
        return self.enterContext(SchemaRegistryClient({"url": url, **(settings or {})}))

    @contextlib.contextmanager
    def refused(self, code: int, words: str = "") -> Iterator[None]:
        with self.assertRaisesRegex(SchemaRegistryError, words) as caught:
            yield
        error = caught.exception
        self.assertEqual((error.http_status_code, error.error_code), (code // 100, code), error)

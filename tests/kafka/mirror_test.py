"""MirrorMaker 2 copies records, topic settings and committed offsets from Apache Kafka to Catamaran, and back."""

import harness
import programs
from witness import Witness

PARTITIONS = 2
RECORDS = 100  # of each partition
COMMITTED = [RECORDS, RECORDS - 1]  # MirrorMaker translates offsets exactly only near the end
SETTINGS = {"retention.ms": "123456789", "cleanup.policy": "compact", "max.message.bytes": "2000000",
            "segment.jitter.ms": "5"}


def content(witness, topic):
    return [(each.partition(), each.timestamp(), each.key(), each.value(), each.headers())
            for each in witness.read(topic)]


class Mirror(harness.ClusterTest):
    BROKERS = 3

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.clusters = {"kafka": cls.enterClassContext(harness.ApacheKafka()), "catamaran": cls.cluster}
        cls.witnesses = {name: Witness(cluster) for name, cluster in cls.clusters.items()}
        for name, witness in cls.witnesses.items():
            witness.create("orders", PARTITIONS, SETTINGS)
            witness.write("orders", [{"partition": n % PARTITIONS, "key": f"k{n}", "value": f"{name}-{n}",
                                      "headers": {"n": str(n)}} for n in range(PARTITIONS * RECORDS)])
            witness.commit(f"readers-of-{name}", "orders", COMMITTED)
        file = programs.write_properties(cls.cluster.directory / "mirror.properties", cls.settings())
        cls.mirror = cls.enterClassContext(harness.Process(
            cls.cluster.directory, "mirror",
            programs.java("jars/connect", "org.apache.kafka.connect.mirror.MirrorMaker", file)))

    @classmethod
    def settings(cls):
        settings = {"clusters": ",".join(cls.clusters), "kafka->catamaran.enabled": "true",
                    "catamaran->kafka.enabled": "true", "sync.group.offsets.enabled": "true", "offset.lag.max": 0}
        for name, cluster in cls.clusters.items():
            settings |= {f"{name}.bootstrap.servers": cluster.bootstrap, f"{name}.plugin.discovery": "service_load",
                         f"{name}.offset.flush.interval.ms": 500}
        # The default of each cluster, since Kafka has one node.
        for topic in ("", "checkpoints.topic.", "heartbeats.topic.", "offset-syncs.topic.", "offset.storage.",
                      "status.storage.", "config.storage."):
            settings[f"{topic}replication.factor"] = -1
        for job in ("sync.topic.configs", "sync.group.offsets", "emit.checkpoints", "refresh.topics"):
            settings[f"{job}.interval.seconds"] = 1
        return settings

    def expect(self, what, function, expected):
        self.mirror.wait_for(what, lambda: function() == expected)

    def check(self, source_name, target_name):
        source, target = self.witnesses[source_name], self.witnesses[target_name]
        copy = f"{source_name}.orders"
        self.expect(f"the topic {copy}", lambda: len(target.partitions(copy)), PARTITIONS)
        target.wait_until_known(copy)
        records = content(source, "orders")
        self.assertEqual(len(records), PARTITIONS * RECORDS)
        self.expect("the records", lambda: content(target, copy), records)
        self.assertEqual({name: target.setting(copy, name) for name in SETTINGS}, SETTINGS)
        self.expect("the committed offsets", lambda: target.committed(f"readers-of-{source_name}", copy), COMMITTED)
        source.set("orders", "retention.ms", "987654321")
        self.expect("a changed setting", lambda: target.setting(copy, "retention.ms"), "987654321")
        # The copy must still take records with the settings that it has got.
        source.write("orders", [{"key": "last", "value": "last"}])
        self.expect("a later record", lambda: content(target, copy), content(source, "orders"))

    def test_from_kafka(self):
        self.check("kafka", "catamaran")

    def test_to_kafka(self):
        self.check("catamaran", "kafka")


if __name__ == "__main__":
    harness.main()

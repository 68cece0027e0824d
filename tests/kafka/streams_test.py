"""An application of Kafka Streams (java/Hashtags.java) is killed, loses its disk, and still counts right."""

import collections
import random
import time

import harness
import programs
from harness import eventually
from witness import Witness

POSTS = 3000  # before the kill, and again after it
PARTITIONS = 3
MINUTE_MS = 60000
LIKES_MIN = 10
REPARTITION_TOPIC = "hashtags-by-tag-repartition"


class Streams(harness.ClusterTest):
    BROKERS = 3

    def post(self):
        """Writes posts of the same five minutes each time, and counts their hashtags plainly."""
        posts = []
        for _ in range(POSTS):
            likes, timestamp = self.chance.randrange(20), self.start_ms + self.chance.randrange(5 * MINUTE_MS)
            hashtags = [f"#tag{n}" for n in self.chance.sample(range(20), self.chance.randrange(4))]
            posts.append({"key": f"author{self.chance.randrange(100)}", "timestamp": timestamp,
                          "value": " ".join([str(likes), "look at this", *hashtags])})
            if likes >= LIKES_MIN:
                self.expected.update(f"{hashtag} {timestamp - timestamp % MINUTE_MS}" for hashtag in hashtags)
        self.witness.write("posts", posts)
        self.posted += POSTS

    def settings_files(self):
        return []

    def count(self, name):
        """Starts the application without local state, and compares its result when it has committed everything."""
        directory = self.cluster.directory
        # RocksDB unpacks its library into the temporary directory, where a kill leaves it.
        application = self.start(name, programs.java("jars/streams", f"-Djava.io.tmpdir={directory}", "Hashtags",
                                                     self.cluster.bootstrap, directory / name, *self.settings_files()))
        application.wait_for("its state", application.lines)
        for topic, records in (("posts", self.posted), (REPARTITION_TOPIC, self.expected.total())):
            application.wait_for(f"commits of {topic}",
                                 lambda: sum(self.witness.committed("hashtags", topic)) >= records)
        self.assertEqual({each.key().decode(): int(each.value()) for each in self.witness.read("counts")},
                         dict(self.expected))
        return application

    def test_state_is_restored_after_a_kill(self):
        harness.fetch("java")
        self.witness = Witness(self.cluster)
        self.chance = random.Random(1)
        self.start_ms = int(time.time()) * 1000 - 10 * MINUTE_MS
        self.expected = collections.Counter()
        self.posted = 0
        for topic in ("posts", "counts"):
            self.witness.create(topic, PARTITIONS)

        self.post()
        # After a commit: at least once permits counting again what isn't committed, so no exact result could be asked.
        self.count("first").kill()
        windows = len(self.expected)
        self.post()
        second = self.count("second")
        self.assertGreaterEqual(sum(map(int, second.lines())), windows, "too little state was restored")
        # Streams deletes what it has processed.
        eventually(lambda: len(self.witness.read(REPARTITION_TOPIC)) < self.expected.total(), True)


if __name__ == "__main__":
    harness.main()

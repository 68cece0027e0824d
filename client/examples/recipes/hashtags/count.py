#!/usr/bin/env python3
"""Counts the hashtags of each minute exactly once, with Quix Streams (docs/develop/recipes.md).

    count.py --brokers 127.0.0.1:9092

A value of the topic `posts` is a text, and the record's timestamp gives its minute. For each hashtag in it, the topic
`hashtags` gets the new count, such as {"tag": "#boats", "minute_ms": 1700000040000, "count": 3}.
"""

import argparse
import datetime
import re

from quixstreams import Application


def tags_of(post: bytes | None) -> list[str]:
    return re.findall(r"#\w+", (post or b"").decode(errors="replace").lower())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--brokers", default="127.0.0.1:9092", help="addresses for Kafka's clients: %(default)s")
    parser.add_argument("--name", default="hashtags-1", help="of this instance, also after a restart: %(default)s")
    parser.add_argument("--state", default="state", help="folder for a local copy of the counts: %(default)s")
    parser.add_argument("--grace-hours", type=float, default=24, help="how late a post still counts: %(default)s")
    options = parser.parse_args()

    application = Application(
        broker_address=options.brokers,
        consumer_group="hashtags",
        auto_offset_reset="earliest",
        processing_guarantee="exactly-once",
        commit_interval=1,
        state_dir=options.state,
        # With these ids, a restart doesn't wait for the timeouts of the killed instance's transaction and session.
        # Closing idle connections wakes a commit that librdkafka has left waiting for a failed broker.
        producer_extra_config={"transactional.id": options.name, "connections.max.idle.ms": 5000},
        consumer_extra_config={"group.instance.id": options.name},
    )
    posts = application.topic("posts", value_deserializer="bytes")
    counts = application.topic("hashtags", key_serializer="str", value_serializer="json")
    (
        application.dataframe(posts)
        .apply(tags_of, expand=True)
        .group_by(lambda tag: tag, name="tag")
        .tumbling_window(datetime.timedelta(minutes=1), grace_ms=datetime.timedelta(hours=options.grace_hours))
        .count()
        .current()
        .apply(lambda window, tag, *_: {"tag": tag, "minute_ms": window["start"], "count": window["value"]},
               metadata=True)
        .to_topic(counts)
    )
    application.run()


if __name__ == "__main__":
    main()

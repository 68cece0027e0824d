"""The settings that `create_topic` and `create_queue` send."""

from __future__ import annotations

import unittest
from datetime import timedelta
from typing import Any

from mock_broker import MockBroker, fail

from catamaran import Admin, QueueExistsError, _proto


class SettingsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.broker = MockBroker()
        self.addCleanup(self.broker.close)
        self.broker.on_call = self.answer
        self.admin = Admin(self.broker.address)
        self.addCleanup(self.admin.close)

    def answer(self, name: str, request: Any, context: Any) -> Any:
        self.request = request
        if name == "TopicService/CreateTopic":
            return _proto.CreateTopicResponse()
        if request.queue == "old":
            fail(context, self.broker.codes.ALREADY_EXISTS, "QUEUE_EXISTS")
        return _proto.CreateQueueResponse(configs=request.configs)

    def test_values_have_their_natural_types(self) -> None:
        self.admin.create_topic(
            "t", configs={"a": 7, "b": 1e9, "c": 0.5, "d": True, "e": ["x", "y"], "f.ms": timedelta(days=1), "g": "1"}
        )
        texts = {"a": "7", "b": "1000000000", "c": "0.5", "d": "true", "e": "x,y", "f.ms": "86400000", "g": "1"}
        self.assertEqual(texts, dict(self.request.configs))
        self.assertEqual({"a": "7"}, self.admin.create_queue("q", "t", {"a": 7}))
        for value in None, timedelta(1), {"a": 1}:
            with self.assertRaisesRegex(TypeError, "isn't a valid value of retention.bytes"):
                self.admin.create_topic("t", configs={"retention.bytes": value})  # type: ignore[dict-item]

    def test_times_and_sizes_can_have_a_unit(self) -> None:
        for name, value, sent in [
            ("retention.ms", "7d", "604800000"),
            ("segment.ms", "250ms", "250"),
            ("retention.bytes", "1GB", "1000000000"),
            ("segment.bytes", "512MiB", "536870912"),
            ("max.message.bytes", "2m", "2097152"),
            ("share.retry.backoff.ms", "1s,0,2m", "1000,0,120000"),
            ("retention.ms", "-1", "-1"),
            ("retention.ms", "1GB", "1GB"),
            ("retention.ms", "1M", "1M"),
            ("retention.ms", "1w1.5h", "610200000"),
            ("retention.bytes", "1.5Gi", "1610612736"),
            ("share.retry.backoff.ms", "1s, 5s", "1000,5000"),
            ("retention.ms", "1.500s", "1.500s"),
            ("retention.ms", "1h30", "1h30"),
            ("retention.ms", "0.5ms", "0.5ms"),
            ("retention.bytes", "7d", "7d"),
            ("errors.deadletterqueue.topic.name", "7d", "7d"),
        ]:
            self.admin.create_topic("t", configs={name: value})
            self.assertEqual({name: sent}, dict(self.request.configs))

    def test_a_queue_takes_the_words_of_the_command_line(self) -> None:
        cases: list[tuple[dict[str, Any], str, str]] = [
            ({"attempts": 3}, "share.delivery.count.limit", "3"),
            ({"lock": 1.5}, "share.record.lock.duration.ms", "1500"),
            ({"backoff": [1, timedelta(minutes=1)]}, "share.retry.backoff.ms", "1000,60000"),
            ({"backoff": 2}, "share.retry.backoff.ms", "2000"),
            ({"backoff": []}, "share.retry.backoff.ms", ""),
            ({"order_by_key": True}, "share.ordering", "key"),
            ({"dead_letters": "dead"}, "errors.deadletterqueue.topic.name", "dead"),
            ({"dead_letters": False}, "errors.deadletterqueue.topic.name", ""),
            ({"start": "latest"}, "share.auto.offset.reset", "latest"),
            ({"start": timedelta(hours=1)}, "share.auto.offset.reset", "by_duration:PT3600S"),
        ]
        for words, name, text in cases:
            self.assertEqual({name: text}, self.admin.create_queue("q", "t", **words))
        self.assertEqual(({}, True), (self.admin.create_queue("q", "t", dry_run=True), self.request.validate_only))
        self.assertEqual({}, self.admin.create_queue("old", "t", if_not_exists=True))
        self.assertRaises(QueueExistsError, self.admin.create_queue, "old", "t")

    def test_an_invalid_word_is_named(self) -> None:
        for word, value in ("lock", "30s"), ("lock", -1), ("backoff", "1s"), ("dead_letters", True), ("start", "now"):
            words: dict[str, Any] = {word: value}
            with self.assertRaisesRegex((TypeError, ValueError), f"^{word} .* isn't"):
                self.admin.create_queue("q", "t", **words)
        with self.assertRaisesRegex(ValueError, "share.delivery.count.limit is set both"):
            self.admin.create_queue("q", "t", {"share.delivery.count.limit": 2}, attempts=3)


if __name__ == "__main__":
    unittest.main()

"""The driver of aiokafka, which can't delete groups."""

import asyncio
import itertools
from collections.abc import Iterable
from typing import Any, ClassVar

import aiokafka
from aiokafka import admin
from aiokafka.admin.config_resource import ConfigResource, ConfigResourceType

import serve


def check(results: Iterable[Any]) -> None:
    """Most calls of the admin client return the broker's answer without looking at it."""
    for result in results:
        if result["error_code"]:
            raise aiokafka.errors.for_code(result["error_code"])(result)


class Commands:
    producers: ClassVar[dict[str, aiokafka.AIOKafkaProducer]] = {}

    def __init__(self, bootstrap: str, client: admin.AIOKafkaAdminClient) -> None:
        self.bootstrap = bootstrap
        self.admin = client

    async def produce(self, topic: str, codec: str, *records: str) -> list[int]:
        async with aiokafka.AIOKafkaProducer(bootstrap_servers=self.bootstrap, linger_ms=100, enable_idempotence=True,
                                             compression_type=None if codec == "none" else codec) as producer:
            futures = [await producer.send(topic, value, key, 0, timestamp, headers)
                       for timestamp, key, value, headers in map(serve.parse, records)]
            return [(await future).offset for future in futures]

    async def consume(self, topic: str, offset: str, count: str) -> list[str]:
        partition = aiokafka.TopicPartition(topic, 0)
        async with aiokafka.AIOKafkaConsumer(bootstrap_servers=self.bootstrap) as consumer:
            consumer.assign([partition])
            consumer.seek(partition, int(offset))
            records = [await consumer.getone() for _ in range(int(count))]
        return [serve.show(each.offset, each.timestamp, each.key, each.value, each.headers) for each in records]

    async def offset(self, topic: str, time: str) -> list[int]:
        partition = aiokafka.TopicPartition(topic, 0)
        async with aiokafka.AIOKafkaConsumer(topic, bootstrap_servers=self.bootstrap) as consumer:
            if int(time) >= 0:
                return [(await consumer.offsets_for_times({partition: int(time)}))[partition].offset]
            find = consumer.beginning_offsets if time == "-2" else consumer.end_offsets
            return [(await find([partition]))[partition]]

    async def brokers(self) -> list[str]:
        return [f"{broker['host']}:{broker['port']}" for broker in (await self.admin.describe_cluster())["brokers"]]

    async def topics(self) -> list[str]:
        return list(await self.admin.list_topics())

    async def partitions(self, topic: str) -> list[int]:
        return [len((await self.admin.describe_topics([topic]))[0]["partitions"])]

    async def create(self, topic: str, count: str, name: str, value: str) -> None:
        # aiokafka can't leave the replication factor to the broker.
        new = admin.NewTopic(topic, int(count), len(await self.brokers()), topic_configs={name: value})
        check((await self.admin.create_topics([new])).to_object()["topic_errors"])

    async def grow(self, topic: str, count: str) -> None:
        await self.admin.create_partitions({topic: admin.NewPartitions(int(count))})

    async def get(self, topic: str, name: str) -> list[str]:
        (answer,) = await self.admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, topic, {name: None})])
        return [entry["config_value"] for entry in answer.to_object()["resources"][0]["config_entries"]]

    async def set(self, topic: str, name: str, value: str) -> None:
        (answer,) = await self.admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, {name: value})])
        check(answer.to_object()["resources"])

    async def delete_records(self, topic: str, offset: str) -> None:
        await self.admin.delete_records({aiokafka.TopicPartition(topic, 0): admin.RecordsToDelete(int(offset))})

    async def delete(self, topic: str) -> None:
        check((await self.admin.delete_topics([topic])).to_object()["topic_error_codes"])

    async def groups(self) -> list[str]:
        return [group for group, *_ in await self.admin.list_consumer_groups()]

    async def members(self, group: str) -> list[int]:
        (answer,) = await self.admin.describe_consumer_groups([group])
        return [len(answer.to_object()["groups"][0]["members"])]

    async def committed(self, group: str) -> list[int]:
        return [each.offset for each in (await self.admin.list_consumer_group_offsets(group)).values()]

    async def begin(self, name: str) -> None:
        if name not in self.producers:
            self.producers[name] = aiokafka.AIOKafkaProducer(bootstrap_servers=self.bootstrap, transactional_id=name)
            await self.producers[name].start()
        await self.producers[name].begin_transaction()

    async def write(self, name: str, topic: str, partition: str, value: str) -> None:
        await self.producers[name].send_and_wait(topic, value.encode(), partition=int(partition))

    async def advance(self, name: str, offset: str) -> None:
        await self.producers[name].send_offsets_to_transaction({aiokafka.TopicPartition(name, 0): int(offset)}, name)

    async def commit(self, name: str) -> None:
        await self.producers[name].commit_transaction()

    async def abort(self, name: str) -> None:
        await self.producers[name].abort_transaction()

    async def read_committed(self, topic: str, count: str) -> list[str]:
        async with aiokafka.AIOKafkaConsumer(bootstrap_servers=self.bootstrap, isolation_level="read_committed",
                                             auto_offset_reset="earliest") as consumer:
            consumer.assign([aiokafka.TopicPartition(topic, 0)])
            return [(await consumer.getone()).value.decode() for _ in range(int(count))]


class Driver:
    """Runs an event loop during each command."""

    def __init__(self, _variant: str, bootstrap: str) -> None:
        self.bootstrap = bootstrap
        self.runner = asyncio.Runner()

    def __getattr__(self, command: str) -> Any:
        return lambda *words: self.runner.run(self.run(command, *words))

    async def run(self, command: str, *words: str) -> Any:
        client = admin.AIOKafkaAdminClient(bootstrap_servers=self.bootstrap)
        await client.start()
        try:
            return await getattr(Commands(self.bootstrap, client), command)(*words)
        finally:
            await client.close()


async def member(_variant: str, bootstrap: str, group: str, topic: str) -> None:
    async with aiokafka.AIOKafkaConsumer(topic, bootstrap_servers=bootstrap, group_id=group,
                                         auto_offset_reset="earliest", auto_commit_interval_ms=100,
                                         heartbeat_interval_ms=200) as consumer:
        assigned: set[int] = set()
        while serve.input_is_open():
            for record in itertools.chain(*(await consumer.getmany(timeout_ms=100)).values()):
                serve.say("record", record.value.decode())
            if (now := {each.partition for each in consumer.assignment()}) != assigned:
                assigned = now
                serve.say("assigned", *assigned)


if __name__ == "__main__":
    serve.main(Driver, lambda *words: asyncio.run(member(*words)))

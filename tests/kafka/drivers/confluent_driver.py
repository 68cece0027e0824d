"""The driver of confluent-kafka. Its variant is the group protocol."""

import confluent_kafka as client
from confluent_kafka import admin

import serve


def only(futures):
    (future,) = futures.values()
    return future.result()


def checked(result):
    if result.error():
        raise client.KafkaException(result.error())
    return result


class Driver:
    def __init__(self, _protocol, bootstrap):
        self.settings = {"bootstrap.servers": bootstrap}
        self.admin = admin.AdminClient(self.settings)
        self.consumer = client.Consumer({**self.settings, "group.id": "unused", "enable.auto.commit": False,
                                         "check.crcs": True, "fetch.wait.max.ms": serve.FETCH_WAIT_MS})
        self.producers = {}
        self.opened = None

    def produce(self, topic, codec, *records):
        producer = client.Producer({**self.settings, "compression.type": codec, "enable.idempotence": True,
                                    "linger.ms": 100})
        reports = []
        for timestamp, key, value, headers in map(serve.parse, records):
            producer.produce(topic, value, key, 0, timestamp=timestamp, headers=headers,
                             on_delivery=lambda _, message: reports.append(message))
        producer.flush()
        return [checked(message).offset() for message in reports]

    def send(self, topic, name, value):
        if name not in self.producers:
            self.producers[name] = client.Producer({**self.settings, "enable.idempotence": True})
        reports = []
        self.producers[name].produce(topic, value, on_delivery=lambda _, message: reports.append(message))
        self.producers[name].flush()
        checked(*reports)

    def consume(self, topic, offset, count):
        self.consumer.assign([client.TopicPartition(topic, 0, int(offset))])
        records = [serve.show(each.offset(), each.timestamp()[1], each.key(), each.value(), each.headers())
                   for each in map(checked, self.consumer.consume(int(count)))]
        self.consumer.unassign()
        return records

    def offset(self, topic, time):
        spec = {"-2": admin.OffsetSpec.earliest(), "-1": admin.OffsetSpec.latest()}.get(time)
        spec = spec or admin.OffsetSpec.for_timestamp(int(time))
        return [only(self.admin.list_offsets({client.TopicPartition(topic, 0): spec})).offset]

    def brokers(self):
        return [f"{node.host}:{node.port}" for node in self.admin.describe_cluster().result().nodes]

    def topics(self):
        return self.admin.list_topics().topics

    def partitions(self, topic):
        return [len(only(self.admin.describe_topics(client.TopicCollection([topic]))).partitions)]

    def create(self, topic, count, name, value):
        only(self.admin.create_topics([admin.NewTopic(topic, int(count), config={name: value})]))

    def grow(self, topic, count):
        only(self.admin.create_partitions([admin.NewPartitions(topic, int(count))]))

    def get(self, topic, name):
        return [only(self.admin.describe_configs([admin.ConfigResource("topic", topic)]))[name].value]

    def set(self, topic, name, value):
        entry = admin.ConfigEntry(name, value, incremental_operation=admin.AlterConfigOpType.SET)
        only(self.admin.incremental_alter_configs([admin.ConfigResource("topic", topic, incremental_configs=[entry])]))

    def delete_records(self, topic, offset):
        only(self.admin.delete_records([client.TopicPartition(topic, 0, int(offset))]))

    def delete(self, topic):
        only(self.admin.delete_topics([topic]))

    def groups(self):
        listed = self.admin.list_consumer_groups().result()
        if listed.errors:
            raise client.KafkaException(listed.errors[0])
        return [group.group_id for group in listed.valid]

    def members(self, group):
        return [len(only(self.admin.describe_consumer_groups([group])).members)]

    def committed(self, group):
        found = only(self.admin.list_consumer_group_offsets([client.ConsumerGroupTopicPartitions(group)]))
        return [partition.offset for partition in found.topic_partitions]

    def delete_group(self, group):
        only(self.admin.delete_consumer_groups([group]))

    def begin(self, name):
        if name not in self.producers:
            self.producers[name] = client.Producer({**self.settings, "transactional.id": name})
            self.producers[name].init_transactions()
        self.producers[name].begin_transaction()

    def write(self, name, topic, partition, value):
        reports = []
        self.producers[name].produce(topic, value, partition=int(partition),
                                     on_delivery=lambda _, message: reports.append(message))
        self.producers[name].flush()
        checked(*reports)

    def advance(self, name, offset):
        consumer = client.Consumer({"group.id": name})
        self.producers[name].send_offsets_to_transaction([client.TopicPartition(name, 0, int(offset))],
                                                         consumer.consumer_group_metadata())
        consumer.close()

    def commit(self, name):
        self.producers[name].commit_transaction()

    def abort(self, name):
        self.producers[name].abort_transaction()

    def read_committed(self, topic, count):
        """That is librdkafka's default."""
        self.consumer.assign([client.TopicPartition(topic, 0, 0)])
        values = [checked(each).value().decode() for each in self.consumer.consume(int(count))]
        self.consumer.unassign()
        return values

    def open(self, topic, isolation, time=None):
        if self.opened is not None:
            self.opened.close()
        self.opened = client.Consumer({**self.settings, "group.id": "opened", "isolation.level": isolation})
        start = [client.TopicPartition(topic, 0, int(time or 0))]
        self.opened.assign(self.opened.offsets_for_times(start) if time else start)

    def take(self, count):
        return [checked(self.opened.poll()).value().decode() for _ in range(int(count))]


def member(protocol, bootstrap, group, topic):
    settings = {"bootstrap.servers": bootstrap, "group.id": group, "group.protocol": protocol,
                "auto.offset.reset": "earliest", "auto.commit.interval.ms": 100}
    if protocol == "classic":
        settings["heartbeat.interval.ms"] = 200
    consumer = client.Consumer(settings)
    consumer.subscribe([topic])
    assigned = []
    while serve.input_is_open():
        if (message := consumer.poll(0.1)) is not None:
            serve.say("record", checked(message).value().decode())
        if (now := [each.partition for each in consumer.assignment()]) != assigned:
            assigned = now
            serve.say("assigned", *assigned)
    consumer.close()


if __name__ == "__main__":
    serve.main(Driver, member)

"""The driver of kafka-python."""

import itertools

import kafka
from kafka.admin import ConfigResource

import serve


def check(result):
    if result != "OK":
        raise kafka.errors.KafkaError(result)


class Driver:
    def __init__(self, _variant, bootstrap):
        self.servers = bootstrap.split(",")
        self.admin = kafka.KafkaAdminClient(bootstrap_servers=self.servers)
        self.consumer = kafka.KafkaConsumer(bootstrap_servers=self.servers, fetch_max_wait_ms=serve.FETCH_WAIT_MS)
        self.producers = {}

    def produce(self, topic, codec, *records):
        producer = kafka.KafkaProducer(bootstrap_servers=self.servers, linger_ms=100,
                                       compression_type=None if codec == "none" else codec)
        futures = [producer.send(topic, value, key, headers, 0, timestamp)
                   for timestamp, key, value, headers in map(serve.parse, records)]
        offsets = [future.get().offset for future in futures]
        producer.close()
        return offsets

    def consume(self, topic, offset, count):
        partition = kafka.TopicPartition(topic, 0)
        self.consumer.assign([partition])
        self.consumer.seek(partition, int(offset))
        return [serve.show(each.offset, each.timestamp, each.key, each.value, each.headers)
                for each in itertools.islice(self.consumer, int(count))]

    def offset(self, topic, time):
        partition = kafka.TopicPartition(topic, 0)
        return [self.admin.list_partition_offsets({partition: int(time)})[partition].offset]

    def brokers(self):
        return [f"{broker['host']}:{broker['port']}" for broker in self.admin.describe_cluster()["brokers"]]

    def topics(self):
        return self.admin.list_topics()

    def partitions(self, topic):
        return [len(self.admin.describe_topics([topic])[0]["partitions"])]

    def create(self, topic, count, name, value):
        self.admin.create_topics({topic: {"num_partitions": int(count), "configs": {name: value}}})

    def grow(self, topic, count):
        self.admin.create_partitions({topic: int(count)})

    def get(self, topic, name):
        return [self.admin.describe_configs([ConfigResource("topic", topic)])["topic"][topic][name]["value"]]

    def set(self, topic, name, value):
        check(self.admin.alter_configs([ConfigResource("topic", topic, {name: value})])["topic"][topic])

    def delete_records(self, topic, offset):
        self.admin.delete_records({kafka.TopicPartition(topic, 0): int(offset)})

    def delete(self, topic):
        self.admin.delete_topics([topic])

    def groups(self):
        return [group["group_id"] for group in self.admin.list_groups()]

    def members(self, group):
        return [len(self.admin.describe_groups([group])[group]["members"])]

    def committed(self, group):
        return [each.offset for each in self.admin.list_group_offsets(group)[group].values()]

    def delete_group(self, group):
        check(self.admin.delete_groups([group])[group])

    def begin(self, name):
        if name not in self.producers:
            self.producers[name] = kafka.KafkaProducer(bootstrap_servers=self.servers, transactional_id=name)
            self.producers[name].init_transactions()
        self.producers[name].begin_transaction()

    def write(self, name, topic, partition, value):
        self.producers[name].send(topic, value.encode(), partition=int(partition)).get()

    def advance(self, name, offset):
        offsets = {kafka.TopicPartition(name, 0): kafka.OffsetAndMetadata(int(offset), "", -1)}
        self.producers[name].send_offsets_to_transaction(offsets, name)

    def commit(self, name):
        self.producers[name].commit_transaction()

    def abort(self, name):
        self.producers[name].abort_transaction()

    def read_committed(self, topic, count):
        consumer = kafka.KafkaConsumer(bootstrap_servers=self.servers, isolation_level="read_committed",
                                       auto_offset_reset="earliest")
        consumer.assign([kafka.TopicPartition(topic, 0)])
        values = [each.value.decode() for each in itertools.islice(consumer, int(count))]
        consumer.close()
        return values


def member(_variant, bootstrap, group, topic):
    consumer = kafka.KafkaConsumer(topic, bootstrap_servers=bootstrap.split(","), group_id=group,
                                   auto_offset_reset="earliest", auto_commit_interval_ms=100, heartbeat_interval_ms=200)
    assigned = set()
    while serve.input_is_open():
        for record in itertools.chain(*consumer.poll(100).values()):
            serve.say("record", record.value.decode())
        if (now := {each.partition for each in consumer.assignment()}) != assigned:
            assigned = now
            serve.say("assigned", *assigned)
    consumer.close()


if __name__ == "__main__":
    serve.main(Driver, member)

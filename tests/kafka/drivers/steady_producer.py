"""steady_producer.py BOOTSTRAP TOPIC NAME: writes NAME-0, NAME-1 ... with idempotence until its input ends.

Prints the partition, offset and value of each acknowledged record. Fails if a record fails.
"""

import sys

import confluent_kafka as client

import serve


def report(error, record):
    if error:
        raise client.KafkaException(error)
    serve.say(record.partition(), record.offset(), record.value().decode())


def main(bootstrap, topic, name):
    producer = client.Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "linger.ms": 0})
    sent = 0
    while serve.input_is_open(seconds=0.002):
        producer.produce(topic, f"{name}-{sent}", key=str(sent), on_delivery=report)
        producer.poll(0)
        sent += 1
    producer.flush()


if __name__ == "__main__":
    main(*sys.argv[1:])

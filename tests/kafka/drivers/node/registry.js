// The driver of @kafkajs/confluent-schema-registry (../../README.md).
'use strict';

const readline = require('node:readline');
const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry');
const { Kafka, Partitioners, logLevel } = require('kafkajs');

const kafka = new Kafka({ brokers: process.argv[3].split(','), logLevel: logLevel.NOTHING });
const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
// A new one for each command, so that its cache answers nothing.
const registry = () => new SchemaRegistry({ host: process.env.DRIVER_REGISTRY });

const commands = {
  async write(topic, id, content) {
    const [{ baseOffset }] = await producer.send({ topic, messages: [{ value: await registry().encode(id, content) }] });
    return Number(baseOffset);
  },
  async read(topic) {
    const consumer = kafka.consumer({ groupId: `${topic}-reader`, maxWaitTimeInMs: 10 });
    await consumer.subscribe({ topic, fromBeginning: true });
    const value = await new Promise((resolve, reject) => {
      consumer.run({ eachMessage: async ({ message }) => resolve(message.value) }).catch(reject);
    });
    await consumer.disconnect();
    return registry().decode(value);
  },
};

async function serve() {
  await producer.connect();
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [command, ...words] = line.split(' ');
    const target = command in commands ? commands : registry();
    try {
      console.log('ok', JSON.stringify(await target[command](...words.map((word) => JSON.parse(word)))));
    } catch (error) {
      console.log('error', JSON.stringify(error.message));
    }
  }
  await producer.disconnect();
}

serve();

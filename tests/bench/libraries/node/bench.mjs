// Writes or reads records with one client, and prints how long that took. ../speed.py has the arguments.
import { randomBytes, randomUUID } from 'node:crypto';
import { createRequire } from 'node:module';
import { Consumer, Producer } from '../../../../client/node/index.js';

// kafkajs doesn't batch by itself, and its idempotent producer has one request in flight for each broker. It spreads the
// records of a `send` over all partitions. A second `send` prepares its requests while those of the first are away.
const KAFKA_PARTITION_BYTES = 256 << 10;
const KAFKA_SEND_BYTES_MAX = 4 << 20;
const KAFKA_SENDS = 2;
// Its consumer has one fetch in flight for each broker, by default of 1 MiB for each partition.
const KAFKA_FETCH = { maxBytesPerPartition: 4 << 20, maxBytes: 32 << 20 };

const [client, action, address, topic, ...numbers] = process.argv.slice(2);
const [count, bytes] = numbers.map(Number);
const group = `bench-${randomUUID()}`;

function connectKafka() {
  const { Kafka, logLevel } = createRequire(new URL('../../../../build/kafka/node/', import.meta.url))('kafkajs');
  return new Kafka({ brokers: address.split(','), logLevel: logLevel.ERROR });
}

async function partitionCount(kafka) {
  const admin = kafka.admin();
  await admin.connect();
  const { topics: [{ partitions }] } = await admin.fetchTopicMetadata({ topics: [topic] });
  await admin.disconnect();
  return partitions.length;
}

/** Returns a function that takes each value, and returns the milliseconds since the first one after the last. */
function stopwatch() {
  let read = 0;
  let began = 0;
  return (value) => {
    if (value.length !== bytes) throw new Error(`a value has ${value.length} bytes, not ${bytes}`);
    if (read++ === 0) began = performance.now();
    return read === count ? performance.now() - began : undefined;
  };
}

// Each returns its milliseconds.
const programs = {
  async 'catamaran write'(value) {
    // Each failure causes a warning, so the promises needn't be kept.
    const producer = new Producer(address, { onWarning(text) { throw new Error(text); } });
    const began = performance.now();
    for (let i = 0; i < count; i++) {
      await producer.ready();
      producer.send(topic, { value });
    }
    await producer.flush();
    const elapsed = performance.now() - began;
    await producer.close();
    return elapsed;
  },

  async 'catamaran read'() {
    const take = stopwatch();
    for await (const { value } of new Consumer(address, group, topic)) {
      const elapsed = take(value);
      if (elapsed !== undefined) return elapsed;
    }
  },

  async 'kafka write'(value) {
    const kafka = connectKafka();
    const sendBytes = Math.min(await partitionCount(kafka) * KAFKA_PARTITION_BYTES, KAFKA_SEND_BYTES_MAX);
    const perSend = Math.ceil(sendBytes / (bytes + 16));
    const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
    await producer.connect();
    let left = count;
    const began = performance.now();
    await Promise.all(Array.from({ length: KAFKA_SENDS }, async () => {
      while (left > 0) {
        const messages = Array.from({ length: Math.min(left, perSend) }, () => ({ value }));
        left -= messages.length;
        await producer.send({ topic, acks: -1, messages });
      }
    }));
    const elapsed = performance.now() - began;
    await producer.disconnect();
    return elapsed;
  },

  async 'kafka read'() {
    const take = stopwatch();
    const consumer = connectKafka().consumer({ groupId: group, ...KAFKA_FETCH });
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    const elapsed = await new Promise((resolve, reject) => {
      consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error));
      consumer.run({
        async eachBatch({ batch }) {
          for (const { value } of batch.messages) {
            const result = take(value);
            if (result !== undefined) resolve(result);
          }
        },
      }).catch(reject);
    });
    await consumer.disconnect();
    return elapsed;
  },
};

const program = programs[`${client} ${action}`];
if (!program || !(count > 0 && bytes >= 0)) {
  console.error('usage: bench.mjs catamaran|kafka write|read ADDRESS TOPIC RECORDS BYTES');
  process.exit(2);
}
process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1';
console.log(JSON.stringify({ records: count, seconds: await program(randomBytes(bytes)) / 1000 }));

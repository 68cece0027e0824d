// The driver of kafkajs (../../README.md).
'use strict';

const readline = require('node:readline');
const { Kafka, CompressionCodecs, CompressionTypes, ConfigResourceTypes, Partitioners, logLevel } = require('kafkajs');
const lz4 = require('lz4js');
const zstd = require('@bokuweb/zstd-wasm');

// kafkajs brings only gzip.
const codecOf = (library) => () => ({
  compress: async (encoder) => Buffer.from(library.compress(encoder.buffer)),
  decompress: async (buffer) => Buffer.from(library.decompress(buffer)),
});
CompressionCodecs[CompressionTypes.Snappy] = require('kafkajs-snappy');
CompressionCodecs[CompressionTypes.LZ4] = codecOf({
  decompress: lz4.decompress,
  compress(bytes) {
    // lz4js marks its blocks as dependent, which Kafka refuses. A batch is a single block, so only the frame's
    // descriptor must change: independent blocks, at most 4 MiB, and its checksum.
    const frame = lz4.compress(bytes);
    frame.set([0x60, 0x70, 0x73], 4);
    return frame;
  },
});
CompressionCodecs[CompressionTypes.ZSTD] = codecOf(zstd);
const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];

const [, bootstrap, ...membership] = process.argv.slice(2);
const kafka = new Kafka({
  brokers: bootstrap.split(','),
  logLevel: logLevel.WARN,
  logCreator: () => ({ log }) => console.error(JSON.stringify(log)),
});
const admin = kafka.admin();
const type = ConfigResourceTypes.TOPIC;

// kafkajs reads only as a member of a group. The member is paused between commands.
let reader;
async function startReader(topic) {
  await reader?.consumer.disconnect();
  const consumer = kafka.consumer({ groupId: `${topic}-reader`, maxWaitTimeInMs: 10 });
  reader = { topic, consumer };
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || reader.fail(payload.error));
  await consumer.subscribe({ topic });
  await consumer.run({ autoCommit: false, eachMessage: async ({ message }) => reader.take(message) });
}

// By transactional id.
const producers = {};
const transactions = {};

const commands = {
  async produce(topic, codec, ...records) {
    const producer = kafka.producer({ idempotent: true, createPartitioner: Partitioners.DefaultPartitioner });
    const messages = records.map((record) => {
      const [timestamp, key, value, h] = record.split(',').map((field) => (field === '-' ? null : field));
      return { partition: 0, timestamp, key, value, headers: { h } };
    });
    await producer.connect();
    const [{ baseOffset }] = await producer.send({ topic, messages, compression: CODECS.indexOf(codec) });
    await producer.disconnect();
    return records.map((_, index) => Number(baseOffset) + index);
  },
  async consume(topic, offset, count) {
    if (reader?.topic !== topic) await startReader(topic);
    const records = [];
    await new Promise((resolve, reject) => {
      reader.fail = reject;
      reader.take = (m) => {
        records.push([m.offset, m.timestamp, m.key ?? '-', m.value ?? '-', m.headers.h].join(','));
        if (records.length === Number(count)) resolve();
      };
      reader.consumer.seek({ topic, partition: 0, offset });
      reader.consumer.resume([{ topic }]);
    });
    reader.consumer.pause([{ topic }]);
    return records;
  },
  async offset(topic, time) {
    if (time >= 0) return [(await admin.fetchTopicOffsetsByTimestamp(topic, Number(time)))[0].offset];
    const [{ low, high }] = await admin.fetchTopicOffsets(topic);
    return [time === '-2' ? low : high];
  },
  brokers: async () => (await admin.describeCluster()).brokers.map(({ host, port }) => `${host}:${port}`),
  topics: () => admin.listTopics(),
  partitions: async (topic) => [(await admin.fetchTopicMetadata({ topics: [topic] })).topics[0].partitions.length],
  async create(topic, count, name, value) {
    const topics = [{ topic, numPartitions: Number(count), configEntries: [{ name, value }] }];
    if (!(await admin.createTopics({ topics }))) throw new Error('the topic already exists');
  },
  async grow(topic, count) {
    await admin.createPartitions({ topicPartitions: [{ topic, count: Number(count) }] });
  },
  async get(topic, name) {
    const { resources } = await admin.describeConfigs({ resources: [{ type, name: topic, configNames: [name] }] });
    return resources[0].configEntries.map((entry) => entry.configValue);
  },
  async set(topic, name, value) {
    await admin.alterConfigs({ resources: [{ type, name: topic, configEntries: [{ name, value }] }] });
  },
  async delete_records(topic, offset) {
    await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset }] });
  },
  async delete(topic) {
    await admin.deleteTopics({ topics: [topic] });
  },
  groups: async () => (await admin.listGroups()).groups.map((group) => group.groupId),
  members: async (group) => [(await admin.describeGroups([group])).groups[0].members.length],
  async committed(groupId) {
    return (await admin.fetchOffsets({ groupId })).flatMap((topic) => topic.partitions.map((each) => each.offset));
  },
  async delete_group(group) {
    await admin.deleteGroups([group]).catch((error) => Promise.reject(error.groups?.[0].error ?? error));
  },
  async begin(transactionalId) {
    if (!producers[transactionalId]) {
      producers[transactionalId] = kafka.producer({ transactionalId, idempotent: true, maxInFlightRequests: 1 });
      await producers[transactionalId].connect();
    }
    transactions[transactionalId] = await producers[transactionalId].transaction();
  },
  async write(id, topic, partition, value) {
    await transactions[id].send({ topic, messages: [{ partition: Number(partition), value }] });
  },
  async advance(id, offset) {
    const topics = [{ topic: id, partitions: [{ partition: 0, offset }] }];
    await transactions[id].sendOffsets({ consumerGroupId: id, topics });
  },
  commit: (id) => transactions[id].commit(),
  abort: (id) => transactions[id].abort(),
  // That is kafkajs's default.
  async read_committed(topic, count) {
    const consumer = kafka.consumer({ groupId: `${topic}-reader`, maxWaitTimeInMs: 10 });
    const values = [];
    await consumer.subscribe({ topic, fromBeginning: true });
    await new Promise((resolve, reject) => {
      const eachMessage = async ({ partition, message }) => {
        if (partition === 0 && values.push(message.value) === Number(count)) resolve();
      };
      consumer.run({ autoCommit: false, eachMessage }).catch(reject);
    });
    await consumer.disconnect();
    return values;
  },
};

async function serve() {
  await zstd.init();
  await admin.connect();
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [command, ...words] = line.split(' ');
    try {
      console.log(['ok', ...((await commands[command](...words)) ?? [])].join(' '));
    } catch (error) {
      console.log('error', JSON.stringify(error.stack));
    }
  }
  await reader?.consumer.disconnect();
  for (const producer of Object.values(producers)) await producer.disconnect();
  await admin.disconnect();
}

async function member(groupId, topic) {
  const consumer = kafka.consumer({ groupId, heartbeatInterval: 200, maxWaitTimeInMs: 100 });
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
    console.log(['assigned', ...(payload.memberAssignment[topic] ?? [])].join(' '));
  });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => console.log(`record ${message.value}`) });
  process.stdin.on('end', () => consumer.disconnect()).resume();
}

if (membership.length > 0) member(...membership);
else serve();

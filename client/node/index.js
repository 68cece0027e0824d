// Stores records, and reads them as a member of a consumer group. Any broker serves both.
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import grpc from '@grpc/grpc-js';
import loader from '@grpc/proto-loader';
import { connect, explain } from './connection.js';

const definition = loader.loadSync(['catamaran/v1/group_service.proto', 'catamaran/v1/producer_service.proto'], {
  includeDirs: [fileURLToPath(new URL('proto', import.meta.url))],
  keepCase: true, longs: Number, enums: String, defaults: true, oneofs: true,
});
const { GroupService, ProducerService } = grpc.loadPackageDefinition(definition).catamaran.v1;

// A token can expire on its way. If fresh ones are expired for this long, the callback is at fault.
const LOGIN_MS_MAX = 10_000;
const LOGIN_PAUSE_MS = 200;

const toBytes = (data) => (data == null ? undefined : Buffer.from(data));

/** Waits before another attempt with a fresh token. Throws the error if that can't help. */
async function awaitLogin(error, since) {
  if (error.reason !== 'LOGIN_EXPIRED' || performance.now() - since > LOGIN_MS_MAX) throw error;
  await setTimeout(LOGIN_PAUSE_MS);
}

/** Stores records, and returns the partition and offset of each. */
export async function produce(address, topic, records, options = {}) {
  const began = performance.now();
  for (;;) {
    try {
      return await produceOnce(address, topic, records, options);
    } catch (error) {
      if (error.results) throw error; // some might be stored
      await awaitLogin(error, began);
    }
  }
}

async function produceOnce(address, topic, records, options) {
  const { client, metadata } = connect(ProducerService, address, options);
  try {
    const request = {
      topic,
      records: records.map(({ key, value, headers = [] }) => ({
        key: toBytes(key),
        value: toBytes(value),
        headers: headers.map(([name, data]) => ({ key: name, value: toBytes(data) })),
      })),
    };
    const response = await new Promise((resolve, reject) => {
      client.Produce(request, metadata, (error, answer) => (error ? reject(explain(error)) : resolve(answer)));
    });
    const places = [];
    for (const { partition, record_indexes: indexes, receipt, error } of response.results) {
      // The other partitions might have stored their records.
      if (error) throw Object.assign(new Error(error.message), { reason: error.reason, results: response.results });
      indexes.forEach((index, i) => { places[index] = { partition, offset: receipt.base_offset + i }; });
    }
    return places;
  } finally {
    client.close();
  }
}

/** Yields the records of topics. A record counts as processed when the next one is requested. */
export async function* consume(address, group, topics, options = {}) {
  let refusedSince;
  while (!options.signal?.aborted) {
    try {
      return yield* consumeOnce(address, group, topics, options, () => { refusedSince = undefined; });
    } catch (error) {
      refusedSince ??= performance.now();
      await awaitLogin(error, refusedSince);
    }
  }
}

async function* consumeOnce(address, group, topics, options, onAnswer) {
  const { signal, onGap = console.error, onStopped = console.error } = options;
  const { client, metadata } = connect(GroupService, address, options);
  const stream = client.Consume(metadata);
  stream.on('error', explain);
  let isBusy = false;
  const leave = () => { if (!isBusy) stream.end(); }; // others take over at once
  signal?.addEventListener('abort', leave);
  try {
    stream.write({ open: { group, topics, offset_reset: 'OFFSET_RESET_EARLIEST', report_gaps: true } });
    for await (const { records, gap, stopped } of stream.iterator({ destroyOnReturn: false })) {
      onAnswer();
      isBusy = true;
      if (stopped) onStopped(stopped); // until a seek past that place
      if (gap) onGap(gap); // deleted, or lost, before the group had read them
      for (const { offset, timestamp_ms: time, key = null, value = null, headers } of records?.records ?? []) {
        yield {
          topic: records.topic, partition: records.partition, offset, timestamp: new Date(time), key, value,
          headers: headers.map((header) => [header.key, header.value ?? null]),
        };
      }
      const { message_id } = records ?? gap ?? {};
      if (message_id) stream.write({ acknowledge: { message_id } });
      isBusy = false;
      if (signal?.aborted) leave();
    }
  } finally {
    signal?.removeEventListener('abort', leave);
    stream.end();
    stream.resume();
    client.close();
  }
}

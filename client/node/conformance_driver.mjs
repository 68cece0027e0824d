// The driver for the cases of tests/conformance on a closed cluster. The package has no admin client.
import { readFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { consume, produce } from './index.js';

let address;
let options;
const results = [];
const readers = new Map();

const failure = ({ reason = 'OUTCOME_UNKNOWN', message }) => (
  { error: { reason, outcome: reason === 'OUTCOME_UNKNOWN' ? 'unknown' : 'rejected', message } });

const commands = {
  connect({ bootstrap, security: given }) {
    [address] = bootstrap;
    options = {
      security: given && {
        caFile: given.ca_file, serverName: given.server_name, certificateFile: given.certificate_file,
        keyFile: given.key_file, user: given.user, password: given.password,
        token: given.token_file && (() => readFile(given.token_file, 'utf8')),
      },
    };
  },

  async send({ topic, records }) {
    results.push(...await produce(address, topic, records, options).catch((error) => records.map(() => failure(error))));
  },

  delete_topic: () => ({ unsupported: true }),

  flush: () => ({ results: results.splice(0) }),

  subscribe({ reader, group, topics }) {
    const stop = new AbortController();
    const records = consume(address, group, topics, { ...options, signal: stop.signal });
    readers.set(reader, { records, stop });
  },

  async read({ reader, count, timeout_ms: timeoutMs }) {
    const state = readers.get(reader);
    const timeout = setTimeout(timeoutMs, undefined, { ref: false });
    const records = [];
    while (records.length < count) {
      state.next ??= state.records.next();
      const record = (await Promise.race([state.next, timeout]))?.value;
      if (!record) break;
      state.next = undefined;
      const { topic, partition, offset, key, value } = record;
      records.push({ topic, partition, offset, key: key && `${key}`, value: value && `${value}` });
    }
    return { records };
  },

  async close_reader({ reader }) {
    const { records, stop } = readers.get(reader);
    stop.abort();
    for await (const _ of records);
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line);
  const answer = await (async () => commands[command.do](command))().catch(failure);
  console.log(JSON.stringify(answer ?? {}));
}

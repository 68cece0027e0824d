// Decodes records: those of protobufjs, and the batch of docs/formats.md.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { DecodeError, readRecords } from '../src/fetched.js';
import { decode } from '../src/wire.js';
import { services } from './fake_broker.mjs';

const encode = (records) => services['catamaran.v1.GroupService'].Consume.responseSerialize({ records });
const read = (records) => decode('GroupService/Consume', encode(records)).records?.read();

function exampleBatch() {
  const page = readFileSync(new URL('../../../docs/formats.md', import.meta.url), 'utf8');
  return Buffer.from(page.split('```hex record-batch')[1].split('```')[0].replace(/#.*|\s/g, ''), 'hex');
}

it('reads records as protobuf writes them', () => {
  const records = [0, 1, 127, 128, 16_384, 300_000].map((size, i) => ({
    offset: [0, 2 ** 31, 2 ** 53 - 1][i % 3],
    timestamp_ms: [-1, 0, 2 ** 41][i % 3],
    key: i % 2 ? null : Buffer.alloc(size % 200, 'k'),
    value: i === 1 ? null : Buffer.alloc(size, 'v'),
    headers: [{ key: 'ä', value: null }, { key: '', value: Buffer.of() }].slice(i % 3),
    leader_epoch: i - 1,
  }));
  assert.deepEqual(read({ message_id: 1, topic: 't', records, generation: 3 }), records);
});

it("reads stored batches, also with the broker's time", () => {
  const [plain, stamped] = [exampleBatch(), exampleBatch()];
  stamped[22] |= 0b1000;
  stamped.writeBigInt64BE(77n, 35);
  const time = Number(plain.readBigInt64BE(27));
  const [key, value, unit] = ['car-7', 'speed=42', 'km/h'].map((text) => Buffer.from(text));
  const expected = [
    { offset: 1000, timestamp_ms: time, key, value, headers: [{ key: 'unit', value: unit }], leader_epoch: 7 },
    { offset: 1001, timestamp_ms: time - 5, key: null, value: Buffer.of(), headers: [{ key: 'n', value: null }], leader_epoch: 7 },
  ];
  assert.deepEqual(read({ batches: Buffer.concat([plain, stamped]) }),
    [...expected, ...expected.map((record) => ({ ...record, timestamp_ms: 77 }))]);
});

it('throws only a DecodeError for damaged bytes, and returns no part of a batch', () => {
  const batch = exampleBatch();
  for (let at = 1; at < batch.length; at++) {
    assert.throws(() => read({ batches: batch.subarray(0, at) }), DecodeError);
    for (const byte of [0, 1, 0x7f, 0xff]) {
      try {
        assert.equal(read({ batches: Buffer.from(batch).fill(byte, at, at + 1) })?.length, 2);
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
      }
    }
  }
  assert.throws(() => readRecords(Buffer.of(5 << 3 | 2, 1, 1 << 3, 5)), DecodeError);
});

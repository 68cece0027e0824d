// Uses the package with a real broker. CATAMARAN is the path of the command line; default: the one in PATH.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { consume, produce } from '../index.js';

const PROGRAM = process.env.CATAMARAN ?? 'catamaran';
const TIMEOUT_MS = 60_000;

describe('with a broker', { timeout: 2 * TIMEOUT_MS }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'catamaran-node-'));
  let cluster;
  let address = '';

  const run = (...words) => execFileSync(PROGRAM, ['--quiet', ...words], { encoding: 'utf8', timeout: TIMEOUT_MS });
  const createTopic = (...words) => run('--brokers', address, 'topic', 'create', ...words);
  const texts = (...values) => values.map((value) => ({ value }));
  const valuesOf = (records) => records.map(({ value }) => `${value}`);

  /** Reads at least `count` records as the topic's group, and leaves the group. */
  async function read(topic, count, options = {}) {
    const stop = new AbortController();
    const records = [];
    for await (const record of consume(address, topic, [topic], { ...options, signal: stop.signal })) {
      if (records.push(record) === count) stop.abort();
    }
    return records;
  }

  before(() => {
    cluster = spawn(PROGRAM, ['--quiet', 'dev', 'start', '--nodes=1', '--base-port=0', '--data', folder],
      { stdio: ['ignore', 'ignore', 'inherit'] });
    const status = JSON.parse(run('dev', 'status', '--data', folder, '--wait=50s', '--output=json'));
    address = status.brokers[0].client_address;
  });

  after(async () => {
    if (cluster.kill()) await once(cluster, 'exit');
    rmSync(folder, { recursive: true });
  });

  it('keeps null, empty and binary data apart', async () => {
    createTopic('data', '--partitions=1');
    const began = Date.now();
    await produce(address, 'data', [
      {},
      { key: '', value: '' },
      { key: 'Käse', value: Uint8Array.of(0, 255), headers: [['a', null], ['a', ''], ['b', 'ü']] },
    ]);
    const records = await read('data', 3);
    assert.deepEqual(records.map(({ offset, key, value, headers }) => [offset, key, value, headers]), [
      [0, null, null, []],
      [1, Buffer.of(), Buffer.of(), []],
      [2, Buffer.from('Käse'), Buffer.of(0, 255), [['a', null], ['a', Buffer.of()], ['b', Buffer.from('ü')]]],
    ]);
    assert.ok(Math.abs(records[0].timestamp.getTime() - began) < TIMEOUT_MS);
  });

  it('returns the place of each record, in the partition that all libraries choose', async () => {
    createTopic('keys', '--partitions=7');
    const places = await produce(address, 'keys', ['21', 'Käse', 'foobar', 'abc', ''].map((key) => ({ key })));
    assert.deepEqual(places.map(({ partition, offset }) => [partition, offset]),
      [[3, 0], [2, 0], [0, 0], [4, 0], [2, 1]]);
  });

  it('reads a record above the default limit of gRPC', async () => {
    createTopic('large', '--partitions=1', '--config=max.message.bytes=8388608');
    const value = Buffer.alloc(6_000_000, 'x');
    await produce(address, 'large', [{ value }]);
    assert.ok((await read('large', 1))[0].value?.equals(value));
  });

  it('resumes behind the records that were processed', async () => {
    createTopic('resume', '--partitions=1');
    await produce(address, 'resume', texts('a', 'b'));
    assert.deepEqual(valuesOf(await read('resume', 2)), ['a', 'b']);
    await produce(address, 'resume', texts('c'));
    assert.deepEqual(valuesOf(await read('resume', 1)), ['c']);
  });

  it('reads a record again after a break', async () => {
    createTopic('break', '--partitions=1');
    await produce(address, 'break', texts('a'));
    for await (const _ of consume(address, 'break', ['break'])) break;
    await produce(address, 'break', texts('b'));
    assert.equal(valuesOf(await read('break', 1))[0], 'a');
  });

  it('reports records that were deleted before the group read them', async () => {
    createTopic('gap', '--partitions=1');
    await produce(address, 'gap', texts('a'));
    await read('gap', 1);
    await produce(address, 'gap', texts('b', 'c', 'd'));
    run('--brokers', address, 'topic', 'delete-records', 'gap', '--partition=0', '--before=3', '--yes');
    await assert.rejects(read('gap', 1), { reason: 'OFFSET_OUT_OF_RANGE' });
    const gaps = [];
    assert.deepEqual(valuesOf(await read('gap', 1, { onGap: (gap) => gaps.push(gap) })), ['d']);
    assert.deepEqual(gaps.map((gap) => [gap.topic, gap.records, gap.resumes_at]), [['gap', 2, 3]]);
  });

  it('throws if records are rejected', async () => {
    createTopic('small', '--partitions=1', '--config=max.message.bytes=1024');
    await assert.rejects(produce(address, 'small', [{ value: Buffer.alloc(2048) }]), /max\.message\.bytes/);
    await assert.rejects(produce(address, 'missing', texts('a')), /NOT_FOUND/);
  });
});

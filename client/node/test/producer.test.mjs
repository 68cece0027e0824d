// Uses a Producer, and `produce`, with a fake broker.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { produce, Producer } from '../index.js';
import { CatamaranError } from '../src/errors.js';
import { Failures } from '../src/failures.js';
import { hashOfKey } from '../src/records.js';
import { FakeBroker, refusal, runProgram, stopClock } from './fake_broker.mjs';

const GRPC_BYTES_MAX = 4 << 20;

async function start(test, options = {}) {
  const broker = await FakeBroker.start(test);
  const producer = new Producer(broker.address, { onWarning() {}, ...options });
  test.after(() => producer.close({ timeoutMs: 0 }).catch(() => {}));
  return { broker, producer };
}

describe('a producer', { timeout: 120_000 }, () => {
  it('encodes records of every length as protobuf does, and copies them', async (test) => {
    const { broker, producer } = await start(test, { batchBytes: 1 << 20 });
    const sizes = [0, 1, 127, 128, 4_000, 16_383, 16_384, 300_000];
    for (const size of sizes) {
      const value = Buffer.alloc(size, 'v');
      producer.send('t', { key: 'ü'.repeat(size % 200), value, headers: [['ä', null], ['b', '']], timestamp: 2 ** 40 + size });
      value.fill(0);
    }
    producer.send('t', {});
    const { send } = await (await broker.acceptProducer()).read();
    const plain = ({ key, value, headers, timestamp_ms: time }) => [key, value, headers?.map((h) => [h.key, h.value]), time];
    assert.deepEqual(send.records.map(plain), [...sizes.map((size) => [
      Buffer.from('ü'.repeat(size % 200)), Buffer.alloc(size, 'v'), [['ä', undefined], ['b', Buffer.of()]], `${2 ** 40 + size}`,
    ]), [undefined, undefined, undefined, undefined]]);
  });

  it('knows the partitions that brokers choose for keys', () => {
    const hashes = ['21', 'Käse', 'foobar', 'abc', ''].map(hashOfKey);
    assert.deepEqual(hashes.map((hash) => Number(hash) % 7), [3, 2, 0, 4, 2]);
    for (const key of ['€'.repeat(1_365), '€'.repeat(1_366)]) {
      assert.equal(hashOfKey(key), hashOfKey(new TextEncoder().encode(key)));
    }
  });

  it('pipelines, and sends again after a resume with all 64 bits of its id', async (test) => {
    const { broker, producer } = await start(test, { batchBytes: 1 });
    const places = Promise.all(['a', 'b'].map((value) => producer.send('t', { value })));
    const first = await broker.acceptProducer({ producer: { producer_id: '9007199254740993' } });
    const messages = [await first.read(), await first.read()];
    first.store(messages[0], 0);
    first.fail('SHUTTING_DOWN');
    const second = await broker.acceptProducer({ next_message_id: 1 });
    assert.equal(second.open.resume.producer.producer_id, '9007199254740993');
    assert.deepEqual(await second.read(), messages[1]);
    second.store(messages[1], 1);
    assert.deepEqual(await places, [{ partition: 0, offset: 0 }, { partition: 0, offset: 1 }]);
  });

  it('fails its records at a broker that is too old', async (test) => {
    const { broker, producer } = await start(test);
    const place = producer.send('t', {});
    await broker.acceptProducer({}, { layout: null });
    await assert.rejects(place, { reason: 'NOT_SUPPORTED', outcome: 'rejected', message: /older than version 0\.5\.0/ });
  });

  it('writes to a leader once that has shown its ids, and resumes elsewhere when it fails', async (test) => {
    const { broker, producer } = await start(test);
    const leader = await FakeBroker.start(test);
    const layout = { revision: 1, batch_bytes_max: 1 << 20, leaders: [{ broker_id: 2, address: leader.address, partitions: [0] }] };
    let place = producer.send('t', {});
    const shared = await broker.acceptProducer({}, { cluster_id: 'ours', broker_id: 1, layout });
    const direct = await leader.acceptProducer({ producer: { producer_id: '7' } }, { cluster_id: 'ours', broker_id: 2 });
    assert.deepEqual([shared.open, direct.open].map((open) => [open.unordered, open.report_layout]), [[true, true], [true, true]]);
    assert.deepEqual([broker.expected[0], leader.expected], [undefined, ['ours']]);
    const atLeader = direct.read();
    for (let message; (message = await Promise.race([shared.read(), atLeader.then(() => undefined)]));) {
      shared.store(message, 0);
      await place;
      place = producer.send('t', {});
    }
    leader.kill();
    const detour = await broker.acceptProducer();
    assert.deepEqual([detour.open.resume.producer.producer_id, await detour.read()], ['7', await atLeader]);
    detour.store(await atLeader, 5);
    assert.deepEqual(await place, { partition: 0, offset: 5 });
  });

  it('bounds its buffer, and flushes only what was sent before', async (test) => {
    const { broker, producer } = await start(test, { bufferBytes: 1_000 });
    const events = [];
    for (let i = 0; i < 4; i++) producer.send('t', { value: Buffer.alloc(10) });
    await assert.rejects(producer.send('t', {}), { reason: 'OVERLOADED', outcome: 'rejected', retriable: true });
    const ready = producer.ready().then(() => events.push('ready') && void producer.send('t', {}));
    const flushed = producer.flush();
    const stream = await broker.acceptProducer();
    const message = await stream.read();
    events.push('stored');
    stream.store(message, 0);
    await Promise.all([ready, flushed]);
    assert.deepEqual(events, ['stored', 'ready']);
  });

  it('takes a small record after `ready` although another task has sent a large one', async (test) => {
    const { producer } = await start(test, { bufferBytes: 10_000 });
    const results = await Promise.all([20_000, 1].map(async (size) => {
      await producer.ready();
      return { place: producer.send('t', { value: Buffer.alloc(size) }) };
    }));
    await assert.rejects(producer.close({ timeoutMs: 0 }), { message: /^2 records failed/ });
    for (const { place } of results) await assert.rejects(place, { reason: 'DEADLINE_EXCEEDED' });
  });

  it('sends while a loop awaits nothing but `ready`', async (test) => {
    const { broker, producer } = await start(test, { bufferBytes: 2 ** 40, deliveryTimeoutMs: 2 ** 30 });
    const block = stopClock(test);
    let hasArrived = false;
    void broker.acceptProducer().then((stream) => stream.read()).then(() => { hasArrived = true; });
    for (let i = 0; i < 100_000 && !hasArrived; i++) {
      await producer.ready();
      producer.send('t', {});
      block(20);
    }
    assert.ok(hasArrived);
  });

  it('tells sent records from others at the delivery timeout, and when it is closed', async (test) => {
    const { broker, producer } = await start(test);
    const sent = producer.send('t', {});
    await (await broker.acceptProducer()).read();
    const unsent = producer.send('other', {});
    stopClock(test)(120_000);
    await assert.rejects(sent, { reason: 'OUTCOME_UNKNOWN', outcome: 'unknown' });
    await assert.rejects(unsent, { reason: 'DEADLINE_EXCEEDED', outcome: 'rejected' });
    const last = producer.send('t', {});
    await assert.rejects(producer.close({ timeoutMs: 0 }), { reason: 'DEADLINE_EXCEEDED', message: /^1 record failed: .*closed/ });
    await producer.close();
    await assert.rejects(last, { reason: 'DEADLINE_EXCEEDED', message: /closed/ });
    assert.throws(() => producer.send('t', {}), /closed/);
  });

  it("fails only the record that is too large for the broker's gRPC library", async (test) => {
    const { broker, producer } = await start(test);
    const large = producer.send('t', { value: Buffer.alloc(GRPC_BYTES_MAX) });
    await broker.acceptProducer();
    await assert.rejects(large, { reason: 'REQUEST_TOO_LARGE', outcome: 'rejected' });
    const small = producer.send('t', {});
    const next = await broker.acceptProducer();
    next.store(await next.read(), 3);
    assert.equal((await small).offset, 3);
  });

  it('warns of an outage that lasts, once', async (test) => {
    const advance = stopClock(test);
    const warnings = /** @type {string[]} */ ([]);
    const { broker, producer } = await start(test, { onWarning: (text) => warnings.push(text) });
    const place = producer.send('t', { value: 'a' });
    let stream = await broker.acceptProducer();
    for (const count of [0, 1, 1]) {
      await stream.read();
      stream.fail('SHUTTING_DOWN');
      stream = await broker.acceptProducer();
      assert.equal(warnings.length, count);
      advance(4_000);
    }
    stream.store(await stream.read(), 0);
    await place;
    assert.match(warnings[0], /^Records for t can't be sent, and will be retried\. Cause: /);
  });

  it('throws at once for a wrong argument', async (test) => {
    const { producer } = await start(test);
    /** @type {any[]} */
    const wrong = ['text', Buffer.of(), [{}], { value: 5 }, { key: {} }, { partition: 0.5 }, { timestamp: new Date(NaN) }];
    for (const record of wrong) assert.throws(() => producer.send('t', record), TypeError);
    for (const address of ['', 'host', 'host:0', 'http://host:1']) assert.throws(() => new Producer(address), TypeError);
    assert.throws(() => new Producer('host:1', { deliveryTimeoutMs: Infinity }), TypeError);
    assert.throws(() => new Producer('host:1', /** @type {any} */ ({ writeToLeaders: 'no' })), TypeError);
    await new Producer(['my_broker_1:7400', '[::1]:7400']).close();
  });

  it('reports each failure that the program has not taken, once', async (test) => {
    const { broker, producer } = await start(test);
    const [early, awaited, joined, late] = Array.from({ length: 6 }, () => producer.send('t', {}));
    assert.ok(early instanceof Promise);
    early.catch(() => {});
    void broker.accept().then((stream) => stream.fail('PERMISSION_DENIED', { topic: 't' }));
    await assert.rejects(async () => { await awaited; }, { reason: 'PERMISSION_DENIED' });
    for (let i = 0; i < 2; i++) await Promise.allSettled([joined]);
    await assert.rejects(producer.flush(),
      { reason: 'PERMISSION_DENIED', message: /^3 records failed\. The first error: /, metadata: { topic: 't', failed_records: '3' } });
    await producer.flush();

    producer.send('t', {});
    await assert.rejects(late, { metadata: { topic: 't' } });
    await assert.rejects(producer.close({ timeoutMs: 0 }), { metadata: { failed_records: '1' } });
  });

  it('runs the handlers of failed records before a flush ends', async (test) => {
    const { broker, producer } = await start(test);
    let isHandled = false;
    producer.send('t', {}).catch(() => { isHandled = true; });
    void broker.accept().then((stream) => stream.fail('PERMISSION_DENIED'));
    await producer.flush();
    assert.ok(isHandled);
  });

  it('counts any number of different failures', () => {
    const failures = new Failures();
    const takes = Array.from({ length: 3_000 }, (_, i) => failures.add(new CatamaranError('INTERNAL', `${i}`)));
    takes[0]();
    takes[2_999]();
    assert.equal(failures.report()?.message, '2998 records failed. The first error: 1');
    failures.add(new CatamaranError('INTERNAL', '1'));
    takes[1]();
    assert.equal(failures.report()?.message, '1 record failed: 1');
  });

  it('keeps the process alive only until its records have results, and fails it for a failure that nobody took', async (test) => {
    const run = async (source) => {
      const broker = await FakeBroker.start(test);
      const ended = runProgram(broker.address, source);
      const stream = await broker.acceptProducer();
      await stream.read();
      stream.write({ message_id: 0, results: [{ record_indexes: [0], error: { reason: 'INVALID_RECORD', message: 'No.' } }] });
      return ended;
    };
    await assert.rejects(run("new Producer(address).send('t', {});"),
      { code: 1, stderr: /CatamaranWarning: Records for t failed with INVALID_RECORD: No\.[^]*1 record failed: No\./ });
    await run("new Producer(address).send('t', {}).catch(() => {});");
  });

  it('fails a process that exits while records have no result, but keeps its own exit code', async (test) => {
    const { address } = await FakeBroker.start(test);
    for (const [given, code] of [[0, 1], [7, 7]]) {
      await assert.rejects(runProgram(address, `new Producer(address).send('t', {}); process.exit(${given});`),
        { code, stderr: /1 record might not have been stored/ });
    }
  });
});

describe('produce', { timeout: 120_000 }, () => {
  it("sends again what surely wasn't stored", async (test) => {
    const broker = await FakeBroker.start(test);
    const places = produce(`dns:///${broker.address}`, 't', [{ value: 'a' }, { value: 'b' }]);
    (await broker.accept()).answer(refusal('SHUTTING_DOWN'));
    (await broker.accept()).answer(null, {
      results: [
        { partition: 0, record_indexes: [0], receipt: { base_offset: 3 } },
        { partition: 1, record_indexes: [1], error: { reason: 'LEADER_UNKNOWN' } },
      ],
    });
    const { request, answer } = await broker.accept();
    assert.deepEqual([request.partition, request.records.map(({ value }) => `${value}`)], [1, ['b']]);
    answer(null, { results: [{ partition: 1, record_indexes: [0], receipt: { base_offset: 7 } }] });
    assert.deepEqual(await places, [{ partition: 0, offset: 3 }, { partition: 1, offset: 7 }]);
  });

  it("reports a request that is too large for the broker's gRPC library", async (test) => {
    const { address } = await FakeBroker.start(test);
    await assert.rejects(produce(address, 't', [{ value: Buffer.alloc(GRPC_BYTES_MAX) }]), { outcome: 'rejected', code: 8 });
  });

  it("doesn't repeat a request that might have been stored", async (test) => {
    const brokers = [await FakeBroker.start(test), await FakeBroker.start(test)];
    const places = produce(brokers.map(({ address }) => address), 't', [{}]);
    let requests = 0;
    for (const broker of brokers) void broker.accept().then(() => { requests++; broker.kill(); });
    await assert.rejects(places, { reason: 'OUTCOME_UNKNOWN', code: 14 });
    assert.equal(requests, 1);
  });
});

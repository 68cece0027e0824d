// Uses a Consumer with a fake broker.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Consumer } from '../index.js';
import { FakeBroker, runProgram, stopClock } from './fake_broker.mjs';

async function start(test, options = {}) {
  const broker = await FakeBroker.start(test);
  const consumer = new Consumer(broker.address, 'g', 't', { onWarning() {}, ...options });
  return { broker, consumer, stream: await broker.acceptMember() };
}

const offsetsOf = (offsets) => offsets.map(({ offset }) => Number(offset));

/** Lets a member leave, and returns the offsets of its next commit. */
async function leave(stream) {
  const { commit } = await stream.read();
  await stream.halfClosed;
  stream.end();
  return offsetsOf(commit.offsets);
}

describe('a consumer', { timeout: 120_000 }, () => {
  it('commits the records before the current one after a break, and leaves', async (test) => {
    const { consumer, stream } = await start(test);
    stream.records(1, 0, 1, 2);
    const left = leave(stream);
    for await (const { offset } of consumer) if (offset === 1) break;
    assert.deepEqual(await left, [1]);
    assert.equal(await consumer.poll(), undefined);
    await assert.rejects(consumer.commit(), /closed/);
  });

  it('finishes the current record after its signal, and commits it', async (test) => {
    const stop = new AbortController();
    const { consumer, stream } = await start(test, { signal: stop.signal });
    stream.records(1, 0, 1, 2);
    const left = leave(stream);
    for await (const _ of consumer) stop.abort();
    assert.deepEqual(await left, [1]);
  });

  it('ends a waiting loop when it is closed', async (test) => {
    const { consumer, stream } = await start(test);
    void stream.halfClosed.then(stream.end);
    const next = consumer[Symbol.asyncIterator]().next();
    await assert.rejects(consumer.poll(), /one poll or loop/);
    await consumer.close();
    assert.equal((await next).done, true);
  });

  it('resumes with its token, repeats no record, and sends a waiting commit again', async (test) => {
    const { broker, consumer, stream } = await start(test);
    stream.records(1, 0, 1);
    await consumer.poll();
    const committed = consumer.commit();
    await stream.read();
    stream.fail('SHUTTING_DOWN');
    const next = await broker.acceptMember(true);
    assert.deepEqual([`${next.open.resume_token}`, offsetsOf(next.open.processed)], ['token', [1]]);
    next.write({ committed: { commit_id: (await next.read()).commit.commit_id } });
    await committed;
    next.records(1, 0, 1);
    assert.equal((await consumer.poll())?.offset, 1);
    next.fail('PERMISSION_DENIED');
  });

  it('resumes in order to leave', async (test) => {
    const { broker, consumer, stream } = await start(test);
    stream.records(1, 0, 1);
    await consumer.poll();
    const closed = consumer.close({ processed: true });
    await stream.halfClosed;
    stream.fail('SHUTTING_DOWN');
    const next = await broker.acceptMember(true);
    assert.deepEqual(offsetsOf(next.open.processed), [1]);
    assert.deepEqual(await leave(next), [1]);
    await closed;
  });

  it('throws a final error from every later call', async (test) => {
    const { consumer, stream } = await start(test, { instanceId: 'a' });
    stream.fail('INVALID_ARGUMENT', { instance_id: 'a' });
    const error = { name: 'CatamaranError', reason: 'INVALID_ARGUMENT', retriable: false, metadata: { instance_id: 'a' } };
    await assert.rejects(consumer.poll(), error);
    await assert.rejects(consumer.commit(), error);
    assert.throws(() => consumer.seek('t', 0, 0), error);
    await assert.rejects(consumer[Symbol.asyncIterator]().next(), error);
  });

  it('fails at a broker that is too old', async (test) => {
    const broker = await FakeBroker.start(test);
    const consumer = new Consumer(broker.address, 'g', 't');
    (await broker.accept()).write({ assignment: {} });
    await assert.rejects(consumer.poll(), { reason: 'NOT_SUPPORTED', message: /older than version 0\.5\.0/ });
  });

  it('reports a gap again if its handler throws, and lets a handler seek past damage', async (test) => {
    let gaps = 0;
    const { consumer, stream } = await start(test, {
      async onGap() { if (gaps++ === 0) throw new Error('not now'); },
      onStopped: ({ topic, partition, offset }) => consumer.seek(topic, partition, offset + 1),
    });
    stream.write({ gap: { message_id: 1, topic: 't', resumes_at: 5 } }, { stopped: { topic: 't', offset: 5, error: {} } });
    await assert.rejects(consumer.poll(), /not now/);
    const record = consumer.poll();
    assert.equal((await stream.read()).acknowledge.message_id, '1');
    const { seek } = await stream.read();
    stream.write({ records: { message_id: 2, topic: 't', generation: seek.generation, records: [{ offset: 6 }] } });
    assert.deepEqual([gaps, offsetsOf(seek.offsets), (await record)?.offset], [2, [6], 6]);
    stream.fail('PERMISSION_DENIED');
  });

  it('fails once for a gap or a stopped partition without a handler, also through a reconnect', async (test) => {
    const { broker, consumer, stream } = await start(test);
    const gap = { gap: { message_id: 1, topic: 't', cause: 'CAUSE_DELETED', position: 2, resumes_at: 5, records: 3 } };
    stream.write(gap);
    const metadata = { topic: 't', partition: '0', cause: 'deleted', position: '2', resumes_at: '5', records: '3' };
    await assert.rejects(consumer.poll(), { reason: 'OFFSET_OUT_OF_RANGE', metadata });
    stream.fail('SHUTTING_DOWN');
    const next = await broker.acceptMember(true);
    assert.equal(next.open.processed, undefined);
    next.write(gap, { stopped: { topic: 't', offset: 5, error: { reason: 'CORRUPT_LOG' } } });
    next.records(2, 5);
    await assert.rejects(consumer.poll(), { reason: 'CORRUPT_LOG', metadata: { topic: 't', partition: '0', offset: '5' } });
    assert.equal((await consumer.poll())?.offset, 5);
    next.fail('PERMISSION_DENIED');
  });

  it('ends a loop at a gap without a handler, and commits only what came before', async (test) => {
    const { consumer, stream } = await start(test);
    stream.records(1, 1);
    stream.write({ gap: { message_id: 2, topic: 't', cause: 'CAUSE_DELETED', position: 2, resumes_at: 5 } });
    void stream.halfClosed.then(stream.end);
    await assert.rejects(async () => { for await (const _ of consumer); }, { reason: 'OFFSET_OUT_OF_RANGE' });
    assert.equal((await stream.read()).acknowledge.message_id, '1');
    assert.equal(await Promise.race([stream.read(), nextTurn()]), undefined);
  });

  it('commits between records that block the event loop, and asks for a session that outlasts them', async (test) => {
    const { broker, consumer, stream } = await start(test, { sessionTimeoutMs: 6_000 });
    const block = stopClock(test);
    stream.records(1, ...Array(1_000).keys());
    /** @type {any} */
    let commit;
    void stream.read().then((request) => { commit = request.commit; });
    while (!commit) {
      assert.ok(await consumer.poll({ timeoutMs: 60_000 }));
      block(20_000);
    }
    assert.deepEqual(offsetsOf(commit.offsets), [1]);
    stream.fail('FENCED_MEMBER_EPOCH');
    const next = await broker.acceptMember();
    assert.ok(next.open.session_timeout_ms >= 60_000);
    next.fail('PERMISSION_DENIED');
  });

  it('leaves the credit to the broker, unless the application sets it', async (test) => {
    for (const [options, expected] of [[{}, [0, 0]], [{ prefetchRecords: 5 }, [5, 0]], [{ prefetchBytes: 9 }, [0, 9]]]) {
      const { stream } = await start(test, options);
      assert.deepEqual([stream.open.credit.records, Number(stream.open.credit.bytes)], expected);
      stream.fail('PERMISSION_DENIED');
    }
  });

  it("resumes without stored batches if it can't decode one", async (test) => {
    const { broker, consumer, stream } = await start(test);
    stream.records(1, 0);
    stream.write({ records: { message_id: 2, topic: 't', batches: Buffer.alloc(70) } });
    await consumer.poll();
    const record = consumer.poll();
    const next = await broker.acceptMember(true);
    assert.deepEqual([stream.open.batch_codecs, next.open.batch_codecs, offsetsOf(next.open.processed)], [[1], undefined, [1]]);
    next.records(1, 1);
    assert.equal((await record)?.offset, 1);
    next.fail('PERMISSION_DENIED');
  });

  it("continues at another broker if it still can't decode the records", async (test) => {
    const brokers = [await FakeBroker.start(test), await FakeBroker.start(test)];
    test.mock.method(Math, 'random', () => 0); // keeps the given order
    const record = new Consumer(brokers.map(({ address }) => address), 'g', 't', { onWarning() {} }).poll();
    for (const resumed of [false, true]) {
      (await brokers[0].acceptMember(resumed)).write({ records: { message_id: 1, topic: 't', batches: Buffer.alloc(70) } });
    }
    const [index, next] = await Promise.race(brokers.map(async (broker, i) => [i, await broker.acceptMember(true)]));
    next.records(1, 0);
    assert.deepEqual([index, (await record)?.offset], [1, 0]);
    next.fail('PERMISSION_DENIED');
  });

  it('leaves the group while the application hangs, but not while it waits', async (test) => {
    const advance = stopClock(test);
    const ticks = test.mock.method(globalThis, 'setInterval');
    const warnings = /** @type {string[]} */ ([]);
    const { broker, consumer, stream } = await start(test, { sessionTimeoutMs: 1_800_000, onWarning: (text) => warnings.push(text) });
    const pass = (milliseconds) => {
      advance(milliseconds);
      /** @type {any} */ (ticks.mock.calls.at(-1)).arguments[0]();
    };
    const first = consumer.poll();
    pass(300_001);
    stream.records(1, 0, 1, 2);
    await first;
    pass(300_000);
    assert.deepEqual([(await consumer.poll())?.offset, warnings], [1, []]);
    pass(300_001);
    const record = consumer.poll();
    assert.deepEqual(await leave(stream), [1]);
    const next = await broker.acceptMember();
    next.records(1, 1);
    assert.deepEqual([next.open.resume_token, (await record)?.offset], [undefined, 1]);
    assert.match(warnings.join(), /hasn't asked for a record for 300000 ms.*lost its partitions/);
    next.fail('PERMISSION_DENIED');
    for (const pollIntervalMaxMs of [999, 86_400_001]) {
      assert.throws(() => new Consumer(broker.address, 'g', 't', { pollIntervalMaxMs }), TypeError);
    }
  });

  it('warns of a topic that does not exist', async (test) => {
    const broker = await FakeBroker.start(test);
    const warning = new Promise((onWarning) => { new Consumer(broker.address, 'g', ['t', 'missing'], { onWarning }); });
    const stream = await broker.acceptMember();
    stopClock(test)(2_000);
    assert.match(await warning, /topic missing doesn't exist, or the user has no right on it/);
    stream.fail('PERMISSION_DENIED');
  });

  it('warns if it has no topics', async (test) => {
    const broker = await FakeBroker.start(test);
    const warnings = /** @type {string[]} */ ([]);
    new Consumer(broker.address, 'g', [], { onWarning: (text) => warnings.push(text) });
    (await broker.acceptMember()).fail('PERMISSION_DENIED');
    assert.deepEqual(warnings, ['Group g: this member has no topics, and will get no records.']);
  });

  it('reads in an application that has turned off the type Long of protobufjs', async (test) => {
    const broker = await FakeBroker.start(test);
    const ended = runProgram(broker.address, `import protobuf from 'protobufjs';
      protobuf.util.Long = null;
      protobuf.configure();
      console.log((await new Consumer(address, 'g', 't').poll()).offset);`);
    (await broker.acceptMember()).records(1, 7);
    assert.equal((await ended).stdout, '7\n');
  });

  it('keeps the process alive only while a call waits', async (test) => {
    const broker = await FakeBroker.start(test);
    const ended = runProgram(broker.address, "console.log((await new Consumer(address, 'g', 't').poll()).offset);");
    (await broker.acceptMember()).records(1, 2 ** 53 - 1);
    assert.deepEqual(await ended, { stdout: `${2 ** 53 - 1}\n`, stderr: '' });
  });
});

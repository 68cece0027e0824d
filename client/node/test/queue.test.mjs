// Uses the settlements alone, and a QueueConsumer, processQueue and the admin calls with a fake broker.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Admin, CatamaranError, processQueue, QueueConsumer, RejectError } from '../index.js';
import { MESSAGES_MAX, PER_MESSAGE_MAX, Settlements, TIMEOUT_MS } from '../src/settlements.js';
import { FakeBroker, runProgram } from './fake_broker.mjs';

const OUTCOMES = ['', 'accept', 'release', 'reject', 'extend', 'return'];

/**
 * The answer to a message, with the reason for each settlement that fails.
 * @type {(request: any, ...reasons: string[]) => any}
 */
const settled = ({ settle }, ...reasons) => ({
  settle_id: settle.settle_id,
  failures: reasons.flatMap((reason, index) => (reason ? { index, error: { reason } } : [])),
});

/** Waits for a Receive. Each value that it delivers is also its receipt. */
async function acceptWorker(broker, credit) {
  const stream = await broker.accept();
  const { open } = await stream.read();
  assert.deepEqual([open.credit.records ?? 0, open.resumes], [credit, true]);
  stream.held = open.held;
  stream.write({ alive: { interval_ms: 60_000 } });
  void stream.halfClosed.then(stream.end);
  stream.deliver = (...values) => stream.write({
    deliveries: {
      deliveries: values.map((value) => (
        { receipt: value, topic: 't', delivery_count: 2, record: { offset: 7, value: Buffer.from(value) } })),
    },
  });
  stream.confirm = async (...expected) => {
    const found = [];
    while (found.length < expected.length) {
      const request = await stream.read();
      found.push(...request.settle.settlements.map((one) => `${one.receipt} ${OUTCOMES[one.outcome]} ${one.reason ?? ''}`.trim()));
      stream.write({ settled: settled(request) });
    }
    assert.deepEqual(found, expected);
  };
  return stream;
}

async function start(test) {
  const broker = await FakeBroker.start(test);
  const warnings = [];
  const consumer = new QueueConsumer(broker.address, 'q', { maxUnsettled: 3, onWarning: (text) => warnings.push(text) });
  return { broker, consumer, warnings, stream: await acceptWorker(broker, 3) };
}

describe('settlements', () => {
  function withSettlements(...receipts) {
    const settlements = new Settlements();
    const results = {};
    const add = (receipt) => settlements.add({ receipt, outcome: 1 }, (error) => { results[receipt] = error?.reason ?? 'ok'; });
    receipts.forEach(add);
    return { settlements, results, add };
  }

  it('share messages of a limited size while they wait', () => {
    const { settlements, add } = withSettlements();
    /** @type {any} */
    let last;
    for (let i = 0; i < MESSAGES_MAX; i++) {
      add('early');
      last = settlements.nextMessage();
    }
    for (let i = 0; i <= PER_MESSAGE_MAX; i++) add('late');
    for (const count of [PER_MESSAGE_MAX, 1]) {
      assert.equal(settlements.nextMessage(), undefined);
      settlements.onSettled(settled(last));
      last = settlements.nextMessage();
      assert.equal(last.settle.settlements.length, count);
    }
  });

  it('have their own results, and are repeated after a pause', () => {
    const { settlements, results } = withSettlements(...'abcd');
    settlements.onSettled(settled(settlements.nextMessage(), 'LOCK_LOST', '', 'NOT_LEADER', 'OUTCOME_UNKNOWN'));
    assert.deepEqual(results, { a: 'LOCK_LOST', b: 'ok' });
    assert.equal(settlements.nextMessage(), undefined);
    settlements.tick(1);
    settlements.onSettled(settled(settlements.nextMessage()));
    assert.deepEqual(results, { a: 'LOCK_LOST', b: 'ok', c: 'ok', d: 'ok' });
  });

  it('end without a confirmation, and are not sent again', () => {
    const { settlements, results } = withSettlements('a');
    const message = settlements.nextMessage();
    settlements.tick(TIMEOUT_MS - 1);
    assert.deepEqual(results, {});
    settlements.tick(1);
    settlements.onSettled(settled(message, 'NOT_LEADER'));
    settlements.tick(1);
    assert.deepEqual([results, settlements.nextMessage()], [{ a: 'OUTCOME_UNKNOWN' }, undefined]);
  });

  it('are rejected by a final error only if they were never sent', () => {
    const { settlements, results, add } = withSettlements('a');
    settlements.nextMessage();
    add('b');
    settlements.abandon(new CatamaranError('PERMISSION_DENIED', ''));
    assert.deepEqual(results, { a: 'OUTCOME_UNKNOWN', b: 'PERMISSION_DENIED' });
  });
});

describe('a queue consumer', { timeout: 120_000 }, () => {
  it('sends the settlements of one turn together, with durations and valid, short reasons', async (test) => {
    const { consumer, stream, warnings } = await start(test);
    stream.deliver('a', 'b');
    const [a, b] = await Promise.all([consumer.poll(), consumer.poll()]);
    assert.ok(a && b);
    assert.deepEqual([a.offset, a.key, `${a.value}`, a.deliveryCount], [7, null, 'a', 2]);
    assert.throws(() => a.release({ delayMs: -1 }), TypeError);
    void a.release({ delayMs: 0, reason: 'half \ud83d' });
    const rejected = b.reject('x'.repeat(1_000));
    const request = await stream.read();
    assert.deepEqual(request.settle.settlements.map(({ duration_ms: ms, reason }) => [ms, reason]),
      [['0', 'half \ufffd'], [undefined, 'x'.repeat(256)]]);
    stream.write({ settled: settled(request, 'LOCK_LOST') });
    await rejected;
    await consumer.close();
    assert.match(warnings.join(), /offset 7 of t-0 wasn't settled/);
  });

  it('repeats settlements on the next stream, and returns what was not taken', async (test) => {
    const { broker, consumer, stream } = await start(test);
    stream.deliver('a', 'b');
    const accepted = (await consumer.poll())?.accept();
    await stream.read();
    stream.fail('SHUTTING_DOWN');
    await (await acceptWorker(broker, 3)).confirm('a accept', 'b return');
    await accepted;
    assert.equal(await consumer.poll({ timeoutMs: 0 }), undefined);
    await consumer.close();
  });

  it('names the locks that it has on the next stream, and tells of each way to lose one', async (test) => {
    const { broker, consumer, stream } = await start(test);
    let now = performance.now();
    test.mock.method(performance, 'now', () => now);
    stream.deliver('told', 'kept', 'ready');
    const [told, kept] = [await consumer.poll(), await consumer.poll()];
    assert.ok(told && kept);
    stream.write({ lost: { receipts: ['told', 'ready'] } });
    await stream.confirm('ready return');
    assert.deepEqual([told.signal.reason.reason, kept.signal.aborted], ['LOCK_LOST', false]);
    now += 2_000;
    stream.fail('SHUTTING_DOWN');
    const next = await acceptWorker(broker, 1);
    assert.deepEqual(next.held, [{ receipt: 'kept', held_ms: '2000' }]);
    const accepted = told.accept();
    assert.equal((await next.read()).credit.records, 2);
    await Promise.all([accepted, next.confirm('told accept')]);

    const extended = kept.extend();
    next.write({ settled: settled(await next.read(), 'LOCK_LOST') });
    await assert.rejects(extended, { reason: 'LOCK_LOST' });
    assert.ok(kept.signal.aborted);
    next.deliver('last');
    const last = await consumer.poll();
    next.fail('UNKNOWN_QUEUE');
    await assert.rejects(consumer.poll(), { reason: 'UNKNOWN_QUEUE' });
    assert.ok(last?.signal.aborted);
    await consumer.close();
  });

  it('closes after its confirmations, also through a reconnect', async (test) => {
    const { broker, consumer, stream } = await start(test);
    stream.deliver('a', 'b');
    const delivery = await consumer.poll();
    assert.ok(delivery);
    await Promise.all([delivery.extend(), stream.confirm('a extend')]);
    const closed = consumer.close();
    assert.equal((await stream.read()).credit.records ?? 0, 0);
    stream.fail('SHUTTING_DOWN');
    const next = await acceptWorker(broker, 0);
    await next.confirm('b return', 'a release The consumer was closed before it settled the record.');
    await Promise.all([closed, next.halfClosed]);
    await assert.rejects(delivery.accept(), /closed/);
  });

  it('warns of a delay and of deleted records', async (test) => {
    const { consumer, stream, warnings } = await start(test);
    stream.write({ alive: { interval_ms: 60_000, delay: { reason: 'OVERLOADED', message: 'Too many.' } } },
      { deleted: { topic: 't', before_offset: 9, records: 4 } });
    stream.fail('UNKNOWN_QUEUE');
    await assert.rejects(consumer.poll(), { reason: 'UNKNOWN_QUEUE' });
    assert.match(warnings.join(), /Cause: Too many.*up to 4 records of t-0 before offset 9/);
    await consumer.close();
  });

  it('keeps the process alive until a settlement is confirmed, and no longer', async (test) => {
    const broker = await FakeBroker.start(test);
    const ended = runProgram(broker.address,
      "(await new QueueConsumer(address, 'q').poll()).accept().then(() => console.log('stored'));");
    const stream = await acceptWorker(broker, 1);
    stream.deliver('a');
    await stream.confirm('a accept');
    assert.equal((await ended).stdout, 'stored\n');
  });
});

describe('processQueue', { timeout: 120_000 }, () => {
  it("settles by the handler's result, until a final error", async (test) => {
    const broker = await FakeBroker.start(test);
    const ended = processQueue(broker.address, 'q', async (delivery) => {
      if (`${delivery.value}` === 'fail') throw new Error('no luck');
      if (`${delivery.value}` === 'reject') throw new RejectError('no sense');
      if (`${delivery.value}` === 'own') void delivery.release();
    }, { onWarning() {} });
    const stream = await acceptWorker(broker, 1);
    stream.deliver('lost');
    stream.write({ settled: settled(await stream.read(), 'LOCK_LOST') });
    stream.deliver('fail', 'reject', 'own', 'good');
    await stream.confirm('fail release no luck', 'reject reject no sense', 'own release', 'good accept');
    stream.fail('UNKNOWN_QUEUE');
    await assert.rejects(ended, { reason: 'UNKNOWN_QUEUE' });
  });

  it('returns the rest after its signal, and waits for its handlers', async (test) => {
    const broker = await FakeBroker.start(test);
    const stop = new AbortController();
    const running = [];
    const ended = processQueue(broker.address, 'q', () => new Promise((finish) => {
      if (running.push(finish) === 2) stop.abort();
    }), { concurrency: 2, signal: stop.signal });
    const stream = await acceptWorker(broker, 2);
    stream.deliver('a', 'b');
    assert.equal((await stream.read()).credit.records ?? 0, 0);
    stream.deliver('late');
    await stream.confirm('late return');
    for (const finish of running) finish();
    await stream.confirm('a accept', 'b accept');
    await Promise.all([ended, stream.halfClosed]);
  });
});

describe('the admin calls of queues', { timeout: 120_000 }, () => {
  it('choose partition 0 and offset 0 for a redrive, and say if a broker has no such call', async (test) => {
    const broker = await FakeBroker.start(test);
    const admin = new Admin(broker.address);
    const result = admin.redriveQueue('q', { topic: 't', partition: 0, offset: 0 });
    const { request, answer } = await broker.accept();
    assert.deepEqual([request.partition, request.offset], [0, '0']);
    answer(null, { records: 1 });
    assert.deepEqual(await result, { records: 1, failed: [] });
    await assert.rejects(admin.listQueues(), { reason: 'NOT_SUPPORTED' });
    await admin.close();
  });

  it('describe the jobs with times', async (test) => {
    const broker = await FakeBroker.start(test);
    const admin = new Admin(broker.address);
    const result = admin.describeQueue('q');
    const counts = { scheduled: 1, next_due_ms: 1_800_000_000_123, longest_wait_ms: 2, dropped_expired: 3, dropped_invalid: 4 };
    (await broker.accept()).answer(null, { queue: { counts, jobs_at_risk: 'why' }, partitions: [{ counts: {} }] });
    const queue = await result;
    assert.deepEqual(queue.counts, {
      ...queue.partitions[0].counts,
      scheduled: 1, nextDue: new Date(1_800_000_000_123), longestWaitMs: 2, droppedExpired: 3, droppedInvalid: 4,
    });
    assert.deepEqual([queue.jobsAtRisk, queue.partitions[0].counts.nextDue], ['why', null]);
    await admin.close();
  });
});

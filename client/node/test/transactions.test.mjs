// Writers, the loop of read, process and write, and the calls of Admin for transactions, with a fake broker.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Admin, CatamaranError, openWriter, processRecords } from '../index.js';
import { Member } from '../src/member.js';
import { FakeBroker, refusal } from './fake_broker.mjs';

const BROKEN = { code: 14, details: 'the connection broke' };
const REPLACED = refusal('VERSION_MISMATCH', { last_sequence: '5' });
const FORGOTTEN = refusal('VERSION_MISMATCH', { last_sequence: '0' });
const FURTHER = refusal('VERSION_MISMATCH', { last_sequence: '99' });
const PROCESSED_BEFORE = refusal('VERSION_MISMATCH', { committed_offset: '9' });
const DUPLICATE = { duplicate: true };
const ONE = [{ topic: 't', value: 'one' }];
const OTHER = [{ topic: 't', value: 'other' }];

/** Answers one call for each outcome, an error or a response. Returns the requests. */
async function answer(broker, ...outcomes) {
  const requests = [];
  for (const outcome of outcomes) {
    const call = await broker.accept();
    requests.push(call.request);
    if (outcome.code) call.answer(outcome);
    else call.answer(null, outcome);
  }
  return requests;
}

describe('a writer', { timeout: 120_000 }, () => {
  async function start(test) {
    const broker = await FakeBroker.start(test);
    void answer(broker, { sequence: 4, state: Buffer.from('old') });
    const writer = await openWriter(broker.address, 'w');
    test.after(() => writer.close());
    const fails = (reason, records, ...outcomes) => Promise.all(
      [assert.rejects(writer.transact(records), { reason }), answer(broker, ...outcomes)]);
    return { broker, writer, fails };
  }

  it('continues the sequence, keeps the state, and tells null from empty', async (test) => {
    const { broker, writer } = await start(test);
    const requests = answer(broker, { partitions: [{ topic: 't', last_offset: 1 }] }, {});
    const written = await writer.transact([{ topic: 't', partition: 0, key: '', value: null }]);
    assert.deepEqual(written, [{ topic: 't', partition: 0, firstOffset: 0, lastOffset: 1 }]);
    await writer.transact(ONE, { state: '' });
    const [first, second] = await requests;
    assert.deepEqual([first.sequence, `${first.state}`, second.sequence, `${second.state ?? ''}`], ['5', 'old', '6', '']);
    assert.deepEqual(first.records, [{ topic: 't', partition: 0, record: { key: Buffer.of() } }]);
    assert.deepEqual(second.records, [{ topic: 't', record: { value: Buffer.from('one') } }]);
    assert.deepEqual([writer.sequence, writer.state], [6, Buffer.of()]);
    // @ts-expect-error: a value is text or bytes
    await assert.rejects(writer.transact([{ topic: 't', value: 5 }]), TypeError);
  });

  it('sends the very same request again, and takes no other meanwhile', async (test) => {
    const { broker, writer } = await start(test);
    const value = Buffer.from('one');
    const done = writer.transact([{ topic: 't', value }]);
    value.fill(0);
    await assert.rejects(writer.transact(OTHER), /one transaction at a time/);
    const refusals = ['TRANSACTION_PENDING', 'OUTCOME_UNKNOWN', 'INTERNAL'].map((reason) => refusal(reason));
    const requests = await answer(broker, BROKEN, ...refusals, {});
    await done;
    assert.deepEqual(requests, Array(5).fill(requests[0]));
    assert.equal(`${requests[0].records[0].record.value}`, 'one');
  });

  it('continues after a refusal', async (test) => {
    const { broker, writer, fails } = await start(test);
    await fails('UNKNOWN_TOPIC', ONE, refusal('LEADER_UNKNOWN'), refusal('UNKNOWN_TOPIC'));
    await fails('VERSION_MISMATCH', ONE, PROCESSED_BEFORE);
    await Promise.all([writer.transact(OTHER), answer(broker, {})]);
    assert.equal(writer.sequence, 5);
  });

  it('accepts only the same content while it is in doubt', async (test) => {
    const { broker, writer, fails } = await start(test);
    await fails('OUTCOME_UNKNOWN', ONE, BROKEN, refusal('UNKNOWN_TOPIC'));
    await fails('OUTCOME_UNKNOWN', ONE, PROCESSED_BEFORE);
    await fails('OUTCOME_UNKNOWN', OTHER);
    const requests = answer(broker, {}, {});
    await writer.transact(ONE);
    await writer.transact(OTHER);
    assert.deepEqual((await requests).map(({ sequence }) => sequence), ['5', '6']);
  });

  it('stays in doubt after any other last sequence', async (test) => {
    const { fails } = await start(test);
    await fails('OUTCOME_UNKNOWN', ONE, BROKEN, FURTHER);
    await fails('OUTCOME_UNKNOWN', ONE, FORGOTTEN);
  });

  it('is stopped by a forgotten name if it has no doubt', async (test) => {
    const { fails } = await start(test);
    await fails('VERSION_MISMATCH', ONE, FORGOTTEN);
    await fails('VERSION_MISMATCH', OTHER);
  });

  it('takes a duplicate for its own only in doubt', async (test) => {
    const { broker, writer, fails } = await start(test);
    await Promise.all([writer.transact(ONE), answer(broker, BROKEN, DUPLICATE)]);
    await fails('OUTCOME_UNKNOWN', ONE, BROKEN, refusal('UNKNOWN_TOPIC'));
    await Promise.all([writer.transact(ONE), answer(broker, DUPLICATE)]);

    await fails('VERSION_MISMATCH', ONE, refusal('LEADER_UNKNOWN'), DUPLICATE);
    await assert.rejects(writer.transact(OTHER), { metadata: { writer: 'w', last_sequence: '7' } });
    assert.equal(writer.sequence, 6);
  });

  it('is stopped by an instance that is further if it has no doubt', async (test) => {
    const { fails } = await start(test);
    await fails('VERSION_MISMATCH', ONE, FURTHER);
    await fails('VERSION_MISMATCH', OTHER);
  });

  it('is stopped permanently by another instance', async (test) => {
    const { fails } = await start(test);
    await fails('VERSION_MISMATCH', ONE, BROKEN, REPLACED);
    await fails('VERSION_MISMATCH', ONE);
  });
});

describe('the bunches of a member', () => {
  const name = { topic: 't', topic_id: Buffer.of(), partition: 0 };

  function start() {
    const sent = [];
    /** @type {any} the messages have only the fields that matter here */
    const member = new Member((request) => sent.push(request), () => {});
    const greet = () => {
      member.onResponse({ alive: { interval_ms: 1000 } });
      sent.pop(); // the reply
    };
    const assign = (epoch, resumed = false) => member.onResponse({
      assignment: { member_epoch: epoch, partitions: [{ ...name, partitions: [0] }], revoked: [], resumed, resume_token: Buffer.of(1) },
    });
    const arrive = (id, ...offsets) => member.onResponse(
      { records: { ...name, message_id: id, generation: 0, read: () => offsets.map((offset) => ({ offset, leader_epoch: 0 })) } });
    const take = () => {
      const { after, parts } = member.takeBunch().bunch;
      return [after.member_epoch, parts.flatMap(({ records }) => records.map(({ offset }) => offset))];
    };
    greet();
    assign(1);
    return { member, sent, greet, assign, arrive, take };
  }

  it('have the epoch of the assignment before them', () => {
    const { member, sent, assign, arrive, take } = start();
    arrive(1, 0, 1);
    arrive(2, 3);
    assign(2);
    arrive(3, 6);
    assert.deepEqual([take(), sent], [[1, [0, 1, 3]], []]);
    member.confirm();
    assert.deepEqual([take(), sent.map(({ acknowledge }) => acknowledge.message_id)], [[2, [6]], [1, 2]]);
  });

  it('are covered by nothing until they are confirmed, and are not repeated after that', () => {
    const { member, sent, greet, assign, arrive, take } = start();
    arrive(1, 0, 1, 2);
    member.onResponse({ gap: { ...name, message_id: 2, position: 3, resumes_at: 5 } });
    assert.deepEqual(take(), [1, [0, 1, 2]]);
    member.settle();
    member.commitProgress(true);
    member.onEnd(undefined);
    assert.deepEqual([member.open().processed, sent], [[], []]);
    greet();
    assign(1, true);
    arrive(1, 0, 1);
    arrive(2, 2, 3);
    member.confirm();
    assert.deepEqual([take(), sent], [[1, [3]], [{ acknowledge: { message_id: 1 } }]]);
  });
});

describe('the loop', { timeout: 120_000 }, () => {
  /** Opens the writer, and sends the records 5 and 6. */
  async function join(broker) {
    const [{ writer }] = await answer(broker, {});
    const stream = await broker.acceptMember();
    assert.deepEqual([stream.open.processed, stream.open.resume_timeout_ms], [undefined, 1_000]);
    stream.records(1, 5, 6);
    return { writer, stream };
  }

  async function expectLeave(stream) {
    assert.equal(await Promise.race([stream.read(), stream.halfClosed]), undefined, 'it acknowledges or commits something');
    stream.end();
  }

  it('commits the offsets with the output', async (test) => {
    const broker = await FakeBroker.start(test);
    const stop = new AbortController();
    const ended = processRecords(broker.address, 'g'.repeat(249), 't',
      async (records) => records.map(({ offset }) => ({ topic: 'copies', value: `${offset}` })),
      { signal: stop.signal, onGap() {} });
    const { writer, stream } = await join(broker);
    assert.match(writer, /^g{232}\.\w{16}$/);
    const [{ records, progress }] = await answer(broker, {});
    assert.deepEqual(records.map(({ record }) => `${record.value}`), ['5', '6']);
    const [{ first_offset: first, next }] = progress.partitions;
    assert.deepEqual([progress.member_id, progress.member_epoch, first, next.offset], ['m', 1, '5', '7']);
    assert.equal((await stream.read()).acknowledge.message_id, '1');

    // Records that replace lost ones are below the committed offset.
    stream.write({ gap: { message_id: 2, topic: 't', cause: 'CAUSE_LOST', position: 7, resumes_at: 6 } });
    for (const [id, offset, expected] of [[3, 6, undefined], [4, 7, '7']]) {
      stream.records(id, offset);
      assert.equal((await answer(broker, {}))[0].progress.partitions[0].first_offset, expected);
    }
    stop.abort();
    await stream.halfClosed;
    stream.end();
    await ended;
  });

  it('starts over, and acknowledges nothing that failed', async (test) => {
    const broker = await FakeBroker.start(test);
    const warnings = [];
    const ended = assert.rejects(processRecords(broker.address, 'g', 't', () => {}, { onWarning: (text) => warnings.push(text) }),
      { reason: 'PERMISSION_DENIED' });
    const writers = new Set();
    for (const outcomes of [
      [PROCESSED_BEFORE], [refusal('FENCED_MEMBER_EPOCH')], [refusal('UNKNOWN_MEMBER')], [BROKEN, refusal('UNKNOWN_TOPIC')],
      [refusal('PERMISSION_DENIED')],
    ]) {
      const { writer, stream } = await join(broker);
      writers.add(writer);
      await answer(broker, ...outcomes);
      await expectLeave(stream);
    }
    await ended;
    assert.deepEqual([writers.size, warnings.filter((text) => text.includes('starts over')).length], [5, 4]);
  });

  it('ends with every error of the handler', async (test) => {
    const broker = await FakeBroker.start(test);
    const error = new CatamaranError('OUTCOME_UNKNOWN', 'of another client');
    const ended = assert.rejects(processRecords(broker.address, 'g', 't', () => Promise.reject(error)), error);
    await expectLeave((await join(broker)).stream);
    await ended;
  });
});

describe('an admin of transactions', { timeout: 120_000 }, () => {
  async function start(test) {
    const broker = await FakeBroker.start(test);
    const admin = new Admin(broker.address);
    test.after(() => admin.close());
    return { broker, admin };
  }

  it('lists all pages or fails', async (test) => {
    const { broker, admin } = await start(test);
    const first = { transactions: [{ id: 'a' }], next_page_token: 'a' };
    const requests = answer(broker, first, { transactions: [{ id: 'b', age_ms: -1 }] }, first, { incomplete: { reason: 'LEADER_UNKNOWN' } });
    const listed = await admin.listTransactions();
    assert.deepEqual(listed.map(({ id, ageMs, state }) => [id, ageMs, state]), [['a', 0, 'unknown'], ['b', null, 'unknown']]);
    await assert.rejects(admin.listTransactions(), { reason: 'LEADER_UNKNOWN' });
    assert.equal((await requests)[1].page_token, 'a');
  });

  it('describes a transaction', async (test) => {
    const { broker, admin } = await start(test);
    const transaction = { id: 'a', state: 'TRANSACTION_STATE_OPEN', producer: { producer_id: 2 ** 52 + 1, producer_epoch: 1 } };
    void answer(broker, { transaction, partitions: [{ topic: 't', partitions: [2] }], groups: ['g'] });
    assert.deepEqual(await admin.describeTransaction('a'), {
      id: 'a', isWriter: false, state: 'open', producer: { id: 2 ** 52 + 1, epoch: 1 }, ageMs: 0, timeoutMs: 0, sequence: 0,
      coordinator: 0, partitions: [{ topic: 't', partition: 2 }], groups: ['g'],
    });
  });

  it("doesn't repeat an abort after an unknown outcome", async (test) => {
    const { broker, admin } = await start(test);
    void answer(broker, refusal('LEADER_UNKNOWN'), BROKEN, {});
    await assert.rejects(admin.abortTransaction('a'), { reason: 'OUTCOME_UNKNOWN' });
  });
});

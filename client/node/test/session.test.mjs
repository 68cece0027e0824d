// What a refusal does to a Session. router.test.mjs runs sessions with random faults.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Batch } from '../src/batch.js';
import { CatamaranError, ConnectionError } from '../src/errors.js';
import { Session } from '../src/session.js';

const answer = (id, reason) => ({ message_id: id, results: [{ record_indexes: [0], error: reason && { reason, message: '' } }] });

/** Returns a session that has sent a record to each of these partitions, and the reasons of its results. */
function withSent(...partitions) {
  const reasons = [];
  const session = new Session('t', (_, result) => reasons.push('reason' in result ? result.reason : 'stored'));
  /** @type {(fields: object) => void} */
  const respond = (fields) => session.onResponse(/** @type {any} */ ({ message_id: -2, ...fields }));
  const open = (limit = 300) => respond(
    { message_id: -1, resume: {}, opened: { next_message_id: 0 }, window_bytes: 200, message_bytes_max: limit, layout: {} });
  open();
  for (const partition of partitions) {
    const batch = new Batch(partition, 0);
    batch.add({ number: 0, size: 1, weight: 1, partition, keyHash: undefined });
    session.add(batch);
    session.take();
  }
  return { session, reasons, respond, open };
}

it("loses the session if it's refused a record that an earlier attempt might have stored", () => {
  for (const reason of ['INVALID_TIMESTAMP', 'LIMIT_EXCEEDED']) {
    const { session, reasons, respond, open } = withSent(0);
    session.onEnd(new ConnectionError('broken'), 0);
    open();
    session.take();
    respond(answer(0, reason));
    session.onEnd(undefined, 0);
    assert.deepEqual([reasons, session.resume], [['OUTCOME_UNKNOWN'], undefined]);
  }
});

it("doesn't give the sequences of refused records to others while a later message of the partition is in doubt", () => {
  for (const [maybeStored, isLost] of [[[], false], [[0], false], [[2], true]]) {
    const { session, reasons, respond } = withSent(1, 0, 0);
    respond(answer(1, 'INVALID_RECORD'));
    respond({ end: { maybe_stored: maybeStored } });
    session.onEnd(undefined, 0);
    assert.deepEqual([reasons, !session.resume], [['INVALID_RECORD', ...(isLost ? ['OUTCOME_UNKNOWN'] : [])], isLost]);
  }
});

it('lets the broker decide about a large record, if such records travel alone', () => {
  for (const limit of [200, 300]) {
    const { session, reasons, open } = withSent();
    open(limit);
    const batch = new Batch(0, 0);
    batch.add({ number: 0, size: 400, weight: 400, partition: 0, keyHash: undefined });
    session.add(batch);
    assert.equal(session.take(), limit > 200 ? batch : undefined);
    session.onEnd(new CatamaranError('REQUEST_TOO_LARGE', ''), 0);
    assert.deepEqual(reasons, ['REQUEST_TOO_LARGE']);
  }
});

it('takes answers in any order, except within a partition', () => {
  const { reasons, respond } = withSent(0, 0, 1);
  respond(answer(2));
  for (const id of [1, 2, 3]) assert.throws(() => respond(answer(id)), /out of turn/);
  assert.deepEqual(reasons, ['stored']);
});

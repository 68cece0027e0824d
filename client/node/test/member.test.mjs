// Runs a Member against a model of a broker and its group, with random faults.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CatamaranError, ConnectionError } from '../src/errors.js';
import { Member } from '../src/member.js';
import { forEachSeed } from './seeds.mjs';

const PARTITIONS = [0, 1, 2];
const RECORDS = 40; // in each partition
const TOPIC = { topic: 't', topic_id: Buffer.from('id') };
const ALIVE = { alive: { interval_ms: 1000, resume_token: Buffer.from('token') } };

const assignment = (partitions, revoked = [], resumed = false) => (
  { assignment: { partitions: [{ ...TOPIC, partitions }], revoked: [{ ...TOPIC, partitions: revoked }], resumed } });
const records = (id, partition, offsets, { generation = 0, epoch = 0 } = {}) => ({
  records: {
    ...TOPIC, message_id: id, partition, generation, read: () => offsets.map((offset) => ({ offset, leader_epoch: epoch })),
  },
});

const readerAt = (offset, generation) => ({ next: offset, handled: offset, floor: 0, generation });

/** A group with one member, and one stream at a time. Requests wait in `in`, responses in `out`. */
class Model {
  committed = PARTITIONS.map(() => 0);
  owned = new Set(PARTITIONS);
  isMember = false;
  /** @type {any} */
  stream;
  /** @type {[number, number][]} what the last stream still commits, until the next one joins */
  late = [];

  connect(open) {
    this.stream = { open, in: [], out: [ALIVE], readers: undefined, sent: [], lastId: 0 };
  }

  disconnect(isLate) {
    const readers = [...this.stream.readers ?? []];
    if (isLate && readers.length > 0) this.late = readers.map(([partition, { handled }]) => [partition, handled]);
    this.stream = undefined;
  }

  step() {
    const { stream } = this;
    const { alive, acknowledge, commit, seek } = stream.in.shift() ?? {};
    if (alive) return this.#join();
    assert.ok(stream.readers || !(acknowledge || commit || seek), 'only `alive` follows `open` before the assignment');
    while (stream.sent[0]?.id <= acknowledge?.message_id) {
      const { partition, reader, generation, end } = stream.sent.shift();
      if (generation === reader.generation && end >= reader.floor) reader.handled = end;
      this.#maybeRelease(partition);
    }
    for (const { partition, offset } of seek?.offsets ?? []) {
      Object.assign(stream.readers.get(partition) ?? {}, readerAt(offset, seek.generation));
    }
    if (!commit) return;
    const results = commit.offsets.map(({ partition, offset }) => {
      const reader = stream.readers.get(partition);
      if (reader) reader.handled = reader.floor = offset;
      return { topic: 't', partition, error: reader ? null : { reason: 'FENCED_MEMBER_EPOCH', message: '' } };
    });
    this.store();
    stream.out.push({ committed: { commit_id: commit.commit_id, results } });
  }

  store() {
    for (const [partition, { handled }] of this.stream.readers ?? []) this.committed[partition] = handled;
  }

  sendRecords(partition, count) {
    const { stream } = this;
    const reader = stream.readers?.get(partition);
    if (!reader || !this.owned.has(partition) || reader.next === RECORDS || stream.sent.length > 4) return;
    const offsets = Array.from({ length: Math.min(count, RECORDS - reader.next) }, () => reader.next++);
    stream.sent.push({ id: ++stream.lastId, partition, reader, generation: reader.generation, end: reader.next });
    stream.out.push(records(stream.lastId, partition, offsets, reader));
  }

  /** Revokes a partition, or assigns it once it's released. */
  move(partition) {
    const readers = this.stream?.readers;
    if (this.owned.delete(partition)) {
      this.late = this.late.filter(([other]) => other !== partition);
      if (!readers) return;
      this.stream.out.push(assignment([...this.owned], [partition]));
      this.#maybeRelease(partition);
    } else if (readers && !readers.has(partition)) {
      this.owned.add(partition);
      this.#read(partition);
      this.stream.out.push(assignment([...this.owned]));
    }
  }

  #read(partition) {
    this.stream.readers.set(partition, readerAt(this.committed[partition], 0));
  }

  #maybeRelease(partition) {
    if (this.owned.has(partition) || this.stream.sent.some((sent) => sent.partition === partition)) return;
    this.committed[partition] = this.stream.readers.get(partition).handled;
    this.stream.readers.delete(partition);
  }

  #join() {
    const { open } = this.stream;
    const resumed = this.isMember && open.resume_token !== undefined;
    const offsets = [...open.processed.map(({ partition, offset }) => [partition, offset]), ...this.late.splice(0)];
    for (const [partition, offset] of offsets) if (resumed && this.owned.has(partition)) this.committed[partition] = offset;
    this.isMember = true;
    this.stream.readers = new Map();
    for (const partition of this.owned) this.#read(partition);
    this.stream.out.push(assignment([...this.owned], [], resumed));
  }
}

function simulate(random, seed) {
  const keepsPartitions = seed % 2 === 0;
  const model = new Model();
  const member = new Member((request) => model.stream.in.push(request), () => {});
  const processed = PARTITIONS.map(() => 0); // all records below were processed at some time
  const expected = PARTITIONS.map(() => 0); // the next record of a member that has kept its partitions
  const sought = PARTITIONS.map(() => 0);
  let hand;
  let waiting = 0;

  function settle() {
    if (hand) processed[hand.partition] = Math.max(processed[hand.partition], hand.offset + 1);
    hand = undefined;
  }
  function take() {
    settle();
    const { message, record } = member.take() ?? {};
    if (!message || !record) return;
    hand = { partition: message.claim.name.partition, offset: record.offset };
    assert.ok(hand.offset <= processed[hand.partition], 'no record is skipped');
    if (keepsPartitions) assert.equal(hand.offset, expected[hand.partition]++, 'no record is repeated');
  }
  function commit() {
    const [last, seeks] = [hand, [...sought]];
    const wanted = keepsPartitions ? expected.map((offset, partition) => ({ partition, offset: offset - 1 })) : [];
    settle();
    waiting++;
    member.commit(Infinity, (error) => {
      waiting--;
      if (error) return assert.ok(!keepsPartitions && error.reason === 'FENCED_MEMBER_EPOCH', error.reason);
      for (const { partition, offset } of last ? [last, ...wanted] : []) {
        const isStored = model.committed[partition] > offset || sought[partition] > seeks[partition];
        assert.ok(isStored, 'a commit that succeeds has stored the offsets');
      }
    });
  }
  function seek() {
    const partition = random(PARTITIONS.length);
    const offset = random(processed[partition] + 1);
    if (!member.seek('t', partition, offset)) return;
    if (hand?.partition === partition) hand = undefined;
    expected[partition] = offset;
    sought[partition]++;
  }
  function end(failure) {
    if (!model.stream) return;
    model.disconnect(random(2) === 0);
    member.onEnd(failure);
  }
  const receive = () => (model.stream ? model.stream.out.length > 0 && member.onResponse(model.stream.out.shift())
    : model.connect(member.open()));
  const step = () => model.stream && model.step();
  const usual = [
    take, take, receive, receive, step, step, () => model.stream && model.store(),
    () => model.stream && model.sendRecords(random(PARTITIONS.length), 1 + random(4)),
  ];
  const rare = [
    commit, commit, () => member.commitProgress(false), () => seed % 3 === 0 && seek(), () => end(new ConnectionError('')),
    () => keepsPartitions || model.move(random(PARTITIONS.length)),
    () => {
      if (keepsPartitions || random(3) > 0) return;
      end(new CatamaranError('FENCED_MEMBER_EPOCH', ''));
      model.isMember = false;
    },
  ];
  function run(action) {
    action();
    assert.ok(model.committed.every((offset, p) => offset <= processed[p]), 'only what is processed is committed');
  }
  for (let i = 0; i < 600; i++) run(random(6) === 0 ? rare[random(rare.length)] : usual[random(usual.length)]);
  for (let i = 0; waiting > 0 || model.committed.some((offset) => offset < RECORDS); i++) {
    assert.ok(i < 20_000, 'all records are committed once the faults end');
    for (const partition of PARTITIONS) if (!model.owned.has(partition)) model.move(partition);
    run(usual[random(usual.length)]);
  }
}

it('loses no record, and repeats none while it keeps its partitions', () => forEachSeed(1_000, simulate));

/** Returns a member that has partition 0, and what it has sent, warned of and told its commits. */
function joined() {
  const [sent, warnings, results] = [[], [], []].map((list) => /** @type {any[]} */ (list));
  const member = new Member((request) => sent.push(request), (cause) => warnings.push(cause));
  const hear = (...responses) => responses.forEach((response) => member.onResponse(response));
  const commit = (deadline = Infinity) => member.commit(deadline, (error) => results.push(error?.reason));
  const resume = (...responses) => {
    member.onEnd(new ConnectionError(''));
    const open = member.open();
    hear(ALIVE, ...responses);
    sent.length = 0;
    return open;
  };
  hear(ALIVE, assignment([0]));
  sent.length = 0;
  return { member, sent, warnings, results, hear, commit, resume };
}

it('fails a commit once after the membership was lost', () => {
  const { member, results, hear, commit, resume } = joined();
  hear(records(1, 0, [0, 1]));
  member.take();
  resume(assignment([0]));
  commit();
  commit();
  assert.deepEqual(results, ['FENCED_MEMBER_EPOCH', undefined]);
});

it('forgets its membership when it has left, and fails the commit of the record in its hands at once', () => {
  const { member, results, hear, commit } = joined();
  hear(records(1, 0, [0, 1]));
  member.take();
  member.onEnd(undefined);
  member.onLeft();
  commit();
  commit();
  member.rejoin();
  assert.deepEqual([results, member.partitions], [['FENCED_MEMBER_EPOCH', undefined], []]);
  assert.deepEqual(member.open(), { resumable: true, resume_token: undefined, processed: [] });
});

it("matches an answer by its id, warns of the broker's own failures, and ends a commit in time", () => {
  const { member, sent, warnings, results, hear, commit } = joined();
  hear(records(1, 0, [0, 1]));
  member.take();
  commit(10);
  commit(20);
  const failed = [{ topic: 't', partition: 0, error: { reason: 'STORAGE_FULL', message: '' } }];
  hear({ committed: { commit_id: 0, results: failed } }, { committed: { commit_id: sent[1].commit.commit_id, results: [] } });
  member.expire(10);
  assert.deepEqual([warnings, results], [['STORAGE_FULL'], [undefined, 'OUTCOME_UNKNOWN']]);
});

it('returns records that a new leader has put in the place of processed ones', () => {
  const { member, hear, resume } = joined();
  hear(records(1, 0, [0]));
  member.take();
  member.settle();
  resume(assignment([0], [], true), records(1, 0, [0], { epoch: 1 }));
  assert.deepEqual(member.take()?.record, { offset: 0, leader_epoch: 1 });
});

it('resumes behind a gap only after the user has passed it', () => {
  const { member, hear, resume } = joined();
  const gap = { gap: { ...TOPIC, message_id: 1, partition: 0, cause: 'CAUSE_DELETED', position: 0, resumes_at: 7 } };
  hear(gap);
  assert.ok(member.take()?.message.gap);
  assert.deepEqual(resume(assignment([0], [], true), gap).processed, []);
  member.pass(/** @type {any} */ (member.take()).message);
  assert.deepEqual(resume().processed.map(({ offset }) => offset), [7]);
});

it("doesn't report damage in a partition that has left", () => {
  const { member, hear } = joined();
  hear({ stopped: { ...TOPIC, partition: 0, offset: 5 } });
  assert.ok(member.take()?.message.stopped);
  hear(assignment([], [0]));
  assert.equal(member.take(), undefined);
});

it('forgets its progress in a topic that was created again', () => {
  const { member, hear } = joined();
  hear(records(1, 0, [5]));
  member.take();
  member.settle();
  hear({ assignment: { partitions: [{ topic: 't', topic_id: Buffer.from('new'), partitions: [0] }], revoked: [] } });
  hear(records(2, 0, [0]));
  assert.equal(member.take()?.record?.offset, 0);
});

it('joins again after fencing', () => {
  const { member } = joined();
  member.onEnd(new CatamaranError('FENCED_MEMBER_EPOCH', ''));
  assert.equal(member.error, undefined);
});

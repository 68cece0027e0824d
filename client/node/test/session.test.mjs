// Runs a Session against a model of a broker, with random faults.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CatamaranError, ConnectionError } from '../src/errors.js';
import { Session } from '../src/session.js';
import { forEachSeed } from './seeds.mjs';

const LIMITS = { batchBytes: 60, lingerMs: 5, deliveryTimeoutMs: 100_000 };
const MESSAGE_BYTES_MAX = 110;
const NO_SUCH_PARTITION = 99;
const NOTICE = { message_id: -2, results: [], resume: null, partition_count: 0 };

/** A topic, and one stream of a session at a time. Responses and the status of the end wait in `out`. */
class Model {
  /** @type {any[][]} */
  logs = [[], []];
  /** @type {Map<string, number>[]} by producer id: the next sequence of each partition */
  producers = [];
  fenced = new Set();
  /** @type {any[]} */
  frozen = [];
  /** @type {any} */
  stream;

  constructor(isOld) {
    this.isOld = isOld;
  }

  open(resume) {
    this.stream = { in: [], out: [], maybeStored: [], count: 0, isOver: false };
    if (resume && this.fenced.has(resume.producer)) return this.#finish(new CatamaranError('UNKNOWN_PRODUCER', ''));
    const producer = resume?.producer ?? this.producers.push(new Map()) - 1;
    const state = resume ?? { producer, next: 0, sequences: {}, partition_count: this.logs.length };
    Object.assign(this.stream, { state, sequences: { ...state.sequences }, nextId: state.next });
    const limits = this.isOld ? { alive_interval_ms: 0 } : { message_bytes_max: MESSAGE_BYTES_MAX, alive_interval_ms: 1000 };
    this.#respond({ message_id: -1, resume: state, window_bytes: 200, ...limits });
  }

  /** Handles the next message. If that ends the stream, `ahead` more were already on their way to their partitions. */
  step(ahead) {
    const { stream } = this;
    if (stream.isOver || stream.in.length === 0) return;
    if (this.isOld && stream.in[0].partition === NO_SUCH_PARTITION) {
      return this.#finish(new CatamaranError('UNKNOWN_PARTITION', ''));
    }
    const results = this.#store(stream.in.shift());
    const sequences = { ...stream.state.sequences };
    for (const { partition, error } of results) if (!error) sequences[partition] = stream.sequences[partition];
    stream.state = { ...stream.state, sequences, next: stream.state.next + 1 };
    this.#respond({ message_id: stream.state.next - 1, results, resume: stream.state });
    // Today's broker validates a message before it hands the next one over.
    const errors = results.flatMap(({ error }) => error ?? []);
    const isInvalid = errors.some(({ reason }) => ['INVALID_RECORD', 'UNKNOWN_PARTITION'].includes(reason));
    if (errors.length > 0) this.end(isInvalid && !this.isOld ? 0 : ahead, undefined);
  }

  /** Ends the stream, after storing what it can of `ahead` messages without answering them. */
  end(ahead, failure) {
    const { stream } = this;
    if (stream.isOver) return;
    const stored = stream.in.splice(0, ahead).filter((message) => this.#store(message).some(({ error }) => !error));
    if (!this.isOld) this.#respond({ end: { maybe_stored: stored.map(({ id }) => id) } });
    this.#finish(failure);
  }

  /** Ends the stream after a retriable rejection of the next message, while later ones are still on their way. */
  endEarly() {
    const { stream } = this;
    if (stream.isOver || stream.in.length === 0) return;
    this.#store(stream.in.shift(), stream, 'NOT_ENOUGH_REPLICAS');
    if (!this.isOld) this.#respond({ end: { maybe_stored: stream.in.map(({ id }) => id) } });
    this.#finish(new CatamaranError('SHUTTING_DOWN', ''));
    this.frozen.push({ ...stream, in: stream.in.splice(0) });
  }

  /** A frozen broker wakes up, and stores the next message of a stream that the client has left. */
  wake() {
    for (const stream of this.frozen) if (stream.in.length > 0) this.#store(stream.in.shift(), stream);
  }

  #respond(fields) {
    this.stream.out.push({ response: { ...NOTICE, partition_count: this.isOld ? 0 : this.logs.length, ...fields } });
  }

  #finish(failure) {
    this.stream.isOver = true;
    this.stream.out.push({ failure });
  }

  #store({ id, partition: named, count, entries }, stream = this.stream, rejection = '') {
    assert.equal(id, stream.nextId++);
    assert.ok(count >= stream.count, 'the counts never fall');
    stream.count = count;
    const parts = new Map();
    entries.forEach(({ key }, index) => {
      const partition = named ?? (key ?? id) % count;
      parts.set(partition, [...parts.get(partition) ?? [], index]);
    });
    return [...parts].map(([partition, indexes]) => {
      const result = { partition, record_indexes: indexes, receipt: null, error: null };
      const records = indexes.map((index) => entries[index]);
      const known = this.producers[stream.state.producer];
      const [sequence, expected] = [stream.sequences[partition] ?? 0, known.get(partition) ?? 0];
      stream.sequences[partition] = sequence + records.length;
      const reason = rejection || (partition === NO_SUCH_PARTITION && 'UNKNOWN_PARTITION')
        || (records.some(({ isBad }) => isBad) && 'INVALID_RECORD')
        || (this.fenced.has(stream.state.producer) && 'PRODUCER_FENCED')
        || (sequence > expected && 'OUT_OF_ORDER_SEQUENCE');
      if (reason) return { ...result, error: { reason, message: '' } };
      if (sequence < expected) return { ...result, receipt: { base_offset: -1 } };
      known.set(partition, sequence + records.length);
      return { ...result, receipt: { base_offset: this.logs[partition].push(...records) - records.length } };
    });
  }
}

function simulate(random, seed) {
  const model = new Model(seed % 5 === 0);
  // Bad records or broken streams alone never cost another record.
  const [hasBadRecords, breaks, losesSessions] = [[1, 0, 0], [0, 1, 0], [1, 1, 0], [1, 1, 1]][random(4)];
  const isBad = (oneIn) => hasBadRecords && random(oneIn) === 0;
  const records = [];
  const session = new Session('t', LIMITS, (/** @type {any} */ record, result) => {
    assert.equal(record.result, undefined, 'a record has one result');
    record.result = result;
  });
  let now = 0;

  function add() {
    const key = random(2) ? random(7) : undefined;
    const partition = isBad(60) ? NO_SUCH_PARTITION : [undefined, undefined, 0, 1][random(seed % 2 ? 4 : 1)];
    const size = isBad(50) ? 200 : 10;
    const record = { number: records.length, key, keyHash: key, size, isBad: isBad(25), partition };
    records.push(record);
    session.add(record, partition, now);
  }
  function send() {
    if (!model.stream && session.hasRecords) model.open(session.resume);
    for (let batch; (batch = session.take(now++));) {
      assert.ok(model.isOld || batch.bytes <= MESSAGE_BYTES_MAX);
      const { id, partition, partitionCount: count, entries } = batch;
      model.stream.in.push({ id, partition, count, entries: [...entries] });
    }
  }
  function end(failure) {
    if (!model.stream.isOver) model.frozen.push(model.stream);
    model.stream = undefined;
    session.onEnd(failure, now);
  }
  function receive() {
    const event = model.stream?.out.shift();
    if (event?.response) session.onResponse(event.response);
    else if (event) end(event.failure);
  }
  const step = () => model.stream && model.step(random(3));
  const faults = [
    () => breaks && model.stream && end(new ConnectionError('broken')),
    () => breaks && model.stream && model.end(random(4), new CatamaranError('SHUTTING_DOWN', '')),
    () => breaks && model.stream && model.endEarly(),
    // The topic's settings change, so that records which might be stored are refused from now on.
    () => losesSessions && !model.isOld && records.forEach((record) => { record.isBad ||= isBad(5); }),
    () => model.isOld || model.logs.length === 6 || model.logs.push([]),
    () => losesSessions && model.fenced.add(model.producers.length - 1),
    () => losesSessions && session.expire(now += LIMITS.deliveryTimeoutMs / 2) && model.stream && end(new ConnectionError('canceled')),
  ];
  const usual = [add, add, send, step, step, receive, receive, () => random(8) === 0 && model.wake()];
  for (let i = 0; i < 400; i++) (random(15) === 0 ? faults[random(faults.length)] : usual[random(usual.length)])();
  for (let i = 0; session.hasRecords; i++) {
    assert.ok(i < 20_000, 'all records get their results once the faults end');
    usual[2 + random(usual.length - 2)]();
  }

  const stored = model.logs.flat();
  assert.equal(new Set(stored).size, stored.length, 'nothing is stored twice');
  for (const log of model.logs) {
    const numbers = log.filter(({ result }) => !(result instanceof Error)).map(({ number }) => number);
    assert.deepEqual(numbers, [...numbers].sort((a, b) => a - b), 'acknowledged records keep their order');
  }
  for (const record of records) {
    const { result, partition, size } = record;
    if (result instanceof CatamaranError) {
      assert.ok(result.outcome === 'unknown' || !stored.includes(record), "a rejected record isn't stored");
      const isHopeless = record.isBad || partition === NO_SUCH_PARTITION || size > MESSAGE_BYTES_MAX;
      const isNeeded = result.outcome === 'rejected' ? isHopeless : hasBadRecords && breaks;
      assert.ok(losesSessions || isNeeded, `needless ${result.reason}`);
    } else {
      const offset = model.logs[result.partition].indexOf(record);
      assert.ok(offset >= 0 && [offset, -1].includes(result.offset), 'a record is where its result says');
      assert.equal(result.partition, partition ?? result.partition);
    }
  }
}

it('stores each record once and in order, or says truly why not', () => forEachSeed(1_000, simulate));

const refused = (reason) => ({ message_id: 0, results: [{ partition: 0, record_indexes: [0], error: { reason, message: '' } }] });

/** Returns a session whose first record is sent, and the reasons of its results. */
function withSentRecord() {
  const reasons = [];
  const session = new Session('t', LIMITS, (_, result) => reasons.push('reason' in result ? result.reason : 'stored'));
  /** @type {(fields: object) => void} */
  const respond = (fields) => session.onResponse(/** @type {any} */ ({ ...NOTICE, ...fields }));
  const open = () => respond({ message_id: -1, resume: { partition_count: 1 }, window_bytes: 200, alive_interval_ms: 1 });
  session.add({ size: 1, keyHash: undefined }, undefined, 0);
  open();
  session.take(0);
  return { session, reasons, respond, open };
}

it("takes a record to the new topic, unless the old one might have it", () => {
  for (const [maybeStored, expected] of [[[], []], [[0], ['OUTCOME_UNKNOWN']]]) {
    const { session, reasons, respond } = withSentRecord();
    respond({ end: { maybe_stored: maybeStored } });
    session.onEnd(new CatamaranError('UNKNOWN_TOPIC', ''), 0);
    session.onEnd(new CatamaranError('VERSION_MISMATCH', ''), 0);
    assert.deepEqual([reasons, session.resume, session.hasRecords], [expected, null, expected.length === 0]);
  }
});

it("loses the session if it's refused a record that an earlier attempt might have stored", () => {
  for (const reason of ['INVALID_TIMESTAMP', 'LIMIT_EXCEEDED']) {
    const { session, reasons, respond, open } = withSentRecord();
    session.onEnd(new ConnectionError('broken'), 0);
    open();
    session.take(0);
    respond(refused(reason));
    session.onEnd(undefined, 0);
    assert.deepEqual([reasons, session.resume], [['OUTCOME_UNKNOWN'], null]);
  }
});

it("doesn't give the sequences of refused records to others while a later message is in doubt", () => {
  for (const maybeStored of [[], [1]]) {
    const { session, reasons, respond } = withSentRecord();
    session.add({ size: 1, keyHash: undefined }, undefined, 0);
    session.take(9);
    respond(refused('INVALID_RECORD'));
    respond({ end: { maybe_stored: maybeStored } });
    session.onEnd(undefined, 0);
    assert.deepEqual(reasons, ['INVALID_RECORD', ...maybeStored.map(() => 'OUTCOME_UNKNOWN')]);
    assert.equal(session.resume === null, maybeStored.length > 0);
  }
});

it('keeps the partition count of a sent message, and uses the newest for the next', () => {
  const { session, respond, open } = withSentRecord();
  respond({ partition_count: 4 });
  session.onEnd(new ConnectionError('broken'), 0);
  session.add({ size: 1, keyHash: 7 }, undefined, 0);
  open();
  assert.deepEqual([session.take(9)?.partitionCount, session.take(9)?.partitionCount], [1, 4]);
});

it('gives brokers a second to learn of a new topic', () => {
  const reasons = [];
  const session = new Session('t', LIMITS, (_, result) => reasons.push('reason' in result && result.reason));
  session.add({ size: 1, keyHash: undefined }, undefined, 0);
  for (const now of [0, 999]) session.onEnd(new CatamaranError('UNKNOWN_TOPIC', ''), now);
  assert.equal(reasons.length, 0);
  session.onEnd(new CatamaranError('UNKNOWN_TOPIC', ''), 1000);
  assert.deepEqual(reasons, ['UNKNOWN_TOPIC']);
});

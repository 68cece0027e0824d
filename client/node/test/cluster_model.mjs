// A model of the brokers behind ProduceSession, for one topic. A stream's messages wait in `in`. Its responses and the
// status of its end wait in `out`.
import assert from 'node:assert/strict';
import { CatamaranError } from '../src/errors.js';

export const MESSAGE_BYTES_MAX = 110;
export const NO_SUCH_PARTITION = 99;
const NOTICE = { message_id: -2, results: [], cluster_id: '', layout: null };

export class Cluster {
  /** @type {{ id: string, logs: any[][] }[]} all that have had the name. Only the last one exists */
  topics = [{ id: '0', logs: [[], []] }];
  /** By partition, also for those that the topic can still get. */
  leaders = [1, 2, 3, 1, 2, 3];
  /** By broker id. */
  addresses = ['', 'one:1', 'two:1', 'three:1'];
  revision = 0;
  /** @type {Map<number, number>[]} by producer id: the next sequence of each partition */
  producers = [];
  fenced = new Set();
  /** @type {any[]} streams that the client has left, and whose messages can still be stored */
  frozen = [];

  get topic() {
    return this.topics[this.topics.length - 1];
  }

  /** @param {{ cluster_id?: string, broker_id?: number }} identity of the broker that answers */
  open(resume, identity) {
    const { topic } = this;
    /** @type {any} */
    const stream = { in: [], out: [], isOver: false, topic, revision: -1 };
    if (resume && (resume.topic !== topic || this.fenced.has(resume.producer))) {
      this.#finish(stream, new CatamaranError(resume.topic === topic ? 'UNKNOWN_PRODUCER' : 'VERSION_MISMATCH', ''));
      return stream;
    }
    const state = resume ?? { topic, producer: this.producers.push(new Map()) - 1, next: 0, sequences: {} };
    Object.assign(stream, { state, sequences: { ...state.sequences }, nextId: state.next });
    this.respond(stream, {
      message_id: -1,
      resume: state,
      opened: { topic_id: topic.id, next_message_id: state.next },
      window_bytes: 300,
      message_bytes_max: MESSAGE_BYTES_MAX,
      alive_interval_ms: 1000,
      cluster_id: 'ours',
      ...identity,
    });
    return stream;
  }

  receive(stream, { id, partition, entries }) {
    if (stream.isOver) return;
    assert.equal(id, stream.nextId++);
    const sequence = stream.sequences[partition] ?? 0;
    stream.sequences[partition] = sequence + entries.length;
    stream.in.push({ id, partition, sequence, records: [...entries] });
  }

  /**
   * Answers the first message of the partition of message number `choice`. If that ends the stream, `ahead` more were
   * already on their way to their partitions.
   */
  step(stream, choice, ahead) {
    if (stream.topic !== this.topic) this.end(stream, 0, new CatamaranError('UNKNOWN_TOPIC', ''));
    if (stream.isOver || stream.in.length === 0) return;
    const { partition } = stream.in[choice % stream.in.length];
    const [message] = stream.in.splice(stream.in.findIndex((each) => each.partition === partition), 1);
    const result = this.#store(stream, message);
    const sequences = { ...stream.state.sequences, [partition]: message.sequence + (result.error ? 0 : message.records.length) };
    stream.state = { ...stream.state, sequences, next: Math.max(stream.state.next, message.id + 1) };
    this.respond(stream, { message_id: message.id, results: [result], resume: stream.state });
    if (!result.error) return;
    // A broker validates a message before it hands the next one of its partition over.
    const isInvalid = ['INVALID_RECORD', 'UNKNOWN_PARTITION'].includes(result.error.reason);
    if (isInvalid) stream.in.length = 0;
    this.end(stream, ahead, undefined);
  }

  /** Ends the stream, after storing what it can of `ahead` messages without answering them. */
  end(stream, ahead, failure, useAnotherBroker = false) {
    if (stream.isOver) return;
    const stored = stream.in.splice(0, ahead).filter((message) => !this.#store(stream, message).error);
    this.#finish(stream, failure, { maybe_stored: stored.map(({ id }) => id), use_another_broker: useAnotherBroker });
  }

  /** Ends the stream after a retriable rejection of the next message, while later ones are still on their way. */
  endEarly(stream) {
    if (stream.isOver || stream.in.length === 0) return;
    const metadata = { partition: `t-${stream.in.shift().partition}` };
    const end = { maybe_stored: stream.in.map(({ id }) => id) };
    this.#finish(stream, new CatamaranError('NOT_ENOUGH_REPLICAS', '', { metadata }), end);
    this.frozen.push(stream);
  }

  /** Frozen brokers wake up, and store the next message of their streams. */
  wake() {
    for (const stream of this.frozen) if (stream.in.length > 0) this.#store(stream, stream.in.shift());
  }

  /** Without fields, it's a sign of life. */
  respond(stream, fields = {}) {
    if (stream.isOver) return;
    const response = { ...NOTICE, partition_count: stream.topic.logs.length, ...fields };
    const hasNews = stream.revision < this.revision;
    stream.revision = this.revision;
    stream.out.push({ response: hasNews ? { ...response, layout: this.#layout() } : response });
  }

  #layout() {
    const leaders = [1, 2, 3].map((id) => ({
      broker_id: id, address: this.addresses[id], partitions: [...this.topic.logs.keys()].filter((p) => this.leaders[p] === id),
    }));
    return { revision: this.revision, batch_bytes_max: 90, leaders };
  }

  #finish(stream, failure, end) {
    if (end) this.respond(stream, { end });
    stream.isOver = true;
    stream.out.push({ failure });
  }

  #store({ topic, state: { producer } }, { partition, sequence, records }) {
    const result = { partition, record_indexes: [...records.keys()], receipt: null, error: null };
    const known = this.producers[producer];
    const expected = known.get(partition) ?? 0;
    const reason = (partition >= topic.logs.length && 'UNKNOWN_PARTITION')
      || (records.some(({ isBad }) => isBad) && 'INVALID_RECORD')
      || (this.fenced.has(producer) && 'PRODUCER_FENCED')
      || (sequence > expected && 'OUT_OF_ORDER_SEQUENCE');
    if (reason) return { ...result, error: { reason, message: '' } };
    if (sequence < expected) return { ...result, receipt: { base_offset: -1 } };
    known.set(partition, sequence + records.length);
    return { ...result, receipt: { base_offset: topic.logs[partition].push(...records) - records.length } };
  }
}

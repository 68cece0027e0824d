// Encodes records as parts of a ProduceSessionRequest.Send. With protobufjs, a buffer for each record and a second copy
// for each message would take most of a producer's time.
/** @import { Data, ProducerRecord } from '../index.js' */
import { integer, invalid, text } from './checks.js';

// A field's number, and whether it has a length (2) or is a number (0). A test compares the bytes with protobufjs.
const SEND_RECORD = 3 << 3 | 2;
const KEY = 1 << 3 | 2; // of a record, and of a header
const VALUE = 2 << 3 | 2;
const HEADER = 3 << 3 | 2;
const TIMESTAMP = 4 << 3 | 0;

const SLAB_BYTES_MIN = 512;
const SLAB_BYTES_MAX = 256 << 10;
const OVERHEAD_BYTES = 32; // of a record and of a header, as Layout.batch_bytes_max counts them
const PARTS_MAX = 64; // of a message: more are copied into one

export const NO_SLAB = Buffer.alloc(0);
/** @type {NonNullable<ProducerRecord['headers']>} */
const NO_HEADERS = [];
const keyBytes = Buffer.allocUnsafeSlow(4 << 10); // where a short key is hashed

/** @typedef {{ slab: Buffer, start: number, size: number }} Encoded where the bytes of a record are */

/** @param {number} number */
function varintSize(number) {
  let size = 1;
  for (let rest = number; rest >= 128; rest /= 128) size++;
  return size;
}

/** @param {number} length */
const fieldSize = (length) => 1 + varintSize(length) + length;

/** @param {string | Uint8Array} data */
function lengthOf(data) {
  if (typeof data === 'string') return Buffer.byteLength(data);
  if (data instanceof Uint8Array) return data.length;
  throw invalid('a key or value of the type', typeof data, 'a string, a Buffer, a Uint8Array or null');
}

/** @type {(key: Data | undefined, value: Data | undefined) => number} */
const pairSize = (key, value) => (
  (key == null ? 0 : fieldSize(lengthOf(key))) + (value == null ? 0 : fieldSize(lengthOf(value))));

/**
 * The hash by which brokers choose a key's partition: murmur2 without its sign, as in Kafka.
 * @param {Buffer} bytes
 * @param {number} end
 */
function hashOf(bytes, end) {
  const mix = (/** @type {number} */ number) => Math.imul(number, 0x5bd1e995);
  let hash = 0x9747b28c ^ end;
  let at = 0;
  for (; at + 4 <= end; at += 4) {
    const word = mix(bytes.readInt32LE(at));
    hash = mix(hash) ^ mix(word ^ word >>> 24);
  }
  if (at < end) hash = mix(hash ^ bytes.readUIntLE(at, end - at));
  hash = mix(hash ^ hash >>> 13);
  return (hash ^ hash >>> 15) & 0x7fffffff;
}

/** @param {Data | undefined} key */
export function hashOfKey(key) {
  if (key == null) return undefined;
  // A character has at most 3 bytes for each of its units.
  if (typeof key === 'string' && 3 * key.length <= keyBytes.length) return hashOf(keyBytes, keyBytes.write(key));
  const bytes = Buffer.isBuffer(key) ? key : Buffer.from(key);
  return hashOf(bytes, bytes.length);
}

/**
 * Returns the record's fields and sizes, as in batch.js. Throws if a field isn't valid.
 * @param {ProducerRecord} record
 */
export function measure({ key, value, headers = NO_HEADERS, timestamp }) {
  const time = timestamp == null ? undefined : integer('timestamp', +timestamp, 0, Number.MAX_SAFE_INTEGER);
  let length = pairSize(key, value) + (time === undefined ? 0 : 1 + varintSize(time));
  let overhead = OVERHEAD_BYTES;
  for (const [name, data] of headers) {
    length += fieldSize(pairSize(text("a header's name", name), data));
    overhead += OVERHEAD_BYTES;
  }
  return { key, value, headers, time, length, size: fieldSize(length), weight: length + overhead };
}

/** Writes one record behind the other into buffers, each twice as large as the last. */
export class RecordEncoder {
  #slab = NO_SLAB;
  #used = 0;

  /**
   * Makes a copy, so the user can reuse the record's buffers at once.
   * @param {ReturnType<typeof measure>} record
   * @param {Encoded} encoded learns where the copy is
   */
  write({ key, value, headers, time, length, size }, encoded) {
    if (this.#used + size > this.#slab.length) {
      const usual = Math.min(Math.max(2 * this.#slab.length, SLAB_BYTES_MIN), SLAB_BYTES_MAX);
      this.#slab = Buffer.allocUnsafe(Math.max(usual, size));
      this.#used = 0;
    }
    encoded.slab = this.#slab;
    encoded.start = this.#used;
    this.#writeNumber(SEND_RECORD, length);
    this.#writeData(KEY, key);
    this.#writeData(VALUE, value);
    for (const [name, data] of headers) {
      this.#writeNumber(HEADER, pairSize(name, data));
      this.#writeData(KEY, name);
      this.#writeData(VALUE, data);
    }
    if (time !== undefined) this.#writeNumber(TIMESTAMP, time);
  }

  /**
   * @param {number} tag
   * @param {number} number
   */
  #writeNumber(tag, number) {
    this.#slab[this.#used++] = tag;
    let rest = number;
    for (; rest >= 128; rest = Math.floor(rest / 128)) this.#slab[this.#used++] = rest % 128 | 128;
    this.#slab[this.#used++] = rest;
  }

  /**
   * @param {number} tag
   * @param {Data | undefined} data
   */
  #writeData(tag, data) {
    if (data == null) return;
    const length = lengthOf(data);
    this.#writeNumber(tag, length);
    if (typeof data === 'string') this.#slab.write(data, this.#used, length);
    else this.#slab.set(data, this.#used);
    this.#used += length;
  }
}

/**
 * Returns the bytes of encoded records in few parts. That needs a copy only if they were written for other batches.
 * @param {Encoded[]} records
 */
export function join(records) {
  const parts = [];
  for (let from = 0, index = 0; index < records.length; index++) {
    const { slab, start, size } = records[index];
    const next = records[index + 1];
    if (next?.slab === slab && next.start === start + size) continue;
    parts.push(slab.subarray(records[from].start, start + size));
    from = index + 1;
  }
  return parts.length > PARTS_MAX ? [Buffer.concat(parts)] : parts;
}

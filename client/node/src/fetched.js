// Decodes ConsumeResponse.Records. The records stay encoded until the application reaches them: a million prefetched
// records are then a few buffers, and their objects die young.
/** @import { WireRecord } from './messages.js' */

// A field's number, and whether it has a length (2) or is a number (0). A test compares them with protobufjs.
const RECORD = 5 << 3 | 2;
const BATCHES = 8 << 3 | 2;
const [OFFSET, TIMESTAMP, KEY, VALUE, HEADER, EPOCH] = [1 << 3, 2 << 3, 3 << 3 | 2, 4 << 3 | 2, 5 << 3 | 2, 6 << 3];
const [HEADER_KEY, HEADER_VALUE] = [1 << 3 | 2, 2 << 3 | 2];

// "Record batch" in docs/formats.md. The broker has checked the CRC, as it has for the records that it decodes.
const BATCH_AT = { length: 8, epoch: 12, magic: 16, attributes: 21, lastDelta: 23, time: 27, maxTime: 35, count: 57 };
const BATCH_HEAD_BYTES = 61;
const CODEC_OR_CONTROL = 0b100111;
const LOG_APPEND_TIME = 0b1000;

/** @type {WireRecord['headers']} shared by all records that have none */
const NO_HEADERS = [];

export class DecodeError extends Error {}

/** Reads from a buffer, and throws a DecodeError at its end. */
class Reader {
  at = 0;

  /** @param {Buffer} bytes */
  constructor(bytes) {
    this.bytes = bytes;
  }

  /** A varint of protobuf. Negative numbers have all 64 bits. */
  number() {
    const start = this.at;
    const number = this.#unsigned();
    return number <= Number.MAX_SAFE_INTEGER ? number : Number(BigInt.asIntN(64, this.#exact(start)));
  }

  /** A varint of a record batch. */
  zigzag() {
    const start = this.at;
    const number = this.#unsigned();
    if (number < 2 ** 31) return number >> 1 ^ -(number & 1);
    const exact = this.#exact(start);
    return Number(exact >> 1n ^ -(exact & 1n));
  }

  /** @param {number} length returns where so many bytes end */
  endOf(length) {
    if (length < 0 || this.at + length > this.bytes.length) throw new DecodeError('a length points outside of the message');
    return this.at + length;
  }

  /** @param {number} length */
  take(length) {
    return this.bytes.subarray(this.at, this.at = this.endOf(length));
  }

  /** A key or value of a record batch. */
  nullable() {
    const length = this.zigzag();
    return length === -1 ? null : this.take(length);
  }

  /** @param {number} tag of a protobuf field, whose content is next */
  skip(tag) {
    const kind = tag & 7;
    if (kind === 0) this.#unsigned();
    else this.at = this.endOf(kind === 2 ? this.number() : { 1: 8, 5: 4 }[kind] ?? -1);
  }

  /** @param {number} end */
  expectAt(end) {
    if (this.at !== end) throw new DecodeError("a length doesn't match its content");
  }

  #unsigned() {
    let byte = this.bytes[this.at++];
    let number = byte & 127;
    for (let factor = 128; byte >= 128; factor *= 128) number += ((byte = this.bytes[this.at++]) & 127) * factor;
    if (this.at > this.bytes.length) throw new DecodeError('the message ends within a number');
    return number;
  }

  /** @param {number} start of the varint that was just read */
  #exact(start) {
    if (this.at - start > 10) throw new DecodeError('a number has more than 64 bits');
    return this.bytes.subarray(start, this.at).reduceRight((sum, byte) => sum << 7n | BigInt(byte & 127), 0n);
  }
}

/** @param {Reader} reader before the length of a RecordHeader */
function readHeader(reader) {
  const end = reader.endOf(reader.number());
  /** @type {WireRecord['headers'][0]} */
  const header = { key: '', value: null };
  while (reader.at < end) {
    const tag = reader.number();
    if (tag === HEADER_KEY) header.key = reader.take(reader.number()).toString();
    else if (tag === HEADER_VALUE) header.value = reader.take(reader.number());
    else reader.skip(tag);
  }
  reader.expectAt(end);
  return header;
}

/** @param {Reader} reader before the length of a StoredRecord */
function readRecord(reader) {
  const end = reader.endOf(reader.number());
  /** @type {WireRecord} */
  const record = { offset: 0, timestamp_ms: 0, key: null, value: null, headers: NO_HEADERS, leader_epoch: 0 };
  while (reader.at < end) {
    const tag = reader.number();
    if (tag === OFFSET) record.offset = reader.number();
    else if (tag === TIMESTAMP) record.timestamp_ms = reader.number();
    else if (tag === KEY) record.key = reader.take(reader.number());
    else if (tag === VALUE) record.value = reader.take(reader.number());
    else if (tag === EPOCH) record.leader_epoch = reader.number();
    else if (tag !== HEADER) reader.skip(tag);
    else (record.headers === NO_HEADERS ? record.headers = [] : record.headers).push(readHeader(reader));
  }
  reader.expectAt(end);
  return record;
}

/**
 * @param {Reader} reader before an uncompressed batch
 * @param {WireRecord[]} records gets its records
 */
function readBatch(reader, records) {
  const head = reader.take(BATCH_HEAD_BYTES);
  const end = reader.endOf(head.readInt32BE(BATCH_AT.length) + BATCH_AT.epoch - BATCH_HEAD_BYTES);
  const attributes = head.readInt16BE(BATCH_AT.attributes);
  if (head[BATCH_AT.magic] !== 2 || attributes & CODEC_OR_CONTROL) throw new DecodeError("a batch isn't of the requested kind");
  const isAppendTime = (attributes & LOG_APPEND_TIME) !== 0;
  const baseOffset = Number(head.readBigInt64BE(0));
  const baseTime = Number(head.readBigInt64BE(isAppendTime ? BATCH_AT.maxTime : BATCH_AT.time));
  const epoch = head.readInt32BE(BATCH_AT.epoch);
  const lastDelta = head.readInt32BE(BATCH_AT.lastDelta);
  for (let left = head.readInt32BE(BATCH_AT.count), previous = -1; left > 0; left--) {
    const recordEnd = reader.endOf(reader.zigzag());
    reader.at++; // its attributes
    const timeDelta = reader.zigzag();
    const delta = reader.zigzag();
    if (delta <= previous || delta > lastDelta) throw new DecodeError("the offsets of a batch aren't in order");
    previous = delta;
    const key = reader.nullable();
    const value = reader.nullable();
    const headerCount = reader.zigzag();
    const headers = headerCount > 0 ? [] : NO_HEADERS;
    while (headers.length < headerCount) headers.push({ key: reader.take(reader.zigzag()).toString(), value: reader.nullable() });
    reader.expectAt(recordEnd);
    const time = isAppendTime ? baseTime : baseTime + timeDelta;
    records.push({ offset: baseOffset + delta, timestamp_ms: time, key, value, headers, leader_epoch: epoch });
  }
  reader.expectAt(end);
}

/**
 * Returns the records of a Records message, in whichever form it has them. Throws a DecodeError.
 * @param {Buffer} bytes
 */
export function readRecords(bytes) {
  /** @type {WireRecord[]} */
  const records = [];
  for (const reader = new Reader(bytes); reader.at < bytes.length;) {
    const tag = reader.number();
    if (tag === RECORD) {
      records.push(readRecord(reader));
    } else if (tag === BATCHES) {
      const batches = new Reader(reader.take(reader.number()));
      while (batches.at < batches.bytes.length) readBatch(batches, records);
    } else {
      reader.skip(tag);
    }
  }
  return records;
}

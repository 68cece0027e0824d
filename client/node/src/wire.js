// Encodes requests and decodes responses, with the files in proto/.
/** @import { Method, Responses, WireRecord } from './messages.js' */
import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import protobuf from 'protobufjs';
import { CatamaranError } from './errors.js';
import { readRecords } from './fetched.js';

export const root = new protobuf.Root();
/** @type {(origin: string, file: string) => string} */
root.resolvePath = (_, file) => fileURLToPath(new URL(`../proto/${file}`, import.meta.url));
const FILES = readdirSync(new URL('../proto/catamaran/v1', import.meta.url));
root.loadSync(FILES.map((name) => `catamaran/v1/${name}`), { keepCase: true });
// What a failed call has in its trailer: the messages of google.rpc, with the fields that brokers set.
protobuf.parse(`syntax = "proto3";
  message Status { repeated Any details = 3; }
  message Any { string type = 1; bytes value = 2; }
  message ErrorInfo { string reason = 1; map<string, string> metadata = 3; }
  message RetryInfo { Duration delay = 1; }
  message Duration { int64 seconds = 1; int32 nanos = 2; }`, root);

/** @type {(typeName: string, name: string) => void} makes a field keep its message encoded */
function keepEncoded(typeName, name) {
  const type = root.lookupType(`catamaran.v1.${typeName}`);
  const field = type.fields[name];
  type.remove(field).add(new protobuf.Field(name, field.id, 'bytes'));
}
// Each answer has a `resume` with an entry for each partition, and only the last one is used.
keepEncoded('ProduceSessionRequest.Open', 'resume');
keepEncoded('ProduceSessionResponse', 'resume');
// fetched.js decodes the records. The other fields are decoded without them.
const RecordsHead = root.lookupType('catamaran.v1.ConsumeResponse.Records');
RecordsHead.remove(RecordsHead.fields.records).remove(RecordsHead.fields.batches);
keepEncoded('ConsumeResponse', 'records');

const CONVERSION = { longs: Number, enums: String, defaults: true };
const Send = root.lookupType('catamaran.v1.ProduceSessionRequest.Send');
const SEND_TAG = 2 << 3 | 2; // of ProduceSessionRequest.send

/** @type {Map<string, protobuf.Type>} */
const types = new Map();

/** @param {string} name */
function typeNamed(name) {
  const type = types.get(name) ?? root.lookupType(name);
  types.set(name, type);
  return type;
}

/** @type {(method: Method, kind: 'Request' | 'Response') => protobuf.Type} */
const typeOf = (method, kind) => typeNamed(`catamaran.v1.${method.split('/')[1]}${kind}`);

/** @type {(type: protobuf.Type, bytes: Uint8Array) => Record<string, any>} */
const decodeAs = (type, bytes) => type.toObject(type.decode(bytes), CONVERSION);

/**
 * Returns the parts of a request.
 * @param {Method} method
 * @param {object} request
 */
export const encode = (method, request) => [typeOf(method, 'Request').encode(request).finish()];

/** @param {Buffer} resume */
function openedOf(resume) {
  const { topic_id: id, next_message_id } = decodeAs(typeNamed('ProduceSessionResume'), resume);
  return { topic_id: id.toString('hex'), next_message_id };
}

/** @param {Buffer} bytes of a Records message. Its records are decoded at their first use, which can throw */
function recordsOf(bytes) {
  /** @type {WireRecord[] | undefined} */
  let records;
  return Object.assign(decodeAs(RecordsHead, bytes), { read: () => records ??= readRecords(bytes) });
}

/**
 * @template {Method} M
 * @param {M} method
 * @param {Buffer} bytes
 * @returns {Responses[M]}
 */
export function decode(method, bytes) {
  const type = typeOf(method, 'Response');
  /** @type {protobuf.Message & Record<string, any>} */
  const message = type.decode(bytes);
  /** @type {any} */
  const response = type.toObject(message, CONVERSION);
  if (method === 'GroupService/Consume') {
    response.records = Object.hasOwn(message, 'records') ? recordsOf(message.records) : undefined;
  } else if (method === 'ProducerService/ProduceSession') {
    response.resume = Object.hasOwn(message, 'resume') ? message.resume : undefined;
    if (response.resume && response.message_id < 0) response.opened = openedOf(response.resume);
  }
  return response;
}

/**
 * Returns the parts of a ProduceSessionRequest with a Send. The parts of a protobuf message can simply be joined.
 * @param {{ message_id?: number, partition?: number }} fields
 * @param {Uint8Array[]} records from records.js
 */
export function encodeSend(fields, records) {
  const head = Send.encode(fields).finish();
  const length = records.reduce((sum, record) => sum + record.length, head.length);
  return [protobuf.Writer.create().uint32(SEND_TAG).uint32(length).finish(), head, ...records];
}

/**
 * Returns the error of a failed call, or undefined if the status has no reason.
 * @param {number} code
 * @param {string} message
 * @param {Buffer} status a google.rpc.Status
 */
export function decodeStatus(code, message, status) {
  /** @type {{ type: string, value: Buffer }[]} */
  const details = decodeAs(typeNamed('.Status'), status).details;
  const [info, retry] = ['ErrorInfo', 'RetryInfo'].map((name) => {
    const detail = details.find(({ type }) => type.endsWith(`/google.rpc.${name}`));
    return detail && decodeAs(typeNamed(`.${name}`), detail.value);
  });
  const retryDelayMs = retry?.delay ? retry.delay.seconds * 1000 + retry.delay.nanos / 1e6 : 0;
  return info && new CatamaranError(info.reason, message, { metadata: info.metadata, retryDelayMs, code });
}

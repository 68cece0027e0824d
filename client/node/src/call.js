// One call of gRPC, as a stream of HTTP/2. @grpc/grpc-js isn't used: each of its open streams keeps the process
// alive, and it doesn't say whether a failed request was sent.
/** @import { ClientHttp2Stream, IncomingHttpHeaders } from 'node:http2' */
/** @import { Connection } from './connection.js' */
/** @import { Failure } from './errors.js' */
/** @import { Method, Responses } from './messages.js' */
import { unescape } from 'node:querystring';
import { CatamaranError, ConnectionError, textOf } from './errors.js';
import { decode, decodeStatus } from './wire.js';

const PREFIX_BYTES = 5; // before each message: whether it's compressed, and its length
const COPY_BYTES_MAX = 16 << 10; // a copy of so few bytes costs less than a write for each part
const RESOURCE_EXHAUSTED = 8;
const UNIMPLEMENTED = 12;
// Only a proxy answers these with UNIMPLEMENTED, so another address can help.
const IN_EVERY_BROKER = new Set(['GroupService/Consume', 'ProducerService/ProduceSession']);

/**
 * @template {Method} M
 * @typedef {object} Handlers
 * @property {() => void} onStart the call takes requests from now on
 * @property {() => void} [onBytes] a part of a response has arrived
 * @property {(response: Responses[M]) => void} onResponse
 * @property {(failure: Failure | undefined) => void} onEnd runs exactly once, and last
 */

/** @template {Method} M */
export class Call {
  #method;
  #handlers;
  /** @type {ClientHttp2Stream | undefined} */
  #stream;
  #abort = new AbortController();
  /** @type {Buffer[]} */
  #chunks = [];
  #receivedBytes = 0;
  #neededBytes = PREFIX_BYTES;

  /**
   * @param {Connection} connection
   * @param {M} method
   * @param {Handlers<M>} handlers
   * @param {number} [timeoutMs] for the broker's information: the owner enforces it
   */
  constructor(connection, method, handlers, timeoutMs) {
    this.connection = connection;
    this.#method = method;
    this.#handlers = handlers;
    this.#start(timeoutMs).catch((error) => this.#fail(error));
  }

  /** False: the broker has surely seen nothing of this call. */
  get hasStarted() {
    return this.#stream !== undefined;
  }

  /** @param {Uint8Array[]} parts of one request */
  write(parts) {
    const stream = this.#stream;
    if (!stream?.writable) return; // the call is about to end
    const length = parts.reduce((sum, part) => sum + part.length, 0);
    const prefix = Buffer.alloc(PREFIX_BYTES);
    prefix.writeUInt32BE(length, 1);
    stream.cork();
    for (const part of length > COPY_BYTES_MAX ? [prefix, ...parts] : [Buffer.concat([prefix, ...parts])]) stream.write(part);
    stream.uncork();
  }

  /** Tells the broker that no more requests follow. */
  halfClose() {
    this.#stream?.end();
  }

  /** @param {string} why follows the broker's address in the failure */
  cancel(why) {
    this.#end(new ConnectionError(`${this.connection.address.text} ${why}`));
  }

  /** @param {number | undefined} timeoutMs */
  async #start(timeoutMs) {
    const { session, headers } = await this.connection.acquire();
    const { signal } = this.#abort;
    if (signal.aborted) return;
    const stream = session.request({
      ':method': 'POST',
      ':path': `/catamaran.v1.${this.#method}`,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...(timeoutMs && { 'grpc-timeout': `${Math.ceil(timeoutMs / 1000)}S` }),
      ...headers,
    }, { signal });
    /** @type {IncomingHttpHeaders} */
    let last = {}; // a call that fails at once has its status in the first headers
    const end = () => this.#end(this.#failureOf(last));
    stream.on('response', (received) => { last = received; }).on('trailers', (received) => { last = received; });
    stream.on('data', (/** @type {Buffer} */ chunk) => {
      try {
        this.#receive(chunk);
      } catch (error) { // what no broker sends fails the call, not the process
        this.#fail(error);
      }
    });
    stream.on('error', (error) => this.#fail(error)).on('end', end).on('close', end);
    this.#stream = stream;
    this.#handlers.onStart();
  }

  /** @param {Buffer} chunk */
  #receive(chunk) {
    if (this.#abort.signal.aborted) return;
    this.#handlers.onBytes?.();
    this.#chunks.push(chunk);
    this.#receivedBytes += chunk.length;
    while (this.#receivedBytes >= this.#neededBytes && !this.#abort.signal.aborted) {
      const bytes = this.#chunks.length === 1 ? this.#chunks[0] : Buffer.concat(this.#chunks);
      if (bytes[0] !== 0) throw new Error("the response isn't one of a broker");
      const end = PREFIX_BYTES + bytes.readUInt32BE(1);
      const isComplete = end <= bytes.length;
      const rest = isComplete ? bytes.subarray(end) : bytes;
      this.#chunks = rest.length > 0 ? [rest] : [];
      this.#receivedBytes = rest.length;
      this.#neededBytes = isComplete ? PREFIX_BYTES : end;
      if (isComplete) this.#handlers.onResponse(decode(this.#method, bytes.subarray(PREFIX_BYTES, end)));
    }
  }

  /** @param {IncomingHttpHeaders} headers */
  #failureOf({ 'grpc-status': code, 'grpc-message': encoded = '', 'grpc-status-details-bin': status = '' }) {
    if (code === '0') return undefined;
    const message = unescape(`${encoded}`);
    // The broker's gRPC library doesn't pass on a request that is far above the limit.
    if (Number(code) === RESOURCE_EXHAUSTED && !status && message.includes('larger than max')) {
      return new CatamaranError('REQUEST_TOO_LARGE', message, { code: RESOURCE_EXHAUSTED });
    }
    if (Number(code) === UNIMPLEMENTED && !status && !IN_EVERY_BROKER.has(this.#method)) {
      const text = `Broker ${this.connection.address.text} doesn't have ${this.#method}. Upgrade the cluster.`;
      return new CatamaranError('NOT_SUPPORTED', text, { code: UNIMPLEMENTED });
    }
    const cause = code === undefined ? 'the connection broke.' : `gRPC status ${code}: ${message}`;
    const withoutReason = new ConnectionError(`${this.connection.address.text}: ${cause}`);
    try {
      return decodeStatus(Number(code), message, Buffer.from(`${status}`, 'base64')) ?? withoutReason;
    } catch {
      return withoutReason;
    }
  }

  /** @param {unknown} error */
  #fail(error) {
    const isKnown = error instanceof CatamaranError || error instanceof ConnectionError;
    this.#end(isKnown ? error : new ConnectionError(`${this.connection.address.text}: ${textOf(error)}`));
  }

  /** @param {Failure | undefined} failure */
  #end(failure) {
    if (this.#abort.signal.aborted) return;
    // Resets the stream. Its `close` would half-close it first, which makes a member leave its group.
    this.#abort.abort();
    this.connection.release();
    this.#handlers.onEnd(failure);
  }
}

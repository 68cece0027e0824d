// An HTTP/2 connection to one broker. It never keeps the process alive: its owner does that while a user waits.
/** @import { Security } from '../index.js' */
/** @import { Address } from './address.js' */
import http2 from 'node:http2';
import net from 'node:net';
import tls from 'node:tls';
import { ConnectionError, textOf } from './errors.js';
import { login, readTlsFiles } from './security.js';

// Twice a consumer's largest credit, since HTTP/2 refills a window when half of it is used. So the credit is the limit.
const WINDOW_BYTES = 128 << 20;
const FRAME_BYTES_MAX = 1 << 20; // each frame is an event, and the default is 16 KiB
const MEMORY_MEGABYTES_MAX = 4096; // out of reach: the windows and credits of the streams are the limits
const IDLE_MS_MAX = 300_000;
const CLOSED_BY_PEER = new Set([undefined, 'ECONNRESET', 'EPIPE']);

export class Connection {
  /** Whether new calls must use another connection. */
  isRetired = false;
  #security;
  #clientId;
  /** @type {net.Socket | undefined} */
  #socket;
  /** @type {http2.ClientHttp2Session | undefined} */
  #session;
  /** @type {Promise<http2.ClientHttp2Session>} */
  #ready;
  #calls = 0;

  /**
   * @param {Address} address
   * @param {Security | undefined} security
   * @param {string} clientId
   */
  constructor(address, security, clientId) {
    this.address = address;
    this.#security = security;
    this.#clientId = clientId;
    this.#ready = this.#connect();
    this.#ready.catch(() => this.retire());
  }

  /** Returns what a call needs to start, once the broker has shown that it runs. Pair it with `release`. */
  async acquire() {
    this.#calls++;
    const session = await this.#ready;
    const headers = {
      ':authority': this.#security?.serverName || this.address.text,
      'catamaran-client-id': this.#clientId,
      // A learned address might lead to another cluster. Its broker then refuses the call with a retriable error.
      ...(this.address.clusterId && { 'catamaran-cluster-id': this.address.clusterId }),
      ...await login(this.#security ?? {}),
    };
    return { session, headers };
  }

  release() {
    this.#calls--;
    if (this.isRetired) this.retire();
  }

  /** Closes the connection after its last call. */
  retire() {
    this.isRetired = true;
    if (this.#calls > 0) return;
    this.#session?.destroy();
    this.#socket?.destroy();
  }

  /** @param {Address} address */
  leadsTo({ host, port }) {
    return host === this.#socket?.remoteAddress && port === this.#socket.remotePort;
  }

  /** @returns {Promise<http2.ClientHttp2Session>} */
  #connect() {
    return new Promise((resolve, reject) => {
      const socket = this.#socket = this.#openSocket().setNoDelay().unref();
      let isReached = false;
      /** @param {NodeJS.ErrnoException} [error] */
      const fail = (error) => {
        reject(this.#explain(error, isReached));
        this.retire();
      };
      socket.on('connect', () => { isReached = true; }).on('error', fail).on('close', () => fail());
      socket.once(this.#security ? 'secureConnect' : 'connect', () => {
        // Each call names its host itself: not every host name is valid in a URL.
        const session = this.#session = http2.connect(`${this.#security ? 'https' : 'http'}://broker`, {
          createConnection: () => socket,
          settings: { initialWindowSize: WINDOW_BYTES, maxFrameSize: FRAME_BYTES_MAX },
          maxSessionMemory: MEMORY_MEGABYTES_MAX,
        });
        session.on('error', fail).on('close', fail).on('goaway', () => this.retire());
        session.setTimeout(IDLE_MS_MAX, () => this.retire());
        session.once('remoteSettings', () => {
          if (session.destroyed) return;
          session.setLocalWindowSize(WINDOW_BYTES);
          resolve(session);
        });
      });
    });
  }

  #openSocket() {
    const { host, port } = this.address;
    const target = { host, port, autoSelectFamily: true };
    if (!this.#security) return net.connect(target);
    const name = this.#security.serverName || host;
    let secureContext;
    try {
      secureContext = readTlsFiles(this.#security);
    } catch (error) { // they might be in the middle of being replaced
      throw new ConnectionError(`The files for TLS can't be used: ${textOf(error)}`);
    }
    return tls.connect({
      ...target,
      secureContext,
      ALPNProtocols: ['h2'],
      rejectUnauthorized: true,
      servername: net.isIP(name) ? undefined : name,
      checkServerIdentity: (_, certificate) => tls.checkServerIdentity(name, certificate),
    });
  }

  /**
   * @param {NodeJS.ErrnoException | undefined} error before the broker's first frame
   * @param {boolean} isReached whether TCP has connected
   */
  #explain(error, isReached) {
    const cause = `${this.address.text}: ${error?.message.trim() || error?.code || 'the connection was closed'}.`;
    if (!isReached) return new ConnectionError(cause);
    if (this.#security && !CLOSED_BY_PEER.has(error?.code)) {
      const advice = 'Check the CA, the server name and that the port uses TLS.';
      return new ConnectionError(`The TLS handshake failed. ${advice} Cause: ${cause}`, true);
    }
    return new ConnectionError(`${cause} Check that both sides use TLS or neither does, and the client's certificate.`);
  }
}

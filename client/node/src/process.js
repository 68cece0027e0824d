// The loop of read, process and write, whose output is stored exactly once.
/** @import { Bootstrap, Handler, ProcessOptions, Writer } from '../index.js' */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { PAUSE_MS_MAX, PAUSE_MS_MIN } from './brokers.js';
import { invalid, text } from './checks.js';
import { bunchesOf, Consumer, IN_LOOP } from './consumer.js';
import { CatamaranError, warner } from './errors.js';
import { openWriter } from './writer.js';

const NAME_BYTES_MAX = 249;
// After these, the group's committed offsets show what is left to do.
const RESTART_REASONS = new Set(['VERSION_MISMATCH', 'FENCED_MEMBER_EPOCH', 'UNKNOWN_MEMBER', 'OUTCOME_UNKNOWN']);

/** @param {string} group */
function randomName(group) {
  const suffix = `.${randomBytes(8).toString('hex')}`;
  return text('group', group).slice(0, NAME_BYTES_MAX - suffix.length) + suffix;
}

/**
 * @param {Bootstrap} bootstrap
 * @param {string} group
 * @param {string | string[]} topics
 * @param {Handler} handler
 * @param {ProcessOptions} options
 * @returns {Promise<void>}
 */
export async function processRecords(bootstrap, group, topics, handler, options = {}) {
  if (typeof handler !== 'function') throw invalid('handler', handler, 'a function');
  const { signal, prefetchRecords = 2_000, prefetchBytes = 1 << 20 } = options; // they bound a transaction
  const warn = warner(options.onWarning);
  let { sessionTimeoutMs } = options;
  for (let pauseMs = PAUSE_MS_MIN; !signal?.aborted; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
    /** @type {Writer | undefined} */
    let writer;
    /** @type {Consumer | undefined} */
    let consumer;
    let isInHandler = false;
    try {
      writer = await openWriter(bootstrap, options.writer ?? randomName(group), options);
      consumer = new Consumer(bootstrap, group, topics, {
        ...options, prefetchRecords, prefetchBytes, sessionTimeoutMs, onStopped: undefined, isolation: 'read_committed',
        [IN_LOOP]: true,
      });
      const bunches = bunchesOf(consumer);
      for (let bunch; (bunch = await bunches.next());) {
        isInHandler = true;
        const output = [...await handler(bunch.records) ?? []];
        isInHandler = false;
        await writer.transact(output, { progress: { group, ...bunch.progress } });
        bunches.confirm();
        pauseMs = PAUSE_MS_MIN;
      }
      return;
    } catch (error) {
      const canRestart = error instanceof CatamaranError && (error.retriable || RESTART_REASONS.has(error.reason));
      if (isInHandler || !canRestart) throw error;
      warn(error.reason, `Group ${group}: processing starts over at the committed offsets. Cause: ${error.message}`);
      if (consumer) sessionTimeoutMs = bunchesOf(consumer).sessionTimeoutMs(); // it grows if the handler blocks
    } finally {
      await Promise.all([consumer?.close(), writer?.close()]);
    }
    await sleep(pauseMs * (1 + Math.random()) / 2, undefined, { signal }).catch(() => {});
  }
}

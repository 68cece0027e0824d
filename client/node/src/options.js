// Warns of misspelled options. Programs and the library pass one object to several clients, so each accepts all names.
/** @import { ConnectionOptions, ConsumerOptions, ProcessOptions, ProcessQueueOptions, ProducerOptions } from '../index.js' */
import { warner } from './errors.js';

/** @type {Record<keyof (ProducerOptions & ConsumerOptions & ProcessOptions & ProcessQueueOptions), true>} */
const KNOWN = {
  acks: true, batchBytes: true, bufferBytes: true, clientId: true, compression: true, concurrency: true,
  deliveryTimeoutMs: true, instanceId: true, isolation: true, lingerMs: true, maxUnsettled: true, onGap: true,
  onStopped: true, onWarning: true, pollIntervalMaxMs: true, prefetchBytes: true, prefetchRecords: true,
  processingTimeoutMs: true, security: true, sessionTimeoutMs: true, signal: true, start: true, timeoutMs: true,
  topics: true, writer: true, writeToLeaders: true,
};
const REPORTED_MAX = 100;
/** @type {Set<string>} */
const reported = new Set();

/**
 * Warns once in a process for each name, since a program can create a client for each call.
 * @param {ConnectionOptions & { onWarning?: (text: string) => void }} options
 */
export function warnOfUnknown(options) {
  for (const name of Object.keys(options)) {
    if (Object.hasOwn(KNOWN, name) || reported.has(name) || reported.size >= REPORTED_MAX) continue;
    reported.add(name);
    warner(options.onWarning)(name, `The option ${name} is unknown, and has no effect. index.d.ts lists all options.`);
  }
}

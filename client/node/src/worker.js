// Runs a handler for the records of a queue, and settles each by the handler's result.
/** @import { Bootstrap, Delivery, ProcessQueueOptions } from '../index.js' */
import { integer, invalid } from './checks.js';
import { textOf } from './errors.js';
import { internalsOf, QueueConsumer, UNSETTLED_MAX } from './queue.js';

export class RejectError extends Error {
  /**
   * @param {string} reason
   * @param {ErrorOptions} [options]
   */
  constructor(reason, options) {
    super(reason, options);
    this.name = 'RejectError';
  }
}

/**
 * The consumer warns of a failed settlement, and its `close` waits for the confirmations.
 * @param {QueueConsumer} consumer
 * @param {(delivery: Delivery) => unknown} handler
 */
async function work(consumer, handler) {
  const { isInHand, warn } = internalsOf(consumer);
  for (let delivery; (delivery = await consumer.poll());) {
    try {
      await handler(delivery);
      if (isInHand(delivery)) void delivery.accept();
    } catch (error) {
      const { topic, partition, offset } = delivery;
      const reason = textOf(error);
      const isRejected = error instanceof RejectError;
      if (!isRejected) warn('handler', `the handler failed on offset ${offset} of ${topic}-${partition}: ${reason}`);
      if (isInHand(delivery)) void (isRejected ? delivery.reject(reason) : delivery.release({ reason }));
    }
  }
}

/**
 * @param {Bootstrap} bootstrap
 * @param {string} queue
 * @param {(delivery: Delivery) => unknown} handler
 * @param {ProcessQueueOptions} options
 * @returns {Promise<void>}
 */
export async function processQueue(bootstrap, queue, handler, options = {}) {
  if (typeof handler !== 'function') throw invalid('handler', handler, 'a function');
  const concurrency = integer('concurrency', options.concurrency ?? 1, 1, UNSETTLED_MAX);
  const consumer = new QueueConsumer(bootstrap, queue, { ...options, maxUnsettled: options.maxUnsettled ?? concurrency });
  const results = await Promise.allSettled(Array.from({ length: concurrency }, () => work(consumer, handler)));
  await consumer.close();
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}

// Makes sure that a program learns of each failed record: from its promise, from `flush` or `close`, or at its exit.
/** @import { Place } from '../index.js' */
import { CatamaranError } from './errors.js';

const RUNS_MAX = 1_000; // beyond so many, further records count as part of the last one

/** @type {(count: number) => string} */
export const recordsText = (count) => (count === 1 ? '1 record' : `${count} records`);

/**
 * Counts the failed records of a producer whose errors the program hasn't got. It refers to no record, so its memory is
 * bounded.
 */
export class Failures {
  /**
   * Records that have failed in a row with the same error. Invariant: each count is above 0.
   * @type {{ first: CatamaranError, count: number }[]}
   */
  #runs = [];

  get isEmpty() {
    return this.#runs.length === 0;
  }

  /**
   * Counts a failed record. Returns a function that takes it out again, and must be called at most once.
   * @param {CatamaranError} error
   */
  add(error) {
    const runs = this.#runs; // `report` replaces them, so a later call of the function changes nothing
    if (runs.length < RUNS_MAX && runs.at(-1)?.first.message !== error.message) runs.push({ first: error, count: 0 });
    const run = runs[runs.length - 1];
    run.count++;
    return () => {
      if (--run.count === 0) runs.splice(runs.indexOf(run), 1);
    };
  }

  /** Returns the first error with the number of records, and forgets them. */
  report() {
    if (this.isEmpty) return undefined;
    const { reason, message, metadata, retryDelayMs, code } = this.#runs[0].first;
    const count = this.#runs.reduce((sum, run) => sum + run.count, 0);
    this.#runs = [];
    return new CatamaranError(reason, `${recordsText(count)} failed${count === 1 ? '' : '. The first error'}: ${message}`,
      { metadata: { ...metadata, failed_records: `${count}` }, retryDelayMs, code });
  }
}

/**
 * The promise of a record, which notices when the program takes its result.
 *
 * `await`, `then`, `catch` and `Promise.all` all read a promise's `constructor`. Since the getter returns Promise, they
 * then treat this one as an ordinary promise, which is faster than an own `then`. From there on, Node itself sees to it
 * that a rejection is handled.
 * @extends {Promise<Place>}
 */
export class RecordPromise extends Promise {
  /** @type {boolean | (() => void)} whether the result is taken, or what to call when it is */
  #taken = false;

  get ['constructor']() {
    if (#taken in this) { // not for the prototype
      if (typeof this.#taken === 'function') this.#taken();
      this.#taken = true;
    }
    return Promise;
  }

  /**
   * Prepares the rejection. A caller might look at the promise only much later, so that is no unhandled rejection.
   * @param {RecordPromise} promise
   * @param {CatamaranError} error
   * @param {Failures} failures counts the error until it's taken
   */
  static expectFailure(promise, error, failures) {
    if (promise.#taken) return;
    promise.catch(() => {});
    promise.#taken = failures.add(error);
  }
}

/**
 * One function for each open producer that has had records. It says what is lost if the process ends now.
 * @type {Set<() => string | undefined>}
 */
const exitChecks = new Set();

/** @param {number} code */
function onExit(code) {
  const losses = [...exitChecks].flatMap((check) => check() ?? []);
  for (const loss of losses) console.error(`catamaran: The program ends, and hasn't closed a producer. ${loss}`);
  if (losses.length > 0 && !code && !process.exitCode) process.exitCode = 1;
}

/**
 * Adds or removes a check. The process has a listener only while there is one.
 * @param {() => string | undefined} check
 * @param {boolean} isOn
 */
export function checkAtExit(check, isOn) {
  if (isOn) exitChecks.add(check);
  else exitChecks.delete(check);
  process.off('exit', onExit);
  if (exitChecks.size > 0) process.on('exit', onExit);
}

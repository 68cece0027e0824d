// Checks of arguments. Protobuf would turn a wrong one into some other value without a word.
import { inspect } from 'node:util';

export const INT32_MAX = 2 ** 31 - 1; // also the longest time of a timer

/**
 * @param {string} name
 * @param {unknown} value
 * @param {string} valid
 */
export const invalid = (name, value, valid) => new TypeError(`${name} ${inspect(value)} isn't valid: use ${valid}`);

/**
 * @param {string} name
 * @param {number} value
 * @param {number} min
 */
export function integer(name, value, min, max = INT32_MAX) {
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw invalid(name, value, `an integer from ${min} to ${max}`);
}

/**
 * @param {string} name
 * @param {string} value
 */
export function text(name, value) {
  if (typeof value === 'string') return value;
  throw invalid(name, value, 'a string');
}

/**
 * Returns the protocol's number for a word.
 * @param {string} name
 * @param {string} value
 * @param {Record<string, number>} choices
 */
export function choice(name, value, choices) {
  if (Object.hasOwn(choices, value)) return choices[value];
  throw invalid(name, value, `one of ${Object.keys(choices).join(', ')}`);
}

// What a client needs for TLS and for its login.
/** @import { Security } from '../index.js' */
import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { CatamaranError, TokenError } from './errors.js';

export const VISIBLE_ASCII = /^[!-~]+$/;

/**
 * Throws if the options contradict each other, or if a file can't be used.
 * @param {Security} security
 */
export function checkSecurity(security) {
  const { certificateFile, keyFile, user, password, token } = security;
  if (!certificateFile !== !keyFile) throw new TypeError('set both certificateFile and keyFile, or neither');
  if (!user !== !password) throw new TypeError('set both user and password, or neither');
  if (user?.includes(':')) throw new TypeError("a user that logs in with a password can't have a colon");
  if (token && (password || typeof token !== 'function')) {
    throw new TypeError("token must be a function that returns a token, and can't be used with a password");
  }
  readTlsFiles(security);
}

/** @param {Security} security */
export function readTlsFiles({ caFile, certificateFile, keyFile }) {
  const [ca, cert, key] = [caFile, certificateFile, keyFile].map((file) => (file ? readFileSync(file) : undefined));
  return createSecureContext({ ca, cert, key });
}

/**
 * Returns the headers with which a call logs in.
 * @param {Security} security
 * @returns {Promise<{ authorization?: string }>}
 */
export async function login({ user, password, token }) {
  if (password) return { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` };
  if (!token) return {};
  let text;
  try {
    text = await token();
  } catch (error) {
    throw new TokenError(error);
  }
  if (typeof text !== 'string' || !VISIBLE_ASCII.test(text.trim())) {
    throw new CatamaranError('UNAUTHENTICATED', 'The token is empty, or has characters other than visible ASCII');
  }
  return { authorization: `Bearer ${text.trim()}` };
}

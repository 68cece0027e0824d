// Where a broker listens.

/**
 * @typedef {object} Address
 * @property {string} host
 * @property {number} port
 * @property {string} text
 * @property {string} [clusterId] of the broker that has named it. Absent: the user has given it
 */

/**
 * Returns undefined unless the text is host:port.
 * @param {string} text
 * @param {string} [clusterId]
 * @returns {Address | undefined}
 */
export function parseAddress(text, clusterId) {
  const [, ipv6, name, digits] = /^(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d{1,5})$/i.exec(text) ?? [];
  const port = Number(digits);
  return port > 0 && port < 65_536 ? { host: ipv6 ?? name, port, text, clusterId } : undefined;
}

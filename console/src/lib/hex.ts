// Binary data. The API sends it as base64, and the console shows it as hex.

const DUMP_COLUMNS = 16;

export const fromBase64 = (text: string) => Uint8Array.from(atob(text), (character) => character.charCodeAt(0));

export const toBase64 = (data: Uint8Array) => btoa(Array.from(data, (byte) => String.fromCharCode(byte)).join(""));

export const toHex = (data: Uint8Array) => Array.from(data, (byte) => byte.toString(16).padStart(2, "0")).join(" ");

/** For the `pattern` of an input. */
export const HEX_PATTERN = String.raw`\s*([0-9a-fA-F]{2}\s*)*`;

export function hexToBase64(hex: string): string {
  const pairs = hex.match(/[0-9a-f]{2}/gi) ?? [];
  return btoa(pairs.map((pair) => String.fromCharCode(Number.parseInt(pair, 16))).join(""));
}

/** Lines of position, bytes and their printable characters. */
export function hexDump(data: Uint8Array): string {
  const lines = [];
  for (let start = 0; start < data.length; start += DUMP_COLUMNS) {
    const row = data.subarray(start, start + DUMP_COLUMNS);
    const text = String.fromCharCode(...row).replace(/[^ -~]/g, ".");
    lines.push(`${start.toString(16).padStart(6, "0")}  ${toHex(row).padEnd(3 * DUMP_COLUMNS)} ${text}`);
  }
  return lines.join("\n");
}

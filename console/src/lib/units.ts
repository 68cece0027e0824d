// Settings and quotas take the units of the command line. The API takes only plain numbers.
import { bytes, duration } from "./format";

const TIME_FACTORS: Record<string, number> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const SIZE_FACTORS: Record<string, number> = Object.fromEntries(
  [..."kmgt"].flatMap((prefix, index) => [
    [`${prefix}b`, 1000 ** (index + 1)],
    [`${prefix}ib`, 1024 ** (index + 1)],
    [prefix, 1024 ** (index + 1)],
  ]),
);

const TIME = { factors: TIME_FACTORS, format: duration, hint: "Milliseconds, or a time such as 30s, 12h or 7d." };
const SIZE = { factors: SIZE_FACTORS, format: bytes, hint: "Bytes, or a size such as 500MB or 1GiB." };

export const NO_LIMIT = "no limit";
const LARGEST = "9223372036854775807";

/** The number with which a setting says that it has no limit, if it has such a number. */
export function noLimitOf(setting: string): string | undefined {
  if (/^retention\.(ms|bytes)$/.test(setting)) return "-1";
  return /^(flush\.|max\.compaction\.lag\.ms$|message\.timestamp\..*\.max\.ms$)/.test(setting) ? LARGEST : undefined;
}

export function unitOf(setting: string) {
  return /[._]ms$/.test(setting) ? TIME : setting.includes("byte") ? SIZE : undefined;
}

/** "7d" gives "604800000" for a setting that is a time. Other text stays as it is, for the broker to judge. */
export function withoutUnit(setting: string, text: string): string {
  if (text.trim() === NO_LIMIT) return noLimitOf(setting) ?? NO_LIMIT;
  const [, amount, unit = ""] = /^(\d+(?:\.\d+)?) ?([a-z]{1,3})$/.exec(text.trim().toLowerCase()) ?? [];
  const factor = unitOf(setting)?.factors[unit];
  return factor ? String(Math.round(Number(amount) * factor)) : text.trim();
}

/** "604800000" gives "7 d". Empty if the plain value is as easy to read. */
export function withUnit(setting: string, value: string): string {
  const number = Number(value);
  return Number.isSafeInteger(number) && number >= 1000 ? (unitOf(setting)?.format(number) ?? "") : "";
}

// Settings and quotas take the units of the command line, and those that the console prints. The API takes only plain numbers.
import { bytes, duration, sum } from "./format";

const TIME_FACTORS: [RegExp, number][] = [
  [/^(ms|milliseconds?)$/i, 1],
  [/^(s|secs?|seconds?)$/i, 1000],
  // "M" could be a month.
  [/^m$/, 60_000],
  [/^(mins?|minutes?)$/i, 60_000],
  [/^(h|hours?)$/i, 3_600_000],
  [/^(d|days?)$/i, 86_400_000],
  [/^(w|weeks?)$/i, 604_800_000],
];
const SIZE_FACTORS: [RegExp, number][] = [
  [/^(b|bytes?)$/i, 1],
  ...[..."kmgtp"].flatMap((prefix, index): [RegExp, number][] => [
    [new RegExp(`^${prefix}b$`, "i"), 1000 ** (index + 1)],
    [new RegExp(`^${prefix}(ib?)?$`, "i"), 1024 ** (index + 1)],
  ]),
];

/** Three decimals are refused, since "1.500" also means 1500. */
const QUANTITY = /(\d+(?:\.\d{1,2})?) *([a-z]+) */giy;

/** The value of each number with its unit. Undefined if the text has anything else. */
function quantitiesIn(text: string, factors: [RegExp, number][]): number[] | undefined {
  const parts = [...text.matchAll(QUANTITY)];
  if (parts.map(([part]) => part).join("") !== text) return undefined;
  return parts.map(
    ([, amount, unit = ""]) => Number(amount) * (factors.find(([name]) => name.test(unit))?.[1] ?? Number.NaN),
  );
}

/** "1 d 12 h" has two parts. A fraction of a millisecond is refused, since it could become 0. */
function parseTime(text: string): number | undefined {
  const parts = quantitiesIn(text, TIME_FACTORS);
  return parts?.length ? Number(sum(parts).toFixed(2)) : undefined;
}

function parseSize(text: string): number | undefined {
  const [size, ...more] = quantitiesIn(text, SIZE_FACTORS) ?? [];
  return size === undefined || more.length > 0 ? undefined : Math.round(size);
}

const TIME = {
  parse: parseTime,
  format: duration,
  hint: "Milliseconds, or a time such as 30s, 12h or 7d.",
  refusal: "isn't a valid time: use a number with a unit (ms, s, min, h, d or w), such as 7d.",
};
const SIZE = {
  parse: parseSize,
  format: bytes,
  hint: "Bytes, or a size such as 500MB or 1GiB.",
  refusal: "isn't a valid size: use a number with a unit (kB to TB, or KiB to TiB), such as 1GiB.",
};

export const NO_LIMIT = "no limit";
const LARGEST = "9223372036854775807";

/** The number with which a setting says that it has no limit, if it has such a number. */
export function noLimitOf(setting: string): string | undefined {
  if (/^retention\.(ms|bytes)$/.test(setting)) return "-1";
  return /^(flush\.|max\.compaction\.lag\.ms$|message\.timestamp\..*\.max\.ms$)/.test(setting) ? LARGEST : undefined;
}

export function unitOf(setting: string) {
  return /[._]ms$/.test(setting) ? TIME : /byte|\.throttled\.rate$/.test(setting) ? SIZE : undefined;
}

const LIST_OF_TIMES = "share.retry.backoff.ms";

function plainValue(setting: string, typed: string): string {
  let text = typed.trim();
  if (text.toLowerCase() === NO_LIMIT) return noLimitOf(setting) ?? text;
  if (/rate$|per_s/.test(setting)) text = text.replace(/ *\/s$/, "");
  if (setting.includes("percent")) text = text.replace(/ *%$/, "");
  const number = unitOf(setting)?.parse(text);
  return Number.isSafeInteger(number) ? String(number) : text;
}

const partsOf = (setting: string, text: string) => (setting === LIST_OF_TIMES ? text.split(",") : [text]);

/** "7d" gives "604800000" for a setting that is a time. Other text stays as it is, for the broker to judge. */
export const withoutUnit = (setting: string, text: string) =>
  partsOf(setting, text)
    .map((part) => plainValue(setting, part))
    .join();

/** Why a number with a unit can't be read. Undefined for all other text. */
export function unitProblem(setting: string, text: string): string | undefined {
  const unit = unitOf(setting);
  const wrong = partsOf(setting, text).find((part) => /^\d.*[a-z]/i.test(plainValue(setting, part)));
  return unit && wrong ? `"${wrong.trim()}" ${unit.refusal}` : undefined;
}

/** "604800000" gives "7 d". Empty if the plain value is as easy to read. */
export function withUnit(setting: string, value: string): string {
  const number = Number(value);
  return Number.isSafeInteger(number) && number >= 1000 ? (unitOf(setting)?.format(number) ?? "") : "";
}

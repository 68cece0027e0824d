// Numbers and times as people read them. The API sends 64-bit numbers as strings, and -1 for "not known".

export type Quantity = number | string | undefined;

const UNKNOWN = "–";
const GROUPED = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const COMPACT = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 3 });
const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
/** Each with the next smaller one. */
const TIME_UNITS = [
  ["d", 86_400_000, "h", 3_600_000],
  ["h", 3_600_000, "min", 60_000],
  ["min", 60_000, "s", 1000],
] as const;

function ifKnown(format: (value: number) => string): (quantity: Quantity) => string {
  return (quantity) => (Number(quantity) >= 0 ? format(Number(quantity)) : UNKNOWN);
}

const rounded = (value: number) => String(Number(value.toFixed(value < 100 ? 1 : 0)));
const padded = (value: number, digits = 2) => String(value).padStart(digits, "0");

export const count = ifKnown((value) => GROUPED.format(value));
export const compact = ifKnown((value) => COMPACT.format(Number(value.toFixed(2))));
export const rate = ifKnown((value) => `${compact(value)}/s`);
export const byteRate = ifKnown((value) => `${bytes(value)}/s`);

export const bytes = ifKnown((value) => {
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), BYTE_UNITS.length - 1);
  return `${rounded(value / 1024 ** power)} ${BYTE_UNITS[power]}`;
});

/** "1.5 s", "90 s", "18 min 45 s", "2 d 4 h", as the command line has them. */
export const duration = ifKnown((ms) => {
  if (ms < 1000) return `${rounded(ms)} ms`;
  if (ms < 120_000) return `${rounded(ms / 1000)} s`;
  const [unit, size, minor, minorSize] = TIME_UNITS.find(([, size]) => ms >= size) ?? TIME_UNITS[2];
  const rest = Math.floor((ms % size) / minorSize);
  return `${Math.floor(ms / size)} ${unit}${rest > 0 ? ` ${rest} ${minor}` : ""}`;
});

/** "1 topic", "12 topics". */
export const plural = (quantity: Quantity, noun: string) =>
  `${count(quantity)} ${noun}${Number(quantity) === 1 ? "" : "s"}`;

/** For a number that can be too low. */
export const atLeast = (isLowerLimit: boolean, amount: string) => (isLowerLimit ? `at least ${amount}` : amount);

export function clockTime(ms: number): string {
  const time = new Date(ms);
  return [time.getHours(), time.getMinutes(), time.getSeconds()].map((part) => padded(part)).join(":");
}

/** The browser's, such as "Europe/Berlin". */
export const TIME_ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone;

/** "2026-11-21 13:00:00.000", in the browser's time zone. */
export function timestamp(ms: number): string {
  const time = new Date(ms);
  if (ms < 0 || Number.isNaN(time.getTime())) return UNKNOWN;
  const date = `${time.getFullYear()}-${padded(time.getMonth() + 1)}-${padded(time.getDate())}`;
  return `${date} ${clockTime(ms)}.${padded(time.getMilliseconds(), 3)}`;
}

/** The value of an input of the type "datetime-local". */
export const localTime = (ms: number) => timestamp(ms).slice(0, 19).replace(" ", "T");

/** "BROKER_STATE_RUNNING" with the prefix "BROKER_STATE_" gives "running". */
export const enumWords = (value: string, prefix: string) =>
  value.slice(prefix.length).toLowerCase().replaceAll("_", " ");

export const sum = (quantities: Quantity[]) => quantities.reduce<number>((total, each) => total + Number(each ?? 0), 0);

// Colors for the numbers that need attention.
import type { ComponentChildren } from "preact";
import { count, duration, type Quantity } from "../lib/format";
import type { Tone } from "./layout";

const LATE_MS = 60_000;
const VERY_LATE_MS = 900_000;

/** For lag, and for open transactions. Undefined while the age is usual. */
export const toneOfAge = (ms: Quantity): Tone | undefined =>
  Number(ms) >= VERY_LATE_MS ? "bad" : Number(ms) >= LATE_MS ? "warning" : undefined;

const Marked = ({ tone, children }: { tone?: Tone; children: ComponentChildren }) => (
  <span class={tone && `marked ${tone}`}>{children}</span>
);

/** Gives its children the color of an age. */
export const Aged = ({ ms, children }: { ms: Quantity; children: ComponentChildren }) => (
  <Marked tone={toneOfAge(ms)}>{children}</Marked>
);

export const Age = ({ ms }: { ms: Quantity }) => <Aged ms={ms}>{duration(ms)}</Aged>;

/** A number that should be 0. */
export const Failures = ({ of, tone = "bad" }: { of: Quantity; tone?: Tone }) => (
  <Marked tone={Number(of) > 0 ? tone : undefined}>{count(of)}</Marked>
);

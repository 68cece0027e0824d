// Shows a key or value: JSON in color, other text as it is, binary data as hex. Null and empty are labels.
import type { Header, StoredRecord } from "../../api/records";
import { fromBase64, hexDump, toHex } from "../../lib/hex";
import { indent, type Token, tokenize } from "../../lib/json";

/** With more elements than this, the browser's layout takes noticeably long. */
const COLORED_TOKENS_MAX = 4000;

export interface Payload {
  data: string | Uint8Array | null;
  /** In bytes, before it was cut. */
  size: number;
  isCut: boolean;
}

function payload(text?: string | null, base64?: string, fullSize?: number): Payload {
  const data = base64 === undefined ? (text ?? null) : fromBase64(base64);
  const size = fullSize ?? (typeof data === "string" ? new TextEncoder().encode(data) : data)?.length ?? 0;
  return { data, size, isCut: fullSize !== undefined };
}

export const keyOf = (record: StoredRecord) => payload(record.key, record.key_base64, record.key_bytes);

export const valueIn = (part: StoredRecord | Header) => payload(part.value, part.value_base64, part.value_bytes);

const colored = (tokens: Token[]) =>
  tokens.length > COLORED_TOKENS_MAX
    ? tokens.map(({ text }) => text).join("")
    : tokens.map(({ kind, text }) => (kind === "mark" ? text : <span class={`json-${kind}`}>{text}</span>));

export const Absent = ({ data }: Pick<Payload, "data">) => (
  <span class="absent">{data === null ? "null" : "empty"}</span>
);

/** On one line. */
export function Inline({ of: { data, size, isCut } }: { of: Payload }) {
  if (data === null || size === 0) return <Absent data={data} />;
  const more = isCut && "…";
  if (typeof data !== "string") {
    return (
      <>
        <span class="absent">hex</span> {toHex(data)}
        {more}
      </>
    );
  }
  const tokens = tokenize(data, isCut);
  return (
    <>
      {tokens ? colored(tokens) : data}
      {more}
    </>
  );
}

/** The ways to show the data at length, by their names. The first one is the best. */
export function formatsOf({ data, isCut }: Payload) {
  if (typeof data !== "string") return data ? { Hex: () => hexDump(data) } : {};
  const tokens = tokenize(data, isCut);
  return {
    ...(tokens && { JSON: () => colored(indent(tokens)) }),
    Text: () => data,
    Hex: () => hexDump(new TextEncoder().encode(data)),
  };
}

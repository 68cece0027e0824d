// Shows a key or value: JSON in color, other text as it is, binary data as hex. Null and empty are labels.
import type { ComponentChildren } from "preact";
import type { Header, StoredRecord } from "../../api/records";
import { type Choice, withTimes } from "../../lib/avro";
import { fromBase64, hexDump, toHex } from "../../lib/hex";
import { indent, type Token, tokenize, withSpaces } from "../../lib/json";
import { colored } from "../../ui/code";
import { useAvroSchema } from "./avro_schemas";

export interface Payload {
  data: string | Uint8Array | null;
  /** In bytes, before it was cut. */
  size: number;
  isCut: boolean;
  /** It's valid UTF-8, but probably binary, such as a small 64-bit number. */
  hasControls: boolean;
  /** Only of decoded data. */
  schemaId?: number;
}

/** A control character other than a tab or a line break. */
const CONTROL = /[^\P{Cc}\t\n\r]/u;

function payload(text?: string | null, base64?: string, fullSize?: number): Payload {
  const data = base64 === undefined ? (text ?? null) : fromBase64(base64);
  const size = fullSize ?? (typeof data === "string" ? new TextEncoder().encode(data) : data)?.length ?? 0;
  return { data, size, isCut: fullSize !== undefined, hasControls: CONTROL.test(text ?? "") };
}

export const keyOf = (record: Pick<StoredRecord, "key" | "key_base64" | "key_bytes">) =>
  payload(record.key, record.key_base64, record.key_bytes);

export const valueIn = (part: Omit<Header, "key">) => payload(part.value, part.value_base64, part.value_bytes);

/** The JSON that the broker has decoded with a schema. Undefined if the part has none. */
export function decodedIn(record: StoredRecord, part: "key" | "value"): Payload | undefined {
  const json = record[`${part}_decoded`];
  if (json === undefined) return undefined;
  return {
    ...payload(json, undefined, record[`${part}_decoded_bytes`]),
    hasControls: false,
    schemaId: record[`${part}_schema_id`],
  };
}

export const Absent = ({ data }: Pick<Payload, "data">) => (
  <span class="absent">{data === null ? "null" : "empty"}</span>
);

/** Undefined for text that isn't JSON. With a schema, a single number is JSON, too. */
function tokensOf(text: string, isCut: boolean, schema: Choice): Token[] | undefined {
  const isNumber = schema.length > 0 && /^-?\d+$/.test(text);
  const tokens = isNumber ? [{ kind: "number", text } as const] : tokenize(text, isCut);
  return tokens && schema.length > 0 ? withTimes(tokens, schema) : tokens;
}

/** On one line, and with its own spaces, so that a search finds what it shows. */
export function Inline({ of: { data, size, isCut, hasControls, schemaId } }: { of: Payload }) {
  const schema = useAvroSchema(schemaId);
  if (data === null || size === 0) return <Absent data={data} />;
  const more = isCut && "…";
  if (typeof data !== "string" || hasControls) {
    return (
      <>
        <span class="absent">hex</span> {toHex(typeof data === "string" ? new TextEncoder().encode(data) : data)}
        {more}
      </>
    );
  }
  const tokens = tokensOf(data, isCut, schema);
  return (
    <>
      {tokens ? colored(withSpaces(tokens, data)) : data.replace(/\r\n?|\n/g, "↵")}
      {more}
    </>
  );
}

type Formats = Partial<Record<"JSON" | "Text" | "Hex", () => ComponentChildren>>;

/** The ways to show the data at length, by their names. The first one is the best. */
export function formatsOf({ data, isCut, hasControls }: Payload, schema: Choice = []): Formats {
  if (typeof data !== "string") return data ? { Hex: () => hexDump(data) } : {};
  const [Text, Hex] = [() => data, () => hexDump(new TextEncoder().encode(data))];
  if (hasControls) return { Hex, Text };
  const tokens = tokensOf(data, isCut, schema);
  return { ...(tokens && { JSON: () => colored(indent(tokens)) }), Text, Hex };
}

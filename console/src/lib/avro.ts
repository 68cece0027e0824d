// What the console needs of an Avro schema: the shape of its JSON, and which numbers are times.
import type { Token } from "./json";

/** The branches of a union, or one type. */
export type Choice = AvroType[];

export interface AvroType {
  kind: string;
  /** The full name, or else the kind. It names a union's branch in JSON. */
  name: string;
  logicalType?: string;
  size?: number;
  symbols?: string[];
  fields: Map<string, Choice>;
  /** Of an array or a map. */
  items: Choice;
}

interface Declaration extends Pick<AvroType, "logicalType" | "size" | "symbols"> {
  type: string;
  name?: string;
  namespace?: string;
  fields?: { name: string; type: Written }[];
  items?: Written;
  values?: Written;
}
type Written = string | Written[] | Declaration;

const NAMED_KINDS = ["record", "error", "enum", "fixed"];
const fullName = (name: string, space: string) => (name.includes(".") || !space ? name : `${space}.${name}`);

/** Takes texts as the registry prints them. The last one is the schema, and can refer to those before it. */
export function parseAvro(texts: string[]): Choice {
  const named = new Map<string, AvroType>();
  const parse = (written: Written, outer: string): Choice => {
    if (Array.isArray(written)) return written.flatMap((branch) => parse(branch, outer));
    const declared: Declaration = typeof written === "string" ? { type: written } : written;
    const { type: kind, logicalType, size, symbols } = declared;
    const known = named.get(fullName(kind, outer)) ?? named.get(kind);
    if (known && typeof written === "string") return [known];
    const type: AvroType = { kind, name: kind, logicalType, size, symbols, fields: new Map(), items: [] };
    if (kind === "array") type.items = parse(declared.items ?? [], outer);
    if (kind === "map") type.items = parse(declared.values ?? [], outer);
    if (NAMED_KINDS.includes(kind)) {
      type.name = fullName(declared.name ?? "", declared.namespace ?? outer);
      named.set(type.name, type);
    }
    if (kind === "record" || kind === "error") {
      const space = type.name.split(".").slice(0, -1).join(".");
      for (const field of declared.fields ?? []) type.fields.set(field.name, parse(field.type, space));
    }
    return [type];
  };
  return texts.map((text) => parse(JSON.parse(text), "")).at(-1) ?? [];
}

const PER_MS = { millis: 1, micros: 1e3, nanos: 1e6 };
const DAY_MS = 86_400_000;

/** Undefined for a type that isn't a time. `part` is the piece of an ISO 8601 text that the type has. */
export function timeOf({ logicalType }: AvroType): { perMs: number; part: [number, number?] } | undefined {
  if (logicalType === "date") return { perMs: 1 / DAY_MS, part: [0, -14] };
  const [, kind, unit] = /^(time|timestamp|local-timestamp)-(millis|micros|nanos)$/.exec(logicalType ?? "") ?? [];
  if (!kind) return undefined;
  const perMs = PER_MS[unit as keyof typeof PER_MS];
  return { perMs, part: kind === "timestamp" ? [0] : [kind === "time" ? -13 : 0, -1] };
}

function timeText(choice: Choice, number: string): string | undefined {
  // JSON names the branch if a number fits several.
  const [only, other] = choice.filter(({ kind }) => ["int", "long", "float", "double"].includes(kind));
  const time = only && !other && only.kind.match(/int|long/) ? timeOf(only) : undefined;
  if (!time) return undefined;
  const date = new Date(time.perMs < 1 ? Number(number) * DAY_MS : Math.floor(Number(number) / time.perMs));
  return Number.isNaN(date.getTime()) ? undefined : date.toISOString().slice(...time.part);
}

function member(choice: Choice, name: string): Choice {
  const branch = choice.length > 1 ? choice.filter((type) => type.name === name) : [];
  const inner = choice.flatMap((type) => (type.kind === "map" ? type.items : (type.fields.get(name) ?? [])));
  return [...new Set([...branch, ...inner])];
}

/** Gives a note to each number of a value's JSON that is a time. */
export function withTimes(tokens: Token[], schema: Choice): Token[] {
  const around: Choice[] = [];
  let expected = schema;
  return tokens.map((token) => {
    const { kind, text } = token;
    if (kind === "number") return { ...token, note: timeText(expected, text) };
    if (kind === "name") expected = member(around.at(-1) ?? [], text.slice(1, -1));
    if (text === "{" || text === "[") around.push(expected);
    if (text === "[") expected = expected.flatMap((type) => (type.kind === "array" ? type.items : []));
    if (text === "}" || text === "]") expected = around.pop() ?? [];
    return token;
  });
}

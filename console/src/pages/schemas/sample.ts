// JSON with the fields of a schema, for the user to fill in.
import type { GetSchemaResponse } from "catamaran/v1";
import { type AvroType, type Choice, parseAvro, timeOf } from "../../lib/avro";

/** Of the nested values in one sample. Beyond them, values are null. */
const PARTS_MAX = 500;
const FIXED_BYTES_MAX = 256;
const UUID = "00000000-0000-4000-8000-000000000000";

/** Makes the sample of a nested part. It's undefined for a part inside itself, and beyond the limit. */
type Enter = (part: unknown, make: () => unknown) => unknown;

function newEnter(): Enter {
  const around = new Set<unknown>();
  let left = PARTS_MAX;
  return (part, make) => {
    if (around.has(part) || left-- <= 0) return undefined;
    around.add(part);
    const sample = make();
    around.delete(part);
    return sample;
  };
}

const listOf = (item: unknown) => (item === undefined ? [] : [item]);

function avroSample(choice: Choice, enter: Enter): unknown {
  const sampleOf = (type: AvroType) => {
    const { kind, logicalType, items } = type;
    if (kind === "int" || kind === "long") {
      const isDate = /date|timestamp/.test(logicalType ?? "");
      return isDate ? Math.floor(Date.now() * (timeOf(type)?.perMs ?? 0)) : 0;
    }
    if (kind === "string") return logicalType === "uuid" ? UUID : "";
    if (kind === "float" || kind === "double") return 0;
    if (kind === "bytes" || kind === "fixed") {
      return logicalType === "decimal" ? 0 : "0".repeat(Math.min(type.size ?? 0, FIXED_BYTES_MAX));
    }
    if (kind === "boolean") return false;
    if (kind === "enum") return type.symbols?.[0];
    if (kind === "array") return listOf(avroSample(items, enter));
    if (kind === "map") return { key: avroSample(items, enter) };
    const fields = () => [...type.fields].map(([name, field]) => [name, avroSample(field, enter) ?? null]);
    return enter(type, () => Object.fromEntries(fields()));
  };
  const type = choice.find(({ kind }) => kind !== "null");
  return type && sampleOf(type);
}

interface JsonSchema {
  $ref?: string;
  type?: string | string[];
  format?: string;
  const?: unknown;
  default?: unknown;
  examples?: unknown[];
  enum?: unknown[];
  minimum?: number;
  properties?: Record<string, JsonSchema>;
  items?: JsonSchema;
  allOf?: JsonSchema[];
  anyOf?: JsonSchema[];
  oneOf?: JsonSchema[];
}

/** Follows references only within `root`, and ignores most constraints, such as patterns. */
function jsonSample(schema: JsonSchema | undefined, root: JsonSchema, enter: Enter): unknown {
  if (!schema) return undefined;
  const inner = (part?: JsonSchema) => jsonSample(part, root, enter);
  const given = schema.const ?? schema.examples?.[0] ?? schema.default ?? schema.enum?.[0];
  if (given !== undefined) return given;
  const type = [schema.type].flat().find((each) => each !== "null");
  if (type === "integer" || type === "number") return schema.minimum ?? 0;
  if (type === "boolean") return false;
  if (type === "string") {
    return schema.format === "date-time" ? new Date().toISOString() : schema.format === "uuid" ? UUID : "";
  }
  return enter(schema, () => {
    if (schema.$ref?.startsWith("#")) {
      const path = schema.$ref.split("/").slice(1);
      return inner(path.reduce<JsonSchema | undefined>((part, name) => Object(part)[name], root));
    }
    if (type === "array") return listOf(inner(schema.items));
    const branch = (schema.oneOf ?? schema.anyOf)?.find((each) => each.type !== "null");
    const parts = [...(schema.allOf ?? []), branch].map(inner);
    if (type !== "object" && !schema.properties && parts.length <= 2) return parts[0];
    const own = Object.entries(schema.properties ?? {}).map(([name, property]) => [name, inner(property)]);
    return Object.assign(Object.fromEntries(own), ...parts);
  });
}

interface Message {
  /** The path of a type is looked up from here outwards. */
  name: string;
  fields: { label?: string; type: string; name: string }[];
}

const STATEMENT = /((?:"(?:[^"\\]|\\.)*"|\[(?:"(?:[^"\\]|\\.)*"|[^\]"])*\]|[^;{}"[])*)([;{}])/y;
const FIELD = /^(?:(repeated|optional|required) )?(map<.*?>|[\w.]+) (\w+) = \d/;

/** By their full names, in the order of the text. Of a oneof, a message has only the first field. */
function parseMessages(text: string): Message[] {
  const messages: Message[] = [];
  const blocks: { kind?: string; message?: Message; isFull?: boolean }[] = [];
  const space = /^package ([\w.]+);/m.exec(text)?.[1] ?? "";
  STATEMENT.lastIndex = 0;
  for (let match = STATEMENT.exec(text); match; match = STATEMENT.exec(text)) {
    const statement = match[1]?.trim() ?? "";
    const block = blocks.at(-1);
    const [, label, type, name] = FIELD.exec(statement) ?? [];
    if (match[2] === "}") {
      blocks.pop();
    } else if (match[2] === "{") {
      const [kind, own] = statement.split(" ");
      const message = { name: `${block?.message?.name ?? (space && `.${space}`)}.${own}`, fields: [] };
      if (kind === "message") messages.push(message);
      blocks.push({ kind, message: kind === "message" ? message : kind === "oneof" ? block?.message : undefined });
    } else if (block?.message && !block.isFull && type && name && type !== "option") {
      block.message.fields.push({ label, type, name });
      block.isFull = block.kind === "oneof";
    }
  }
  return messages;
}

/** A field whose type isn't known here, such as an enum or a Duration, is null, which means "not set". */
function protobufSample(texts: string[], wanted: string, enter: Enter): unknown {
  const files = texts.map(parseMessages);
  const messages = new Map(files.flat().map((message) => [message.name, message]));
  const sampleOf = (type: string, scope: string): unknown => {
    if (type === "string" || type === "bytes") return "";
    if (type === "bool") return false;
    if (/^(double|float|[su]?int\d\d|s?fixed\d\d)$/.test(type)) return 0;
    if (type.startsWith("map<")) return {};
    if (type.endsWith("google.protobuf.Timestamp")) return new Date().toISOString();
    const path = scope.split(".");
    const names = [type, ...path.map((_, up) => [...path.slice(0, path.length - up), type].join("."))];
    const message = names.map((name) => messages.get(name)).find(Boolean);
    const fields = () =>
      message?.fields.map(({ label, type, name }) => {
        const sample = sampleOf(type, message.name);
        return [name, label === "repeated" ? listOf(sample) : (sample ?? null)];
      });
    return message && enter(message, () => Object.fromEntries(fields() ?? []));
  };
  const chosen = files.at(-1)?.find(({ name }) => !wanted || name.endsWith(`.${wanted}`));
  return chosen && sampleOf(chosen.name, "");
}

/** `message` chooses one of Protobuf's messages. Empty: the first. */
export function sampleOf({ schema, dependencies }: GetSchemaResponse, message: string): unknown {
  if (!schema) return undefined;
  const texts = [...dependencies, schema].map(({ text }) => text);
  if (schema.format === "SCHEMA_FORMAT_AVRO") return avroSample(parseAvro(texts), newEnter());
  if (schema.format === "SCHEMA_FORMAT_PROTOBUF") return protobufSample(texts, message, newEnter());
  const root = JSON.parse(schema.text);
  return jsonSample(root, root, newEnter());
}

import type { SubjectSummary, Topic } from "catamaran/v1";
import { type Header, type NewRecord, produce } from "../../api/records";
import { HEX_PATTERN, hexToBase64 } from "../../lib/hex";
import { flag } from "../../lib/shell";
import { Action } from "../../ui/action";
import { Button } from "../../ui/button";
import { Command } from "../../ui/command";
import { type Bound, Input, TextArea, useForm } from "../../ui/form";
import { sampleOf } from "../schemas/sample";
import { SchemaText, useSchema } from "../schemas/schema";
import type { TopicSubjects } from "../schemas/topic_subjects";
import { EncodingSelect } from "./encoding";

const ENCODINGS = { text: "Text or JSON", schema: "With a schema", hex: "Hex", null: "Null" };
/** An empty input means "no key", so the empty key is a choice of its own. */
const KEY_ENCODINGS = { text: "Text", schema: "With a schema", hex: "Hex", empty: "Empty key" };
const TIME_HEADERS = ["catamaran.deliver-at", "catamaran.expire-at"];
const JOB_TIME = /^(\d+|\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d))$/i;
const EXAMPLE = { key: "first", value: "Hello, Catamaran" };

function parseHeaders(text: string): Header[] {
  return text
    .split("\n")
    .filter((line) => line.trim())
    .map((line) => {
      // In "name = value", the spaces belong to the sign. In "name= value", the value begins with a space.
      const [, key = line, value = null] = /^(.*?)(?: += *|=|: )(.*)$/.exec(line) ?? [];
      return { key: key.trim(), value: TIME_HEADERS.includes(key.trim()) ? (value?.trim() ?? null) : value };
    });
}

/** A queue takes a job with an invalid time for dead. */
function timeProblem(headers: Header[]): string | undefined {
  const wrong = headers.find(({ key, value }) => TIME_HEADERS.includes(key) && !JOB_TIME.test(value ?? ""));
  return (
    wrong &&
    `"${wrong.value ?? ""}" isn't a valid time: use one with a zone, such as 2030-05-17T09:00:00Z, or milliseconds since 1970.`
  );
}

/** Flags say it most clearly, but only JSON can say everything. */
function commandFor(topic: string, record: NewRecord, schemas: Record<string, string> = {}) {
  const encoding = Object.entries(schemas).map(([name, text]) => flag(`--${name.replace("_", "-")}`, text));
  const { key, value, headers = [], partition } = record;
  if (record.key_base64 || value === undefined || key === "" || headers.some((header) => header.value === null)) {
    return { words: ["produce", topic, "--json", encoding], input: JSON.stringify(record) };
  }
  const flags = [
    typeof key === "string" && ["--key", key],
    value === null ? "--tombstone" : ["--value", value],
    headers.map((header) => ["--header", `${header.key}=${header.value}`]),
    partition !== undefined && ["--partition", partition],
  ];
  return { words: ["produce", topic, encoding, flags] };
}

const HexInput = (props: { label: string } & Bound<string>) => (
  <Input pattern={HEX_PATTERN} placeholder="00 ff 1a" hint="Pairs of hex digits." {...props} />
);

interface SchemaInputsProps {
  part: "Key" | "Value";
  subject: Bound<string>;
  message: Bound<string>;
  /** The topic's subject for this part. */
  own?: SubjectSummary;
  content: Bound<string>;
}

/** Chooses the schema with which the broker encodes a key or value. */
function SchemaInputs({ part, subject, message, own, content }: SchemaInputsProps) {
  const isOwn = subject.value === own?.latest?.subject;
  const found = useSchema(isOwn && { id: own.latest?.id }).data;
  const insertSample = () =>
    found && content.onChange(JSON.stringify(sampleOf(found, message.value) ?? null, null, part === "Value" ? 2 : 0));
  const hasMessages = !isOwn || own.format === "SCHEMA_FORMAT_PROTOBUF" || message.value !== "";
  return (
    <>
      <div class="fields">
        <Input
          label={`${part} subject`}
          required
          hint="The broker encodes the JSON with its latest version."
          {...subject}
        />
        {hasMessages && (
          <Input label={`${part} message`} placeholder="The first" hint="Only for Protobuf." {...message} />
        )}
      </div>
      {found?.schema && (
        <div class="beside">
          <details>
            <summary>{part} schema</summary>
            <SchemaText schema={found.schema} />
          </details>
          <Button onClick={insertSample}>Insert a sample {part.toLowerCase()}</Button>
        </div>
      )}
    </>
  );
}

export function Produce({ topic, subjects }: { topic: Topic; subjects: TopicSubjects }) {
  const [form, bind] = useForm({
    key: "",
    keyAs: undefined as keyof typeof KEY_ENCODINGS | undefined,
    keySubject: `${topic.name}-key`,
    keyMessage: "",
    value: "",
    valueAs: undefined as keyof typeof ENCODINGS | undefined,
    valueSubject: `${topic.name}-value`,
    valueMessage: "",
    headers: "",
    partition: "",
  });
  const { key, value, keyAs = subjects.key ? "schema" : "text", valueAs = subjects.value ? "schema" : "text" } = form;
  const schemas = {
    ...(keyAs === "schema" && key && { key_subject: form.keySubject, key_message: form.keyMessage }),
    ...(valueAs === "schema" && { value_subject: form.valueSubject, value_message: form.valueMessage }),
  };
  const headers = parseHeaders(form.headers);
  // The value is sent as a string, so the broker stores exactly what was typed.
  const record: NewRecord = {
    ...(keyAs === "empty" ? { key: "" } : key && (keyAs === "hex" ? { key_base64: hexToBase64(key) } : { key })),
    ...(valueAs === "hex" ? { value_base64: hexToBase64(value) } : { value: valueAs === "null" ? null : value }),
    ...(headers.length > 0 && { headers }),
    ...(form.partition && { partition: Number(form.partition) }),
  };
  return (
    <Action
      title={`Produce a record to ${topic.name}`}
      verb="Produce"
      request={produce(topic.name, record, schemas)}
      {...commandFor(topic.name, record, schemas)}
      done={({ records: [stored] }) => `Stored in ${topic.name}-${stored?.partition} at offset ${stored?.offset}.`}
    >
      <div class="fields uneven">
        {(keyAs === "text" || keyAs === "schema") && <Input label="Key" placeholder="No key" {...bind("key")} />}
        {keyAs === "hex" && <HexInput label="Key" {...bind("key")} />}
        <EncodingSelect content={bind("key")} label="Key as" options={KEY_ENCODINGS} {...bind("keyAs")} value={keyAs} />
      </div>
      {keyAs === "schema" && (
        <SchemaInputs
          part="Key"
          subject={bind("keySubject")}
          message={bind("keyMessage")}
          own={subjects.key}
          content={bind("key")}
        />
      )}
      <div class="fields uneven">
        {(valueAs === "text" || valueAs === "schema") && <TextArea label="Value" rows={5} {...bind("value")} />}
        {valueAs === "hex" && <HexInput label="Value" {...bind("value")} />}
        <EncodingSelect
          content={bind("value")}
          label="Value as"
          options={ENCODINGS}
          {...bind("valueAs")}
          value={valueAs}
        />
      </div>
      {valueAs === "schema" && (
        <SchemaInputs
          part="Value"
          subject={bind("valueSubject")}
          message={bind("valueMessage")}
          own={subjects.value}
          content={bind("value")}
        />
      )}
      <div class="fields uneven">
        <TextArea
          label="Headers"
          rows={2}
          hint="One name=value per line. To schedule a job, set catamaran.deliver-at to an RFC 3339 time."
          problem={timeProblem(headers)}
          {...bind("headers")}
        />
        <Input
          label="Partition"
          type="number"
          min={0}
          max={topic.partitions.length - 1}
          placeholder="By key"
          {...bind("partition")}
        />
      </div>
    </Action>
  );
}

export const ProduceExample = ({ topic, hasSchema }: { topic: string; hasSchema: boolean }) =>
  hasSchema ? (
    <p>Choose Produce above. The broker encodes your JSON with the topic's schema.</p>
  ) : (
    <>
      <p>Choose Produce above, or run this in a terminal.</p>
      <Command {...commandFor(topic, EXAMPLE)} request={produce(topic, EXAMPLE)} />
    </>
  );

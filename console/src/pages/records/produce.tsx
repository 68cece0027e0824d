import type { Topic } from "catamaran/v1";
import { type Header, type NewRecord, produce } from "../../api/records";
import { HEX_PATTERN, hexToBase64 } from "../../lib/hex";
import { Action } from "../../ui/action";
import { Command } from "../../ui/command";
import { type Bound, Input, Select, TextArea, useForm } from "../../ui/form";

const ENCODINGS = { text: "Text or JSON", hex: "Hex", null: "Null" };
/** An empty input means "no key", so the empty key is a choice of its own. */
const KEY_ENCODINGS = { text: "Text", hex: "Hex", empty: "Empty key" };
const EXAMPLE = { key: "first", value: "Hello, Catamaran" };

function parseHeaders(text: string): Header[] {
  return text
    .split("\n")
    .filter((line) => line.trim())
    .map((line) => {
      const [, key = line, value = null] = /^(.*?)(?:=|: )(.*)$/.exec(line) ?? [];
      return { key, value };
    });
}

/** Flags say it most clearly, but only JSON can say everything. */
function commandFor(topic: string, record: NewRecord) {
  const { key, value, headers = [], partition } = record;
  if (record.key_base64 || value === undefined || key === "" || headers.some((header) => header.value === null)) {
    return { words: ["produce", topic, "--json"], input: JSON.stringify(record) };
  }
  const flags = [
    typeof key === "string" && ["--key", key],
    value === null ? "--tombstone" : ["--value", value],
    headers.map((header) => ["--header", `${header.key}=${header.value}`]),
    partition !== undefined && ["--partition", partition],
  ];
  return { words: ["produce", topic, flags] };
}

const HexInput = (props: { label: string } & Bound<string>) => (
  <Input pattern={HEX_PATTERN} placeholder="00 ff 1a" hint="Pairs of hex digits." {...props} />
);

export function Produce({ topic }: { topic: Topic }) {
  const [form, bind] = useForm({
    key: "",
    keyAs: "text" as keyof typeof KEY_ENCODINGS,
    value: "",
    valueAs: "text" as keyof typeof ENCODINGS,
    headers: "",
    partition: "",
  });
  const { key, keyAs, value, valueAs } = form;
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
      request={produce(topic.name, record)}
      {...commandFor(topic.name, record)}
      done={({ records: [stored] }) => `Stored in ${topic.name}-${stored?.partition} at offset ${stored?.offset}.`}
    >
      <div class="fields uneven">
        {keyAs === "text" && <Input label="Key" placeholder="No key" {...bind("key")} />}
        {keyAs === "hex" && <HexInput label="Key" {...bind("key")} />}
        <Select label="Key as" options={KEY_ENCODINGS} {...bind("keyAs")} />
      </div>
      <div class="fields uneven">
        {valueAs === "text" && <TextArea label="Value" rows={5} {...bind("value")} />}
        {valueAs === "hex" && <HexInput label="Value" {...bind("value")} />}
        <Select label="Value as" options={ENCODINGS} {...bind("valueAs")} />
      </div>
      <div class="fields uneven">
        <TextArea label="Headers" rows={2} hint="One name=value per line." {...bind("headers")} />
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

export const ProduceExample = ({ topic }: { topic: string }) => (
  <>
    <p>Choose Produce above, or run this in a terminal.</p>
    <Command {...commandFor(topic, EXAMPLE)} request={produce(topic, EXAMPLE)} />
  </>
);

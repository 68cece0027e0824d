// Changes of a `write` table. Each is on condition of what the user saw when its dialog opened.

import type { KeyChange, TableEntry, Topic } from "catamaran/v1";
import { useState } from "preact/hooks";
import { rpc } from "../../api/client";
import { fromBase64, HEX_PATTERN, hexToBase64, toBase64, toHex } from "../../lib/hex";
import { flag } from "../../lib/shell";
import { Action } from "../../ui/action";
import { Input, TextArea, useForm } from "../../ui/form";
import { Facts } from "../../ui/layout";
import { Notice } from "../../ui/states";
import { EncodingSelect } from "../records/encoding";
import { Inline } from "../records/payload";
import { editableText, payloadOf, tableWords, textToBase64 } from "./key_text";

const ENCODINGS = { text: "Text", hex: "Hex" };
type Encoding = keyof typeof ENCODINGS;
const LIFETIME_SECONDS_MAX = 600;

const encoded = (text: string, encoding: Encoding) => (encoding === "hex" ? hexToBase64(text) : textToBase64(text));

/** The request has one id while its dialog is open, so a second click after a lost answer gets the first answer. */
function useWrite(topic: Topic, change: Partial<KeyChange>, seen?: TableEntry) {
  const [request_id] = useState(() => toBase64(crypto.getRandomValues(new Uint8Array(15))));
  const condition = seen ? { version: seen.version } : { exists: false };
  return rpc("TableService/WriteKeys", {
    topic: topic.name,
    topic_id: topic.topic_id,
    conditions: [{ key: change.key, ...condition }],
    changes: [change],
    request_id,
  });
}

const Seen = ({ entry }: { entry: TableEntry }) => (
  <>
    <Facts of={{ Key: <Inline of={payloadOf(entry.key)} />, "Only if its version is": entry.version }} />
    {entry.ttl_ms > 0 && (
      <Notice tone="warning" title="This key is a lease">
        <p>This change ends the token {entry.token}. Its holder notices that only at its next renewal.</p>
      </Notice>
    )}
  </>
);

/** Changes the key that the user has `seen`, or adds one. */
export function PutKey({ topic, seen }: { topic: Topic; seen?: TableEntry }) {
  const [initial] = useState(() => {
    const text = editableText(seen?.value ?? "");
    return {
      key: "",
      keyAs: "text" as Encoding,
      value: text ?? toHex(fromBase64(seen?.value ?? "")),
      valueAs: (text === undefined ? "hex" : "text") as Encoding,
      lifetime: seen?.ttl_ms ? String(Math.ceil(seen.ttl_ms / 1000)) : "",
    };
  });
  const [form, bind] = useForm(initial);
  const key = seen?.key ?? encoded(form.key, form.keyAs);
  const value = encoded(form.value, form.valueAs);
  const request = useWrite(topic, { key, value, ttl_ms: Number(form.lifetime) * 1000 || undefined }, seen);
  const flags = [
    seen ? ["--if-version", seen.version] : "--if-absent",
    flag("--ttl", form.lifetime && `${form.lifetime}s`),
  ];
  return (
    <Action
      title={`${seen ? "Change a key of" : "Add a key to"} ${topic.name}`}
      verb="Save"
      request={request}
      words={tableWords("put", topic.name, [key, value], flags)}
      done={({ results }) => `Stored as version ${results[0]?.version}.`}
    >
      {seen ? (
        <Seen entry={seen} />
      ) : (
        <div class="fields uneven">
          <Input
            label="Key"
            required
            pattern={form.keyAs === "hex" ? HEX_PATTERN : undefined}
            hint="Nothing is stored if the key exists."
            {...bind("key")}
          />
          <EncodingSelect content={bind("key")} label="Key as" options={ENCODINGS} {...bind("keyAs")} />
        </div>
      )}
      <div class="fields uneven">
        {form.valueAs === "hex" ? (
          <Input label="Value" pattern={HEX_PATTERN} hint="Pairs of hex digits." {...bind("value")} />
        ) : (
          <TextArea label="Value" rows={5} {...bind("value")} />
        )}
        <EncodingSelect content={bind("value")} label="Value as" options={ENCODINGS} {...bind("valueAs")} />
      </div>
      <Input
        label="Lifetime in seconds"
        type="number"
        min={1}
        max={LIFETIME_SECONDS_MAX}
        placeholder="No limit"
        hint="Makes the key a lease, which is deleted after this time."
        {...bind("lifetime")}
      />
    </Action>
  );
}

export function DeleteKey({ topic, seen }: { topic: Topic; seen: TableEntry }) {
  return (
    <Action
      title={`Delete a key of ${topic.name}`}
      verb="Delete"
      isDangerous
      request={useWrite(topic, { key: seen.key }, seen)}
      words={tableWords("delete", topic.name, [seen.key], ["--if-version", seen.version])}
      done={() => "Deleted the key."}
    >
      <Seen entry={seen} />
    </Action>
  );
}

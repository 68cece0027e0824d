import type { CheckSchemaResponse, Schema, SchemaFormat, SchemaReference } from "catamaran/v1";
import { useEffect, useState } from "preact/hooks";
import { rpc } from "../../api/client";
import { ONCE, type Polled, useCall } from "../../api/poll";
import { link } from "../../lib/route";
import { Action } from "../../ui/action";
import { Input, Select, TextArea, useForm } from "../../ui/form";
import { Failure, Notice } from "../../ui/states";
import { Problems } from "./problems";
import { readableText } from "./readable";
import { useSubjectRights } from "./subject_rights";
import { FORMATS, LEVELS, levelName } from "./words";

const TYPING_PAUSE_MS = 400;
const FILES: Partial<Record<SchemaFormat, string[]>> = {
  SCHEMA_FORMAT_AVRO: ["schema.avsc", "--format", "avro"],
  SCHEMA_FORMAT_PROTOBUF: ["schema.proto", "--format", "protobuf"],
  SCHEMA_FORMAT_JSON: ["schema.json", "--format", "json"],
};

const referenceText = ({ name, subject, version }: SchemaReference) => `${name}=${subject}:${version}`;

function parseReference(line: string): SchemaReference | undefined {
  const [, name, subject, version] = /^(.+?)=(.+):(\d{1,9})$/.exec(line) ?? [];
  return name && subject ? { name, subject, version: Number(version) } : undefined;
}

/** Whether `value` has stayed the same for a moment. */
function useIsSettled(value: unknown): boolean {
  const [settled, settle] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => settle(value), TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [value]);
  return settled === value;
}

function Verdict({ check: { data, error, isCurrent } }: { check: Polled<CheckSchemaResponse> }) {
  if (isCurrent && error) return <Failure error={error} />;
  if (!isCurrent || !data) return <Notice tone="neutral">Checking the schema…</Notice>;
  const { incompatibilities, compatibility } = data;
  const [first] = incompatibilities;
  return (
    <Notice
      tone={first ? "bad" : "good"}
      title={first ? `The schema isn't compatible with version ${first.version}` : "The schema is valid and compatible"}
    >
      <p class="muted">
        The level is {levelName(compatibility)}. {LEVELS[compatibility]}
      </p>
      {first && <Problems of={incompatibilities} />}
    </Notice>
  );
}

/** The form starts with the subject's latest schema. Without a subject, it asks for one. */
export function Register({ subject: given, latest }: { subject?: string; latest?: Schema }) {
  const [initial] = useState(() => ({
    subject: given ?? "",
    format: latest?.format ?? "SCHEMA_FORMAT_AVRO",
    text: latest ? readableText(latest) : "",
    references: latest?.references.map(referenceText).join("\n") ?? "",
  }));
  const [form, bind] = useForm(initial);
  const { subject, format, text } = form;
  const lines = form.references.match(/\S(?:.*\S)?/g) ?? [];
  const references = lines.flatMap((line) => parseReference(line) ?? []);
  const request = { subject, schema: { format, text, references } };

  const rights = useSubjectRights(subject);
  const isDenied = subject !== "" && rights.isKnown && !rights.canRegister;
  const wrongLine = lines.find((line) => !parseReference(line));
  const isComplete = subject !== "" && text.trim() !== "" && !wrongLine;
  const isSettled = useIsSettled(form);
  const check = useCall("SchemaService/CheckSchema", isComplete && isSettled && rights.canRegister && request, ONCE);
  return (
    <Action
      title={given ? `Register a version of ${given}` : "Register a schema"}
      verb="Register"
      request={rpc("SchemaService/RegisterSchema", request)}
      words={["schema", "register", subject || "SUBJECT", FILES[format], lines.map((line) => ["--reference", line])]}
      isBlocked={!check.isCurrent || !!check.error || check.data?.incompatibilities.length !== 0}
      done={({ version, created }) =>
        created
          ? `Registered version ${version?.version} of ${subject}.`
          : `This schema is already version ${version?.version} of ${subject}.`
      }
      next={link(["schemas", subject])}
      isWide
    >
      <div class="fields uneven">
        {given ? (
          <p class="muted">Edit the schema. It's checked while you type, and stored only when you register it.</p>
        ) : (
          <Input label="Subject" required placeholder="TOPIC-value, TOPIC-key or another name" {...bind("subject")} />
        )}
        <Select label="Format" options={FORMATS} {...bind("format")} />
      </div>
      <TextArea label="Schema" rows={11} {...bind("text")} />
      <div aria-live="polite">
        {isDenied && (
          <Notice tone="warning">To register, you need an ACL that allows write on {rights.resource}.</Notice>
        )}
        {wrongLine && (
          <Notice tone="warning">
            <code>{wrongLine}</code> isn't a valid reference. Write it like <code>shop.Address=address:1</code>.
          </Notice>
        )}
        {isComplete && !isDenied && <Verdict check={check} />}
      </div>
      <TextArea
        label="References"
        rows={2}
        hint="Other schemas that this one uses: one NAME=SUBJECT:VERSION per line."
        {...bind("references")}
      />
    </Action>
  );
}

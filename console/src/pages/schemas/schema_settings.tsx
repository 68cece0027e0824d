import type { GetSchemaSettingsResponse, SchemaCompatibility, SchemaMode, SchemaSettings } from "catamaran/v1";
import { useState } from "preact/hooks";
import { rpc } from "../../api/client";
import { ONCE, useCall } from "../../api/poll";
import { flag } from "../../lib/shell";
import { Action } from "../../ui/action";
import { Command } from "../../ui/command";
import { Dialog } from "../../ui/dialog";
import { Checkbox, Select, useForm } from "../../ui/form";
import { Facts } from "../../ui/layout";
import { Loaded } from "../../ui/states";
import { LEVELS, levelName, MODES, modeName } from "./words";

const NORMALIZE = "Stores each schema with a uniform order and qualified names.";
const LENIENT = "JSON Schema: allows a new optional property in an open object.";
const VALIDATE_NEW = "Avro: refuses a new schema with an invalid name or default.";
const RESERVED = "No new schema gets one of them, unless it's imported.";

/** Each value as the form has it. Empty: it isn't set here. */
const textsOf = (settings?: SchemaSettings) => ({
  compatibility: settings && settings.compatibility in LEVELS ? settings.compatibility : "",
  mode: settings && settings.mode in MODES ? settings.mode : "",
  normalize: String(settings?.normalize ?? ""),
  lenient: String(settings?.lenient ?? ""),
  validate_new: String(settings?.validate_new ?? ""),
});

type Texts = ReturnType<typeof textsOf>;

const switchName = (value: string) => (value === "true" ? "on" : "off");

/** The command line removes only all settings together. So a removal sets again those that stay. */
function changeOf(subject: string, before: Texts, after: Texts, force: boolean) {
  const names = ["compatibility", "mode", "normalize", "lenient", "validate_new"] as const;
  const resets = names.some((name) => before[name] && !after[name]) || undefined;
  const [level, mode, normalize, lenient, validate] = names.map(
    (name) => ((resets || after[name] !== before[name]) && after[name]) || undefined,
  );
  return {
    request: rpc("SchemaService/UpdateSchemaSettings", {
      subject: subject || undefined,
      set: {
        compatibility: level as SchemaCompatibility | undefined,
        mode: mode as SchemaMode | undefined,
        normalize: normalize ? normalize === "true" : undefined,
        lenient: lenient ? lenient === "true" : undefined,
        validate_new: validate ? validate === "true" : undefined,
      },
      reset_compatibility: resets,
      reset_mode: resets,
      force: force || undefined,
    }),
    words: [
      ["schema", "settings", subject || undefined, resets && "--reset"],
      flag("--compatibility", level?.replace("SCHEMA_COMPATIBILITY_", "")),
      flag("--mode", mode?.replace("SCHEMA_MODE_", "")),
      normalize && (normalize === "true" ? "--normalize" : "--no-normalize"),
      lenient && (lenient === "true" ? "--lenient" : "--no-lenient"),
      validate && (validate === "true" ? "--validate-new" : "--no-validate-new"),
      force && "--force",
    ],
  };
}

function SettingsForm({ subject, title, of }: { subject: string; title: string; of: GetSchemaSettingsResponse }) {
  // The request has the differences from what the form began with, so it doesn't undo another user's change.
  const [[own, effective]] = useState([textsOf(of.own), textsOf(of.effective)] as const);
  const [{ force, ...form }, bind] = useForm({ ...own, force: false });
  const startsImport = form.mode === "SCHEMA_MODE_IMPORT" && own.mode !== form.mode;
  const select = (
    label: string,
    name: keyof Texts,
    hints: Record<string, string>,
    nameOf: (value: string) => string,
  ) => {
    const inherited = `${subject ? "As the registry" : "Default"}${own[name] ? "" : ` (${nameOf(effective[name])})`}`;
    const options = { "": inherited, ...Object.fromEntries(Object.keys(hints).map((value) => [value, nameOf(value)])) };
    const hint = hints[form[name] || (own[name] ? "" : effective[name])];
    return <Select<string> label={label} options={options} hint={hint} {...bind(name)} />;
  };
  return (
    <Action
      title={title}
      verb="Save"
      {...changeOf(subject, own, form, force && startsImport)}
      isBlocked={JSON.stringify(form) === JSON.stringify(own)}
      done={() => "Changed the settings."}
    >
      {select("Compatibility", "compatibility", LEVELS, levelName)}
      {select("Mode", "mode", MODES, modeName)}
      {startsImport && <Checkbox label="Also if there are versions already" {...bind("force")} />}
      <div class="fields">
        {select("Normalize", "normalize", { true: NORMALIZE, false: NORMALIZE }, switchName)}
        {select("Lenient", "lenient", { true: LENIENT, false: LENIENT }, switchName)}
      </div>
      {select("Validate new schemas", "validate_new", { true: VALIDATE_NEW, false: VALIDATE_NEW }, switchName)}
      {!!of.own?.last_reserved_id && (
        <p class="muted">
          The ids up to {of.own.last_reserved_id} are reserved. {RESERVED}
        </p>
      )}
    </Action>
  );
}

function SettingFacts({ of }: { of: SchemaSettings }) {
  const { compatibility, mode, normalize, lenient, validate_new, last_reserved_id } = of;
  const explained = (value: string, hint?: string) => (
    <>
      {value}
      <small>{hint}</small>
    </>
  );
  return (
    <Facts
      of={{
        Compatibility: explained(levelName(compatibility), LEVELS[compatibility]),
        Mode: explained(modeName(mode), MODES[mode]),
        Normalize: explained(switchName(String(normalize)), NORMALIZE),
        Lenient: explained(switchName(String(lenient)), LENIENT),
        "Validate new schemas": explained(switchName(String(validate_new)), VALIDATE_NEW),
        ...(last_reserved_id > 0 && { "Reserved ids": explained(`up to ${last_reserved_id}`, RESERVED) }),
      }}
    />
  );
}

/** An empty subject stands for the registry. */
export function SchemaSettingsDialog({ subject, canChange }: { subject: string; canChange: boolean }) {
  const settings = useCall("SchemaService/GetSchemaSettings", { subject }, ONCE);
  const title = `Settings of ${subject || "the registry"}`;
  if (canChange && settings.data) return <SettingsForm subject={subject} title={title} of={settings.data} />;
  return (
    <Dialog title={title}>
      <div class="stack">
        <Loaded from={settings}>{({ effective }) => effective && <SettingFacts of={effective} />}</Loaded>
        <Command words={["schema", "settings", subject || undefined]} />
      </div>
    </Dialog>
  );
}

import type { ConfigEntry, ConfigOrigin } from "catamaran/v1";
import type { Post } from "../../api/client";
import { SELDOM, usePoll } from "../../api/poll";
import { setParams, useParam } from "../../lib/route";
import { NO_LIMIT, noLimitOf, unitOf, unitProblem, withoutUnit, withUnit } from "../../lib/units";
import { Action, refuseAsChanged } from "../../ui/action";
import { DialogButton } from "../../ui/dialog";
import { Checkbox, Filter, Input, Select, useFilter, useForm } from "../../ui/form";
import { Badge, Card } from "../../ui/layout";
import { Loaded, Notice } from "../../ui/states";
import { Table } from "../../ui/table";
import { type Question, useDeletionGuard } from "./deletion_guard";

type Setting = ConfigEntry & { description?: string };

interface Changes {
  set_configs?: Record<string, string>;
  remove_configs?: string[];
}

interface Described {
  settings: Setting[];
  /** Changes with each of the scope's settings. */
  version?: string;
}

interface Scope {
  /** As `catamaran config` names it, such as "topic/orders". */
  name: string;
  /** The origin of the values that are set in this scope. */
  origin: ConfigOrigin;
  load: (signal: AbortSignal) => Promise<Described>;
  update: (changes: Changes) => Post<unknown>;
  /** For a scope whose settings can delete records: how to ask the broker about that. */
  question?: (changes: Changes) => Question;
}

const ORIGINS: Record<ConfigOrigin, string> = {
  CONFIG_ORIGIN_UNSPECIFIED: "the broker's configuration",
  CONFIG_ORIGIN_DEFAULT: "default",
  CONFIG_ORIGIN_CLUSTER: "cluster",
  CONFIG_ORIGIN_BROKER: "the broker's configuration",
  CONFIG_ORIGIN_TOPIC: "topic",
  CONFIG_ORIGIN_BROKER_OVERRIDE: "broker",
  CONFIG_ORIGIN_GROUP: "group",
};

/** For settings that take one of a few words. */
const CHOICES: [RegExp, Record<string, string>][] = [
  [/^protected$/, { true: "true: refuse what deletes the topic or its records", false: "false: no protection" }],
  [/^share\.dead\.records$/, { drop: "drop: forget those without a dead letter", keep: "keep: allow a redrive" }],
  [
    /^share\.times$/,
    { off: "off: ignore times in headers", headers: "headers: obey catamaran.deliver-at and catamaran.expire-at" },
  ],
  [
    /^schema\.validation\.(key|value)$/,
    {
      off: "off: no check",
      id: "id: the schema must be in the subject",
      full: "full: the content must also fit the schema",
      strict: "strict: JSON must also be valid for its JSON Schema",
    },
  ],
  [
    /^schema\.strategy\.(key|value)$/,
    {
      topic: "topic: the subject is TOPIC-key or TOPIC-value",
      record: "record: the subject is the record's full name",
      topic_record: "topic_record: the subject is TOPIC-NAME",
    },
  ],
];

const isUnlimited = ({ name, value }: Setting) => value === noLimitOf(name);

function ChangeSetting({ scope, setting }: { scope: Scope; setting: Setting }) {
  const { name } = setting;
  const [{ text, isReset }, bind] = useForm({ text: isUnlimited(setting) ? NO_LIMIT : setting.value, isReset: false });
  const value = withoutUnit(name, text);
  const hint = [unitOf(name)?.hint, noLimitOf(name) && `You can write "${NO_LIMIT}".`].join(" ").trim();
  const choices = CHOICES.find(([pattern]) => pattern.test(name))?.[1];
  const changes = isReset ? { remove_configs: [name] } : { set_configs: { [name]: value } };
  const { warning, ...guard } = useDeletionGuard(scope.question?.(changes));
  // The page's own version would also refuse this change after that of another setting.
  const ifUnchanged = async (signal: AbortSignal) => {
    const { settings, version } = await scope.load(signal);
    const now = settings.find((each) => each.name === name)?.value;
    if (now !== setting.value) refuseAsChanged(`${name} was changed to "${now}" since the page loaded it.`);
    return { expected_version: version };
  };
  return (
    <Action
      title={`Change ${name}`}
      verb={guard.confirm ? "Save anyway" : "Save"}
      request={scope.update(changes)}
      {...guard}
      conditions={ifUnchanged}
      words={["config", isReset ? ["unset", scope.name, name] : ["set", scope.name, `${name}=${value}`]]}
      done={() => (isReset ? `Reset ${name}.` : `Changed ${name}.`)}
    >
      {setting.description && <p class="muted">{setting.description}</p>}
      {setting.note && <Notice tone="info">{setting.note}</Notice>}
      {!isReset && choices && <Select<string> label="Value" options={choices} {...bind("text")} />}
      {!isReset && !choices && (
        <Input label="Value" hint={hint || undefined} problem={unitProblem(name, text)} {...bind("text")} />
      )}
      {setting.origin === scope.origin && <Checkbox label="Reset to the default" {...bind("isReset")} />}
      {warning}
    </Action>
  );
}

const Name = ({ name, description, note }: Setting) => (
  <>
    <code class="setting-name">{name}</code>
    {description && <small class="minor">{description}</small>}
    {note && <small>{note}</small>}
  </>
);

function Value(setting: Setting) {
  const { name, value, origin } = setting;
  if (isUnlimited(setting)) return <span class="absent">{NO_LIMIT}</span>;
  if (!value) return <span class="absent">{origin === "CONFIG_ORIGIN_UNSPECIFIED" ? "not known" : "empty"}</span>;
  const readable = withUnit(name, value);
  return (
    <>
      <code class={/^-?\d+$/.test(value) ? "setting-number" : undefined}>{value}</code>{" "}
      {readable && <span class="muted setting-number">({readable})</span>}
    </>
  );
}

const OWN = "Set here";
const OTHERS = "Others";

interface SettingsProps extends Scope {
  canChange: boolean;
  /** For a long list: the names under each heading. Other settings are shown only on request. */
  parts?: Record<string, RegExp>;
  /** Adds to the broker's note on a setting. */
  noteOn?: (name: string) => string | undefined;
}

/** The settings of a topic, group, broker or the cluster. Those that are set in this scope come first. */
export function Settings({ canChange, parts, noteOn, ...scope }: SettingsProps) {
  const from = usePoll(scope.load, scope.name, SELDOM);
  const matches = useFilter();
  const isOwn = (setting: Setting) => setting.origin === scope.origin;
  const showsAll = useParam("all") === "1";
  const hidesOthers = useParam("q") === "" && !showsAll && parts !== undefined;
  const headings = [OWN, ...Object.keys(parts ?? {}), OTHERS];
  const partOf = (setting: Setting) =>
    isOwn(setting) ? OWN : (headings.find((heading) => parts?.[heading]?.test(setting.name)) ?? OTHERS);
  const rows = ({ settings }: Described) =>
    settings
      .filter((setting) => matches(setting.name) && !(hidesOthers && partOf(setting) === OTHERS))
      .map((setting) => ({ ...setting, note: [setting.note, noteOn?.(setting.name)].join(" ").trim() }))
      .sort((a, b) => headings.indexOf(partOf(a)) - headings.indexOf(partOf(b)));
  return (
    <Card>
      <div class="toolbar">
        <Filter label="Filter settings" />
        {parts && (
          <Checkbox label="All settings" value={showsAll} onChange={(isOn) => setParams({ all: isOn ? 1 : "" })} />
        )}
      </div>
      <Loaded from={from}>
        {(answer) => (
          <Table
            label="Settings"
            rows={rows(answer)}
            id={({ name }) => name}
            part={parts && partOf}
            empty={<p class="none">No setting has this name.</p>}
            columns={[
              { title: "Setting", cell: Name },
              { title: "Value", cell: Value },
              {
                title: "Set by",
                style: "minor",
                cell: (setting) => <Badge tone={isOwn(setting) ? "info" : "neutral"}>{ORIGINS[setting.origin]}</Badge>,
              },
              canChange && {
                title: "Actions",
                style: "actions",
                cell: (setting) => (
                  <DialogButton kind="quiet" text="Change" label={`Change ${setting.name}`}>
                    <ChangeSetting scope={scope} setting={setting} />
                  </DialogButton>
                ),
              },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

import type { ConfigEntry, ConfigOrigin } from "catamaran/v1";
import type { Post } from "../../api/client";
import type { Polled } from "../../api/poll";
import { unitOf, withoutUnit, withUnit } from "../../lib/units";
import { Action } from "../../ui/action";
import { DialogButton } from "../../ui/dialog";
import { Checkbox, Filter, Input, Select, useFilter, useForm } from "../../ui/form";
import { Badge, Card } from "../../ui/layout";
import { Loaded } from "../../ui/states";
import { Table } from "../../ui/table";

type Setting = ConfigEntry & { description?: string };

interface Scope {
  /** As `catamaran config` names it, such as "topic/orders". */
  name: string;
  /** The origin of the values that are set in this scope. */
  origin: ConfigOrigin;
  update: (changes: { set_configs?: Record<string, string>; remove_configs?: string[] }) => Post<unknown>;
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
  [
    /^schema\.validation\.(key|value)$/,
    {
      off: "off: no check",
      id: "id: the schema must be in the subject",
      full: "full: the content must also fit the schema",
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

function ChangeSetting({ scope, setting }: { scope: Scope; setting: Setting }) {
  const { name } = setting;
  const [{ text, isReset }, bind] = useForm({ text: setting.value, isReset: false });
  const value = withoutUnit(name, text);
  const choices = CHOICES.find(([pattern]) => pattern.test(name))?.[1];
  return (
    <Action
      title={`Change ${name}`}
      verb="Save"
      request={scope.update(isReset ? { remove_configs: [name] } : { set_configs: { [name]: value } })}
      words={["config", isReset ? ["unset", scope.name, name] : ["set", scope.name, `${name}=${value}`]]}
      done={() => (isReset ? `Reset ${name}.` : `Changed ${name}.`)}
    >
      {setting.description && <p class="muted">{setting.description}</p>}
      {!isReset && choices && <Select<string> label="Value" options={choices} {...bind("text")} />}
      {!isReset && !choices && <Input label="Value" hint={unitOf(name)?.hint} {...bind("text")} />}
      {setting.origin === scope.origin && <Checkbox label="Reset to the default" {...bind("isReset")} />}
    </Action>
  );
}

const Name = ({ name, description, note }: Setting) => (
  <>
    <code>{name}</code>
    {description && <small class="minor">{description}</small>}
    {note && <small>{note}</small>}
  </>
);

const Value = ({ name, value, origin }: Setting) => (
  <>
    {value ? (
      <code>{value}</code>
    ) : (
      <span class="absent">{origin === "CONFIG_ORIGIN_UNSPECIFIED" ? "not known" : "empty"}</span>
    )}
    <small>{withUnit(name, value)}</small>
  </>
);

interface SettingsProps<T> extends Scope {
  from: Polled<T>;
  settings: (answer: T) => Setting[] | undefined;
  canChange: boolean;
}

/** The settings of a topic, group, broker or the cluster. Those that are set in this scope come first. */
export function Settings<T>({ from, settings, canChange, ...scope }: SettingsProps<T>) {
  const matches = useFilter();
  const isOwn = (setting: Setting) => setting.origin === scope.origin;
  const rows = (answer: T) =>
    (settings(answer) ?? []).filter(({ name }) => matches(name)).sort((a, b) => +isOwn(b) - +isOwn(a));
  return (
    <Card>
      <div class="toolbar">
        <Filter label="Filter settings" />
      </div>
      <Loaded from={from}>
        {(answer) => (
          <Table
            label="Settings"
            rows={rows(answer)}
            id={({ name }) => name}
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

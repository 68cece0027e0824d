import type { Schema, SchemaVersion } from "catamaran/v1";
import { useMemo } from "preact/hooks";
import { ONCE, useCall } from "../../api/poll";
import { setParams, useParam } from "../../lib/route";
import { Command } from "../../ui/command";
import { Diff } from "../../ui/diff";
import { Select } from "../../ui/form";
import { Card } from "../../ui/layout";
import { Empty, Loaded, Notice } from "../../ui/states";
import { Problems } from "./problems";
import { readableText } from "./readable";
import { useSchema } from "./schema";

/** Two versions can differ only in what isn't part of their texts. */
const linesOf = (schema: Schema) => [
  ...readableText(schema).split("\n"),
  ...schema.references.map(({ name, subject, version }) => `// reference ${name}=${subject}:${version}`),
  ...(schema.metadata_json ? [`// metadata ${schema.metadata_json}`] : []),
  ...(schema.rule_set_json ? [`// rules ${schema.rule_set_json}`] : []),
];

interface DirectionProps {
  older: SchemaVersion;
  newer: SchemaVersion;
  /** Of `newer`. */
  schema: Schema;
  isBackward?: boolean;
}

/** Says whether one version reads the data of the other. */
function Direction({ older, newer, schema: { format, text, references }, isBackward }: DirectionProps) {
  const compatibility = isBackward ? "SCHEMA_COMPATIBILITY_BACKWARD" : "SCHEMA_COMPATIBILITY_FORWARD";
  const check = useCall(
    "SchemaService/CheckSchema",
    { subject: older.subject, version: older.version, schema: { format, text, references }, compatibility },
    ONCE,
  );
  const [reader, writer] = isBackward ? [newer, older] : [older, newer];
  const title = (verb: string) => `Version ${reader.version} ${verb} the data of version ${writer.version}`;
  return (
    <Loaded from={check}>
      {({ incompatibilities }) =>
        incompatibilities.length === 0 ? (
          <Notice tone="good" title={title("reads")} />
        ) : (
          <Notice tone="warning" title={title("can't read all")}>
            <Problems of={incompatibilities} />
          </Notice>
        )
      }
    </Loaded>
  );
}

function Changes({ older, newer }: { older: SchemaVersion; newer: SchemaVersion }) {
  const { subject } = older;
  const before = useSchema({ subject, version: older.version });
  const after = useSchema({ subject, version: newer.version });
  const [left, right] = [before.data?.schema, after.data?.schema];
  const titles: [string, string] = [`Version ${older.version}`, `Version ${newer.version}`];
  const diff = useMemo(
    () => left && right && <Diff titles={titles} left={linesOf(left)} right={linesOf(right)} />,
    [left?.id, right?.id],
  );
  // The broker compares only with versions that aren't deleted.
  const isLive = !older.deleted && !newer.deleted;
  return (
    <Loaded from={left ? after : before}>
      {() => (
        <>
          {isLive && right && (
            <div class="columns wide verdicts">
              <Direction older={older} newer={newer} schema={right} isBackward />
              <Direction older={older} newer={newer} schema={right} />
            </div>
          )}
          {diff}
          <div class="stack">
            <Command words={["schema", "compare", subject, older.version, newer.version]} />
          </div>
        </>
      )}
    </Loaded>
  );
}

/** The parameters "old" and "new" choose the versions. Without "old", it is the one before "new". */
export function Compare({ versions, latest }: { versions: SchemaVersion[]; latest: SchemaVersion }) {
  const numbered = (text: string) => versions.find(({ version }) => version === Number(text));
  const newer = numbered(useParam("new")) ?? latest;
  const older = numbered(useParam("old")) ?? versions[versions.indexOf(newer) - 1] ?? newer;
  const options = Object.fromEntries(
    versions.map(({ version, deleted }) => [version, `Version ${version}${deleted ? " (deleted)" : ""}`]),
  );
  const choose = (name: string) => (version: string) =>
    setParams({ old: older.version, new: newer.version, [name]: version });
  return (
    <Card>
      {versions.length < 2 ? (
        <Empty icon="schemas" title="This subject has only one version">
          <p>When it has a second one, this page shows what has changed.</p>
        </Empty>
      ) : (
        <>
          <div class="toolbar pair">
            <Select label="Old" options={options} value={String(older.version)} onChange={choose("old")} />
            <Select label="New" options={options} value={String(newer.version)} onChange={choose("new")} />
          </div>
          <Changes key={`${older.version}-${newer.version}`} older={older} newer={newer} />
        </>
      )}
    </Card>
  );
}

import type { GetSubjectResponse, SchemaVersion } from "catamaran/v1";
import { SELDOM, useCall } from "../../api/poll";
import { count } from "../../lib/format";
import { link, linkWith, useParam } from "../../lib/route";
import { DialogButton } from "../../ui/dialog";
import { Badge, Card, Figures, Page, Views } from "../../ui/layout";
import { Empty, Loaded, Loading, NotAllowed, Notice } from "../../ui/states";
import { PagedTable } from "../../ui/table";
import { Compare } from "./compare";
import { DeleteSchemas } from "./delete";
import { Register } from "./register";
import { SchemaDetails, useSchema } from "./schema";
import { SchemaSettingsDialog } from "./schema_settings";
import { topicOf, useSubjectRights } from "./subject_rights";
import { FORMATS, levelName, MODES, modeName } from "./words";

function VersionTable({ versions, shown }: { versions: SchemaVersion[]; shown: number }) {
  const cell = ({ version, deleted }: SchemaVersion) => (
    <div class="row">
      <a href={linkWith({ version })} aria-current={version === shown || undefined}>
        Version {version}
      </a>
      {deleted && <Badge tone="warning">deleted</Badge>}
    </div>
  );
  return (
    <PagedTable
      label="Versions"
      rows={[...versions].reverse()}
      id={({ version }) => version}
      columns={[
        { title: "Version", cell },
        { title: "Schema id", style: "number", cell: ({ id }) => id },
      ]}
    />
  );
}

function Versions(props: { versions: SchemaVersion[]; latest: SchemaVersion; canDelete: boolean }) {
  const { versions, latest } = props;
  const wanted = Number.parseInt(useParam("version"), 10) || latest.version;
  const shown = versions.find(({ version }) => version === wanted);
  const answer = useSchema(!!shown && { subject: shown.subject, version: wanted, with_uses: true });
  const actions = shown && (
    <>
      {shown !== versions[0] && (
        <a class="button quiet" href={link(["schemas", shown.subject, "compare"], { new: wanted })}>
          Show changes
        </a>
      )}
      {props.canDelete && (
        <DialogButton kind="quiet" text={shown.deleted ? "Delete version permanently" : "Delete version"}>
          <DeleteSchemas subject={shown.subject} versions={versions} only={shown} />
        </DialogButton>
      )}
    </>
  );
  return (
    <div class="columns versions">
      <Card
        title={`Version ${wanted}`}
        note={shown?.deleted ? "deleted, but its records can still be decoded" : shown === latest && "latest"}
        actions={actions}
      >
        {shown ? (
          <Loaded from={answer}>{(found) => <SchemaDetails of={found} />}</Loaded>
        ) : (
          <p class="none">The subject doesn't have this version. Choose one from the list.</p>
        )}
      </Card>
      <Card>
        <VersionTable versions={versions} shown={wanted} />
      </Card>
    </div>
  );
}

export function SubjectPage({ name, view }: { name: string; view?: string }) {
  const rights = useSubjectRights(name);
  const request = rights.canRead && { subject: name, include_deleted: true };
  const subject = useCall("SchemaService/GetSubject", request, SELDOM);
  const isMissing = subject.error?.reason === "UNKNOWN_SCHEMA";
  const versions = (!isMissing && subject.data?.versions) || [];
  const live = versions.filter(({ deleted }) => !deleted);
  const latest = live.at(-1) ?? versions.at(-1);
  const schema = useSchema(!!latest && { subject: name, version: latest.version }).data?.schema;
  const mode = subject.data?.settings?.mode;
  const canDelete = rights.canAlter && !mode?.includes("READONLY");
  const topic = topicOf(name);

  const actions = (
    <>
      {topic && (
        <a class="button" href={link(["topics", topic])}>
          Topic
        </a>
      )}
      <DialogButton text="Subject settings">
        <SchemaSettingsDialog subject={name} canChange={rights.canAlter} />
      </DialogButton>
      {latest && canDelete && (
        <DialogButton text={latest.deleted ? "Delete permanently" : "Delete"}>
          <DeleteSchemas subject={name} versions={versions} />
        </DialogButton>
      )}
      {rights.canRegister && (isMissing || (schema && mode === "SCHEMA_MODE_READWRITE")) && (
        <DialogButton kind="primary" icon="plus" text="Register version">
          <Register subject={name} latest={schema} />
        </DialogButton>
      )}
    </>
  );
  const content = ({ settings }: GetSubjectResponse) =>
    latest && (
      <>
        <Figures
          of={{
            Format: (schema && FORMATS[schema.format]) ?? "–",
            Versions: count(live.length),
            Compatibility: settings && levelName(settings.compatibility),
            Mode: mode && modeName(mode),
          }}
        />
        {mode && mode !== "SCHEMA_MODE_READWRITE" && (
          <Notice tone="info">{MODES[mode]} The mode is in the settings.</Notice>
        )}
        <Views
          path={["schemas", name]}
          current={view}
          views={{
            Versions: <Versions versions={versions} latest={latest} canDelete={canDelete} />,
            Compare: <Compare versions={versions} latest={latest} />,
          }}
        />
      </>
    );
  const missing = (
    <Empty icon="schemas" title="This subject has no versions">
      <a href={link(["schemas"])}>Show all subjects</a>
    </Empty>
  );
  return (
    <Page
      title={name}
      parent="Schemas"
      badges={latest?.deleted && <Badge tone="warning">deleted</Badge>}
      actions={rights.canRead && actions}
    >
      {rights.canRead && (isMissing ? missing : <Loaded from={subject}>{content}</Loaded>)}
      {!rights.canRead && (rights.isKnown ? <NotAllowed needs={`describe on ${rights.resource}`} /> : <Loading />)}
    </Page>
  );
}

import type { SubjectSummary } from "catamaran/v1";
import { SELDOM, useCall } from "../../api/poll";
import { useClusterRights } from "../../api/rights";
import { useSession } from "../../api/session";
import { count } from "../../lib/format";
import { setParams, useParam } from "../../lib/route";
import { Button } from "../../ui/button";
import { Command } from "../../ui/command";
import { DialogButton } from "../../ui/dialog";
import { Checkbox, Filter } from "../../ui/form";
import { Badge, Card, Page } from "../../ui/layout";
import { Empty, Loaded } from "../../ui/states";
import { type Column, PAGE_ROWS, Table } from "../../ui/table";
import { SubjectLink } from "../links";
import { Register } from "./register";
import { SchemaById } from "./schema";
import { SchemaSettingsDialog } from "./schema_settings";
import { FORMATS, levelName } from "./words";

const COLUMNS: Column<SubjectSummary>[] = [
  {
    title: "Subject",
    cell: ({ latest }) => (
      <div class="row">
        <SubjectLink name={latest?.subject ?? ""} />
        {latest?.deleted && <Badge tone="warning">deleted</Badge>}
      </div>
    ),
  },
  { title: "Format", cell: ({ format }) => FORMATS[format] },
  { title: "Compatibility", style: "minor", cell: ({ compatibility }) => levelName(compatibility) },
  { title: "Versions", style: "number minor", cell: ({ version_count }) => count(version_count) },
  { title: "Latest", style: "number", cell: ({ latest }) => latest?.version },
  { title: "Schema id", style: "number minor", cell: ({ latest }) => latest?.id },
];

/** The broker's tokens lead only forward. This has the token of the page before each one that the user turned to. */
const previousTokens = new Map<string, string>();

function TokenPager({ token, next }: { token: string; next: string }) {
  if (!token && !next) return null;
  const forward = () => {
    previousTokens.set(next, token);
    setParams({ page: next });
  };
  return (
    <footer>
      <div class="actions">
        <Button disabled={!token} onClick={() => setParams({ page: previousTokens.get(token) })}>
          {!token || previousTokens.has(token) ? "Previous" : "First page"}
        </Button>
        <Button disabled={!next || next === token} onClick={forward}>
          Next
        </Button>
      </div>
    </footer>
  );
}

function SubjectList() {
  const [contains, page_token, include_deleted] = [useParam("q"), useParam("page"), useParam("deleted") === "1"];
  const request = { contains, include_deleted, page_token, page_size: PAGE_ROWS };
  const list = useCall("SchemaService/ListSubjects", request, SELDOM);
  const canRegister = !useSession().read_only;
  const empty = contains ? (
    <Empty icon="schemas" title="No subject has this name">
      <p>Try a shorter part of the name.</p>
    </Empty>
  ) : (
    <Empty icon="schemas" title="No schemas to show">
      <p>A schema says what a topic's records contain. The subject TOPIC-value has the schemas of a topic's values.</p>
      {canRegister && <Command words={["schema", "register", "hello-value", "schema.avsc"]} />}
    </Empty>
  );
  const actions = (
    <>
      <DialogButton text="Registry settings">
        <SchemaSettingsDialog subject="" canChange={useClusterRights().canChange("ALTER")} />
      </DialogButton>
      {/* The right depends on the subject's name, so only the dialog can tell whether the user has it. */}
      {canRegister && (
        <DialogButton kind="primary" icon="plus" text="Register schema">
          <Register />
        </DialogButton>
      )}
    </>
  );
  return (
    <Page title="Schemas" actions={actions}>
      <Card>
        <div class="toolbar">
          <Filter label="Filter subjects" />
          <Checkbox
            label="Deleted subjects"
            value={include_deleted}
            onChange={(isOn) => setParams({ deleted: isOn ? 1 : "", page: "" })}
          />
        </div>
        <Loaded from={list}>
          {({ subjects, next_page_token }) => (
            <>
              <Table
                label="Subjects"
                rows={subjects}
                columns={COLUMNS}
                id={({ latest }) => latest?.subject ?? ""}
                empty={empty}
              />
              <TokenPager token={page_token} next={next_page_token} />
            </>
          )}
        </Loaded>
      </Card>
    </Page>
  );
}

/** A record names its schema only by an id, which the parameter "id" takes. */
export function SchemasPage() {
  const id = Number.parseInt(useParam("id"), 10);
  return id > 0 ? <SchemaById key={id} id={id} /> : <SubjectList />;
}

// One schema: its text, what it refers to, and where it is used.
import type { GetSchemaResponse, Schema } from "catamaran/v1";
import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { type Fields, rpc } from "../../api/client";
import { SELDOM, useCall } from "../../api/poll";
import { count } from "../../lib/format";
import { link } from "../../lib/route";
import { Code, colored } from "../../ui/code";
import { Command } from "../../ui/command";
import { Badge, Card, Facts, Page } from "../../ui/layout";
import { Empty, Loaded } from "../../ui/states";
import { SchemaLink, SubjectLink } from "../links";
import { readableJson, readableText, readableTokens } from "./readable";
import { FORMATS } from "./words";

const LISTED_MAX = 100;

/** Pass false while the schema isn't needed. */
export const useSchema = (which: Fields<"SchemaService/GetSchema"> | false) =>
  useCall("SchemaService/GetSchema", which && { ...which, include_deleted: true }, SELDOM);

export function SchemaText({ schema }: { schema: Schema }) {
  // An id never gets another schema.
  return useMemo(() => {
    const extras: Record<string, string> = { Metadata: schema.metadata_json, Rules: schema.rule_set_json };
    const extra = (name: string) => (extras[name] ? () => colored(readableJson(extras[name] ?? "")) : undefined);
    return (
      <Code
        views={{
          [FORMATS[schema.format] ?? "Text"]: () => colored(readableTokens(schema)),
          Metadata: extra("Metadata"),
          Rules: extra("Rules"),
        }}
        copy={(view) => extras[view] ?? readableText(schema)}
      />
    );
  }, [schema.id]);
}

/** False for an empty list, so that Facts leaves it out. */
function listOf<T>(items: T[], show: (item: T) => ComponentChildren) {
  return (
    items.length > 0 && (
      <ul class="plain">
        {items.slice(0, LISTED_MAX).map((item, index) => (
          <li key={index}>{show(item)}</li>
        ))}
        {items.length > LISTED_MAX && <li class="muted">and {count(items.length - LISTED_MAX)} more</li>}
      </ul>
    )
  );
}

export function SchemaDetails({ of: { schema, version, uses, referenced_by } }: { of: GetSchemaResponse }) {
  if (!schema) return null;
  const others = uses.filter((use) => use.subject !== version?.subject || use.version !== version.version);
  const use = others.find(({ deleted }) => !deleted);
  const named = version?.deleted ? undefined : (version ?? use);
  return (
    <div class="stack schema">
      <Facts
        of={{
          GUID: <code>{schema.guid}</code>,
          References: listOf(schema.references, ({ name, subject, version }) => (
            <>
              <code>{name}</code> is <SubjectLink name={subject} version={version} />
            </>
          )),
          [version ? "Also used as" : "Used as"]: listOf(others, ({ subject, version, deleted }) => (
            <>
              <SubjectLink name={subject} version={version} /> {deleted && <Badge tone="warning">deleted</Badge>}
            </>
          )),
          "Referenced by": listOf(referenced_by, (id) => <SchemaLink id={id} />),
        }}
      />
      <SchemaText schema={schema} />
      <Command
        words={named && ["schema", "get", named.subject, "--version", named.version]}
        request={rpc("SchemaService/GetSchema", { id: schema.id })}
      />
    </div>
  );
}

export function SchemaById({ id }: { id: number }) {
  const answer = useSchema({ id, with_uses: true });
  return (
    <Page title={`Schema ${id}`} parent="Schemas">
      <Card>
        {answer.error?.reason === "UNKNOWN_SCHEMA" ? (
          <Empty icon="schemas" title="This schema doesn't exist, or you can't see it">
            <a href={link(["schemas"])}>Show all subjects</a>
          </Empty>
        ) : (
          <Loaded from={answer}>{(found) => <SchemaDetails of={found} />}</Loaded>
        )}
      </Card>
    </Page>
  );
}

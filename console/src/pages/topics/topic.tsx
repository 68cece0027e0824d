import type { SubjectSummary, Topic } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { type Rights, useRights } from "../../api/rights";
import { bytes, compact, count, duration } from "../../lib/format";
import { link } from "../../lib/route";
import { DialogButton } from "../../ui/dialog";
import { Figures, Page, Views } from "../../ui/layout";
import { Empty, Loaded } from "../../ui/states";
import { PutKey } from "../keys/key_actions";
import { Keys } from "../keys/keys";
import { TableBadge, type TableSettings, useTable } from "../keys/table_settings";
import { MirroredNotice, useMirrored } from "../mirrors/progress";
import { Produce } from "../records/produce";
import { Records } from "../records/records";
import { type TopicSubjects, useTopicSubjects } from "../schemas/topic_subjects";
import { FORMATS } from "../schemas/words";
import { TopicSettings } from "../settings/scopes";
import { HeldRecords } from "../transactions/open_transactions";
import { DeleteTopic } from "./delete_topic";
import { EmptyTopic } from "./empty_topic";
import { Partitions } from "./partitions";
import { Readers } from "./readers";
import { ProtectedBadge, Retention, retentionIn, useDescribed } from "./retention";
import { TierProblems, useTier } from "./tier";
import { AddPartitions } from "./topic_actions";
import { TopicBadges } from "./topics";

interface ActionsProps {
  topic: Topic;
  rights: Rights;
  subjects: TopicSubjects;
  isMirrored: boolean;
  table?: TableSettings;
}

/** A `write` table refuses producers and the deletion of records. */
const takesRecords = (isMirrored: boolean, table?: TableSettings) => !isMirrored && !!table && table.mode !== "write";

/** Each write of the console has a condition, which needs the right to read. */
const canWriteKeys = (rights: Rights, isMirrored: boolean, table?: TableSettings) =>
  !isMirrored && table?.mode === "write" && rights.canChange("WRITE") && rights.canSee("READ");

const Actions = ({ topic, rights, subjects, isMirrored, table }: ActionsProps) => (
  <>
    {rights.canChange("DELETE") && (
      <DialogButton text="Delete">
        <DeleteTopic topic={topic} />
      </DialogButton>
    )}
    {takesRecords(isMirrored, table) && rights.canChange("DELETE") && (
      <DialogButton text="Empty">
        <EmptyTopic topic={topic} />
      </DialogButton>
    )}
    {!isMirrored && table?.mode === "off" && rights.canChange("ALTER") && (
      <DialogButton text="Add partitions">
        <AddPartitions topic={topic} />
      </DialogButton>
    )}
    {canWriteKeys(rights, isMirrored, table) && (
      <DialogButton kind="primary" icon="plus" text="Add key">
        <PutKey topic={topic} />
      </DialogButton>
    )}
    {takesRecords(isMirrored, table) && rights.canChange("WRITE") && (
      <DialogButton kind="primary" icon="plus" text="Produce" followsPage>
        <Produce topic={topic} subjects={subjects} />
      </DialogButton>
    )}
  </>
);

const schemaLink = (subject?: SubjectSummary) =>
  subject?.latest && (
    <a href={link(["schemas", subject.latest.subject])}>
      {FORMATS[subject.format]} v{subject.latest.version}
    </a>
  );

export function TopicPage({ name, view }: { name: string; view?: string }) {
  const rights = useRights("TOPIC", name);
  const metadata = useCall("ClusterService/GetMetadata", { topics: [name] });
  // The filter also finds the topics whose names contain this one.
  const activity = useCall("ActivityService/GetActivity", {
    topics: { contains: name, size: 1000 },
    include_internal: true,
  });
  const topic = metadata.data?.topics[0];
  const described = useDescribed(topic);
  const retention = retentionIn(described);
  const table = useTable(described);
  const subjects = useTopicSubjects(name);
  const tier = useTier(name);
  const mirrored = useMirrored(name);
  const load = activity.data?.topics.find((each) => each.topic === name);

  const content = (topic: Topic, allowed: Rights) => (
    <>
      <Figures
        of={{
          Offsets: count(load?.record_count),
          "Offsets/s": compact(load?.records_per_second),
          [tier ? "Local size" : "Size"]: bytes(load?.size_bytes),
          "In bucket": tier && bytes(tier.usage?.bucket_bytes),
          "Upload lag": tier && duration(tier.usage?.lag_ms),
          Retention: retention && <Retention of={retention} />,
          Partitions: count(topic.partitions.length),
          Replicas: count(topic.partitions[0]?.replicas.length),
          "Key schema": schemaLink(subjects.key),
          "Value schema": schemaLink(subjects.value),
        }}
      />
      {mirrored && <MirroredNotice {...mirrored} topic={name} />}
      {tier && <TierProblems tier={tier} />}
      <HeldRecords topic={topic} canRead={allowed.canSee("READ")} />
      <Views
        path={["topics", name]}
        current={view}
        views={{
          Records: allowed.canSee("READ") && (
            <Records
              topic={topic}
              tier={tier}
              canProduce={takesRecords(!!mirrored, table) && allowed.canChange("WRITE")}
              hasSchema={!!subjects.value}
            />
          ),
          Keys: allowed.canSee("READ") && table && table.mode !== "off" && (
            <Keys
              key={topic.topic_id}
              topic={topic}
              table={table}
              canWrite={canWriteKeys(allowed, !!mirrored, table)}
            />
          ),
          Partitions: <Partitions topic={topic} tier={tier} />,
          Readers: <Readers topic={name} />,
          Settings: allowed.canSee("DESCRIBE_CONFIGS") && (
            <TopicSettings key={topic.topic_id} topic={topic} canChange={allowed.canChange("ALTER_CONFIGS")} />
          ),
        }}
      />
    </>
  );
  const missing = (
    <Empty icon="topics" title="This topic doesn't exist, or you can't see it">
      <a href={link(["topics"])}>Show all topics</a>
      <a href={link(["topics"], { trash: 1, q: name })}>Look in the trash</a>
    </Empty>
  );
  return (
    <Page
      title={name}
      parent="Topics"
      badges={
        <>
          <ProtectedBadge of={retention} />
          <TableBadge of={table} />
          {load && <TopicBadges topic={load} />}
        </>
      }
      actions={
        topic &&
        !topic.internal &&
        rights.data && (
          // This key and that of the settings close a dialog if another topic gets this name.
          <Actions
            key={topic.topic_id}
            topic={topic}
            rights={rights.data}
            subjects={subjects}
            isMirrored={!!mirrored}
            table={table}
          />
        )
      }
    >
      <Loaded from={metadata}>
        {() => (topic ? <Loaded from={rights}>{(allowed) => content(topic, allowed)}</Loaded> : missing)}
      </Loaded>
    </Page>
  );
}

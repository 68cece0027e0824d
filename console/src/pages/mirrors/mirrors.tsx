import type { Mirror, MirroredPartition, MirroredTopic } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { useSession } from "../../api/session";
import { byteRate, count, plural, timestamp } from "../../lib/format";
import { link } from "../../lib/route";
import { Command } from "../../ui/command";
import { DialogButton } from "../../ui/dialog";
import { Badge, Card, Facts, Page } from "../../ui/layout";
import { Empty, Loaded, Notice } from "../../ui/states";
import { PagedTable } from "../../ui/table";
import { TopicLink } from "../links";
import { PROGRESS_COLUMNS } from "./progress";
import { PromotionCheck } from "./promotion_check";

const offset = (value: string) => count(value === "-1" ? undefined : value);

const problemsFirst = (a: MirroredTopic, b: MirroredTopic) =>
  Number(!a.progress?.problem) - Number(!b.progress?.problem);

const Topics = ({ mirror: { source, topics } }: { mirror: Mirror }) => (
  <PagedTable<MirroredTopic>
    label={`Topics of ${source}`}
    param={`page-${source}`}
    rows={[...topics].sort(problemsFirst)}
    id={({ topic }) => topic}
    columns={[
      { title: "Topic", cell: ({ topic }) => <a href={link(["mirrors", source, topic])}>{topic}</a> },
      ...PROGRESS_COLUMNS,
      { title: "Partitions", style: "number minor", cell: ({ partition_count }) => count(partition_count) },
    ]}
    empty={<Empty icon="topics" title="This mirror has no topics" />}
  />
);

const Partitions = ({ topic }: { topic: MirroredTopic }) => (
  <PagedTable<MirroredPartition>
    label="Partitions"
    rows={topic.partitions}
    id={({ partition }) => partition}
    columns={[
      { title: "Partition", cell: ({ partition }) => `${topic.topic}-${partition}` },
      ...PROGRESS_COLUMNS,
      { title: "Start", style: "number minor", cell: (row) => offset(row.start_offset) },
      { title: "End", style: "number minor", cell: (row) => offset(row.end_offset) },
      { title: "Source start", style: "number minor", cell: (row) => offset(row.source_start_offset) },
      { title: "Source end", style: "number minor", cell: (row) => offset(row.source_end_offset) },
    ]}
  />
);

/** With a topic, the card lists that topic's partitions. */
const MirrorCard = ({ mirror, topic }: { mirror: Mirror; topic?: MirroredTopic }) => (
  <>
    {mirror.problems.length > 0 && (
      <Notice tone="warning" title={`Mirror ${mirror.source} needs attention`}>
        {mirror.problems.map((problem) => (
          <p key={problem}>{problem}</p>
        ))}
      </Notice>
    )}
    <Card
      title={mirror.source}
      note={mirror.promoted ? <Badge>promoted</Badge> : mirror.paused && <Badge tone="warning">paused</Badge>}
      actions={
        !mirror.promoted &&
        !topic && (
          <DialogButton text="Check promotion" label={`Check promotion of ${mirror.source}`}>
            <PromotionCheck source={mirror.source} />
          </DialogButton>
        )
      }
    >
      <Facts
        of={{
          "Source cluster": mirror.cluster_id,
          "Adopts topics": mirror.adopt && "yes",
          "Limit per broker": Number(mirror.bytes_per_second) > 0 && byteRate(mirror.bytes_per_second),
          "Committed offsets":
            mirror.offsets_as_of_ms &&
            `${plural(mirror.group_count, "group")}, as of ${timestamp(Number(mirror.offsets_as_of_ms))}`,
          Topic: topic && <TopicLink name={topic.topic} />,
          "Settings not copied": Object.entries(topic?.differing_settings ?? {})
            .map((setting) => setting.join("="))
            .sort()
            .join(", "),
        }}
      />
      {topic ? <Partitions topic={topic} /> : <Topics mirror={mirror} />}
    </Card>
  </>
);

const NoMirrors = () => (
  <Card>
    <Empty icon="mirrors" title="No mirrors to show">
      <p>
        A mirror copies topics and groups from Kafka or another Catamaran, with the same offsets. It needs the file{" "}
        <code>SOURCE.toml</code> in each broker's folder <code>mirror.sources</code>. This creates one:
      </p>
      <Command words={["mirror", "create", "SOURCE"]} />
    </Empty>
  </Card>
);

const NeedsLogin = () => (
  <Empty icon="security" title="A read-only console can't show mirrors">
    <p>Log in, or use the command line:</p>
    <Command words={["mirror", "describe"]} />
  </Empty>
);

export function MirrorsPage({ source, topic }: { source?: string; topic?: string }) {
  // The broker denies a read-only caller each method that needs `alter`.
  const isReadOnly = useSession().read_only;
  const described = useCall("MirrorService/DescribeMirrors", !isReadOnly && { source, topic });
  const card = (each: Mirror) => (
    <MirrorCard key={each.source} mirror={each} topic={topic ? each.topics[0] : undefined} />
  );
  return (
    <Page title={topic ?? source ?? "Mirrors"} parent={source ? "Mirrors" : undefined}>
      {isReadOnly ? (
        <NeedsLogin />
      ) : (
        <Loaded from={described}>{({ mirrors }) => (mirrors.length > 0 ? mirrors.map(card) : <NoMirrors />)}</Loaded>
      )}
    </Page>
  );
}

import type { TierUsage, TopicActivity } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { useClusterRights, useRights } from "../../api/rights";
import { useSession } from "../../api/session";
import { bytes, compact, count } from "../../lib/format";
import { link, setParams, useParam } from "../../lib/route";
import { DialogButton } from "../../ui/dialog";
import { Checkbox, Filter } from "../../ui/form";
import { Badge, Card, Page } from "../../ui/layout";
import { Empty, Loaded } from "../../ui/states";
import { type Column, Pager, Table } from "../../ui/table";
import { useActivityPage } from "../activity_page";
import { MissingBrokers, TopicLink } from "../links";
import { RetentionCell } from "./retention";
import { TierBadge, tierColumns, useTierUsages } from "./tier";
import { CreateTopic } from "./topic_actions";
import { TrashPage } from "./trash";

export const TopicBadges = ({ topic }: { topic: TopicActivity }) => (
  <>
    {topic.internal && <Badge>internal</Badge>}
    {topic.leaderless_count > 0 && <Badge tone="bad">{count(topic.leaderless_count)} without leader</Badge>}
    {topic.under_replicated_count > 0 && (
      <Badge tone="warning">{count(topic.under_replicated_count)} under-replicated</Badge>
    )}
    {topic.moving_count > 0 && <Badge tone="info">{count(topic.moving_count)} moving</Badge>}
  </>
);

const columns = (tiers: Map<string, TierUsage | undefined>): Column<TopicActivity>[] => [
  {
    title: "Topic",
    order: "",
    cell: (topic) => (
      <div class="row">
        <TopicLink name={topic.topic} />
        <TopicBadges topic={topic} />
        <TierBadge usage={tiers.get(topic.topic)} />
      </div>
    ),
  },
  { title: "Partitions", style: "number minor", cell: (topic) => count(topic.partition_count) },
  { title: "Replicas", style: "number minor", cell: (topic) => topic.replication_factor },
  { title: "Retention", cell: ({ topic }) => <RetentionCell name={topic} /> },
  { title: "Offsets", style: "number minor", cell: (topic) => count(topic.record_count) },
  {
    title: tiers.size > 0 ? "Local size" : "Size",
    style: "number",
    order: "size",
    cell: (topic) => bytes(topic.size_bytes),
  },
  ...(tiers.size > 0 ? tierColumns(({ topic }: TopicActivity) => tiers.get(topic)) : []),
  { title: "Offsets/s", style: "number minor", order: "load", cell: (topic) => compact(topic.records_per_second) },
];

/** An ACL can allow only some names. The name in the filter, or else the first one in the list, stands for them. */
function useCanCreate(typed: string, listed?: TopicActivity[]): boolean {
  const canCreateAny = useClusterRights().canChange("CREATE");
  const sample = useRights("TOPIC", canCreateAny ? "" : typed || listed?.[0]?.topic).data;
  const hasNoSample = !typed && listed?.length === 0;
  return !useSession().read_only && (canCreateAny || hasNoSample || !!sample?.canChange("CREATE"));
}

function TopicList() {
  const page = useActivityPage();
  const include_internal = useParam("internal") === "1";
  const activity = useCall("ActivityService/GetActivity", { topics: page, include_internal });
  const tiers = useTierUsages();
  const create = useCanCreate(page.contains, activity.data?.topics) && (
    <DialogButton kind="primary" icon="plus" text="Create topic">
      <CreateTopic suggestion={page.contains} />
    </DialogButton>
  );
  const empty = (
    <Empty icon="topics" title={page.contains ? "No topic has this name" : "No topics to show"}>
      <p>{page.contains ? "Try a shorter part of the name." : "Create a topic to store records in it."}</p>
    </Empty>
  );
  return (
    <Page
      title="Topics"
      actions={
        <>
          <a class="button" href={link(["topics"], { trash: 1 })}>
            Trash
          </a>
          {create}
        </>
      }
    >
      <Card>
        <div class="toolbar">
          <Filter label="Filter topics" />
          <Checkbox
            label="Internal topics"
            value={include_internal}
            onChange={(isOn) => setParams({ internal: isOn ? 1 : "", page: "" })}
          />
        </div>
        <Loaded from={activity}>
          {({ topics, topic_count }) => (
            <>
              <Table label="Topics" rows={topics} columns={columns(tiers)} id={({ topic }) => topic} empty={empty} />
              <Pager total={topic_count} skipped={page.skip} />
            </>
          )}
        </Loaded>
      </Card>
      <MissingBrokers ids={activity.data?.missing_broker_ids ?? []} />
    </Page>
  );
}

/** The trash is a parameter, since any segment of the path could be a topic's name. */
export const TopicsPage = () => (useParam("trash") === "1" ? <TrashPage /> : <TopicList />);

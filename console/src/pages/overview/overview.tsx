import type { GetActivityResponse, QueueSummary } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { useClusterRights } from "../../api/rights";
import { byteRate, bytes, compact, count, rate, sum } from "../../lib/format";
import { link } from "../../lib/route";
import { Chart } from "../../ui/chart";
import { Card, Figures, Page } from "../../ui/layout";
import { Failures } from "../../ui/marks";
import { Loaded, Loading } from "../../ui/states";
import { PAGE_ROWS, Table } from "../../ui/table";
import { BrokerTable } from "../brokers/broker_table";
import { LAG_COLUMNS } from "../groups/groups";
import { GroupLink, MissingBrokers, TopicLink } from "../links";
import { needsAttention, QueueName, workersOf } from "../queues/queues";
import { Health } from "./health";
import { QuorumCard } from "./quorum";
import { Welcome } from "./welcome";

const TOP = { order: "ACTIVITY_ORDER_LOAD", size: 5 } as const;
/** A list of queues isn't shared among callers: each one asks all leaders. */
const QUEUES_PAUSE_MS = 5000;

function Charts({ activity: { time_ms, all_topics, all_groups, brokers } }: { activity: GetActivityResponse }) {
  const total = (name: "produced_bytes_per_second" | "fetched_bytes_per_second") =>
    brokers.some((broker) => name in broker) ? sum(brokers.map((broker) => broker[name])) : undefined;
  const throughput = { in: total("produced_bytes_per_second"), out: total("fetched_bytes_per_second") };
  return (
    <div class="columns">
      <Chart id="records" title="Offsets" time={time_ms} format={rate} lines={{ in: all_topics?.records_per_second }} />
      {brokers.length > 0 && (
        <Chart id="bytes" title="Throughput" time={time_ms} format={byteRate} lines={throughput} />
      )}
      <Chart id="lag" title="Lag" time={time_ms} format={compact} lines={{ records: all_groups?.lag_records }} />
    </div>
  );
}

const Busiest = ({ activity: { topics, groups } }: { activity: GetActivityResponse }) => (
  <div class="columns wide">
    <Card title="Busiest topics" actions={<a href={link(["topics"], { order: "load" })}>All topics</a>}>
      <Table
        label="Busiest topics"
        rows={topics}
        id={({ topic }) => topic}
        empty={<p class="none">There are no topics yet.</p>}
        columns={[
          { title: "Topic", cell: ({ topic }) => <TopicLink name={topic} /> },
          { title: "Size", style: "number", cell: (topic) => bytes(topic.size_bytes) },
          { title: "Offsets/s", style: "number", cell: (topic) => compact(topic.records_per_second) },
        ]}
      />
    </Card>
    <Card title="Groups with the most lag" actions={<a href={link(["groups"], { order: "load" })}>All groups</a>}>
      <Table
        label="Groups with the most lag"
        rows={groups}
        id={({ group }) => group}
        empty={<p class="none">A group appears when a consumer joins it.</p>}
        columns={[{ title: "Group", cell: ({ group }) => <GroupLink name={group} /> }, ...LAG_COLUMNS]}
      />
    </Card>
  </div>
);

const byUrgency = (a: QueueSummary, b: QueueSummary) =>
  +needsAttention(b) - +needsAttention(a) || Number(b.counts?.waiting ?? 0) - Number(a.counts?.waiting ?? 0);

const Queues = ({ queues, isPart }: { queues: QueueSummary[]; isPart: boolean }) => (
  <Card title="Queues" note={isPart && `of the first ${PAGE_ROWS}`} actions={<a href={link(["queues"])}>All queues</a>}>
    <Table
      label="Queues"
      rows={[...queues].sort(byUrgency).slice(0, TOP.size)}
      id={({ name }) => name}
      columns={[
        { title: "Queue", cell: QueueName },
        { title: "Waiting", style: "number", cell: ({ counts }) => count(counts?.waiting) },
        { title: "Dead", style: "number", cell: ({ counts }) => <Failures of={counts?.dead} /> },
        { title: "Workers", style: "number minor", cell: (queue) => count(workersOf(queue)) },
        { title: "Accepted/min", style: "number minor", cell: ({ counts }) => count(counts?.accepted_last_minute) },
      ]}
    />
  </Card>
);

/** The health's findings also count the partitions of internal topics. */
const Partitions = ({ own = 0, all = 0 }: { own?: number; all?: number }) => (
  <>
    {count(own)}
    {all > own && <small>and {count(all - own)} internal</small>}
  </>
);

export function OverviewPage() {
  const rights = useClusterRights();
  const seesCluster = rights.canSee("DESCRIBE");
  const activity = useCall("ActivityService/GetActivity", { topics: TOP, groups: TOP });
  const health = useCall("ClusterService/GetClusterHealth", seesCluster && {});
  const list = useCall("QueueService/ListQueues", { page_size: PAGE_ROWS }, QUEUES_PAUSE_MS);
  const queues = list.data?.queues ?? [];
  // Only good news waits for the queues.
  const isEarly = !list.isCurrent && health.data?.status === "CLUSTER_HEALTH_STATUS_HEALTHY";
  return (
    <Page title="Overview">
      {activity.data?.topic_count === 0 && rights.canChange("CREATE") && <Welcome />}
      {seesCluster && (isEarly ? <Loading /> : <Health from={health} hasTroubledQueue={queues.some(needsAttention)} />)}
      <Loaded from={activity}>
        {(data) => (
          <>
            <Figures
              of={{
                Topics: count(data.topic_count),
                Partitions: (
                  <Partitions
                    own={data.all_topics?.partition_count}
                    all={Number(health.data?.counts?.partitions ?? 0)}
                  />
                ),
                Offsets: compact(data.all_topics?.record_count),
                Size: bytes(data.all_topics?.size_bytes),
                Groups: count(data.group_count),
              }}
            />
            <MissingBrokers ids={data.missing_broker_ids} />
            {queues.length > 0 && <Queues queues={queues} isPart={!!list.data?.next_page_token} />}
            <Charts activity={data} />
            <Busiest activity={data} />
          </>
        )}
      </Loaded>
      {seesCluster && (
        <div class="columns wide">
          <Card title="Brokers">
            <BrokerTable activity={activity.data} isShort />
          </Card>
          <QuorumCard />
        </div>
      )}
    </Page>
  );
}

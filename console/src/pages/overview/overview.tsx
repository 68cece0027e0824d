import type { GetActivityResponse } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { useClusterRights } from "../../api/rights";
import { byteRate, bytes, compact, count, duration, rate, sum } from "../../lib/format";
import { link } from "../../lib/route";
import { Chart } from "../../ui/chart";
import { Card, Figures, Page } from "../../ui/layout";
import { Loaded } from "../../ui/states";
import { Table } from "../../ui/table";
import { BrokerTable } from "../brokers/broker_table";
import { GroupLink, MissingBrokers, TopicLink } from "../links";
import { Health } from "./health";
import { QuorumCard } from "./quorum";
import { Welcome } from "./welcome";

const TOP = { order: "ACTIVITY_ORDER_LOAD", size: 5 } as const;

function Charts({ activity: { time_ms, all_topics, all_groups, brokers } }: { activity: GetActivityResponse }) {
  const total = (name: "produced_bytes_per_second" | "fetched_bytes_per_second") =>
    brokers.some((broker) => name in broker) ? sum(brokers.map((broker) => broker[name])) : undefined;
  const throughput = { in: total("produced_bytes_per_second"), out: total("fetched_bytes_per_second") };
  return (
    <div class="columns">
      <Chart id="records" title="Records" time={time_ms} format={rate} lines={{ in: all_topics?.records_per_second }} />
      {brokers.length > 0 && (
        <Chart id="bytes" title="Throughput" time={time_ms} format={byteRate} lines={throughput} isBytes />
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
          { title: "Rate", style: "number", cell: (topic) => rate(topic.records_per_second) },
        ]}
      />
    </Card>
    <Card title="Groups with the most lag" actions={<a href={link(["groups"], { order: "load" })}>All groups</a>}>
      <Table
        label="Groups with the most lag"
        rows={groups}
        id={({ group }) => group}
        empty={<p class="none">A group appears when a consumer joins it.</p>}
        columns={[
          { title: "Group", cell: ({ group }) => <GroupLink name={group} /> },
          { title: "Lag", style: "number", cell: (group) => count(group.lag_records) },
          { title: "Lag time", style: "number", cell: (group) => duration(group.lag_ms) },
        ]}
      />
    </Card>
  </div>
);

export function OverviewPage() {
  const rights = useClusterRights();
  const seesCluster = rights.canSee("DESCRIBE");
  const activity = useCall("ActivityService/GetActivity", { topics: TOP, groups: TOP });
  return (
    <Page title="Overview">
      {activity.data?.topic_count === 0 && rights.canChange("CREATE") && <Welcome />}
      {seesCluster && <Health />}
      <Loaded from={activity}>
        {(data) => (
          <>
            <Figures
              of={{
                Topics: count(data.topic_count),
                Partitions: count(data.all_topics?.partition_count),
                Records: compact(data.all_topics?.record_count),
                Size: bytes(data.all_topics?.size_bytes),
                Groups: count(data.group_count),
              }}
            />
            <MissingBrokers ids={data.missing_broker_ids} />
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

import type { BrokerDescription, GetActivityResponse } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { useClusterRights } from "../../api/rights";
import { byteRate, bytes, count, plural } from "../../lib/format";
import { link } from "../../lib/route";
import { Chart } from "../../ui/chart";
import { Outdated } from "../../ui/freshness";
import { Card, Facts, Figures, Page, Views } from "../../ui/layout";
import { Empty, Loaded, Notice } from "../../ui/states";
import { BrokerSettings } from "../settings/scopes";
import { BrokerActions } from "./broker_actions";
import { BrokerBadges, isFenced, replicasOf, useLacksController } from "./broker_table";
import { Countdown, Moves } from "./moves";
import { RestartCheck } from "./restart_check";

/** How far a decommission or a drain has come. */
function Departure({ description }: { description: BrokerDescription }) {
  const { broker, replica_count, movable_leader_count } = description;
  if (broker?.decommissioning) {
    return (
      <Notice tone="info" title="The broker is being decommissioned">
        <p>It still has {plural(replica_count, "replica")}. When it has none, it is removed from the cluster.</p>
        <Countdown label="Moved replicas" remaining={Number(replica_count)} />
      </Notice>
    );
  }
  if (!broker?.draining || isFenced(description)) return null;
  return movable_leader_count === "0" ? (
    <Notice tone="good" title="The broker is drained">
      <p>It leads no partition that another broker can lead.</p>
    </Notice>
  ) : (
    <Notice tone="info" title="The broker is draining">
      <p>It still has to give up the leadership of {plural(movable_leader_count, "partition")}.</p>
      <Countdown label="Moved leaders" remaining={Number(movable_leader_count)} />
    </Notice>
  );
}

function Status({
  id,
  description,
  brokers,
  activity,
}: {
  id: number;
  description: BrokerDescription;
  brokers: BrokerDescription[];
  activity?: GetActivityResponse;
}) {
  const { broker } = description;
  const load = activity?.brokers.find((each) => each.broker_id === id);
  const lines = { in: load?.produced_bytes_per_second, out: load?.fetched_bytes_per_second };
  const listeners = broker?.listeners.map(({ name, address }) => [
    `Address (${name})`,
    <code key={name}>{address}</code>,
  ]);
  return (
    <>
      <Figures
        of={{
          Leaders: count(description.leader_count),
          Replicas: replicasOf(description),
          "On disk": bytes(load?.size_bytes),
          "Free space": bytes(load?.free_bytes),
        }}
      />
      <RestartCheck id={id} brokers={brokers} />
      <Moves activity={activity} />
      <div class="columns wide top">
        {activity && (
          <Chart id={`broker/${id}`} title="Throughput" time={activity.time_ms} format={byteRate} lines={lines} />
        )}
        <Card title="Details">
          <Facts
            of={{
              Address: <code>{broker?.address}</code>,
              ...Object.fromEntries(listeners ?? []),
              Rack: broker?.rack,
              "Directory id": <code>{broker?.directory_id}</code>,
            }}
          />
        </Card>
      </div>
    </>
  );
}

export function BrokerPage({ id, view }: { id: number; view?: string }) {
  const rights = useClusterRights();
  const list = useCall("BrokerService/ListBrokers", {});
  const activity = useCall("ActivityService/GetActivity", { include_internal: true }).data;
  const lacksController = useLacksController();
  const description = list.data?.brokers.find(({ broker }) => broker?.broker_id === id);
  return (
    <Page
      title={`Broker ${id}`}
      parent="Brokers"
      badges={description && <Outdated when={list.isOld || lacksController}>{BrokerBadges(description)}</Outdated>}
      actions={description && rights.canChange("ALTER") && <BrokerActions id={id} description={description} />}
    >
      <Loaded from={list}>
        {({ brokers }) =>
          description ? (
            <>
              <Departure description={description} />
              <Views
                path={["brokers", String(id)]}
                current={view}
                views={{
                  Status: <Status id={id} description={description} brokers={brokers} activity={activity} />,
                  Settings: rights.canSee("DESCRIBE_CONFIGS") && <BrokerSettings id={id} />,
                }}
              />
            </>
          ) : (
            <Empty icon="brokers" title="This broker isn't part of the cluster">
              <p>If you have decommissioned it, stop its process now.</p>
              <a href={link(["brokers"])}>Show all brokers</a>
            </Empty>
          )
        }
      </Loaded>
    </Page>
  );
}

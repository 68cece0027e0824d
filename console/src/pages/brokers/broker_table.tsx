import type { BrokerDescription, GetActivityResponse } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { byteRate, bytes, count } from "../../lib/format";
import { Outdated, useIsOld } from "../../ui/freshness";
import { Badge } from "../../ui/layout";
import { Loaded } from "../../ui/states";
import { Table } from "../../ui/table";
import { BrokerLink } from "../links";

export const isFenced = ({ broker }: BrokerDescription) => broker?.state === "BROKER_STATE_FENCED";

/** Only a controller fences brokers. Without one, a dead broker still counts as running. */
export function useLacksController(): boolean {
  const view = useCall("QuorumService/DescribeQuorum", { stale: true }).data?.quorum;
  return !!view && !view.leader;
}

function Running({ broker, is_controller }: BrokerDescription) {
  if (useIsOld()) return <Badge>not known</Badge>;
  return (
    <>
      <Badge tone={broker?.draining ? "warning" : "good"}>{broker?.draining ? "draining" : "running"}</Badge>
      {is_controller && <Badge tone="info">controller</Badge>}
    </>
  );
}

export function BrokerBadges(description: BrokerDescription) {
  const { broker } = description;
  return (
    <span class="row tight">
      {isFenced(description) ? (
        <Badge tone={broker?.stopped_cleanly ? "warning" : "bad"}>
          {broker?.stopped_cleanly ? "stopped" : "fenced"}
        </Badge>
      ) : (
        <Running {...description} />
      )}
      {broker?.decommissioning && <Badge tone="warning">decommissioning</Badge>}
    </span>
  );
}

export function replicasOf({ replica_count, in_sync_replica_count }: BrokerDescription): string {
  const all = count(replica_count);
  return in_sync_replica_count === replica_count ? all : `${count(in_sync_replica_count)} of ${all} in sync`;
}

export function BrokerTable({ activity, isShort }: { activity?: GetActivityResponse; isShort?: boolean }) {
  const lacksController = useLacksController();
  const idOf = ({ broker }: BrokerDescription) => broker?.broker_id ?? -1;
  const loadOf = (description: BrokerDescription) =>
    activity?.brokers.find((each) => each.broker_id === idOf(description));
  return (
    <Loaded from={useCall("BrokerService/ListBrokers", {})}>
      {({ brokers }) => (
        <Outdated when={lacksController}>
          <Table
            label="Brokers"
            rows={brokers}
            id={idOf}
            columns={[
              { title: "Broker", cell: (each) => <BrokerLink id={idOf(each)} /> },
              { title: "State", cell: BrokerBadges },
              !isShort && { title: "Address", style: "minor", cell: ({ broker }) => <code>{broker?.address}</code> },
              { title: "Leaders", style: "number", cell: (each) => count(each.leader_count) },
              !isShort && { title: "Replicas", style: "number minor", cell: replicasOf },
              !isShort && {
                title: "In",
                style: "number minor",
                cell: (b) => byteRate(loadOf(b)?.produced_bytes_per_second),
              },
              !isShort && {
                title: "Out",
                style: "number minor",
                cell: (b) => byteRate(loadOf(b)?.fetched_bytes_per_second),
              },
              { title: "On disk", style: "number minor", cell: (each) => bytes(loadOf(each)?.size_bytes) },
              !isShort && { title: "Free", style: "number minor", cell: (each) => bytes(loadOf(each)?.free_bytes) },
            ]}
          />
        </Outdated>
      )}
    </Loaded>
  );
}

import type { Partition, TieredTopic, Topic } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { useClusterRights } from "../../api/rights";
import { bytes, count } from "../../lib/format";
import { link } from "../../lib/route";
import { DialogButton } from "../../ui/dialog";
import { Badge, Card } from "../../ui/layout";
import { PagedTable } from "../../ui/table";
import { Copied } from "../brokers/moves";
import { VerifyTopic } from "../brokers/verify_replicas";
import { MoveButton } from "./move_partition";
import { TierBadge, tierColumns } from "./tier";
import { RepairTier, VerifyTier } from "./tier_jobs";

function Replicas({ partition: { leader, replicas, in_sync_replicas, target_replicas } }: { partition: Partition }) {
  return (
    <div class="row tight">
      {replicas.map((id) =>
        in_sync_replicas.includes(id) ? (
          <Badge key={id} tone={id === leader ? "info" : "neutral"}>
            {id}
          </Badge>
        ) : (
          <Badge key={id} tone="warning">
            {id} not in sync
          </Badge>
        ),
      )}
      {target_replicas.length > 0 && <span class="muted">moving to {target_replicas.join(", ")}</span>}
    </div>
  );
}

export function Partitions({ topic, tier }: { topic: Topic; tier?: TieredTopic }) {
  const { data } = useCall("ActivityService/GetActivity", { replicas_of: [topic.name], include_internal: true });
  const canAlter = useClusterRights().canChange("ALTER");
  const replicas = new Map(data?.replicas.map((replica) => [`${replica.partition}@${replica.broker_id}`, replica]));
  /** As the leader reports it. A replica that never had a record isn't in the answer. */
  const reported = ({ partition, leader }: Partition, name: "log_start_offset" | "high_watermark" | "size_bytes") => {
    const isKnown = data && leader >= 0 && !data.missing_broker_ids.includes(leader);
    return isKnown ? (replicas.get(`${partition}@${leader}`)?.[name] ?? 0) : undefined;
  };
  return (
    <Card
      actions={
        canAlter && (
          <>
            <DialogButton text="Verify replicas">
              <VerifyTopic topic={topic} />
            </DialogButton>
            {tier && (
              <DialogButton text="Verify bucket">
                <VerifyTier tier={tier} />
              </DialogButton>
            )}
          </>
        )
      }
    >
      <PagedTable
        label="Partitions"
        rows={topic.partitions}
        id={({ partition }) => partition}
        columns={[
          {
            title: "Partition",
            cell: ({ partition }) => (
              <div class="row">
                <a href={link(["topics", topic.name, "records"], { partition })}>
                  {topic.name}-{partition}
                </a>
                <TierBadge usage={tier?.partitions[partition]?.usage} />
              </div>
            ),
          },
          {
            title: "Leader",
            style: "minor",
            cell: ({ leader }) => (leader < 0 ? <Badge tone="bad">none</Badge> : `Broker ${leader}`),
          },
          {
            title: "Replicas",
            cell: (each) => (
              <>
                <Replicas partition={each} />
                {data && each.target_replicas.length > 0 && (
                  <Copied partition={each} sizeOn={(id) => replicas.get(`${each.partition}@${id}`)?.size_bytes} />
                )}
              </>
            ),
          },
          { title: "Log start", style: "number minor", cell: (each) => count(reported(each, "log_start_offset")) },
          !!tier && {
            title: "Local start",
            style: "number minor",
            cell: ({ partition }) => count(tier.partitions[partition]?.local_start_offset),
          },
          { title: "High watermark", style: "number minor", cell: (each) => count(reported(each, "high_watermark")) },
          { title: tier ? "Local size" : "Size", style: "number", cell: (each) => bytes(reported(each, "size_bytes")) },
          ...(tier ? tierColumns(({ partition }: Partition) => tier.partitions[partition]?.usage) : []),
          canAlter && {
            title: "Actions",
            style: "actions",
            cell: (each) => (
              <>
                {tier && (
                  <DialogButton kind="quiet" text="Repair" label={`Repair ${topic.name}-${each.partition}`}>
                    <RepairTier topic={topic.name} partition={each.partition} />
                  </DialogButton>
                )}
                <MoveButton topic={topic} partition={each} size={reported(each, "size_bytes")} />
              </>
            ),
          },
        ]}
      />
    </Card>
  );
}

import type { PartitionAssignment } from "catamaran/v1";
import { rpc } from "../../api/client";
import { ONCE, useCall } from "../../api/poll";
import { useClusterRights } from "../../api/rights";
import { count, plural } from "../../lib/format";
import { flag } from "../../lib/shell";
import { Action } from "../../ui/action";
import { DialogButton } from "../../ui/dialog";
import { Input, useForm } from "../../ui/form";
import { Card, Page } from "../../ui/layout";
import { Loaded, Notice } from "../../ui/states";
import { Table } from "../../ui/table";
import { QuorumCard } from "../overview/quorum";
import { BrokerTable } from "./broker_table";
import { Moves } from "./moves";

const PLAN_ROWS_MAX = 100;

const isCopied = ({ replicas, expected_replicas }: PartitionAssignment) =>
  replicas.some((id) => !expected_replicas.includes(id));

function Plan({ assignments }: { assignments: PartitionAssignment[] }) {
  if (assignments.length === 0) return <Notice tone="good">Replicas and leaders are balanced already.</Notice>;
  const copies = assignments.filter(isCopied).length;
  return (
    <>
      <p>
        The plan copies <strong>{plural(copies, "partition")}</strong>, and changes only the preferred leader of{" "}
        <strong>{count(assignments.length - copies)}</strong>. Partitions stay available while they move.
        {assignments.length > PLAN_ROWS_MAX && ` These are the first ${PLAN_ROWS_MAX}:`}
      </p>
      <Table
        label="Planned moves"
        rows={assignments.slice(0, PLAN_ROWS_MAX)}
        id={({ topic, partition }) => `${topic}-${partition}`}
        columns={[
          { title: "Partition", cell: ({ topic, partition }) => `${topic}-${partition}` },
          { title: "Brokers now", cell: ({ expected_replicas }) => expected_replicas.join(", ") },
          { title: "Brokers afterwards", cell: ({ replicas }) => <strong>{replicas.join(", ")}</strong> },
        ]}
      />
    </>
  );
}

function Rebalance() {
  const [{ max }, bind] = useForm({ max: "" });
  const plan = useCall(
    "PartitionService/PlanRebalance",
    { copies_max: Math.max(Number.parseInt(max, 10) || 0, 0) },
    ONCE,
  );
  const assignments = plan.data?.assignments ?? [];
  return (
    <Action
      title="Rebalance replicas"
      verb="Start the moves"
      request={rpc("PartitionService/ReassignPartitions", { assignments })}
      words={["partition", "rebalance", flag("--max", max)]}
      isBlocked={!plan.isCurrent || plan.error !== undefined || assignments.length === 0}
      done={({ changed_count }) => `Started to move ${plural(changed_count, "partition")}.`}
      isWide
    >
      <Input label="Partitions to copy at most" type="number" min={1} placeholder="No limit" {...bind("max")} />
      <Loaded from={plan}>{Plan}</Loaded>
    </Action>
  );
}

const ElectLeaders = () => (
  <Action
    title="Elect preferred leaders"
    verb="Elect leaders"
    request={rpc("ClusterService/ElectLeaders", { all_topics: true })}
    words={["partition", "elect-leaders"]}
    done={({ changed_count }) => `Changed the leader of ${plural(changed_count, "partition")}.`}
  >
    <p>Each partition gets its preferred leader back, if that broker is running and in sync. No records are copied.</p>
  </Action>
);

export function BrokersPage() {
  const activity = useCall("ActivityService/GetActivity", { include_internal: true });
  const actions = useClusterRights().canChange("ALTER") && (
    <>
      <DialogButton text="Elect leaders">
        <ElectLeaders />
      </DialogButton>
      <DialogButton kind="primary" text="Rebalance">
        <Rebalance />
      </DialogButton>
    </>
  );
  return (
    <Page title="Brokers" actions={actions}>
      <Card>
        <BrokerTable activity={activity.data} />
      </Card>
      <Moves activity={activity.data} />
      <QuorumCard />
    </Page>
  );
}

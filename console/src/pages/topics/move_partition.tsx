// Moves one partition to other brokers, or cancels its move.
import type { BrokerDescription, Partition, Topic } from "catamaran/v1";
import { useState } from "preact/hooks";
import { rpc } from "../../api/client";
import { useCall } from "../../api/poll";
import { bytes, plural, type Quantity } from "../../lib/format";
import { Action } from "../../ui/action";
import { DialogButton } from "../../ui/dialog";
import { Checkbox, Select } from "../../ui/form";
import { Loaded, Notice } from "../../ui/states";
import { Table } from "../../ui/table";
import { BrokerBadges } from "../brokers/broker_table";

interface Props {
  topic: Topic;
  partition: Partition;
  size: Quantity;
}

const idOf = ({ broker }: BrokerDescription) => broker?.broker_id ?? -1;
const brokerList = (ids: number[]) => `${ids.length === 1 ? "broker" : "brokers"} ${ids.join(", ")}`;

function BrokerChoice({ chosen, onChange }: { chosen: number[]; onChange: (ids: number[]) => void }) {
  const choice = (id: number) => (
    <Checkbox
      label={`Broker ${id}`}
      value={chosen.includes(id)}
      onChange={(isOn) => onChange(isOn ? [...chosen, id] : chosen.filter((each) => each !== id))}
    />
  );
  return (
    <Loaded from={useCall("BrokerService/ListBrokers", {})}>
      {({ brokers }) => (
        <Table
          label="Brokers"
          rows={brokers}
          id={idOf}
          columns={[
            { title: "Replica on", cell: (each) => choice(idOf(each)) },
            { title: "State", cell: BrokerBadges },
            brokers.some(({ broker }) => broker?.rack) && { title: "Rack", cell: ({ broker }) => broker?.rack },
          ]}
        />
      )}
    </Loaded>
  );
}

function Effects({ before, after, size }: { before: number[]; after: number[]; size: Quantity }) {
  const added = after.filter((id) => !before.includes(id));
  const removed = before.filter((id) => !after.includes(id));
  if (after.length === 0) return <p>Choose at least one broker.</p>;
  if (added.length + removed.length === 0) return <p>The brokers stay the same, so no records are copied.</p>;
  return (
    <>
      <p>
        {added.length > 0 && `The partition (${bytes(size)}) is copied to ${brokerList(added)}. `}
        {removed.length > 0 && `It is deleted from ${brokerList(removed)} once the other replicas are in sync. `}
        It stays available meanwhile.
      </p>
      {after.length < before.length && (
        <Notice tone="warning">
          The partition will have {plural(after.length, "replica")} instead of {before.length}, and so survives fewer
          failures.
        </Notice>
      )}
    </>
  );
}

function MovePartition({ topic: { name, topic_id }, partition: { partition, replicas: current }, size }: Props) {
  // The broker refuses the move if the replicas are no longer those that the user has seen.
  const [expected_replicas] = useState(current);
  const [replicas, setReplicas] = useState(current);
  const title = `${name}-${partition}`;
  return (
    <Action
      title={`Move ${title}`}
      verb="Start the move"
      request={rpc("PartitionService/ReassignPartitions", {
        assignments: [{ topic: name, topic_id, partition, replicas, expected_replicas }],
      })}
      words={["partition", "reassign", name, "--partition", partition, "--replicas", replicas.join() || "BROKERS"]}
      confirm={replicas.length > 0 && replicas.length < expected_replicas.length ? title : undefined}
      // The API takes an empty list for a cancellation.
      isBlocked={replicas.length === 0 || replicas.join() === expected_replicas.join()}
      done={() => `Started to move ${title} to ${brokerList(replicas)}.`}
    >
      <BrokerChoice chosen={replicas} onChange={setReplicas} />
      {replicas.length > 1 && (
        <Select<string>
          label="Preferred leader"
          options={Object.fromEntries(replicas.map((id) => [id, `Broker ${id}`]))}
          value={String(replicas[0])}
          onChange={(first) => setReplicas([Number(first), ...replicas.filter((id) => id !== Number(first))])}
        />
      )}
      <Effects before={expected_replicas} after={replicas} size={size} />
    </Action>
  );
}

const CancelMove = ({ topic: { name, topic_id }, partition: { partition, target_replicas } }: Props) => (
  <Action
    title={`Cancel the move of ${name}-${partition}`}
    verb="Cancel the move"
    request={rpc("PartitionService/ReassignPartitions", {
      assignments: [{ topic: name, topic_id, partition, replicas: [] }],
    })}
    words={["partition", "reassign", name, "--partition", partition, "--cancel"]}
    done={({ changed_count }) => (changed_count > 0 ? "Canceled the move." : "The move had already ended.")}
  >
    <p>The partition stops moving to {brokerList(target_replicas)}, and keeps its previous replicas.</p>
  </Action>
);

export function MoveButton(props: Props) {
  const title = `${props.topic.name}-${props.partition.partition}`;
  // The keys close an open dialog when a move starts or ends.
  return props.partition.target_replicas.length > 0 ? (
    <DialogButton key="cancel" kind="quiet" text="Cancel move" label={`Cancel move of ${title}`}>
      <CancelMove {...props} />
    </DialogButton>
  ) : (
    <DialogButton key="move" kind="quiet" text="Move" label={`Move ${title}`} followsPage>
      <MovePartition {...props} />
    </DialogButton>
  );
}

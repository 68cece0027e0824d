import type { BrokerDescription } from "catamaran/v1";
import { rpc } from "../../api/client";
import { ONCE, useCall } from "../../api/poll";
import { count, plural } from "../../lib/format";
import { Action } from "../../ui/action";
import { DialogButton } from "../../ui/dialog";
import { Loaded } from "../../ui/states";
import { isFenced } from "./broker_table";
import { VerifyBroker } from "./verify_replicas";

interface Props {
  id: number;
  description: BrokerDescription;
}

const Drain = ({ id, description: { broker, leader_count, movable_leader_count } }: Props) => (
  <Action
    title={`Drain broker ${id}`}
    verb="Drain"
    request={rpc("BrokerService/DrainBroker", { broker_id: id, broker_epoch: broker?.broker_epoch })}
    words={["broker", "drain", id]}
    done={() => `Broker ${id} is draining.`}
  >
    <p>
      The broker leads {plural(leader_count, "partition")}. Other brokers take the leadership of{" "}
      <strong>{count(movable_leader_count)}</strong> of them. No records are copied. Draining ends when the broker
      restarts.
    </p>
  </Action>
);

const Undrain = ({ id, description: { broker } }: Props) => (
  <Action
    title={`Stop draining broker ${id}`}
    verb="Stop draining"
    request={rpc("BrokerService/UndrainBroker", { broker_id: id, broker_epoch: broker?.broker_epoch })}
    words={["broker", "undrain", id]}
    done={() => `Broker ${id} is no longer draining.`}
  >
    <p>The broker can lead partitions again. It gets back those that prefer it after a short time.</p>
  </Action>
);

function Decommission({ id, description: { leader_count, replica_count } }: Props) {
  const check = useCall("BrokerService/DecommissionBroker", { broker_id: id, validate_only: true }, ONCE);
  return (
    <Action
      title={`Decommission broker ${id}`}
      verb="Decommission"
      request={rpc("BrokerService/DecommissionBroker", { broker_id: id })}
      words={["broker", "decommission", id]}
      confirm={String(id)}
      isBlocked={!check.data || check.error !== undefined}
      done={() => `Broker ${id} is being decommissioned.`}
    >
      <Loaded from={check}>
        {() => (
          <ol>
            <li>Other brokers take the leadership of its {plural(leader_count, "partition")}.</li>
            <li>Other brokers copy its {plural(replica_count, "replica")}.</li>
            <li>If it is a voter of the metadata quorum, another broker replaces it.</li>
            <li>It is removed from the cluster permanently. Then stop its process.</li>
          </ol>
        )}
      </Loaded>
    </Action>
  );
}

const Recommission = ({ id }: Props) => (
  <Action
    title={`Keep broker ${id} in the cluster`}
    verb="Keep the broker"
    request={rpc("BrokerService/RecommissionBroker", { broker_id: id })}
    words={["broker", "decommission", id, "--cancel"]}
    done={() => `Broker ${id} stays in the cluster.`}
  >
    <p>Moves that have started are completed. Replicas that have moved don't move back.</p>
  </Action>
);

export function BrokerActions(props: Props) {
  const { broker } = props.description;
  if (broker?.decommissioning) {
    return (
      <DialogButton key="cancel" text="Cancel decommission">
        <Recommission {...props} />
      </DialogButton>
    );
  }
  return (
    <>
      <DialogButton text="Verify replicas">
        <VerifyBroker id={props.id} />
      </DialogButton>
      <DialogButton text="Decommission">
        <Decommission {...props} />
      </DialogButton>
      {!isFenced(props.description) && (
        <DialogButton kind="primary" text={broker?.draining ? "Stop draining" : "Drain"}>
          {broker?.draining ? <Undrain {...props} /> : <Drain {...props} />}
        </DialogButton>
      )}
    </>
  );
}

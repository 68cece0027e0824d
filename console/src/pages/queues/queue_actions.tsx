import type { DescribeQueueResponse } from "catamaran/v1";
import { rpc } from "../../api/client";
import type { Rights } from "../../api/rights";
import { count, plural, sum } from "../../lib/format";
import { link } from "../../lib/route";
import { Action } from "../../ui/action";
import { DialogButton } from "../../ui/dialog";
import { Loaded, Notice } from "../../ui/states";
import { Table } from "../../ui/table";
import { PREVIEW_ROWS_MAX, useResetForm } from "../groups/reset_form";
import type { Move } from "../groups/reset_plan";
import { DeadRecords, DISCARD, REDRIVE } from "./dead_records";

type Queue = DescribeQueueResponse & { name: string };

const StopMembers = ({ members }: Queue) =>
  members.length > 0 && (
    <Notice tone="warning">The queue has {plural(members.length, "member")}. Stop Kafka's clients first.</Notice>
  );

const DeleteQueue = (queue: Queue) => (
  <Action
    title={`Delete ${queue.name}`}
    verb="Delete queue"
    request={rpc("QueueService/DeleteQueue", { queue: queue.name })}
    words={["queue", "delete", queue.name]}
    confirm={queue.name}
    isBlocked={queue.members.length > 0}
    done={() => `Deleted queue ${queue.name}.`}
    next={link(["queues"])}
  >
    <p>This deletes the queue, its progress and its settings permanently. Its topics and its dead letters stay.</p>
    <StopMembers {...queue} />
  </Action>
);

const NewStarts = ({ moves }: { moves: Move[] }) => (
  <>
    <p>
      Up to <strong>{plural(sum(moves.map(({ to, end }) => end - to)), "record")}</strong> will wait, even those that
      are finished or dead now. All earlier records count as finished.
      {moves.length > PREVIEW_ROWS_MAX && ` These are the first of ${count(moves.length)} partitions:`}
    </p>
    <Table
      label="New starts"
      rows={moves.slice(0, PREVIEW_ROWS_MAX)}
      id={({ committed }) => `${committed.topic}-${committed.partition}`}
      columns={[
        { title: "Partition", cell: ({ committed }) => `${committed.topic}-${committed.partition}` },
        { title: "Start", style: "number", cell: ({ committed }) => count(committed.offset) },
        { title: "New start", style: "number", cell: ({ to }) => <strong>{count(to)}</strong> },
      ]}
    />
  </>
);

function ResetQueue(queue: Queue) {
  const { fields, words, plan, moves, offsets } = useResetForm(
    queue.partitions.map(({ topic, partition, start_offset, error }) => ({
      topic,
      partition,
      offset: error ? "-1" : start_offset,
    })),
  );
  return (
    <Action
      title={`Reset ${queue.name}`}
      verb="Reset queue"
      request={rpc("QueueService/ResetQueue", { queue: queue.name, starts: offsets })}
      words={["queue", "reset", queue.name, words]}
      confirm={queue.name}
      isBlocked={moves.length === 0 || queue.members.length > 0}
      done={() => `Reset ${plural(offsets.length, "partition")}.`}
      isWide
    >
      {fields}
      <StopMembers {...queue} />
      {plan && <Loaded from={plan}>{(planned) => <NewStarts moves={planned} />}</Loaded>}
    </Action>
  );
}

export const QueueActions = ({ rights, ...queue }: Queue & { rights: Rights }) => (
  <>
    {rights.canChange("DELETE") && (
      <DialogButton text="Delete">
        <DeleteQueue {...queue} />
      </DialogButton>
    )}
    {rights.canChange("READ") && queue.partitions.length > 0 && (
      <>
        <DialogButton text="Reset">
          <ResetQueue {...queue} />
        </DialogButton>
        <DialogButton text="Discard">
          <DeadRecords name={queue.name} topics={queue.queue?.topics} remedy={DISCARD} />
        </DialogButton>
        <DialogButton kind="primary" text="Redrive">
          <DeadRecords name={queue.name} topics={queue.queue?.topics} remedy={REDRIVE} />
        </DialogButton>
      </>
    )}
  </>
);

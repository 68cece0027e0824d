import type { DescribeQueueResponse, QueuePartition } from "catamaran/v1";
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
    {Number(queue.queue?.counts?.scheduled) > 0 && (
      <Notice tone="bad" title={`This discards ${plural(queue.queue?.counts?.scheduled, "scheduled job")}`} />
    )}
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

/** The counts don't say where the scheduled jobs are, so the number is exact only for a new start at the end. */
function DiscardedJobs({ moves, partitions }: { moves: Move[]; partitions: QueuePartition[] }) {
  const scheduled = new Map(partitions.map((each) => [`${each.topic}-${each.partition}`, each.counts?.scheduled]));
  const losses = moves
    .map(({ committed: { topic, partition, offset }, to, end }) => ({
      jobs: Math.min(Number(scheduled.get(`${topic}-${partition}`) ?? 0), to - Number(offset)),
      isExact: to === end,
    }))
    .filter(({ jobs }) => jobs > 0);
  if (losses.length === 0) return null;
  const jobs = plural(sum(losses.map((each) => each.jobs)), "scheduled job");
  return (
    <Notice tone="bad" title={`This discards ${losses.every(({ isExact }) => isExact) ? "" : "up to "}${jobs}`}>
      <p>No worker gets a job before the new start, even if the job isn't due yet.</p>
    </Notice>
  );
}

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
      <DiscardedJobs moves={moves} partitions={queue.partitions} />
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

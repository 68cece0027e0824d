import type { DescribeQueueResponse, QueuePartition } from "catamaran/v1";
import { rpc } from "../../api/client";
import type { Rights } from "../../api/rights";
import { atLeast, count, plural, sum } from "../../lib/format";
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

interface LostJobsProps {
  scheduled: number;
  /** Whether all of the scheduled jobs go. */
  areAllLost: boolean;
  /** Whether waiting or uncounted records go, too. A job counts as waiting until the queue has read it. */
  mightBeMore: boolean;
}

function LostJobs({ scheduled, areAllLost, mightBeMore }: LostJobsProps) {
  if (scheduled === 0 && !mightBeMore) return null;
  const jobs = plural(scheduled, "scheduled job");
  const hasNumber = !mightBeMore || (areAllLost && scheduled > 0);
  const amount = areAllLost ? atLeast(mightBeMore, jobs) : `up to ${jobs}`;
  return (
    <Notice
      tone={scheduled > 0 ? "bad" : "warning"}
      title={hasNumber ? `This discards ${amount}` : "This might discard scheduled jobs"}
    >
      <p>
        No worker gets a discarded job, even if the job isn't due yet.
        {mightBeMore &&
          " Waiting records are discarded, too. Those that the queue hasn't read yet can be jobs for later."}
      </p>
    </Notice>
  );
}

const hasUncounted = ({ counts, error }: Pick<QueuePartition, "counts" | "error">) =>
  !!error || Number(counts?.waiting) > 0;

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
    <LostJobs
      scheduled={Number(queue.queue?.counts?.scheduled ?? 0)}
      areAllLost
      mightBeMore={hasUncounted(queue.queue ?? {})}
    />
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
  const byName = new Map(partitions.map((each) => [`${each.topic}-${each.partition}`, each]));
  const losses = moves.flatMap(({ committed: { topic, partition, offset }, to, start, end }) => {
    const described = byName.get(`${topic}-${partition}`);
    const skipped = to - Math.max(Number(offset), start);
    if (!described || skipped <= 0) return [];
    const jobs = Math.min(Number(described.counts?.scheduled ?? 0), skipped);
    // The plan can have records that arrived after the counts.
    const isUncounted = hasUncounted(described) || to > Number(described.end_offset);
    return [{ jobs, isExact: jobs === 0 || to >= Math.max(end, Number(described.end_offset)), isUncounted }];
  });
  return (
    <LostJobs
      scheduled={sum(losses.map(({ jobs }) => jobs))}
      areAllLost={losses.every(({ isExact }) => isExact)}
      mightBeMore={losses.some(({ isUncounted }) => isUncounted)}
    />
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
      confirmed={JSON.stringify(offsets)}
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
      <DialogButton text="Delete" followsPage>
        <DeleteQueue {...queue} />
      </DialogButton>
    )}
    {rights.canChange("READ") && queue.partitions.length > 0 && (
      <>
        <DialogButton text="Reset" followsPage>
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

import type { DescribeQueueResponse, RedriveQueueResponse } from "catamaran/v1";
import { ApiError, rpc } from "../../api/client";
import { ONCE, useCall } from "../../api/poll";
import type { Rights } from "../../api/rights";
import { count, plural, sum } from "../../lib/format";
import { link } from "../../lib/route";
import { flag } from "../../lib/shell";
import { Action } from "../../ui/action";
import { DialogButton } from "../../ui/dialog";
import { Input, Select, useForm } from "../../ui/form";
import { Loaded, Notice } from "../../ui/states";
import { Table } from "../../ui/table";
import { PREVIEW_ROWS_MAX, useResetForm } from "../groups/reset_form";
import type { Move } from "../groups/reset_plan";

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

export function redriven({ records, failed }: RedriveQueueResponse): string {
  const text = `Redrove ${plural(records, "record")}`;
  const error = failed[0]?.error;
  if (!error) return `${text}.`;
  throw new ApiError(error.reason, `${text}, and ${plural(failed.length, "partition")} failed: ${error.message}`);
}

function Redrive({ name, queue }: Queue) {
  const [form, bind] = useForm({ topic: "", partition: "", offset: "" });
  const { topic } = form;
  const partition = topic && form.partition;
  const offset = partition && form.offset;
  const fields = { queue: name, topic, partition: partition ? +partition : undefined, offset: offset || undefined };
  const preview = useCall("QueueService/RedriveQueue", { ...fields, validate_only: true }, ONCE);
  const topics = { "": "All topics", ...Object.fromEntries(queue?.topics.map((each) => [each, each]) ?? []) };
  return (
    <Action
      title={`Redrive the dead records of ${name}`}
      verb="Redrive records"
      request={rpc("QueueService/RedriveQueue", fields)}
      words={[
        "queue",
        "redrive",
        name,
        flag("--topic", topic),
        flag("--partition", partition),
        flag("--offset", offset),
      ]}
      confirm={name}
      isBlocked={!preview.isCurrent || preview.error !== undefined}
      done={redriven}
    >
      <div class="fields">
        <Select<string> label="Topic" options={topics} {...bind("topic")} />
        {topic && <Input label="Partition" type="number" min={0} placeholder="All" {...bind("partition")} />}
        {partition && <Input label="Offset" type="number" min={0} placeholder="All" {...bind("offset")} />}
      </div>
      <Loaded from={preview}>
        {({ records }) => (
          <p>
            <strong>{plural(records, "record")}</strong> will wait again, with all attempts. The dead letters stay in
            their topic.
          </p>
        )}
      </Loaded>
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
        <DialogButton kind="primary" text="Redrive">
          <Redrive {...queue} />
        </DialogButton>
      </>
    )}
  </>
);

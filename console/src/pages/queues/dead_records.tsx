// The two things that a user can do with a queue's dead records. Their calls have the same fields.
import type { DiscardDeadRecordsResponse, RedriveQueueResponse } from "catamaran/v1";
import { ApiError, call, rpc } from "../../api/client";
import { ONCE, useCall } from "../../api/poll";
import { count, plural } from "../../lib/format";
import { flag } from "../../lib/shell";
import { Action, refuseAsChanged } from "../../ui/action";
import { Checkbox, Input, Select, useForm } from "../../ui/form";
import { Loaded, Notice } from "../../ui/states";

export const REDRIVE = {
  method: "QueueService/RedriveQueue",
  command: "redrive",
  verb: "Redrive",
  past: "Redrove",
  effect: "will wait again, with all attempts",
} as const;

export const DISCARD = {
  method: "QueueService/DiscardDeadRecords",
  command: "discard",
  verb: "Discard",
  past: "Discarded",
  effect: "will no longer count as dead, and can't be redriven afterwards",
} as const;

export type Remedy = typeof REDRIVE | typeof DISCARD;

export function outcome(
  { past }: Remedy,
  { records, failed }: RedriveQueueResponse | DiscardDeadRecordsResponse,
): string {
  const text = `${past} ${plural(records, "record")}`;
  const error = failed[0]?.error;
  if (!error) return `${text}.`;
  throw new ApiError(error.reason, `${text}, and ${plural(failed.length, "partition")} failed: ${error.message}`);
}

export function DeadRecords({ name, topics = [], remedy }: { name: string; topics?: string[]; remedy: Remedy }) {
  const [form, bind] = useForm({ topic: "", partition: "", offset: "", includesLater: false });
  const { topic } = form;
  const partition = topic && form.partition;
  const offset = partition && form.offset;
  const fields = { queue: name, topic, partition: partition ? +partition : undefined, offset: offset || undefined };
  const preview = useCall(remedy.method, { ...fields, validate_only: true }, ONCE);
  const options = { "": "All topics", ...Object.fromEntries(topics.map((each) => [each, each])) };
  const shown = Number(preview.data?.records);
  const canLoseMore = remedy === DISCARD && !offset;
  // The request has no limit, so it takes all records that are dead when it arrives.
  const hasNoMore = async (signal: AbortSignal) => {
    const { records } = await call(remedy.method, { ...fields, validate_only: true }, signal);
    return Number(records) <= shown || refuseAsChanged(`${count(records)} records are dead now, not ${count(shown)}.`);
  };
  const isLimited = canLoseMore && !form.includesLater;
  return (
    <Action
      title={`${remedy.verb} the dead records of ${name}`}
      verb={`${remedy.verb} records`}
      request={rpc(remedy.method, fields)}
      words={[
        ["queue", remedy.command, name],
        [flag("--topic", topic), flag("--partition", partition), flag("--offset", offset)],
      ]}
      check={isLimited ? hasNoMore : undefined}
      confirm={name}
      confirmed={JSON.stringify([fields, isLimited && shown])}
      isBlocked={!preview.isCurrent || preview.error !== undefined}
      done={(answer) => outcome(remedy, answer)}
    >
      <div class="fields">
        <Select<string> label="Topic" options={options} {...bind("topic")} />
        {topic && <Input label="Partition" type="number" min={0} placeholder="All" {...bind("partition")} />}
        {partition && <Input label="Offset" type="number" min={0} placeholder="All" {...bind("offset")} />}
      </div>
      <Loaded from={preview}>
        {({ records, failed }) => (
          <>
            <p>
              {!offset && "At least "}
              <strong>{plural(records, "record")}</strong> {remedy.effect}. Any dead letters stay in their topic.
            </p>
            {failed.length > 0 && (
              <Notice tone="warning">
                The number might be too low: it lacks {plural(failed.length, "partition")}. {failed[0]?.error?.message}
              </Notice>
            )}
          </>
        )}
      </Loaded>
      {canLoseMore && <Checkbox label="Also discard the records that die until I confirm" {...bind("includesLater")} />}
    </Action>
  );
}

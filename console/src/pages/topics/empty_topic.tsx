// Deletes all records of a topic or of one partition, and keeps the topic.
import type { Topic } from "catamaran/v1";
import { useState } from "preact/hooks";
import { ApiError, call, rpc, send } from "../../api/client";
import { SELDOM, useCall } from "../../api/poll";
import { count, plural } from "../../lib/format";
import { Action } from "../../ui/action";
import { Input, useForm } from "../../ui/form";
import { isRefused, PolledLoss } from "./loss";
import { Protected } from "./retention";

/** As `before_offset`: up to the first open transaction, or to the end. */
const ALL_RECORDS = "-1";
/** A browser has six connections to a broker, and the page needs some for its polls. */
const PARALLEL_CALLS_MAX = 4;

const emptying = (topic: string, partition: number) =>
  rpc("TopicService/DeleteRecords", { topic, partition, before_offset: ALL_RECORDS });

/** Takes a call for each partition, and starts none after a failure or the signal. Returns the number that is done. */
async function emptyAll(topic: string, partitions: number[], signal: AbortSignal, report: (done: number) => void) {
  const waiting = partitions.values();
  let done = 0;
  let failure: ApiError | undefined;
  const work = async () => {
    for (const partition of waiting) {
      if (failure || signal.aborted) return;
      try {
        await send(emptying(topic, partition));
        report(++done);
      } catch (thrown) {
        const { reason, message } = ApiError.of(thrown);
        failure ??= new ApiError(reason, `${topic}-${partition} failed: ${message}`);
      }
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_CALLS_MAX }, work));
  if (!failure) return done;
  throw new ApiError(
    failure.reason,
    `Emptied ${count(done)} of ${count(partitions.length)} partitions. ${failure.message}`,
  );
}

export function EmptyTopic({ topic: { name, topic_id, partitions } }: { topic: Topic }) {
  const [form, bind] = useForm({ partition: "" });
  const [progress, setProgress] = useState(0);
  const all = partitions.map(({ partition }) => partition);
  const chosen = form.partition ? all.filter((partition) => partition === Number(form.partition)) : all;
  const only = chosen.length === 1 ? chosen[0] : undefined;
  const before_offsets = Object.fromEntries(chosen.map((partition) => [partition, ALL_RECORDS]));
  const preview = useCall(
    "TopicService/PreviewDeletion",
    chosen.length > 0 && { topics: [{ topic: name, before_offsets }] },
    SELDOM,
  );
  const isProtected = isRefused(preview.data);
  // DeleteRecords takes no id. This call fails if another topic has got the name.
  const isSameTopic = async (signal: AbortSignal) =>
    !!(await call("TopicService/GetTopic", { name, topic_id }, signal));
  const subject = form.partition ? `${name}-${only}` : name;
  const done = (answer: unknown) =>
    typeof answer === "number" && answer < chosen.length
      ? `Stopped after ${count(answer)} of ${plural(chosen.length, "partition")}.`
      : `Emptied ${subject}.`;
  return (
    <Action<unknown>
      title={`Empty ${name}`}
      verb="Delete records"
      request={only === undefined ? (signal) => emptyAll(name, chosen, signal, setProgress) : emptying(name, only)}
      words={[
        ["topic", "delete-records", name],
        form.partition ? ["--partition", form.partition] : "--all-partitions",
        ["--before", "end"],
      ]}
      check={isSameTopic}
      confirm={isProtected ? undefined : name}
      confirmed={chosen.join()}
      isDangerous
      isBlocked={!preview.isCurrent || isProtected}
      done={done}
    >
      {isProtected ? (
        <Protected name={name} />
      ) : (
        <>
          {all.length > 1 && (
            <Input
              label="Partition"
              type="number"
              min={0}
              max={all.length - 1}
              placeholder="All"
              {...bind("partition")}
            />
          )}
          {chosen.length > 0 ? <PolledLoss from={preview} /> : <p>The topic has no such partition.</p>}
          <p>
            Records don't go into the trash. <strong>This can't be undone.</strong> It includes records that arrive
            until you confirm, up to the first open transaction. The topic and its settings stay.
          </p>
          {progress > 0 && <progress aria-label="Emptied partitions" max={chosen.length} value={progress} />}
        </>
      )}
    </Action>
  );
}

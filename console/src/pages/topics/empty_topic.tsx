// Deletes all records of a topic or of one partition, and keeps the topic.

import type { Topic } from "catamaran/v1";
import { useState } from "preact/hooks";
import { ApiError, call, rpc, send } from "../../api/client";
import { listOffsets } from "../../api/offsets";
import { ONCE, SELDOM, useCall, usePoll } from "../../api/poll";
import { count, plural } from "../../lib/format";
import { Action } from "../../ui/action";
import { Input, useForm } from "../../ui/form";
import { Loaded } from "../../ui/states";
import { isRefused, PolledLoss } from "./loss";
import { Protected } from "./retention";

/** A browser has six connections to a broker, and the page needs some for its polls. */
const PARALLEL_CALLS_MAX = 4;

/** A partition, and the offset before which its records are deleted. */
type End = [partition: number, offset: string];

const emptying = (topic: string, [partition, before_offset]: End) =>
  rpc("TopicService/DeleteRecords", { topic, partition, before_offset });

/** A partition ends at its first open transaction, if it has one. */
async function findEnds({ name, topic_id }: Topic, partitions: number[], signal: AbortSignal): Promise<End[]> {
  const results = await listOffsets(topic_id, partitions, "LATEST", signal);
  return results.map(({ offset, error }, index) => {
    const partition = partitions[index] ?? -1;
    if (error)
      throw ApiError.from({ ...error, message: `The end of ${name}-${partition} isn't known: ${error.message}` });
    return [partition, offset];
  });
}

/** Takes a call for each partition, and starts none after a failure or the signal. Returns the number that is done. */
async function emptyAll(topic: string, ends: End[], signal: AbortSignal, report: (done: number) => void) {
  const waiting = ends.values();
  let done = 0;
  let failure: ApiError | undefined;
  const work = async () => {
    for (const end of waiting) {
      if (failure || signal.aborted) return;
      try {
        await send(emptying(topic, end));
        report(++done);
      } catch (thrown) {
        const { reason, message } = ApiError.of(thrown);
        failure ??= new ApiError(reason, `${topic}-${end[0]} failed: ${message}`);
      }
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_CALLS_MAX }, work));
  if (!failure) return done;
  throw new ApiError(failure.reason, `Emptied ${count(done)} of ${count(ends.length)} partitions. ${failure.message}`);
}

export function EmptyTopic({ topic }: { topic: Topic }) {
  const { name, topic_id, partitions } = topic;
  const [form, bind] = useForm({ partition: "" });
  const [progress, setProgress] = useState(0);
  const all = partitions.map(({ partition }) => partition);
  const chosen = form.partition ? all.filter((partition) => partition === Number(form.partition)) : all;
  const found = usePoll(chosen.length > 0 && ((signal) => findEnds(topic, chosen, signal)), form.partition, ONCE);
  const ends = (found.isCurrent && !found.error && found.data) || [];
  const only = ends.length === 1 ? ends[0] : undefined;
  const preview = useCall(
    "TopicService/PreviewDeletion",
    ends.length > 0 && { topics: [{ topic: name, before_offsets: Object.fromEntries(ends) }] },
    SELDOM,
  );
  const isProtected = isRefused(preview.data);
  // DeleteRecords takes no id. This call fails if another topic has got the name.
  const isSameTopic = async (signal: AbortSignal) =>
    !!(await call("TopicService/GetTopic", { name, topic_id }, signal));
  const subject = form.partition ? `${name}-${chosen[0]}` : name;
  const done = (answer: unknown) =>
    typeof answer === "number" && answer < chosen.length
      ? `Stopped after ${count(answer)} of ${plural(chosen.length, "partition")}.`
      : `Emptied ${subject}.`;
  return (
    <Action<unknown>
      title={`Empty ${name}`}
      verb="Delete records"
      request={only === undefined ? (signal) => emptyAll(name, ends, signal, setProgress) : emptying(name, only)}
      words={[
        ["topic", "delete-records", name],
        form.partition ? ["--partition", form.partition] : "--all-partitions",
        ["--before", only?.[1] ?? "end"],
      ]}
      check={isSameTopic}
      confirm={isProtected ? undefined : name}
      confirmed={ends.join()}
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
          {chosen.length > 0 ? (
            <Loaded from={found}>{() => !found.error && <PolledLoss from={preview} />}</Loaded>
          ) : (
            <p>The topic has no such partition.</p>
          )}
          <p>
            Records don't go into the trash. <strong>This can't be undone.</strong> Records that arrive from now on
            stay, as do those from the first open transaction on. The topic and its settings stay.
          </p>
          {progress > 0 && <progress aria-label="Emptied partitions" max={chosen.length} value={progress} />}
        </>
      )}
    </Action>
  );
}

import type { DeleteTopicResponse, Topic } from "catamaran/v1";
import { rpc, UNREACHABLE } from "../../api/client";
import { SELDOM, useCall } from "../../api/poll";
import { duration } from "../../lib/format";
import { link } from "../../lib/route";
import { Action } from "../../ui/action";
import { Checkbox, useForm } from "../../ui/form";
import { Failure, Notice } from "../../ui/states";
import { useTable } from "../keys/table_settings";
import { isRefused, PolledLoss } from "./loss";
import { useDescribed } from "./retention";
import { useTier } from "./tier";

const goesToTrash = (answer?: DeleteTopicResponse) => Number(answer?.trash_retention_ms) > 0;

/** Asks the broker what would be lost, and then whether it would delete the topic. Without a topic, it asks nothing. */
export function useDeletion(topic?: Topic) {
  const preview = useCall(
    "TopicService/PreviewDeletion",
    !!topic && { topics: [{ topic: topic.name, delete_topic: true }] },
    SELDOM,
  );
  // A preview that fails is shown as such, and doesn't prevent the deletion.
  const goesOn = !!topic && preview.isCurrent && !isRefused(preview.data);
  const check = useCall(
    "TopicService/DeleteTopic",
    goesOn && { name: topic.name, topic_id: topic.topic_id, validate_only: true },
    SELDOM,
  );
  const isTable = (useTable(useDescribed(topic))?.mode ?? "off") !== "off";
  return { check, preview, isTable, isAllowed: check.isCurrent && !check.error };
}

/** What becomes of a topic that is deleted. */
export function Deletion({ check, preview, isTable, purge }: ReturnType<typeof useDeletion> & { purge?: boolean }) {
  const answer = check.isCurrent && !check.error ? check.data : undefined;
  return (
    <>
      <PolledLoss from={preview} />
      {check.error && check.error.reason !== UNREACHABLE && <Failure error={check.error} />}
      {answer && goesToTrash(answer) && !purge ? (
        <p>
          The topic goes into the trash. You can undelete it for <strong>{duration(answer.trash_retention_ms)}</strong>,
          unless a disk fills up first.
        </p>
      ) : (
        (answer || purge) && (
          <p>
            The topic and its records are erased at once. <strong>This can't be undone.</strong>
          </p>
        )
      )}
      {answer?.warning && !purge && <Notice tone="warning">{answer.warning}</Notice>}
      {isTable && (
        <Notice tone="warning">
          This topic is a table. Versions and tokens can fall or repeat if another topic gets its name. Stop the
          programs that hold leases, and reset the tokens that other systems remember.
        </Notice>
      )}
    </>
  );
}

export function DeleteTopic({ topic }: { topic: Topic }) {
  const { name, topic_id } = topic;
  const [{ purge }, bind] = useForm({ purge: false });
  const deletion = useDeletion(topic);
  const tier = useTier(name);
  const hasTrash = goesToTrash(deletion.check.data);
  const isTrashFull = deletion.check.error?.reason === "LIMIT_EXCEEDED";
  const isAllowed = deletion.isAllowed || (isTrashFull && purge);
  const done = (answer: DeleteTopicResponse) =>
    goesToTrash(answer)
      ? `Deleted topic ${name}. The trash keeps it for ${duration(answer.trash_retention_ms)}. ${answer.warning}`
      : `Deleted topic ${name} permanently.`;
  return (
    <Action
      title={`Delete ${name}`}
      verb="Delete topic"
      request={rpc("TopicService/DeleteTopic", { name, topic_id, purge: purge || undefined })}
      words={["topic", "delete", name, purge && "--purge"]}
      confirm={isRefused(deletion.preview.data) || (deletion.check.error && !isAllowed) ? undefined : name}
      confirmed={purge || (deletion.check.data && !hasTrash) ? "erase" : "trash"}
      isDangerous
      isBlocked={!isAllowed}
      done={done}
      next={link(["topics"])}
    >
      <Deletion purge={purge} {...deletion} />
      {(hasTrash || isTrashFull || purge) && (
        <Checkbox label="Erase it at once, without the trash" {...bind("purge")} />
      )}
      {tier && isAllowed && (
        <Notice tone="warning">
          Its objects stay in the bucket until you delete the folder <code>{tier.folder}</code>.
        </Notice>
      )}
    </Action>
  );
}

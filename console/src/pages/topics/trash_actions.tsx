import type { Topic, TopicDeletion } from "catamaran/v1";
import { rpc } from "../../api/client";
import { useCall } from "../../api/poll";
import { useClusterRights, useRights } from "../../api/rights";
import { useSession } from "../../api/session";
import { bytes, timestamp } from "../../lib/format";
import { link } from "../../lib/route";
import { flag } from "../../lib/shell";
import { Action } from "../../ui/action";
import { DialogButton } from "../../ui/dialog";
import { Checkbox, Input, useForm } from "../../ui/form";
import { Facts } from "../../ui/layout";
import { Notice } from "../../ui/states";
import { Deletion, useDeletion } from "./delete_topic";

export type Deleted = Pick<Topic, "name" | "topic_id"> & TopicDeletion;

/** A UUID, as the command line has it. */
export const idText = ({ topic_id }: Deleted) =>
  [...atob(topic_id)]
    .map((byte) => byte.charCodeAt(0).toString(16).padStart(2, "0"))
    .join("")
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");

/** Tells apart the deleted topics of one name. */
const Which = ({ topic }: { topic: Deleted }) => (
  <Facts
    of={{
      Deleted: timestamp(Number(topic.time_ms)),
      By: topic.principal,
      Size: bytes(topic.size_bytes),
    }}
  />
);

function Undelete({ topic }: { topic: Deleted }) {
  const { name, topic_id } = topic;
  const canRename = useClusterRights().canChange("ALTER");
  const [form, bind] = useForm({ name, swapWith: "" });
  const new_name = form.name === name ? undefined : form.name;
  const metadata = useCall("ClusterService/GetMetadata", form.name !== "" && { topics: [form.name] });
  const other = metadata.data?.topics.find((each) => each.name === form.name);
  const rights = useRights("TOPIC", other?.name, ["DELETE"]);
  const canSwap = rights.isCurrent && rights.data?.canChange("DELETE");
  // The choice is for one topic, and doesn't carry over to another name.
  const swapped = other?.topic_id === form.swapWith ? other : undefined;
  const deletion = useDeletion(swapped);
  return (
    <Action
      title={`Undelete ${name}`}
      verb={swapped ? "Swap topics" : "Undelete topic"}
      request={rpc("TopicService/UndeleteTopic", { name, topic_id, new_name, swap: swapped && true })}
      words={["topic", "undelete", name, "--id", idText(topic), flag("--as", new_name), swapped && "--swap"]}
      confirm={deletion.isAllowed ? swapped?.name : undefined}
      isBlocked={!metadata.isCurrent || (other !== undefined && !deletion.isAllowed)}
      done={() => (new_name ? `Undeleted topic ${name} as ${new_name}.` : `Undeleted topic ${name}.`)}
      next={link(["topics", form.name])}
    >
      <Which topic={topic} />
      <p>The topic comes back with its records, its settings, its groups' offsets and its queues.</p>
      {canRename && <Input label="Name" required {...bind("name")} />}
      {new_name && (
        <Notice tone="info">ACLs and the subjects of schemas go by a topic's name, and aren't renamed.</Notice>
      )}
      {other && (
        <Notice tone="warning" title={`Another topic has the name ${other.name}`}>
          {canRename && <p>Choose another name{canSwap && ", or swap the two"}.</p>}
          {canSwap && (
            <Checkbox
              label="Swap: delete the other topic in the same step"
              value={swapped !== undefined}
              onChange={(isOn) => bind("swapWith").onChange(isOn ? other.topic_id : "")}
            />
          )}
        </Notice>
      )}
      {swapped && (
        <>
          <h3>The other topic</h3>
          <Deletion {...deletion} />
          {deletion.isAllowed && <p>Stop its consumers first: they might keep its offsets.</p>}
        </>
      )}
    </Action>
  );
}

const Purge = ({ topic }: { topic: Deleted }) => (
  <Action
    title={`Purge ${topic.name}`}
    verb="Purge topic"
    request={rpc("TopicService/PurgeTopic", {
      name: topic.name,
      topic_id: topic.topic_id,
      deletion_revision: topic.revision,
    })}
    words={["topic", "purge", topic.name, "--id", idText(topic)]}
    confirm={topic.name}
    done={() => `Purged topic ${topic.name}.`}
  >
    <Which topic={topic} />
    <p>
      This erases the deleted topic and its records. <strong>This can't be undone.</strong> If it was tiered, its
      objects stay in the bucket.
    </p>
  </Action>
);

export function TrashActions({ topic }: { topic: Deleted }) {
  const cluster = useClusterRights();
  const rights = useRights("TOPIC", topic.name, ["DELETE", "CREATE"]).data;
  const canPurge = rights?.canChange("DELETE");
  const canCreate = rights?.canChange("CREATE");
  const isOwn = useSession().principal === topic.principal;
  return (
    <>
      {canPurge && (cluster.canChange("ALTER") || (isOwn && canCreate)) && (
        <DialogButton kind="quiet" text="Undelete" label={`Undelete ${topic.name}`}>
          <Undelete topic={topic} />
        </DialogButton>
      )}
      {canPurge && (
        <DialogButton kind="quiet" text="Purge" label={`Purge ${topic.name}`}>
          <Purge topic={topic} />
        </DialogButton>
      )}
    </>
  );
}

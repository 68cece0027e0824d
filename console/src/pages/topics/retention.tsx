// How long a topic keeps its records, and whether it is protected. The broker derives both from the settings.
import type { Topic, TopicRetention } from "catamaran/v1";
import type { ComponentChildren } from "preact";
import { type Polled, RARELY, SELDOM, useCall } from "../../api/poll";
import { bytes, duration } from "../../lib/format";
import { link } from "../../lib/route";
import { NO_LIMIT } from "../../lib/units";
import { useClose } from "../../ui/dialog";
import { Badge } from "../../ui/layout";
import { Notice } from "../../ui/states";
import { TableBadge, tableIn } from "../keys/table_settings";

/** The topic with its settings, if the user can read them. */
export const useDescribed = (topic?: Topic) =>
  useCall("TopicService/GetTopic", !!topic && { topic_id: topic.topic_id }, SELDOM);

/** Undefined until it's loaded, and for a user who can't read the topic's settings. */
export function retentionIn(described: Polled<{ topic?: Topic }>): TopicRetention | undefined {
  return described.isCurrent && !described.error ? described.data?.topic?.retention : undefined;
}

/** For a row of a list. Each row takes a call, since ListTopics can't be asked for the topics of one page. */
export function RetentionCell({ name }: { name: string }) {
  const topic = useCall("TopicService/GetTopic", { name }, RARELY).data?.topic;
  return (
    <Retention of={topic?.retention}>
      <ProtectedBadge of={topic?.retention} /> <TableBadge of={tableIn(topic)} />
    </Retention>
  );
}

/** The first limit, such as "7 d", and the others below it. */
export function Retention({ of, children }: { of?: TopicRetention; children?: ComponentChildren }) {
  if (!of) return <>–</>;
  const [first = NO_LIMIT, ...others] = [
    Number(of.age_ms) >= 0 && duration(of.age_ms),
    Number(of.partition_bytes) >= 0 && `${bytes(of.partition_bytes)} per partition`,
    of.is_compacted && "compacted",
  ].filter((limit) => limit !== false);
  return (
    <>
      {first} {children}
      {others.length > 0 && <small>{others.join(", ")}</small>}
    </>
  );
}

export const ProtectedBadge = ({ of }: { of?: TopicRetention }) =>
  of?.is_protected ? <Badge tone="good">protected</Badge> : null;

/** For a dialog whose change the cluster would refuse. */
export const Protected = ({ name }: { name: string }) => (
  <Notice tone="bad" title={`Topic ${name} is protected`}>
    <p>
      The cluster refuses to delete the topic or its records, and refuses settings with which it keeps fewer records. To
      end the protection, first{" "}
      <a href={link(["topics", name, "settings"], { q: "protected" })} onClick={useClose()}>
        set protected to false
      </a>
      .
    </p>
  </Notice>
);

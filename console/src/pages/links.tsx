// Names of topics, schemas, groups, queues and brokers, as every page shows them.
import type { TopicPartitions } from "catamaran/v1";
import { link } from "../lib/route";

export const TopicLink = ({ name }: { name: string }) =>
  name ? <a href={link(["topics", name])}>{name}</a> : <span class="muted">a deleted topic</span>;

export const SubjectLink = ({ name, version }: { name: string; version?: number }) => (
  <a href={link(["schemas", name], { version })}>
    {name}
    {version && `, version ${version}`}
  </a>
);

export const SchemaLink = ({ id }: { id: number }) => <a href={link(["schemas"], { id })}>Schema {id}</a>;

export const GroupLink = ({ name }: { name: string }) => <a href={link(["groups", name])}>{name}</a>;

export const QueueLink = ({ name }: { name: string }) => <a href={link(["queues", name])}>{name}</a>;

export const BrokerLink = ({ id }: { id: number }) => <a href={link(["brokers", id])}>Broker {id}</a>;

/** "0-3, 7" for partitions in ascending order. */
function ranges(partitions: number[]): string {
  const parts = partitions.map((partition, index) => {
    const continues = partitions[index - 1] === partition - 1;
    if (!continues) return `${index > 0 ? ", " : ""}${partition}`;
    return partitions[index + 1] === partition + 1 ? "" : `-${partition}`;
  });
  return parts.join("");
}

export const PartitionList = ({ topics }: { topics: TopicPartitions[] }) => (
  <ul class="plain">
    {topics.map(({ topic, topic_id, partitions }) => (
      <li key={topic_id}>
        <TopicLink name={topic} /> <span class="muted">{ranges(partitions)}</span>
      </li>
    ))}
  </ul>
);

export const MissingBrokers = ({ ids }: { ids: number[] }) =>
  ids.length > 0 && (
    <p class="muted">Sizes, rates and lag might be incomplete: there is no report from broker {ids.join(", ")}.</p>
  );

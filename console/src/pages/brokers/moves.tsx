import type { GetActivityResponse, Partition } from "catamaran/v1";
import { useRef } from "preact/hooks";
import { useCall } from "../../api/poll";
import { bytes, plural, type Quantity } from "../../lib/format";
import { Card } from "../../ui/layout";
import { PagedTable } from "../../ui/table";
import { TopicLink } from "../links";

const TOPICS_MAX = 20;

/** A bar that fills while a number falls to 0 from the highest value that this page has seen. */
export function Countdown({ label, remaining }: { label: string; remaining: number }) {
  const highest = useRef(1);
  highest.current = Math.max(highest.current, remaining);
  return <progress aria-label={label} max={highest.current} value={highest.current - remaining} />;
}

/** How far the slowest of a move's replicas is. */
export function Copied({ partition, sizeOn }: { partition: Partition; sizeOn: (broker: number) => Quantity }) {
  const all = Number(sizeOn(partition.leader) ?? 0);
  const copied = Math.min(...partition.target_replicas.map((id) => Number(sizeOn(id) ?? 0)));
  return (
    <div class="row">
      <progress aria-label="Copied" max={all || 1} value={copied} />
      {bytes(copied)} of {bytes(all)}
    </div>
  );
}

function MoveTable({ names }: { names: string[] }) {
  const topics = useCall("ClusterService/GetMetadata", { topics: names }).data?.topics ?? [];
  const replicas = useCall("ActivityService/GetActivity", { replicas_of: names, include_internal: true }).data
    ?.replicas;
  const sizes = new Map(
    replicas?.map((each) => [`${each.topic}-${each.partition}@${each.broker_id}`, each.size_bytes]),
  );
  const moves = topics.flatMap(({ name, partitions }) =>
    partitions.filter((each) => each.target_replicas.length > 0).map((each) => ({ ...each, topic: name })),
  );

  const progress = (move: Partition & { topic: string }) => (
    <Copied partition={move} sizeOn={(id) => sizes.get(`${move.topic}-${move.partition}@${id}`)} />
  );
  return (
    <PagedTable
      label="Moves"
      rows={moves}
      id={({ topic, partition }) => `${topic}-${partition}`}
      columns={[
        { title: "Topic", cell: ({ topic }) => <TopicLink name={topic} /> },
        { title: "Partition", cell: ({ partition }) => partition },
        { title: "In sync", style: "minor", cell: ({ in_sync_replicas }) => in_sync_replicas.join(", ") },
        { title: "Moving to", cell: ({ target_replicas }) => target_replicas.join(", ") },
        { title: "Copied", style: "minor", cell: progress },
      ]}
    />
  );
}

/** The partitions that are moving to other brokers. Shows nothing while there are none. */
export function Moves({ activity }: { activity?: GetActivityResponse }) {
  const moving = activity?.all_topics?.moving_count ?? 0;
  const { data } = useCall(
    "ActivityService/GetActivity",
    moving > 0 && { topics: { order: "ACTIVITY_ORDER_MOVING", size: TOPICS_MAX }, include_internal: true },
  );
  if (moving === 0) return null;
  const names = data?.topics.filter((topic) => topic.moving_count > 0).map(({ topic }) => topic) ?? [];
  return (
    <Card
      title="Moves"
      note={`${plural(moving, "partition")} left`}
      actions={<Countdown label="Moves" remaining={moving} />}
    >
      <MoveTable names={names} />
    </Card>
  );
}

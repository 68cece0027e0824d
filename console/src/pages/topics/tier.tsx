// What pages add for a topic whose old records are in the bucket.
import type { TieredTopic, TierUsage } from "catamaran/v1";
import { SELDOM, useCall } from "../../api/poll";
import type { Range } from "../../api/records";
import { bytes, duration, sum } from "../../lib/format";
import { Badge } from "../../ui/layout";
import { Notice } from "../../ui/states";
import type { Column } from "../../ui/table";

const PROBLEMS_MAX = 3;

/** The tiered topics that the user can describe, by name. This needs no right, and no bucket. */
export function useTierUsages(): Map<string, TierUsage | undefined> {
  const { data } = useCall("TierService/DescribeTier", {}, SELDOM);
  return new Map(data?.topics.map(({ topic, usage }) => [topic, usage]));
}

/** A topic with its partitions, and whether two histories compete for the cluster's bucket. */
type Tier = TieredTopic & { isContested: boolean };

/** Undefined unless the topic is tiered. */
export function useTier(name: string): Tier | undefined {
  const isTiered = useTierUsages().has(name);
  const { data } = useCall("TierService/DescribeTier", isTiered && { topic: name });
  const tier = data?.topics.find(({ topic }) => topic === name);
  return data && tier && { ...tier, isContested: data.contested };
}

export const tierColumns = <Row,>(usageOf: (row: Row) => TierUsage | undefined): Column<Row>[] => [
  { title: "In bucket", style: "number", cell: (row) => bytes(usageOf(row)?.bucket_bytes) },
  { title: "Upload lag", style: "number minor", cell: (row) => duration(usageOf(row)?.lag_ms) },
];

export const TierBadge = ({ usage }: { usage?: TierUsage }) =>
  usage?.problem ? <Badge tone="warning">tiering problem</Badge> : null;

const CONTESTED =
  "The bucket has a second history: a copy of this cluster uses it, or this cluster was rolled back. Retention deletes " +
  "no tiered records, also not from the disks. The overview names the next steps.";

export function TierProblems({ tier }: { tier: Tier }) {
  const problems = [...new Set(tier.partitions.flatMap(({ usage }) => usage?.problem || []))];
  if (tier.isContested) problems.unshift(CONTESTED);
  if (problems.length === 0) return null;
  return (
    <Notice tone="warning" title="Tiering needs attention">
      {problems.slice(0, PROBLEMS_MAX).map((problem) => (
        <p key={problem}>{problem}</p>
      ))}
    </Notice>
  );
}

/** An estimate that gives all of a partition's records in the bucket the same size. */
function bytesToDownload(tier: TieredTopic, { partition, from }: Range): number {
  const state = tier.partitions[partition];
  if (!state) return 0;
  const start = Number(state.start_offset);
  const offsets = Number(state.local_start_offset) - Math.max(from, start);
  return offsets > 0 ? (Number(state.usage?.bucket_bytes) * offsets) / (Number(state.uploaded_offset) - start) : 0;
}

export function SearchDownload({ tier, ranges }: { tier: TieredTopic; ranges: Range[] }) {
  const total = sum(ranges.map((range) => bytesToDownload(tier, range)));
  return total > 0 ? (
    <Notice tone="info">
      To search all of these records, the brokers download about {bytes(total)} from the bucket. A later start under
      From needs less.
    </Notice>
  ) : null;
}

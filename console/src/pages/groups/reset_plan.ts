// Computes the new committed offsets of a group, or starts of a queue. Nothing changes until the user sends the plan.
import type { PartitionOffset } from "catamaran/v1";
import { locate, type Range } from "../../api/records";

export const TARGETS = {
  earliest: "The first record",
  latest: "The end",
  datetime: "A time",
  offset: "An offset",
  shift: "A shift by some records",
};

export interface Target {
  kind: keyof typeof TARGETS;
  /** Milliseconds since 1970, an offset or a shift. */
  amount: number;
}

export type Place = Pick<PartitionOffset, "topic" | "partition" | "offset"> & { topic_id?: string };

export interface Move {
  /** Its offset is -1 if the group has committed none. */
  committed: Place;
  to: number;
  /** Of the partition's log. */
  start: number;
  end: number;
}

/** The new offset is within the partition's log. */
function moveOf(committed: Place, { from, log_start, log_end }: Range, { kind, amount }: Target): Move {
  const current = Number(committed.offset) < 0 ? log_start : Number(committed.offset);
  const wanted = kind === "offset" ? amount : kind === "shift" ? current + amount : from;
  return { committed, to: Math.min(Math.max(wanted, log_start), log_end), start: log_start, end: log_end };
}

export async function planReset(offsets: Place[], target: Target, signal: AbortSignal): Promise<Move[]> {
  const from = target.kind === "datetime" ? `@${target.amount}` : target.kind === "latest" ? "end" : "start";
  const moves = [];
  for (const topic of new Set(offsets.map((each) => each.topic))) {
    const byPartition = new Map(offsets.filter((each) => each.topic === topic).map((each) => [each.partition, each]));
    for (const range of await locate(topic, [...byPartition.keys()], from, signal)) {
      const committed = byPartition.get(range.partition);
      if (committed) moves.push(moveOf(committed, range, target));
    }
  }
  return moves;
}

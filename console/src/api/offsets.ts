// Where the partitions of a topic begin and end.
import { call } from "./client";

/** Of one call of ListOffsets. */
const QUERIES_MAX = 1000;

/** One result for each partition, in their order. The end is that of the committed records. */
export async function listOffsets(
  topic_id: string,
  partitions: number[],
  at: "EARLIEST" | "LATEST",
  signal: AbortSignal,
) {
  const results = [];
  for (let first = 0; first < partitions.length; first += QUERIES_MAX) {
    const queries = partitions
      .slice(first, first + QUERIES_MAX)
      .map((partition) => ({ partition: { topic_id, partition }, position: `OFFSET_POSITION_${at}` as const }));
    results.push(...(await call("BatchService/ListOffsets", { queries }, signal)).results);
  }
  return results;
}

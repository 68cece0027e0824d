// The open transactions that hold up the readers of a topic or a queue.
import type { Topic } from "catamaran/v1";
import { useRef } from "preact/hooks";
import { call } from "../../api/client";
import { useCall, usePoll } from "../../api/poll";
import { PARTITIONS_MAX } from "../../api/records";
import { count, plural, sum } from "../../lib/format";
import { link } from "../../lib/route";
import { Age } from "../../ui/marks";
import { Notice } from "../../ui/states";

const NAMED_MAX = 5;

/** Names the transactions of these producers, as far as the user can see them. */
export function TransactionNames({ producerIds }: { producerIds: string[] }) {
  const ids = [...new Set(producerIds)];
  const producer_ids = ids.slice(0, NAMED_MAX);
  const listed = useCall("TransactionService/ListTransactions", ids.length > 0 && { producer_ids }).data;
  return (
    <ul class="plain">
      {producer_ids.map((producerId) => {
        const known = listed?.transactions.find(({ producer }) => producer?.producer_id === producerId);
        return known ? (
          <li key={producerId}>
            <a href={link(["transactions", known.id])}>{known.id}</a>, open for <Age ms={known.age_ms} />
          </li>
        ) : (
          <li key={producerId}>A transaction of producer {producerId}</li>
        );
      })}
      {ids.length > NAMED_MAX && <li class="muted">and {count(ids.length - NAMED_MAX)} more</li>}
    </ul>
  );
}

/** The partitions whose committed records end before their other ones. */
async function findHeld({ topic_id, partitions }: Topic, signal: AbortSignal) {
  const queries = partitions
    .slice(0, PARTITIONS_MAX)
    .map(({ partition }) => ({ partition: { topic_id, partition }, position: "OFFSET_POSITION_LATEST" as const }));
  const ends = async (level: "COMMITTED" | "UNCOMMITTED") =>
    (await call("BatchService/ListOffsets", { queries, isolation_level: `ISOLATION_LEVEL_READ_${level}` }, signal))
      .results;
  // In this order, a record that arrives in between doesn't look held.
  const [all, committed] = [await ends("UNCOMMITTED"), await ends("COMMITTED")];
  return committed.flatMap(({ offset, error }, partition) => {
    const behind = Number(all[partition]?.offset) - Number(offset);
    return !error && Number(offset) >= 0 && behind > 0 ? [{ partition, offset, behind }] : [];
  });
}

/** Shows only the transactions that are open at two polls in a row, since short ones are usual. */
export function HeldRecords({ topic, canRead }: { topic: Topic; canRead: boolean }) {
  const before = useRef(new Map<number, string>());
  const load = async (signal: AbortSignal) => {
    const held = await findHeld(topic, signal);
    const lasting = held.filter(({ partition, offset }) => before.current.get(partition) === offset);
    before.current = new Map(held.map(({ partition, offset }) => [partition, offset]));
    // A read that fails leaves out only a name.
    const reads = await Promise.all(
      lasting
        .slice(0, canRead ? NAMED_MAX : 0)
        .map(({ partition, offset }) =>
          call("ConsumerService/Fetch", { topic: topic.name, partition, offset, max_records: 1 }, signal).catch(
            () => undefined,
          ),
        ),
    );
    return { lasting, producerIds: reads.flatMap((read) => read?.open_transaction?.producer_id ?? []) };
  };
  const { data } = usePoll(load, [topic.topic_id, topic.partitions.length, canRead]);
  if (!data?.lasting.length) return null;
  const offsets = plural(sum(data.lasting.map(({ behind }) => behind)), "record");
  const places = data.lasting.length === 1 ? `${topic.name}-${data.lasting[0]?.partition}` : undefined;
  return (
    <Notice tone="warning" title={`An open transaction holds back up to ${offsets}`}>
      <p>
        In {places ?? plural(data.lasting.length, "partition")}, this page and other readers of committed records wait
        until it ends.
        {topic.partitions.length > PARTITIONS_MAX &&
          ` Only the first ${count(PARTITIONS_MAX)} partitions were checked.`}
      </p>
      <TransactionNames producerIds={data.producerIds} />
    </Notice>
  );
}

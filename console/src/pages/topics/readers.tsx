// The groups and queues that depend on a topic.
import type { QueueSummary } from "catamaran/v1";
import { call } from "../../api/client";
import { type Polled, SELDOM, usePoll } from "../../api/poll";
import { count, plural, sum } from "../../lib/format";
import { Card } from "../../ui/layout";
import { Aged } from "../../ui/marks";
import { Loaded, Notice } from "../../ui/states";
import { Table } from "../../ui/table";
import { lagOf } from "../groups/lag";
import { GroupLink, QueueLink } from "../links";
import { workersOf } from "../queues/queues";

/** Of each kind. Each takes a call. */
const READERS_MAX = 50;
const QUEUES_MAX = 1000;

interface Reader {
  name: string;
  kind: "Group" | "Queue";
  clients?: number;
  /** Its lag or its unfinished records in this topic. Absent: not known. */
  records?: number;
  ageMs?: number;
}

interface Found {
  readers: Reader[];
  /** The queues that write their dead letters to the topic. */
  writers: string[];
  isComplete: boolean;
}

const highest = (ages: (string | undefined)[]) => Math.max(0, ...ages.map((age) => Number(age ?? 0)));

async function describeGroup(topic: string, name: string, signal: AbortSignal): Promise<Reader[]> {
  const group = await call("GroupService/DescribeGroup", { group: name }, signal).catch(() => undefined);
  if (!group) return [{ name, kind: "Group" }];
  const positions = group.positions.filter(({ committed }) => committed?.topic === topic);
  const lags = positions.map(lagOf);
  const records = lags.includes(-1) ? undefined : sum(lags);
  const ageMs = highest(positions.map(({ lag_ms }) => lag_ms));
  // The group can have left the topic since it was listed.
  return positions.length > 0 ? [{ name, kind: "Group", clients: group.members.length, records, ageMs }] : [];
}

async function describeQueue(topic: string, queue: QueueSummary, signal: AbortSignal): Promise<Reader> {
  const described = await call("QueueService/DescribeQueue", { queue: queue.name }, signal).catch(() => undefined);
  const partitions = described?.partitions.filter((each) => each.topic === topic);
  const reader = { name: queue.name, kind: "Queue", clients: workersOf(queue) } as const;
  if (!partitions || partitions.some(({ error }) => error)) return reader;
  const records = sum(
    partitions.flatMap(({ counts }) => [counts?.waiting, counts?.locked, counts?.delayed, counts?.scheduled]),
  );
  return { ...reader, records, ageMs: highest(partitions.map(({ counts }) => counts?.oldest_age_ms)) };
}

async function findReaders(topic: string, signal: AbortSignal): Promise<Found> {
  const [groups, queues] = await Promise.all([
    call("GroupService/ListGroups", { topic, page_size: READERS_MAX }, signal).catch(() => undefined),
    call("QueueService/ListQueues", { page_size: QUEUES_MAX }, signal).catch(() => undefined),
  ]);
  const listed = queues?.queues ?? [];
  const reading = listed.filter(({ topics }) => topics.includes(topic));
  const readers = await Promise.all([
    ...reading.slice(0, READERS_MAX).map((queue) => describeQueue(topic, queue, signal)),
    ...(groups?.groups ?? []).map(({ group }) => describeGroup(topic, group, signal)),
  ]);
  return {
    readers: readers.flat(),
    writers: listed.filter((queue) => queue.dead_letter_topic === topic).map(({ name }) => name),
    isComplete:
      groups?.next_page_token === "" && !groups.incomplete && queues?.next_page_token === "" && !reading[READERS_MAX],
  };
}

const useReaders = (topic: string) => usePoll((signal) => findReaders(topic, signal), topic, SELDOM);

const ReaderTable = ({ from }: { from: Polled<Found> }) => (
  <Loaded from={from}>
    {({ readers, writers, isComplete }) => (
      <>
        {!isComplete && (
          <Notice tone="warning">
            There might be more readers: the groups or queues couldn't all be listed, or there are too many to show.
          </Notice>
        )}
        {writers.length > 0 && (
          <Notice tone="info">
            This topic has the dead letters of {plural(writers.length, "queue")}:{" "}
            {writers.slice(0, READERS_MAX).join(", ")}.
          </Notice>
        )}
        <Table
          label="Readers"
          rows={readers}
          id={({ name }) => name}
          empty={<p class="none">No group or queue that you can see reads this topic.</p>}
          columns={[
            {
              title: "Reader",
              cell: ({ name, kind }) => (kind === "Group" ? <GroupLink name={name} /> : <QueueLink name={name} />),
            },
            { title: "Kind", cell: ({ kind }) => kind },
            { title: "Clients", style: "number minor", cell: ({ clients }) => count(clients) },
            {
              title: "Unfinished offsets",
              style: "number",
              cell: ({ records, ageMs }) => <Aged ms={ageMs}>{count(records)}</Aged>,
            },
          ]}
        />
      </>
    )}
  </Loaded>
);

export const Readers = ({ topic }: { topic: string }) => (
  <Card>
    <ReaderTable from={useReaders(topic)} />
  </Card>
);

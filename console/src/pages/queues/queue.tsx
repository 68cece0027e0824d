import type { DescribeQueueResponse, QueuePartition, QueueSummary } from "catamaran/v1";
import { call } from "../../api/client";
import { usePoll } from "../../api/poll";
import { useRights } from "../../api/rights";
import { compact, count, plural } from "../../lib/format";
import { link } from "../../lib/route";
import { Chart } from "../../ui/chart";
import { Card, Facts, Figures, Page, Views } from "../../ui/layout";
import { Failures } from "../../ui/marks";
import { Loaded, NotAllowed, Notice } from "../../ui/states";
import { PagedTable } from "../../ui/table";
import { TopicLink } from "../links";
import { GroupSettings } from "../settings/scopes";
import { TransactionNames } from "../transactions/open_transactions";
import { QueueActions } from "./queue_actions";
import { COUNT_COLUMNS, oldestAge, workersOf } from "./queues";
import { Dropped, Scheduled } from "./scheduled";
import { Workers } from "./workers";

const Topics = ({ names }: { names: string[] }) => (
  <ul class="plain">
    {names.map((name) => (
      <li key={name}>
        <TopicLink name={name} />
      </li>
    ))}
  </ul>
);

function Problems({ queue, partitions }: DescribeQueueResponse) {
  const stuck = partitions.find((each) => each.dead_letter_error)?.dead_letter_error;
  return (
    <>
      {queue?.held_up && (
        <Notice tone="warning" title="The queue is held up">
          <p>{queue.held_up}</p>
        </Notice>
      )}
      {queue?.jobs_at_risk && (
        <Notice tone="warning" title="Jobs are at risk">
          <p>{queue.jobs_at_risk}</p>
        </Notice>
      )}
      {queue?.error && (
        <Notice tone="warning" title="The figures lack some partitions">
          <p>{queue.error.message}</p>
        </Notice>
      )}
      {stuck && (
        <Notice tone="warning" title={`The queue can't write ${plural(queue?.counts?.dying, "dead letter")}`}>
          <p>{stuck.message}</p>
        </Notice>
      )}
    </>
  );
}

function Summary({ queue, partitions, time }: { queue: QueueSummary; partitions: QueuePartition[]; time: number }) {
  const { name, counts, topics, dead_letter_topic, error } = queue;
  const waiting = error ? undefined : Number(counts?.waiting);
  const producerIds = partitions.flatMap(({ open_transaction }) => open_transaction?.producer_id ?? []);
  return (
    <>
      <Figures
        of={{
          Waiting: (
            <>
              {count(counts?.waiting)}
              {Number(counts?.behind_transactions) > 0 && (
                <small>{count(counts?.behind_transactions)} behind a transaction</small>
              )}
            </>
          ),
          Locked: count(counts?.locked),
          Delayed: count(counts?.delayed),
          Scheduled: <Scheduled counts={counts} />,
          Dead: <Failures of={counts?.dead} />,
          Oldest: oldestAge(counts),
          Workers: count(workersOf(queue)),
        }}
      />
      <div class="columns">
        <Card title="Queue">
          <Facts
            of={{
              Topics: <Topics names={topics} />,
              "Dead letters": dead_letter_topic ? <TopicLink name={dead_letter_topic} /> : "None",
              "Deleted unfinished": Number(counts?.deleted) > 0 && `Up to ${plural(counts?.deleted, "record")}`,
              "Dropped, expired": Number(counts?.dropped_expired) > 0 && <Failures of={counts?.dropped_expired} />,
              "Dropped, invalid time": Number(counts?.dropped_invalid) > 0 && <Failures of={counts?.dropped_invalid} />,
              "Waits for": producerIds.length > 0 && <TransactionNames producerIds={producerIds} />,
            }}
          />
        </Card>
        <Card title="In the last minute">
          <Facts
            of={{
              Accepted: count(counts?.accepted_last_minute),
              Failed: <Failures of={counts?.failed_last_minute} tone="warning" />,
              Died: <Failures of={counts?.died_last_minute} />,
            }}
          />
        </Card>
        <Chart id={`queue/${name}`} title="Waiting" time={time} format={compact} lines={{ records: waiting }} />
      </div>
    </>
  );
}

/** Links to the first record that isn't finished. */
const PartitionLink = ({ topic, partition, start_offset, counts, error, dead_letter_error }: QueuePartition) => (
  <>
    <a href={link(["topics", topic, "records"], { partition, from: start_offset })}>
      {topic}-{partition}
    </a>
    <small>{(error ?? dead_letter_error)?.message}</small>
    <Dropped counts={counts} />
  </>
);

const Partitions = ({ partitions }: DescribeQueueResponse) => (
  <Card>
    <PagedTable<QueuePartition>
      label="Partitions"
      rows={partitions}
      id={({ topic, partition }) => `${topic}-${partition}`}
      empty={<p class="none">The queue reads no partitions that you can see.</p>}
      columns={[
        { title: "Partition", cell: PartitionLink },
        { title: "Start", style: "number minor", cell: (each) => count(each.error ? -1 : each.start_offset) },
        { title: "End", style: "number minor", cell: (each) => count(each.error ? -1 : each.end_offset) },
        ...COUNT_COLUMNS,
      ]}
    />
  </Card>
);

export function QueuePage({ name, view }: { name: string; view?: string }) {
  const rights = useRights("GROUP", name);
  const allowed = rights.data;
  const describe = async (signal: AbortSignal) => ({
    described: await call("QueueService/DescribeQueue", { queue: name }, signal),
    time: Date.now(),
  });
  const answer = usePoll(allowed?.canSee("DESCRIBE") ? describe : false, name);

  const content = (described: DescribeQueueResponse, time: number) => (
    <>
      <Problems {...described} />
      {described.queue && <Summary queue={described.queue} partitions={described.partitions} time={time} />}
      <Views
        path={["queues", name]}
        current={view === "members" ? "workers" : view}
        views={{
          Partitions: <Partitions {...described} />,
          Workers: <Workers {...described} />,
          Settings: allowed?.canSee("DESCRIBE_CONFIGS") && (
            <GroupSettings name={name} canChange={allowed.canChange("ALTER_CONFIGS")} isQueue />
          ),
        }}
      />
    </>
  );
  return (
    <Page
      title={name}
      parent="Queues"
      actions={answer.data && allowed && <QueueActions name={name} {...answer.data.described} rights={allowed} />}
    >
      <Loaded from={rights}>
        {() =>
          allowed?.canSee("DESCRIBE") ? (
            <Loaded from={answer}>{({ described, time }) => content(described, time)}</Loaded>
          ) : (
            <NotAllowed needs="describe on the group with this queue's name" />
          )
        }
      </Loaded>
    </Page>
  );
}

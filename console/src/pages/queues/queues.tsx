import type { QueueCounts, QueueSummary } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { useRights } from "../../api/rights";
import { useSession } from "../../api/session";
import { count, duration, plural } from "../../lib/format";
import { setParams, useParam } from "../../lib/route";
import { Button } from "../../ui/button";
import { Command } from "../../ui/command";
import { DialogButton } from "../../ui/dialog";
import { Badge, Card, Page } from "../../ui/layout";
import { Failures } from "../../ui/marks";
import { Empty, Loaded } from "../../ui/states";
import { type Column, PAGE_ROWS, Table } from "../../ui/table";
import { QueueLink } from "../links";
import { CreateQueue } from "./create_queue";
import { Dropped, Scheduled } from "./scheduled";

/** A queue without unfinished records has no age. */
export const oldestAge = (counts?: QueueCounts) => duration(Number(counts?.oldest_age_ms) || undefined);

/** With Kafka's clients. Undefined if it isn't known. */
export const workersOf = ({ worker_count, member_count }: QueueSummary) =>
  worker_count === undefined ? undefined : worker_count + member_count;

export const needsAttention = ({ held_up, jobs_at_risk, counts }: QueueSummary) =>
  held_up !== "" || jobs_at_risk !== "" || Number(counts?.dead) > 0 || Number(counts?.dying) > 0;

/** For the rows of queues and of their partitions. */
export const COUNT_COLUMNS: Column<{ counts?: QueueCounts }>[] = [
  { title: "Waiting", style: "number", cell: ({ counts }) => count(counts?.waiting) },
  { title: "Locked", style: "number minor", cell: ({ counts }) => count(counts?.locked) },
  { title: "Delayed", style: "number minor", cell: ({ counts }) => count(counts?.delayed) },
  { title: "Scheduled", style: "number minor", cell: Scheduled },
  { title: "Dead", style: "number", cell: ({ counts }) => <Failures of={counts?.dead} /> },
  { title: "Oldest", style: "number", cell: ({ counts }) => oldestAge(counts) },
];

export const QueueName = ({ name, counts, error, held_up, jobs_at_risk }: QueueSummary) => (
  <>
    <QueueLink name={name} /> {held_up && <Badge tone="warning">held up</Badge>}{" "}
    {jobs_at_risk && <Badge tone="warning">jobs at risk</Badge>} {error && <Badge tone="warning">incomplete</Badge>}
    {Number(counts?.dying) > 0 && <small>{plural(counts?.dying, "unwritten dead letter")}</small>}
    <Dropped counts={counts} />
  </>
);

const COLUMNS: Column<QueueSummary>[] = [
  { title: "Queue", cell: QueueName },
  ...COUNT_COLUMNS,
  { title: "Workers", style: "number minor", cell: (queue) => count(workersOf(queue)) },
  { title: "Accepted/min", style: "number minor", cell: ({ counts }) => count(counts?.accepted_last_minute) },
  {
    title: "Failed/min",
    style: "number minor",
    cell: ({ counts }) => <Failures of={counts?.failed_last_minute} tone="warning" />,
  },
];

const NoQueues = () => (
  <Empty icon="queues" title="No queues to show">
    <p>Workers share the records of a queue, and settle each record on its own. This creates one:</p>
    <Command words={["queue", "create", "my-queue", "--topic", "TOPIC"]} />
  </Empty>
);

/** The broker asks the leaders about each queue that it lists, so this loads only one page. */
export function QueuesPage() {
  const page_token = useParam("page");
  const list = useCall("QueueService/ListQueues", { page_size: PAGE_ROWS, page_token });
  // An ACL can allow only some names. The first one in the list stands for them.
  const first = list.data?.queues[0]?.name;
  const rights = useRights("GROUP", first).data;
  const isReadOnly = useSession().read_only;
  const create = (first ? rights?.canChange("ALTER_CONFIGS") : list.data && !isReadOnly) && (
    <DialogButton kind="primary" icon="plus" text="Create queue">
      <CreateQueue />
    </DialogButton>
  );
  return (
    <Page title="Queues" actions={create}>
      <Card>
        <Loaded from={list}>
          {({ queues, next_page_token }) => (
            <>
              <Table<QueueSummary>
                label="Queues"
                rows={queues}
                id={({ name }) => name}
                columns={COLUMNS}
                empty={<NoQueues />}
              />
              {(page_token || next_page_token) && (
                <footer>
                  <div class="actions">
                    <Button disabled={!page_token} onClick={() => setParams({ page: "" })}>
                      First
                    </Button>
                    <Button disabled={!next_page_token} onClick={() => setParams({ page: next_page_token })}>
                      Next
                    </Button>
                  </div>
                </footer>
              )}
            </>
          )}
        </Loaded>
      </Card>
    </Page>
  );
}

import type { QueueCounts, QueueSummary } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { count, duration, plural } from "../../lib/format";
import { link, setParams, useParam } from "../../lib/route";
import { Button } from "../../ui/button";
import { Command } from "../../ui/command";
import { Badge, Card, Page } from "../../ui/layout";
import { Empty, Loaded } from "../../ui/states";
import { type Column, PAGE_ROWS, Table } from "../../ui/table";

/** A queue without unfinished records has no age. */
export const oldestAge = (counts?: QueueCounts) => duration(Number(counts?.oldest_age_ms) || undefined);

/** For the rows of queues and of their partitions. */
export const COUNT_COLUMNS: Column<{ counts?: QueueCounts }>[] = [
  { title: "Waiting", style: "number", cell: ({ counts }) => count(counts?.waiting) },
  { title: "Locked", style: "number minor", cell: ({ counts }) => count(counts?.locked) },
  { title: "Delayed", style: "number minor", cell: ({ counts }) => count(counts?.delayed) },
  { title: "Dead", style: "number", cell: ({ counts }) => count(counts?.dead) },
  { title: "Oldest", style: "number", cell: ({ counts }) => oldestAge(counts) },
];

const Name = ({ name, counts, error }: QueueSummary) => (
  <>
    <a href={link(["queues", name])}>{name}</a> {error && <Badge tone="warning">incomplete</Badge>}
    {Number(counts?.dying) > 0 && <small>{plural(counts?.dying, "unwritten dead letter")}</small>}
  </>
);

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
  return (
    <Page title="Queues">
      <Card>
        <Loaded from={list}>
          {({ queues, next_page_token }) => (
            <>
              <Table<QueueSummary>
                label="Queues"
                rows={queues}
                id={({ name }) => name}
                columns={[{ title: "Queue", cell: Name }, ...COUNT_COLUMNS]}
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

import type { DescribeQueueResponse } from "catamaran/v1";
import { count } from "../../lib/format";
import { Command } from "../../ui/command";
import { Card } from "../../ui/layout";
import { Empty } from "../../ui/states";
import { PagedTable } from "../../ui/table";

/** Those of Catamaran's API, and Kafka's clients. */
export function Workers({ queue, workers, members }: DescribeQueueResponse) {
  const rows = [
    ...workers.map((each) => ({ ...each, how: `${each.pulls ? "Pull" : "Stream"} at broker ${each.broker_id}` })),
    ...members.map((each) => ({ ...each, how: `Kafka client ${each.member_id}`, pulls: true, unsettled: -1 })),
  ].map((row, index) => ({ ...row, index }));
  const empty =
    queue?.worker_count === undefined ? (
      <Empty icon="queues" title="The queue's workers aren't known">
        <p>A broker didn't answer.</p>
      </Empty>
    ) : (
      <Empty icon="queues" title="The queue has no workers">
        <p>This starts one, which prints each record and accepts it:</p>
        <Command words={["queue", "receive", queue.name]} />
      </Empty>
    );
  return (
    <Card>
      <PagedTable
        label="Workers"
        rows={rows}
        id={({ index }) => index}
        empty={empty}
        columns={[
          { title: "Client", cell: ({ client_id }) => client_id || <span class="absent">no id</span> },
          { title: "Host", cell: ({ client_host }) => client_host },
          { title: "Connection", style: "minor", cell: ({ how }) => how },
          { title: "Unsettled", style: "number", cell: ({ pulls, unsettled }) => count(pulls ? -1 : unsettled) },
        ]}
      />
    </Card>
  );
}

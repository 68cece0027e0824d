// The deleted topics that can still be brought back.
import { call } from "../../api/client";
import { SELDOM, usePoll } from "../../api/poll";
import { bytes, duration, timestamp } from "../../lib/format";
import { Filter, useFilter } from "../../ui/form";
import { Card, Page } from "../../ui/layout";
import { Empty, Loaded } from "../../ui/states";
import { type Column, PagedTable } from "../../ui/table";
import { type Deleted, idText, TrashActions } from "./trash_actions";

/** The cluster's own limit. */
const TOPICS_MAX = 10_000;

/** The last deletion first. */
async function listTrash(signal: AbortSignal): Promise<Deleted[]> {
  const all: Deleted[] = [];
  let page_token = "";
  do {
    const page = await call("TopicService/ListTopics", { deleted: true, page_token }, signal);
    all.push(
      ...page.topics.flatMap(({ name, topic_id, deletion }) => (deletion ? { name, topic_id, ...deletion } : [])),
    );
    page_token = page.next_page_token;
  } while (page_token && all.length < TOPICS_MAX);
  return all.sort((a, b) => Number(b.revision) - Number(a.revision));
}

function timeLeft({ purge_time_ms }: Deleted) {
  if (Number(purge_time_ms) === 0) return <span class="muted">not scheduled yet</span>;
  const left = Number(purge_time_ms) - Date.now();
  return left >= 1000 ? duration(left) : "a moment";
}

const COLUMNS: Column<Deleted>[] = [
  {
    title: "Topic",
    cell: (topic) => (
      <>
        {topic.name}
        <small class="minor">{idText(topic).slice(0, 8)}</small>
      </>
    ),
  },
  {
    title: "Deleted",
    style: "minor",
    cell: ({ time_ms }) => timestamp(Number(time_ms)).slice(0, -".000".length),
  },
  { title: "By", style: "minor", cell: ({ principal }) => principal },
  { title: "Size", style: "number minor", cell: ({ size_bytes }) => bytes(size_bytes) },
  { title: "Erased in", style: "number", cell: timeLeft },
  { title: "Actions", style: "actions", cell: (topic) => <TrashActions topic={topic} /> },
];

export function TrashPage() {
  const matches = useFilter();
  const empty = (isFiltered: boolean) => (
    <Empty icon="topics" title={isFiltered ? "No deleted topic has this name" : "The trash has no topics to show"}>
      <p>
        A deleted topic stays here for the cluster's <code>trash.retention.ms</code>. If that is 0, it is erased at
        once.
      </p>
    </Empty>
  );
  return (
    <Page title="Trash" parent="Topics">
      <Card>
        <div class="toolbar">
          <Filter label="Filter deleted topics" />
        </div>
        <Loaded from={usePoll(listTrash, "trash", SELDOM)}>
          {(topics) => (
            <PagedTable
              label="Deleted topics"
              rows={topics.filter(({ name }) => matches(name))}
              id={({ topic_id, revision }) => `${topic_id}@${revision}`}
              columns={COLUMNS}
              empty={empty(topics.length > 0)}
            />
          )}
        </Loaded>
      </Card>
    </Page>
  );
}

import type { Topic } from "catamaran/v1";
import { type KeyPage, keysPath, type ListedKey, listKeys } from "../../api/keys";
import { readEvents } from "../../api/records";
import { bytes, duration, plural, sum } from "../../lib/format";
import { linkInPlace, linkWith, navigate, setParams, useParam } from "../../lib/route";
import { flag } from "../../lib/shell";
import { Button } from "../../ui/button";
import { Command } from "../../ui/command";
import { Closing, Dialog, DialogButton } from "../../ui/dialog";
import { Filter, submitting } from "../../ui/form";
import { Card } from "../../ui/layout";
import { LiveBadge } from "../../ui/live_badge";
import { Empty, Loaded } from "../../ui/states";
import { PAGE_ROWS, Table } from "../../ui/table";
import { Inline, keyOf, valueIn } from "../records/payload";
import { KeyDetails } from "./key_details";
import { textToBase64 } from "./key_text";
import { TableNotices } from "./notices";
import type { TableSettings } from "./table_settings";
import { useWatched } from "./watch";

const VALUE_BYTES = 200;
/** Each of the broker's pages is of one partition, so a page here takes several. */
const REQUESTS_MAX = 20;
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

type Row = ListedKey & { partition: number; id: string };

/** Returns at least one. */
async function loadPages(topic: string, prefix: string, first: string, signal: AbortSignal): Promise<KeyPage[]> {
  const pages: KeyPage[] = [];
  let [page_token, page_size] = [first, PAGE_ROWS];
  do {
    const params = { prefix, page_token, page_size, cut: VALUE_BYTES, topic_id: pages[0]?.topic_id };
    const page = await listKeys(topic, params, signal);
    pages.push(page);
    page_token = page.next_page_token;
    page_size -= page.entries.length;
  } while (page_token && page_size > 0 && pages.length < REQUESTS_MAX);
  return pages;
}

/** The first page of each partition: it shows the earliest moment. */
const firstPages = (pages: KeyPage[]) => pages.filter((page, index) => page.partition !== pages[index - 1]?.partition);

/** Returns once these partitions have a later record whose key contains the prefix. */
async function awaitChange(topic: string, prefix: string, pages: KeyPage[], signal: AbortSignal) {
  const params = {
    partition: pages.map(({ partition }) => partition).join(),
    from: pages.map(({ offset }) => offset).join(),
    watch: pages[0]?.topic_id,
    follow: "true",
    ...(prefix && { filter: prefix, in: "key" }),
    decode: "false",
    cut: 1,
    limit: 1,
  };
  for await (const events of readEvents(topic, params, signal)) {
    if (events.some(({ type }) => type === "record")) return;
  }
}

function Summary({ pages, bytesMax }: { pages: KeyPage[]; bytesMax?: number }) {
  const [first, last] = [pages[0]?.partition, pages.at(-1)?.partition];
  const largest = Math.max(...pages.map((page) => page.partition_bytes));
  return (
    <span class="muted summary">
      {first === last ? `Partition ${first} has` : `Partitions ${first} to ${last} have`}{" "}
      {plural(sum(pages.map((page) => page.partition_keys)), "key")}. {first === last ? "It" : "The largest"} takes{" "}
      {bytes(largest)} of {bytesMax && `its ${bytes(bytesMax)} of `}memory.
    </span>
  );
}

function KeyTable({ pages, hasLeases, isSearch }: { pages: KeyPage[]; hasLeases: boolean; isSearch: boolean }) {
  const rows: Row[] = pages.flatMap(({ entries, partition }) =>
    entries.map((entry) => ({ ...entry, partition, id: entry.key_base64 ?? textToBase64(entry.key ?? "") })),
  );
  const hasMore = !!pages.at(-1)?.next_page_token;
  return (
    <Table
      label="Keys"
      rows={rows}
      id={({ partition, id }) => `${partition} ${id}`}
      empty={
        <Empty icon="search" title={hasMore ? "No keys so far" : isSearch ? "No key has this prefix" : "No keys"}>
          {hasMore && <p>The next page has further partitions.</p>}
        </Empty>
      }
      columns={[
        {
          title: "Key",
          cell: (row) => (
            <a class="data clipped" {...linkInPlace({ key: `_${row.id}` })}>
              <Inline of={keyOf(row)} />
            </a>
          ),
        },
        {
          title: "Value",
          cell: (row) => (
            <span class="data clipped">
              <Inline of={valueIn(row)} />
            </span>
          ),
        },
        { title: "Version", style: "number", cell: (row) => row.version },
        hasLeases && { title: "Token", style: "number minor", cell: (row) => row.token },
        hasLeases && { title: "Lifetime", style: "number minor", cell: (row) => duration(row.ttl_ms || -1) },
        { title: "Partition", style: "number minor", cell: (row) => row.partition },
      ]}
    />
  );
}

/** The URL has the prefix ("q"), the token of the page, and "_" with the opened key in base64, which can be empty. */
export function Keys({ topic, table, canWrite }: { topic: Topic; table: TableSettings; canWrite: boolean }) {
  const { name } = topic;
  const [prefix, token, opened] = [useParam("q"), useParam("page"), useParam("key")];
  const isLive = useParam("paused") === "";
  const hasLeases = table.mode === "write";
  const listed = useWatched(
    (signal) => loadPages(name, prefix, token, signal),
    isLive && ((pages, signal) => awaitChange(name, prefix, firstPages(pages), signal)),
    [topic.topic_id, prefix, token],
  );
  const next = listed.data?.at(-1)?.next_page_token;
  const lookUp = () => setParams({ key: `_${textToBase64(prefix)}` });
  return (
    <Card>
      <form class="toolbar" onSubmit={submitting(lookUp)}>
        <Filter label="Key or prefix" />
        <Button disabled={!prefix}>Look up</Button>
      </form>
      <div class="toolbar status">
        {isLive && <LiveBadge hasFailed={!!listed.error} />}
        {listed.data && <Summary pages={firstPages(listed.data)} bytesMax={table.bytesMax} />}
        <div class="actions">
          <Button kind="quiet" icon={isLive ? "pause" : "play"} onClick={() => setParams({ paused: isLive ? 1 : "" })}>
            {isLive ? "Pause" : "Follow"}
          </Button>
          <DialogButton kind="quiet" icon="terminal" text="Command">
            <Dialog title="List these keys in a terminal">
              <div class="stack">
                <Command
                  words={["table", "list", name, flag("--prefix", prefix)]}
                  request={{ path: keysPath(name, { prefix }) }}
                />
              </div>
            </Dialog>
          </DialogButton>
        </div>
      </div>
      <Loaded from={listed}>
        {(pages) => (
          <>
            <TableNotices topic={name} table={table} pages={firstPages(pages)} />
            <KeyTable pages={pages} hasLeases={hasLeases} isSearch={!!prefix} />
          </>
        )}
      </Loaded>
      {(token || next) && (
        <footer>
          <Button disabled={!token} onClick={() => navigate(linkWith({ page: "" }))}>
            First page
          </Button>
          <Button disabled={!next} onClick={() => navigate(linkWith({ page: next }))}>
            Next
          </Button>
        </footer>
      )}
      {opened.startsWith("_") && BASE64.test(opened.slice(1)) && (
        <Closing onClose={() => setParams({ key: "" })}>
          <KeyDetails key={opened} topic={topic} wanted={opened.slice(1)} hasLeases={hasLeases} canWrite={canWrite} />
        </Closing>
      )}
    </Card>
  );
}

import type { TieredTopic, Topic } from "catamaran/v1";
import { useEffect, useMemo, useState } from "preact/hooks";
import { UNREACHABLE } from "../../api/client";
import { listOffsets } from "../../api/offsets";
import { SELDOM, usePoll } from "../../api/poll";
import { PARTITIONS_MAX, type Range, recordsPath } from "../../api/records";
import { bytes, count, plural } from "../../lib/format";
import { setParams, useParam } from "../../lib/route";
import { isTabVisible, useStore } from "../../lib/store";
import { Button } from "../../ui/button";
import { Command } from "../../ui/command";
import { Closing, Dialog, DialogButton } from "../../ui/dialog";
import { Icon } from "../../ui/icon";
import { Card } from "../../ui/layout";
import { LiveBadge } from "../../ui/live_badge";
import { Empty, Failure, Loading, Notice } from "../../ui/states";
import { SearchDownload } from "../topics/tier";
import { ForwardReader } from "./forward_reader";
import { ProduceExample } from "./produce";
import { consumeWords, hasPlace, isSameQuery, type Query, selectionOf, tailLength, useQuery } from "./query";
import { QueryForm } from "./query_form";
import type { Reader, Reading } from "./reader";
import { RecordDetails } from "./record_details";
import { RecordTable } from "./record_table";
import { TailReader } from "./tail_reader";

function Summary({ reading, query }: { reading: Reading; query: Query }) {
  const { records, dropped, scannedRecords, scannedBytes, skipped, fraction } = reading;
  // Going back from the newest records reads dropped ones again, so only a read forward knows the total.
  const found = plural(records.length + (query.from ? dropped : 0), "record");
  return (
    <>
      {query.q && query.from && <progress value={fraction} aria-label="Scanned part of the topic" />}
      <span class="muted summary">
        {query.q && !query.from && dropped > 0 ? `At least ${found}` : found}
        {query.q && ` found in ${count(scannedRecords)} (${bytes(scannedBytes)})`}
        {query.from && dropped > 0 && `. The page keeps the ${count(records.length)} that it read last.`}
        {!query.from && skipped > 0 && `, ${count(skipped)} skipped because they arrived too fast`}
      </span>
    </>
  );
}

/** Downloads all records of the query, not only the shown ones, or gives the command that reads them. */
function Export({ topic, query, isLive, ranges }: { topic: Topic; query: Query; isLive: boolean; ranges?: Range[] }) {
  const from = query.from || `-${tailLength(query, topic.partitions.length)}`;
  // Only a stream of events accepts an offset that is outside of some partitions.
  const offsets = /^\d+$/.test(from) ? ranges?.map((range) => range.from).join() : undefined;
  const params = { ...selectionOf(query, topic.partitions.length), from: offsets ?? from };
  const download = recordsPath(topic.name, { ...params, from: query.from ? params.from : "", download: "true" });
  const words = consumeWords(topic.name, query, isLive ? from : `${from}:end`);
  const request = { path: recordsPath(topic.name, { ...params, follow: isLive ? "true" : "" }) };
  return (
    <>
      <DialogButton kind="quiet" icon="terminal" text="Command" followsPage>
        <Dialog title="Read these records in a terminal">
          <div class="stack">
            {words && query.q && hasPlace(query) ? (
              <>
                <Command request={request} />
                <Notice tone="info" title="The command line can find fewer records">
                  <p>
                    <code>--grep</code> doesn't search the names of headers, and doesn't ignore the spaces in JSON.
                  </p>
                </Notice>
                <Command words={words} />
              </>
            ) : (
              <Command words={words} request={request} />
            )}
          </div>
        </Dialog>
      </DialogButton>
      <a class="button quiet" href={download} download>
        <Icon name="download" />
        Download
      </a>
    </>
  );
}

/** Takes the records off the page that retention or a user has deleted since they were read. */
function useLogStarts({ topic_id, partitions }: Topic, query: Query, reader: Reader) {
  const shown = query.partition
    ? [Number(query.partition)]
    : partitions.slice(0, PARTITIONS_MAX).map((each) => each.partition);
  const load = async (signal: AbortSignal) => {
    const results = await listOffsets(topic_id, shown, "EARLIEST", signal);
    return new Map(
      results.flatMap(({ offset, error }, index) => (error ? [] : [[shown[index] ?? -1, Number(offset)]])),
    );
  };
  const { data } = usePoll(
    shown.every(Number.isInteger) && load,
    [topic_id, query.partition, partitions.length],
    SELDOM,
  );
  useEffect(() => data && reader.forgetBefore(data), [data]);
}

interface RecordsProps {
  topic: Topic;
  tier?: TieredTopic;
  canProduce: boolean;
  hasSchema: boolean;
}

export function Records({ topic, tier, canProduce, hasSchema }: RecordsProps) {
  const query = useQuery();
  const [draft, setDraft] = useState(query);
  const [repetitions, setRepetitions] = useState(0);
  const partitionCount = topic.partitions.length;
  const reader = useMemo(() => {
    const selection = selectionOf(query, partitionCount);
    return query.from
      ? new ForwardReader(topic.name, selection, query.from)
      : new TailReader(topic.name, selection, tailLength(query, partitionCount));
  }, [topic.topic_id, partitionCount, JSON.stringify(query), repetitions]);
  useLogStarts(topic, query, reader);
  const reading = useStore(reader.state);
  const { records, isLoading, hasMore, error } = reading;
  const isLive = useParam("paused") === "" && !query.from;
  const isVisible = useStore(isTabVisible);
  const opened = /^(\d+)-(\d+)$/.exec(useParam("record"));

  useEffect(() => () => reader.stop(), [reader]);
  useEffect(() => (isVisible ? reader.resume(isLive) : reader.stop()), [reader, isLive, isVisible]);

  const more = () => {
    if (isLive) setParams({ paused: 1 });
    reader.more();
  };
  const nothing =
    query.q || query.from || hasMore ? (
      <Empty icon="search" title={hasMore ? "No records so far" : "No records found"}>
        <p>
          {hasMore
            ? "Only a part of the topic was read."
            : "A search minds the case. Try another one, or another partition or start."}
        </p>
      </Empty>
    ) : (
      <Empty icon="topics" title={isLive ? "Waiting for the first record" : "No records yet"}>
        {canProduce && !topic.internal && <ProduceExample topic={topic.name} hasSchema={hasSchema} />}
      </Empty>
    );
  return (
    <Card>
      <QueryForm
        query={query}
        draft={draft}
        setDraft={setDraft}
        partitionCount={partitionCount}
        onRepeat={() => setRepetitions(repetitions + 1)}
      />
      <div class="toolbar status">
        {isLive && <LiveBadge hasFailed={!!error} />}
        <Summary reading={reading} query={query} />
        <div class="actions">
          {!query.from && (
            <Button
              kind="quiet"
              icon={isLive ? "pause" : "play"}
              onClick={() => setParams({ paused: isLive ? 1 : "" })}
            >
              {isLive ? "Pause" : "Follow"}
            </Button>
          )}
          {reader instanceof ForwardReader && isLoading && (
            <Button kind="quiet" icon="pause" onClick={() => reader.interrupt()}>
              Stop
            </Button>
          )}
          {isSameQuery(draft, query) ? (
            <Export topic={topic} query={query} isLive={isLive} ranges={reader.ranges} />
          ) : (
            <>
              <span class="muted">Apply the search first.</span>
              <Button kind="quiet" icon="download" disabled>
                Download
              </Button>
            </>
          )}
        </div>
      </div>
      {partitionCount > PARTITIONS_MAX && !query.partition && (
        <Notice tone="info">
          These are the first {count(PARTITIONS_MAX)} partitions. Choose another one by its number.
        </Notice>
      )}
      {tier && query.q && query.from && <SearchDownload tier={tier} ranges={reader.ranges ?? []} />}
      {error && error.reason !== UNREACHABLE && <Failure error={error} />}
      {records.length > 0 ? <RecordTable records={records} /> : isLoading ? <Loading /> : !error && nothing}
      {hasMore && (
        <footer>
          <Button disabled={isLoading} onClick={more}>
            {query.from ? "Continue" : "Show older records"}
          </Button>
        </footer>
      )}
      {opened && (
        <Closing onClose={() => setParams({ record: "" })}>
          <RecordDetails
            key={opened[0]}
            topic={topic.name}
            partition={Number(opened[1])}
            offset={Number(opened[2])}
            decode={query.decode}
          />
        </Closing>
      )}
    </Card>
  );
}

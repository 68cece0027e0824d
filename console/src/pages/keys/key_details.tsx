import type { GetKeyResponse, TableEntry, Topic } from "catamaran/v1";
import { useMemo, useState } from "preact/hooks";
import { type ApiError, call, rpc } from "../../api/client";
import { duration, TIME_ZONE, timestamp } from "../../lib/format";
import { link } from "../../lib/route";
import { flag } from "../../lib/shell";
import { Button } from "../../ui/button";
import { Command } from "../../ui/command";
import { Closing, Dialog } from "../../ui/dialog";
import { Facts } from "../../ui/layout";
import { Empty, Loaded, Notice } from "../../ui/states";
import { Part, SHOWN_BYTES } from "../records/record_details";
import { DeleteKey, PutKey } from "./key_actions";
import { payloadOf, tableWords } from "./key_text";
import { Held } from "./notices";
import { useWatched } from "./watch";

const WAIT_MS = 30_000;

function Ambiguous({ error, choose }: { error: ApiError; choose: (partition: string) => void }) {
  // The broker cuts a long list, perhaps within a number.
  const partitions = (error.metadata.partitions ?? "").split(", ").slice(0, 20);
  return (
    <Notice tone="warning" title="Several partitions have this key">
      <p>{error.message}</p>
      <div class="row">
        {partitions.map((partition) => (
          <Button key={partition} onClick={() => choose(partition)}>
            Show partition {partition}
          </Button>
        ))}
      </div>
    </Notice>
  );
}

function Entry({ topic, entry, hasLeases }: { topic: string; entry: TableEntry; hasLeases: boolean }) {
  const value = useMemo(() => payloadOf(entry.value, SHOWN_BYTES), [entry.value]);
  const record = `${entry.partition}-${entry.version}`;
  return (
    <>
      <Facts
        of={{
          Version: entry.version,
          Token: hasLeases && entry.token,
          Lifetime: entry.ttl_ms > 0 && `${duration(entry.ttl_ms)} after its last put`,
          Partition: entry.partition,
          Time: `${timestamp(Number(entry.timestamp_ms))} (${TIME_ZONE})`,
        }}
      />
      <Part title="Value" stored={value} />
      <a href={link(["topics", topic, "records"], { record })}>Show its record, with headers and schemas</a>
    </>
  );
}

interface KeyDetailsProps {
  topic: Topic;
  /** In base64. */
  wanted: string;
  hasLeases: boolean;
  canWrite: boolean;
}

/** One key, as it is now. */
export function KeyDetails({ topic, wanted, hasLeases, canWrite }: KeyDetailsProps) {
  const [partition, choose] = useState("");
  // A dialog keeps the entry of its opening, so it doesn't overwrite a change that arrives behind it.
  const [change, setChange] = useState<{ deletes: boolean; seen: TableEntry }>();
  const fields = { topic: topic.name, key: wanted, partitions: partition ? [Number(partition)] : undefined };
  const get = (more: object, signal: AbortSignal) =>
    call("TableService/GetKey", { ...fields, topic_id: topic.topic_id, ...more }, signal);
  const answer = useWatched(
    (signal) => get({}, signal),
    ({ entry }, signal) => get({ after_version: entry?.version ?? "-1", max_wait_ms: WAIT_MS }, signal),
    fields,
  );

  const content = ({ entry, misplaced, holds }: GetKeyResponse) => (
    <>
      {partition && (
        <Notice tone="warning" title={`This is only what partition ${partition} has`}>
          <p>Another partition might have a later value.</p>
          <Button onClick={() => choose("")}>Search all partitions</Button>
        </Notice>
      )}
      {misplaced && (
        <Notice tone="info" title="This key is misplaced">
          <p>It isn't in the partition that murmur2 chooses. If a second partition gets it too, look-ups fail.</p>
        </Notice>
      )}
      <Held holds={holds} />
      {entry ? (
        <Entry topic={topic.name} entry={entry} hasLeases={hasLeases} />
      ) : (
        <Empty icon="search" title="There is no such key" />
      )}
      {entry && canWrite && (
        <div class="row">
          <Button onClick={() => setChange({ deletes: false, seen: entry })}>Change</Button>
          <Button onClick={() => setChange({ deletes: true, seen: entry })}>Delete</Button>
        </div>
      )}
    </>
  );
  const Change = change?.deletes ? DeleteKey : PutKey;
  return (
    <>
      <Dialog title={`A key of ${topic.name}`} style="drawer">
        <div class="stack">
          <Part title="Key" stored={payloadOf(wanted)} />
          {answer.error?.reason === "KEY_AMBIGUOUS" ? (
            <Ambiguous error={answer.error} choose={choose} />
          ) : (
            <Loaded from={answer}>{content}</Loaded>
          )}
          <Command
            words={tableWords("get", topic.name, [wanted], flag("--partition", partition))}
            request={rpc("TableService/GetKey", fields)}
          />
        </div>
      </Dialog>
      {change && (
        <Closing onClose={() => setChange(undefined)}>
          <Change topic={topic} seen={change.seen} />
        </Closing>
      )}
    </>
  );
}

import { useMemo } from "preact/hooks";
import { ONCE, usePoll } from "../../api/poll";
import { readRecord, recordsPath, type StoredRecord } from "../../api/records";
import { bytes, timestamp } from "../../lib/format";
import { toHex } from "../../lib/hex";
import { Code } from "../../ui/code";
import { Command } from "../../ui/command";
import { Dialog } from "../../ui/dialog";
import { Icon } from "../../ui/icon";
import { Facts } from "../../ui/layout";
import { Empty, Loaded } from "../../ui/states";
import { Absent, formatsOf, Inline, keyOf, type Payload, valueIn } from "./payload";

const SHOWN_BYTES = 64 * 1024;

function Part({ title, payload }: { title: string; payload: Payload }) {
  const { data, size, isCut } = payload;
  return (
    <section>
      <h3>
        {title}{" "}
        <span class="muted">
          {size === 0 ? <Absent data={data} /> : bytes(size)}
          {isCut && `, of which the first ${bytes(SHOWN_BYTES)} are shown`}
        </span>
      </h3>
      {data && size > 0 && (
        <Code
          views={formatsOf(payload)}
          copy={isCut ? undefined : () => (typeof data === "string" ? data : toHex(data))}
        />
      )}
    </section>
  );
}

function Details({ topic, record }: { topic: string; record: StoredRecord }) {
  const { partition, offset, headers } = record;
  const range = { partition, from: offset, until: offset + 1 };
  const download = (text: string, format: string) => (
    <a class="button" href={recordsPath(topic, { ...range, format, download: "true" })} download>
      <Icon name="download" />
      {text}
    </a>
  );
  return (
    <>
      <Facts of={{ Time: timestamp(record.timestamp_ms), "Leader epoch": record.leader_epoch }} />
      <Part title="Key" payload={keyOf(record)} />
      <Part title="Value" payload={valueIn(record)} />
      {headers.length > 0 && (
        <section>
          <h3>Headers</h3>
          <dl class="facts data">
            {headers.map((header, index) => (
              <div key={index}>
                <dt>{header.key}</dt>
                <dd>
                  <Inline of={valueIn(header)} />
                </dd>
              </div>
            ))}
          </dl>
        </section>
      )}
      <div class="row">
        {download("Value", "raw")}
        {download("Record as JSON", "json")}
      </div>
      <Command
        words={["consume", topic, "--partition", partition, "--offset", `${offset}:${offset + 1}`, "-o", "json"]}
        request={{ path: recordsPath(topic, range) }}
      />
    </>
  );
}

export function RecordDetails({ topic, partition, offset }: { topic: string; partition: number; offset: number }) {
  const answer = usePoll((signal) => readRecord(topic, partition, offset, SHOWN_BYTES, signal), "", ONCE);
  const { data } = answer;
  // The page behind renders with each record that arrives.
  const details = useMemo(() => data && <Details topic={topic} record={data} />, [data]);
  return (
    <Dialog title={`${topic}-${partition}, offset ${offset}`} style="drawer">
      <div class="stack">
        <Loaded from={answer}>
          {() =>
            details ?? (
              <Empty icon="search" title="There is no record at this offset">
                <p>Retention or compaction might have removed it.</p>
              </Empty>
            )
          }
        </Loaded>
      </div>
    </Dialog>
  );
}

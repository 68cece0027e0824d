import { useMemo } from "preact/hooks";
import { ONCE, usePoll } from "../../api/poll";
import { readRecord, recordsPath, type StoredRecord } from "../../api/records";
import { bytes, TIME_ZONE, timestamp } from "../../lib/format";
import { toHex } from "../../lib/hex";
import { Code } from "../../ui/code";
import { Command } from "../../ui/command";
import { Dialog } from "../../ui/dialog";
import { Icon } from "../../ui/icon";
import { Facts } from "../../ui/layout";
import { Empty, Loaded } from "../../ui/states";
import { SchemaLink } from "../links";
import { DeadLetter, letterIn } from "../queues/dead_letter";
import { useAvroSchema } from "./avro_schemas";
import { Absent, decodedIn, formatsOf, Inline, keyOf, type Payload, valueIn } from "./payload";

export const SHOWN_BYTES = 64 * 1024;

interface PartProps {
  title: string;
  stored: Payload;
  decoded?: Payload;
  schemaId?: number;
  misfit?: string;
}

export function Part({ title, stored, decoded, schemaId, misfit }: PartProps) {
  const { data, size } = stored;
  const isCut = stored.isCut || decoded?.isCut;
  const formats = formatsOf(decoded ?? stored, useAvroSchema(decoded?.schemaId));
  const textOf = (view: string) => {
    const shown = decoded && view !== "Bytes" ? decoded.data : data;
    if (typeof shown !== "string") return shown ? toHex(shown) : "";
    return view === "Bytes" || view === "Hex" ? toHex(new TextEncoder().encode(shown)) : shown;
  };
  return (
    <section>
      <h3 class="row">
        {title}
        <span class="muted">
          {size === 0 && !decoded ? <Absent data={data} /> : bytes(size)}
          {decoded?.isCut && `, as JSON ${bytes(decoded.size)}`}
          {isCut && `, of which the first ${bytes(SHOWN_BYTES)} are shown`}
        </span>
        {schemaId !== undefined && <SchemaLink id={schemaId} />}
      </h3>
      {misfit && <p class="muted">It doesn't fit its schema. {misfit}</p>}
      {(decoded || size > 0) && (
        <Code
          views={decoded ? { JSON: formats.JSON ?? formats.Text, Bytes: formatsOf(stored).Hex } : formats}
          copy={isCut ? undefined : textOf}
        />
      )}
    </section>
  );
}

function Details({ topic, record, decode }: { topic: string; record: StoredRecord; decode: string }) {
  const { partition, offset, headers } = record;
  const letter = letterIn(record);
  const range = { partition, from: offset, until: offset + 1, decode };
  const download = (text: string, format: string) => (
    <a class="button" href={recordsPath(topic, { ...range, format, download: "true" })} download>
      <Icon name="download" />
      {text}
    </a>
  );
  return (
    <>
      {letter && <DeadLetter {...letter} />}
      <Facts of={{ Time: `${timestamp(record.timestamp_ms)} (${TIME_ZONE})`, "Leader epoch": record.leader_epoch }} />
      <Part
        title="Key"
        stored={keyOf(record)}
        decoded={decodedIn(record, "key")}
        schemaId={record.key_schema_id}
        misfit={record.key_decode_error}
      />
      <Part
        title="Value"
        stored={valueIn(record)}
        decoded={decodedIn(record, "value")}
        schemaId={record.value_schema_id}
        misfit={record.value_decode_error}
      />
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
        words={[
          "consume",
          topic,
          "--partition",
          partition,
          "--offset",
          `${offset}:${offset + 1}`,
          decode === "all" && "--decode-all",
          "-o",
          "json",
        ]}
        request={{ path: recordsPath(topic, range) }}
      />
    </>
  );
}

interface RecordDetailsProps {
  topic: string;
  partition: number;
  offset: number;
  decode: string;
}

export function RecordDetails({ topic, partition, offset, decode }: RecordDetailsProps) {
  const answer = usePoll(
    (signal) => readRecord(topic, partition, offset, { cut: SHOWN_BYTES, decode }, signal),
    decode,
    ONCE,
  );
  const { data } = answer;
  // The page behind renders with each record that arrives.
  const details = useMemo(() => data && <Details topic={topic} record={data} decode={decode} />, [data]);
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

// The route api/topics/NAME/records (docs/develop/http.md).
import type { Error as ErrorMessage } from "catamaran/v1";
import { type Params, queryString } from "../lib/route";
import { ApiError, type Post, request } from "./client";

/** A key or value is text, null, or base64 if it isn't UTF-8. One that was cut has its full size in bytes. */
export interface Header {
  key: string;
  value?: string | null;
  value_base64?: string;
  value_bytes?: number;
}

export interface StoredRecord {
  partition: number;
  offset: number;
  timestamp_ms: number;
  key?: string | null;
  key_base64?: string;
  key_bytes?: number;
  value?: string | null;
  value_base64?: string;
  value_bytes?: number;
  /** Of a key or value that has a schema: its content as JSON, which is cut like the bytes. */
  key_decoded?: string;
  key_decoded_bytes?: number;
  key_decode_error?: string;
  key_schema_id?: number;
  value_decoded?: string;
  value_decoded_bytes?: number;
  value_decode_error?: string;
  value_schema_id?: number;
  headers: Header[];
  leader_epoch: number;
}

export type NewRecord = Partial<
  Pick<StoredRecord, "partition" | "key" | "key_base64" | "value" | "value_base64" | "headers">
>;

export interface Range {
  partition: number;
  from: number;
  until: number | null;
  log_start: number;
  log_end: number;
}

export interface Progress {
  scanned_records: number;
  scanned_bytes: number;
  skipped: number;
  /** The number of offsets that are left. */
  remaining: number;
  /** The `from` of a read that continues this one. */
  next: string;
}

export type ReadEvent =
  | { type: "start"; data: { partitions: Range[] } }
  | { type: "record"; data: StoredRecord }
  | { type: "progress" | "end"; data: Progress }
  | { type: "error"; data: ErrorMessage };

/** Of one request. */
export const PARTITIONS_MAX = 1000;

export const recordsPath = (topic: string, params: Params = {}) =>
  `api/topics/${encodeURIComponent(topic)}/records${queryString(params)}`;

/** The `schemas` are parameters such as `value_subject`, with which the broker encodes JSON. */
export function produce(
  topic: string,
  record: NewRecord,
  schemas: Params = {},
): Post<{ records: { partition: number; offset: number }[] }> {
  return { path: recordsPath(topic, schemas), body: record };
}

/** The key and value stay strings here: only the object around them is parsed. */
function parseEvent(block: string): ReadEvent[] {
  const lines = block.split("\n");
  const field = (name: string) => lines.find((line) => line.startsWith(`${name}:`))?.slice(name.length + 1);
  const data = field("data");
  const type = field("event")?.trim() ?? "record";
  return data === undefined ? [] : [{ type, data: JSON.parse(data) } as ReadEvent];
}

/** Yields the events as they arrive, several at a time. Throws an ApiError if the stream fails or breaks off. */
export async function* readEvents(topic: string, params: Params, signal: AbortSignal): AsyncGenerator<ReadEvent[]> {
  const response = await request(recordsPath(topic, { ...params, format: "events" }), { signal });
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let unfinished = "";
  for (let isComplete = false; ; ) {
    const chunk = await reader?.read();
    if (!chunk || chunk.done) {
      if (isComplete) return;
      throw ApiError.of(undefined);
    }
    const blocks = (unfinished + chunk.value).split("\n\n");
    unfinished = blocks.pop() ?? "";
    const events = blocks.flatMap(parseEvent);
    const failure = events.find((event) => event.type === "error");
    isComplete ||= events.some((event) => event.type === "end");
    yield events;
    if (failure) throw ApiError.from(failure.data);
  }
}

/** Resolves a `from`, such as a time, to the offsets of these partitions. Reads no records. */
export async function locate(topic: string, partitions: number[], from: string, signal: AbortSignal): Promise<Range[]> {
  const ranges = [];
  for (let first = 0; first < partitions.length; first += PARTITIONS_MAX) {
    const partition = partitions.slice(first, first + PARTITIONS_MAX).join();
    for await (const events of readEvents(topic, { partition, from, until: from }, signal)) {
      ranges.push(...events.flatMap(({ type, data }) => (type === "start" ? data.partitions : [])));
    }
  }
  return ranges;
}

/** Null if the offset has no record. */
export async function readRecord(topic: string, partition: number, offset: number, more: Params, signal: AbortSignal) {
  const params = { partition, from: offset, until: offset + 1, uncommitted: "true", ...more };
  let record: StoredRecord | null = null;
  for await (const events of readEvents(topic, params, signal)) {
    record ??= events.find((event) => event.type === "record")?.data ?? null;
  }
  return record;
}

// The routes of a table (docs/develop/http.md#tables).
import { type Params, queryString } from "../lib/route";
import { request } from "./client";
import type { StoredRecord } from "./records";

export type TableMode = "off" | "read" | "write";

/** Its key and value are as in a record, but only the value is ever cut. */
export interface ListedKey
  extends Pick<StoredRecord, "key" | "key_base64" | "value" | "value_base64" | "value_bytes" | "timestamp_ms"> {
  version: number;
  token: number;
  ttl_ms: number;
}

/** Keys of one partition. */
export interface KeyPage {
  entries: ListedKey[];
  next_page_token: string;
  partition: number;
  offset: number;
  topic_id: string;
  partition_keys: number;
  partition_bytes: number;
  misplaced_keys: number;
  open_transaction?: { producer_id: string; first_offset: number };
}

const pathOf = (topic: string, route: string) => `api/topics/${encodeURIComponent(topic)}/${route}`;

export const keysPath = (topic: string, params: Params) => pathOf(topic, "keys") + queryString(params);

export async function listKeys(topic: string, params: Params, signal: AbortSignal): Promise<KeyPage> {
  return (await request(keysPath(topic, params), { signal })).json();
}

export async function getTableMode(topic: string, signal: AbortSignal): Promise<TableMode> {
  return (await (await request(pathOf(topic, "table"), { signal })).json()).table;
}

// Whether a topic is a table, and of which kind.
import type { Topic } from "catamaran/v1";
import { getTableMode, type TableMode } from "../../api/keys";
import { type Polled, SELDOM, usePoll } from "../../api/poll";
import { Badge } from "../../ui/layout";

export interface TableSettings {
  mode: TableMode;
  /** The topic's table.bytes. Absent for a user who can't read its settings. */
  bytesMax?: number;
}

/** Undefined if the topic was described without its settings. */
export function tableIn(topic?: Topic): TableSettings | undefined {
  if (!topic?.configs.length) return undefined;
  const setting = (wanted: string) => topic.configs.find(({ name }) => name === wanted)?.value;
  return { mode: (setting("table") ?? "off") as TableMode, bytesMax: Number(setting("table.bytes")) || undefined };
}

/** Undefined until it's loaded. If the broker doesn't answer, the topic counts as no table. */
export function useTable({ data, error, isCurrent }: Polled<{ topic?: Topic }>): TableSettings | undefined {
  const topic = isCurrent ? data?.topic : undefined;
  const known = tableIn(topic);
  const asked = usePoll(!!topic && !known && ((signal) => getTableMode(topic.name, signal)), topic?.topic_id, SELDOM);
  const mode = asked.data ?? (error || asked.error ? "off" : undefined);
  return known ?? (mode && { mode });
}

export const TableBadge = ({ of }: { of?: TableSettings }) =>
  of && of.mode !== "off" ? <Badge tone="info">{of.mode} table</Badge> : null;

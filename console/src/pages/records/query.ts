// Which records the page shows. The URL has these parameters.
import { PARTITIONS_MAX } from "../../api/records";
import { type Params, useRoute } from "../../lib/route";
import { flag, type Words } from "../../lib/shell";

/** By the parameters of the records route. */
export const MATCHES = { filter: "Text", regex: "Regex", key: "Exact key", where: "JSON field" };
export const PLACES = { "": "Everywhere", key: "Keys", value: "Values", headers: "Headers" };

export interface Query {
  /** Empty: the newest records. Otherwise "start", an offset, or "@" and a time in milliseconds. */
  from: string;
  /** Empty: all. */
  partition: string;
  /** What to search for. Empty: all records. */
  q: string;
  by: keyof typeof MATCHES;
  in: keyof typeof PLACES;
  /** "all": also data whose schema has no subject that fits the topic. */
  decode: "" | "all";
}

export function useQuery(): Query {
  const { params } = useRoute();
  const text = (name: string) => params.get(name) ?? "";
  const oneOf = <T extends string>(name: string, choices: Record<T, string>, otherwise: T) =>
    Object.hasOwn(choices, text(name)) ? (text(name) as T) : otherwise;
  return {
    from: text("from"),
    partition: text("partition"),
    q: text("q"),
    by: oneOf("by", MATCHES, "filter"),
    in: oneOf("in", PLACES, ""),
    decode: text("decode") === "all" ? "all" : "",
  };
}

export const isSameQuery = (a: Query, b: Query) =>
  (Object.keys(a) as (keyof Query)[]).every((name) => a[name] === b[name]);

export const hasPlace = ({ by }: Query) => by === "filter" || by === "regex";

/** The parameters of the records route that select partitions and records. */
export function selectionOf(query: Query, partitionCount: number): Params {
  const partition = query.partition || (partitionCount > PARTITIONS_MAX ? `0-${PARTITIONS_MAX - 1}` : "");
  return { partition, decode: query.decode, [query.by]: query.q, in: query.q && hasPlace(query) ? query.in : "" };
}

/** How many offsets of each partition are "the newest": about 500 in all. */
export function tailLength(query: Query, partitionCount: number): number {
  return Math.min(Math.ceil(500 / (query.partition ? 1 : partitionCount)), 100);
}

/** The same for `catamaran consume`, unless it lacks this kind of search. */
export function consumeWords(topic: string, query: Query, offset: string): Words | undefined {
  const { q, by } = query;
  if (q && (by === "where" || (hasPlace(query) && query.in))) return undefined;
  const pattern = by === "filter" ? q.replace(/[\\.+*?()|[\]{}^$]/g, "\\$&") : q;
  const search = by === "key" ? ["--key", q, !query.partition && "--all-partitions"] : ["--grep", pattern];
  const flags = [flag("--partition", query.partition), q !== "" && search, query.decode === "all" && "--decode-all"];
  return ["consume", topic, "--offset", offset, flags, "-o", "json"];
}

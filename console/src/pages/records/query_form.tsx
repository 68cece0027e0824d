import { useLayoutEffect, useState } from "preact/hooks";
import { localTime, TIME_ZONE } from "../../lib/format";
import { linkWith, navigate } from "../../lib/route";
import { Button } from "../../ui/button";
import { Checkbox, Input, Select, submitting } from "../../ui/form";
import { hasPlace, isSameQuery, MATCHES, PLACES, type Query } from "./query";

const HOUR_MS = 3_600_000;
const STARTS = { newest: "Newest", oldest: "Oldest", offset: "Offset", time: "Time" };
const EXAMPLES = {
  filter: "Search records",
  regex: "(?i)error|timeout",
  key: "The whole key",
  where: "order.items.0.id=17",
};

function startOf(from: string): keyof typeof STARTS {
  if (from === "") return "newest";
  if (from === "start") return "oldest";
  return from.startsWith("@") ? "time" : "offset";
}

interface QueryFormProps {
  query: Query;
  /** The query as it's typed. */
  draft: Query;
  setDraft: (draft: Query) => void;
  partitionCount: number;
  /** The user has applied the same query again. */
  onRepeat: () => void;
}

/** The start and the decoding take effect at once, and everything else when the form is submitted. */
export function QueryForm({ query, draft, setDraft, partitionCount, onRepeat }: QueryFormProps) {
  const [start, setStart] = useState(startOf(query.from));
  const [hasOptions, showOptions] = useState(false);
  useLayoutEffect(() => {
    setDraft(query);
    setStart(startOf(query.from));
  }, [JSON.stringify(query)]);

  const edit = (changes: Partial<Query>) => setDraft({ ...draft, ...changes });
  const apply = (changes: Partial<Query>) => {
    const next = { ...draft, ...changes };
    if (isSameQuery(next, query)) onRepeat();
    navigate(linkWith({ ...next, by: next.by === "filter" ? "" : next.by }));
  };
  // A new search covers the whole topic. The user can then choose "Newest" to follow the matches.
  const submit = () => apply(draft.q && !query.q && !draft.from ? { from: "start" } : {});
  const chooseStart = (chosen: keyof typeof STARTS) => {
    const anHourAgo = `@${Math.floor(Date.now() / 1000) * 1000 - HOUR_MS}`;
    apply({ from: { newest: "", oldest: "start", offset: "0", time: anHourAgo }[chosen] });
  };
  const editTime = (text: string) => text && edit({ from: `@${new Date(text).getTime()}` });

  return (
    <form class={hasOptions ? "toolbar query" : "toolbar query folded"} onSubmit={submitting(submit)}>
      <Select label="From" options={STARTS} value={start} onChange={chooseStart} />
      {start === "offset" && (
        <Input label="Offset" type="number" min={0} required value={draft.from} onChange={(from) => edit({ from })} />
      )}
      {start === "time" && (
        <Input
          label={`Time (${TIME_ZONE})`}
          type="datetime-local"
          value={localTime(Number(draft.from.slice(1)))}
          onChange={editTime}
        />
      )}
      <Input
        label="Partition"
        type="number"
        min={0}
        max={partitionCount - 1}
        placeholder="All"
        value={draft.partition}
        onChange={(partition) => edit({ partition })}
      />
      <Input
        label="Search"
        type="search"
        placeholder={EXAMPLES[draft.by]}
        value={draft.q}
        onChange={(q) => edit({ q })}
      />
      {/* Only a narrow screen has this button. */}
      <button type="button" class="button options" aria-expanded={hasOptions} onClick={() => showOptions(!hasOptions)}>
        Options
      </button>
      <Select label="Match" options={MATCHES} value={draft.by} onChange={(by) => edit({ by })} />
      {hasPlace(draft) && (
        <Select label="In" options={PLACES} value={draft.in} onChange={(place) => edit({ in: place })} />
      )}
      <Button>Apply</Button>
      <Checkbox label="Decode all" value={!!query.decode} onChange={(all) => apply({ decode: all ? "all" : "" })} />
    </form>
  );
}

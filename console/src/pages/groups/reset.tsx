import type { AlterOffsetsResponse } from "catamaran/v1";
import { ApiError, rpc } from "../../api/client";
import { ONCE, usePoll } from "../../api/poll";
import { count, localTime, plural, sum, TIME_ZONE } from "../../lib/format";
import { flag, type Words } from "../../lib/shell";
import { Action } from "../../ui/action";
import { Checkbox, Input, Select, useForm } from "../../ui/form";
import { Loaded, Notice } from "../../ui/states";
import { Table } from "../../ui/table";
import type { Group } from "./lag";
import { type Move, planReset, TARGETS, type Target } from "./reset_plan";

const HOUR_MS = 3_600_000;
const PREVIEW_ROWS_MAX = 100;

const changeOf = ({ committed, to }: Move) => (Number(committed.offset) < 0 ? 0 : to - Number(committed.offset));

function targetWords({ kind, amount }: Target): Words {
  if (kind === "earliest" || kind === "latest") return [`--to-${kind}`];
  if (kind === "datetime") return ["--to-datetime", new Date(amount).toJSON()?.replace(".000", "") ?? "TIME"];
  return [kind === "shift" ? "--shift-by" : "--to-offset", Number.isNaN(amount) ? "N" : amount];
}

function Preview({ moves }: { moves: Move[] }) {
  const changes = moves.map(changeOf);
  const again = sum(changes.filter((change) => change < 0));
  const skipped = sum(changes.filter((change) => change > 0));
  return (
    <>
      <p>
        The group reads <strong>{plural(Math.abs(again), "record")}</strong> again, and skips{" "}
        <strong>{plural(skipped, "record")}</strong>.
        {moves.length > PREVIEW_ROWS_MAX && ` These are the first of ${count(moves.length)} partitions:`}
      </p>
      <Table
        label="New offsets"
        rows={moves.slice(0, PREVIEW_ROWS_MAX)}
        id={({ committed }) => `${committed.topic}-${committed.partition}`}
        columns={[
          { title: "Partition", cell: ({ committed }) => `${committed.topic}-${committed.partition}` },
          { title: "Committed", style: "number", cell: ({ committed }) => count(committed.offset) },
          { title: "New offset", style: "number", cell: ({ to }) => <strong>{count(to)}</strong> },
          { title: "New lag", style: "number minor", cell: ({ to, end }) => count(end - to) },
        ]}
      />
    </>
  );
}

function done({ results }: AlterOffsetsResponse): string {
  const failed = results.flatMap(({ error }) => error ?? []);
  const changed = `Changed the offsets of ${plural(results.length - failed.length, "partition")}`;
  if (failed[0]) throw new ApiError(failed[0].reason, `${changed}, and ${failed.length} failed: ${failed[0].message}`);
  return `${changed}.`;
}

export function ResetOffsets({ group }: { group: Group }) {
  const [form, bind] = useForm({
    topic: "",
    partition: "",
    kind: "earliest" as Target["kind"],
    time: localTime(Date.now() - HOUR_MS),
    number: "0",
    fence: false,
  });
  const { topic, partition, kind, fence } = form;
  const target = { kind, amount: kind === "datetime" ? Date.parse(form.time) : Number.parseInt(form.number, 10) };
  const all = group.positions.flatMap(({ committed }) => (committed?.topic ? [committed] : []));
  const chosen = all.filter(
    (each) => (!topic || each.topic === topic) && (!partition || each.partition === +partition),
  );
  const isComplete = kind === "earliest" || kind === "latest" || !Number.isNaN(target.amount);
  const plan = usePoll(isComplete && ((signal) => planReset(chosen, target, signal)), [topic, partition, target], ONCE);
  const moves = (plan.isCurrent && !plan.error && plan.data) || [];
  const offsets = moves.map(({ committed: { topic, partition }, to }) => ({ topic, partition, offset: String(to) }));
  const topics = { "": "All topics", ...Object.fromEntries(all.map((each) => [each.topic, each.topic])) };
  const hasMembers = group.members.length > 0;

  return (
    <Action
      title={`Reset the offsets of ${group.group}`}
      verb="Reset offsets"
      request={rpc("GroupService/AlterOffsets", { group: group.group, offsets, fence_members: fence || undefined })}
      words={[
        ["group", "reset-offsets", group.group, flag("--topic", topic), flag("--partition", partition)],
        [targetWords(target), fence && "--fence"],
      ]}
      isBlocked={moves.length === 0 || (hasMembers && !fence)}
      done={done}
      isWide
    >
      <div class="fields">
        <Select label="Resume at" options={TARGETS} {...bind("kind")} />
        {kind === "datetime" && (
          <Input label={`Time (${TIME_ZONE})`} type="datetime-local" required {...bind("time")} />
        )}
        {kind === "offset" && <Input label="Offset" type="number" min={0} required {...bind("number")} />}
        {kind === "shift" && (
          <Input label="Shift" type="number" hint="Negative: read again." required {...bind("number")} />
        )}
        <Select<string> label="Topic" options={topics} {...bind("topic")} />
        <Input label="Partition" type="number" min={0} placeholder="All" {...bind("partition")} />
      </div>
      {hasMembers && (
        <Notice tone="warning">
          <p>The group has {plural(group.members.length, "member")}. Stop them first, or fence them.</p>
          <Checkbox label="Fence the members: they join again and resume at the new offsets" {...bind("fence")} />
        </Notice>
      )}
      {isComplete && <Loaded from={plan}>{(planned) => <Preview moves={planned} />}</Loaded>}
    </Action>
  );
}

import type { AlterOffsetsResponse } from "catamaran/v1";
import { ApiError, rpc } from "../../api/client";
import { atLeast, count, plural, sum } from "../../lib/format";
import { Action } from "../../ui/action";
import { Checkbox, useForm } from "../../ui/form";
import { Loaded, Notice } from "../../ui/states";
import { Table } from "../../ui/table";
import type { Group } from "./lag";
import { PREVIEW_ROWS_MAX, useResetForm } from "./reset_form";
import type { Move } from "./reset_plan";

/** Like the lag, it counts from the first record if no later offset is committed. */
const changeOf = ({ committed, to, start }: Move) => to - Math.max(Number(committed.offset), start);

function Preview({ moves, isRunning }: { moves: Move[]; isRunning: boolean }) {
  const changes = moves.map(changeOf);
  const again = sum(changes.filter((change) => change < 0));
  const skipped = sum(changes.filter((change) => change > 0));
  return (
    <>
      <p>
        The group reads <strong>{atLeast(isRunning, plural(Math.abs(again), "record"))}</strong> again, and skips{" "}
        {isRunning && "up to "}
        <strong>{plural(skipped, "record")}</strong>.
        {isRunning && " Its members read on until you confirm, and the new offsets stay as shown."}
        {moves.some(({ committed }) => Number(committed.offset) < 0) &&
          " A partition without a committed offset counts from its first record."}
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
  const [{ fence }, bind] = useForm({ fence: false });
  const { fields, words, plan, moves, offsets } = useResetForm(
    group.positions.flatMap(({ committed }) => (committed?.topic ? [committed] : [])),
  );
  const hasMembers = group.members.length > 0;

  return (
    <Action
      title={`Reset the offsets of ${group.group}`}
      verb="Reset offsets"
      request={rpc("GroupService/AlterOffsets", { group: group.group, offsets, fence_members: fence || undefined })}
      words={["group", "reset-offsets", group.group, words, fence && "--fence"]}
      isBlocked={moves.length === 0 || (hasMembers && !fence)}
      done={done}
      isWide
    >
      {fields}
      {hasMembers && (
        <Notice tone="warning">
          <p>The group has {plural(group.members.length, "member")}. Stop them first, or fence them.</p>
          <Checkbox label="Fence the members: they join again and resume at the new offsets" {...bind("fence")} />
        </Notice>
      )}
      {plan && <Loaded from={plan}>{(planned) => <Preview moves={planned} isRunning={hasMembers} />}</Loaded>}
    </Action>
  );
}

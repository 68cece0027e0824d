// Asks where partitions resume, for the reset of a group or a queue.
import { ONCE, usePoll } from "../../api/poll";
import { localTime, TIME_ZONE } from "../../lib/format";
import { flag, type Words } from "../../lib/shell";
import { Input, Select, useForm } from "../../ui/form";
import { type Place, planReset, TARGETS, type Target } from "./reset_plan";

const HOUR_MS = 3_600_000;
export const PREVIEW_ROWS_MAX = 100;

const nameOf = ({ topic, partition }: Place) => `${topic}-${partition}`;

function targetWords({ kind, amount }: Target): Words {
  if (kind === "earliest" || kind === "latest") return [`--to-${kind}`];
  if (kind === "datetime") return ["--to-datetime", new Date(amount).toJSON()?.replace(".000", "") ?? "TIME"];
  return [kind === "shift" ? "--shift-by" : "--to-offset", Number.isNaN(amount) ? "N" : amount];
}

/** `plan` is false while the form is incomplete. `moves` and `offsets` are empty until the plan is current. */
export function useResetForm(all: Place[]) {
  const [form, bind] = useForm({
    topic: "",
    partition: "",
    kind: "earliest" as Target["kind"],
    time: localTime(Date.now() - HOUR_MS),
    number: "0",
  });
  const { topic, partition, kind } = form;
  const target = { kind, amount: kind === "datetime" ? Date.parse(form.time) : Number.parseInt(form.number, 10) };
  const chosen = all.filter(
    (each) => (!topic || each.topic === topic) && (!partition || each.partition === +partition),
  );
  const isComplete = kind === "earliest" || kind === "latest" || !Number.isNaN(target.amount);
  const plan = usePoll(isComplete && ((signal) => planReset(chosen, target, signal)), [topic, partition, target], ONCE);
  // The new offsets stay as they were planned. What they mean depends on how far the readers have come since.
  const places = new Map(all.map((each) => [nameOf(each), each]));
  const planned = plan.data?.map((move) => ({
    ...move,
    committed: { ...move.committed, offset: places.get(nameOf(move.committed))?.offset ?? move.committed.offset },
  }));
  const moves = (plan.isCurrent && !plan.error && planned) || [];
  const offsets = moves.map(({ committed: { topic, topic_id, partition }, to }) => ({
    topic,
    topic_id,
    partition,
    offset: String(to),
  }));
  const topics = { "": "All topics", ...Object.fromEntries(all.map((each) => [each.topic, each.topic])) };
  const words = [flag("--topic", topic), flag("--partition", partition), targetWords(target)];
  const fields = (
    <div class="fields">
      <Select label="Resume at" options={TARGETS} {...bind("kind")} />
      {kind === "datetime" && <Input label={`Time (${TIME_ZONE})`} type="datetime-local" required {...bind("time")} />}
      {kind === "offset" && <Input label="Offset" type="number" min={0} required {...bind("number")} />}
      {kind === "shift" && (
        <Input label="Shift" type="number" hint="Negative: read again." required {...bind("number")} />
      )}
      <Select<string> label="Topic" options={topics} {...bind("topic")} />
      <Input label="Partition" type="number" min={0} placeholder="All" {...bind("partition")} />
    </div>
  );
  return { fields, words, plan: isComplete && { ...plan, data: planned }, moves, offsets };
}

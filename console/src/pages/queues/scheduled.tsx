// How the pages of queues show jobs with times.
import type { QueueCounts } from "catamaran/v1";
import { count, duration, plural, sum, TIME_ZONE, timestamp } from "../../lib/format";

/** By the browser's clock. The time can be past, since a queue finds a due job only when it next looks. */
function NextDue({ ms }: { ms: number }) {
  const wait = ms - Date.now();
  return (
    <small class="due" title={`${timestamp(ms)} (${TIME_ZONE})`}>
      {wait > 0 ? `next in ${duration(Math.ceil(wait / 1000) * 1000)}` : "next is due"}
    </small>
  );
}

/** The number of scheduled jobs, and when the first one is due if that is known. */
export const Scheduled = ({ counts }: { counts?: QueueCounts }) => (
  <>
    {count(counts?.scheduled)}
    {Number(counts?.next_due_ms) > 0 && <NextDue ms={Number(counts?.next_due_ms)} />}
  </>
);

/** A line for the jobs that have neither reached a worker nor got a dead letter, if there are any. */
export function Dropped({ counts }: { counts?: QueueCounts }) {
  const causes = [
    Number(counts?.dropped_expired) > 0 && `${count(counts?.dropped_expired)} expired`,
    Number(counts?.dropped_invalid) > 0 && `${count(counts?.dropped_invalid)} with an invalid time`,
  ].filter(Boolean);
  const total = sum([counts?.dropped_expired, counts?.dropped_invalid]);
  return total > 0 ? <small>{`${plural(total, "dropped job")}: ${causes.join(", ")}`}</small> : null;
}

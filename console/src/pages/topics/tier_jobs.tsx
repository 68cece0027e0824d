// Finds out which of a tiered topic's records the bucket still has. Only the command line gives records up, or chooses
// between histories.
import type { LostOffsets, RepairTierResponse, StoredHistory, TieredTopic, UnreadableOffsets } from "catamaran/v1";
import { call } from "../../api/client";
import { bytes, count, plural, timestamp } from "../../lib/format";
import { Command } from "../../ui/command";
import { Job, untilFinished } from "../../ui/job";
import { Notice } from "../../ui/states";
import { Table } from "../../ui/table";

/** Of a verification's table, and of a repair's answer. */
const RANGES_MAX = 100;

const offsets = ({ first_offset, last_offset }: LostOffsets) => `${first_offset} to ${last_offset}`;

interface Unreadable extends UnreadableOffsets {
  partition: number;
  isOnlyCopy: boolean;
}

interface Verified {
  intactBytes: number;
  unreadableOffsets: number;
  /** The first RANGES_MAX. */
  ranges: Unreadable[];
}

/** Each partition up to the end that it had at first, so that this ends also while uploads continue. */
async function verify({ topic, partitions }: TieredTopic, signal: AbortSignal, report: (progress: string) => void) {
  const found: Verified = { intactBytes: 0, unreadableOffsets: 0, ranges: [] };
  for (const { partition, start_offset, uploaded_offset } of partitions) {
    for (let next = Number(start_offset), end = Number(uploaded_offset); next < end; ) {
      report(`Reading ${topic}-${partition}, which has ${plural(end - next, "offset")} left.`);
      const step = await call("TierService/VerifyTier", { topic, partition, from_offset: String(next) }, signal);
      next = Number(step.next_offset);
      // A repair lowers the end if the disks have the rest.
      end = Math.min(end, Number(step.end_offset));
      found.intactBytes += Number(step.intact_bytes);
      for (const range of step.unreadable) {
        const first = Number(range.first_offset);
        found.unreadableOffsets += Number(range.last_offset) - first + 1;
        if (found.ranges.length === RANGES_MAX) continue;
        found.ranges.push({ ...range, partition, isOnlyCopy: first < Number(step.local_start_offset) });
      }
    }
  }
  return found;
}

const Verdict = ({ topic, found: { intactBytes, unreadableOffsets, ranges } }: { topic: string; found: Verified }) =>
  ranges.length === 0 ? (
    <Notice tone="good" title={`All records in the bucket are intact (${bytes(intactBytes)})`} />
  ) : (
    <>
      <Notice tone="bad" title={`The bucket can't serve ${plural(unreadableOffsets, "offset")}`}>
        <p>
          Put the objects back or make them readable. Then repair these partitions.
          {ranges.length === RANGES_MAX && ` The table has only the first ${RANGES_MAX} ranges.`}
        </p>
      </Notice>
      <Table
        label="Unreadable offsets"
        rows={ranges}
        id={({ partition, first_offset }) => `${partition}@${first_offset}`}
        columns={[
          { title: "Partition", cell: ({ partition }) => `${topic}-${partition}` },
          { title: "Offsets", cell: offsets },
          { title: "Copies", cell: ({ isOnlyCopy }) => (isOnlyCopy ? "the only copy" : "also on the disks") },
          { title: "Problem", cell: ({ problem }) => <small>{problem}</small> },
        ]}
      />
    </>
  );

export const VerifyTier = ({ tier }: { tier: TieredTopic }) => (
  <Job
    title={`Verify the bucket's copy of ${tier.topic}`}
    verb="Verify"
    words={["tier", "verify", tier.topic]}
    work={(signal, report) => verify(tier, signal, report)}
    result={(found) => <Verdict topic={tier.topic} found={found} />}
  >
    <p>
      The leaders download all {bytes(tier.usage?.bucket_bytes)} from the bucket, and check their checksums. Closing
      this dialog ends that.
    </p>
  </Job>
);

interface RepairProps {
  topic: string;
  partition: number;
}

const repairWords = ({ topic, partition }: RepairProps) => ["tier", "repair", topic, "--partition", partition];

const Histories = ({ of, ...repaired }: RepairProps & { of: StoredHistory[] }) => (
  <>
    <p>
      Objects of these histories have some of the lost offsets, but nothing proves that they have the same records. A
      history from before a rollback, or of a copy of the cluster, has other records.
    </p>
    <Table
      label="Histories"
      rows={of}
      id={({ id }) => id}
      columns={[
        { title: "History", cell: ({ id }) => <code>{id}</code> },
        { title: "Offsets", cell: offsets },
        { title: "Leader epoch", style: "number minor", cell: ({ leader_epoch }) => count(leader_epoch) },
        { title: "Newest record", cell: ({ newest_record_ms }) => timestamp(Number(newest_record_ms ?? -1)) },
      ]}
    />
    <p>This copies a history's records into a new topic, where you can look at them:</p>
    <Command words={["tier", "restore", repaired.topic, "--as", "NAME", "--history", "ID"]} />
    <p>If it is the right history, this takes its objects:</p>
    <Command words={[repairWords(repaired), "--history", "ID"]} />
  </>
);

function Outcome({ answer: { changed, lost, histories }, ...repaired }: RepairProps & { answer: RepairTierResponse }) {
  if (lost.length === 0)
    return <Notice tone="good" title={changed ? "Repaired without a loss" : "Nothing to repair"} />;
  return (
    <>
      <Notice tone="bad" title="Neither the bucket nor a replica has these offsets">
        <p>
          {lost.map(offsets).join(", ")}
          {lost.length >= RANGES_MAX && ", and possibly later ones"}. If you can get their objects, put them back under
          the same keys, and repair again.
        </p>
      </Notice>
      {histories.length > 0 && <Histories of={histories} {...repaired} />}
      <p>If the records can't be found, this gives them up permanently, so that consumers skip them:</p>
      <Command words={[repairWords(repaired), "--accept-loss"]} />
    </>
  );
}

export const RepairTier = (repaired: RepairProps) => (
  <Job
    title={`Repair ${repaired.topic}-${repaired.partition} in the bucket`}
    verb="Repair"
    words={repairWords(repaired)}
    work={(signal) => {
      const { topic, partition } = repaired;
      return untilFinished(() => call("TierService/RepairTier", { topic, partition }, signal));
    }}
    result={(answer) => <Outcome answer={answer} {...repaired} />}
  >
    <p>
      The leader compares the partition's objects with their index, repairs what it can, and names the offsets that are
      lost. It gives up no records. Only <strong>Verify bucket</strong> reads every byte.
    </p>
  </Job>
);

// Has brokers read their replicas now, and repair what is damaged.
import type { ReplicaVerification, Topic } from "catamaran/v1";
import { ApiError, call } from "../../api/client";
import { bytes, count, plural } from "../../lib/format";
import { Job } from "../../ui/job";
import { Notice } from "../../ui/states";
import { Table } from "../../ui/table";

const ROWS_MAX = 100;

const VERDICTS: Record<string, string> = { REPLICA_VERDICT_REPAIRED: "repaired", REPLICA_VERDICT_DAMAGED: "damaged" };

interface Found {
  replicas: number;
  readBytes: number;
  /** Those that weren't intact. */
  noted: (ReplicaVerification & { broker: number })[];
  /** Why brokers haven't verified all their replicas, as sentences. */
  failures: string[];
}

/** One broker after the other. `expected` has the number of replicas that each must report. */
async function verify(
  topic: string,
  expected: Map<number, number>,
  signal: AbortSignal,
  report: (progress: string) => void,
) {
  const found: Found = { replicas: 0, readBytes: 0, noted: [], failures: [] };
  for (const [broker, replicas] of expected) {
    const before = found.replicas;
    let unfinished: Found["noted"] = [];
    try {
      for (let resume_token = "", finished = false; !finished; ) {
        const part = await call("BrokerService/VerifyReplicas", { broker_id: broker, topic, resume_token }, signal);
        ({ resume_token, finished } = part);
        for (const replica of part.replicas) {
          found.replicas++;
          found.readBytes += Number(replica.read_bytes);
          if (replica.verdict !== "REPLICA_VERDICT_INTACT") found.noted.push({ ...replica, broker });
        }
        unfinished = part.current ? [{ ...part.current, broker }] : [];
        const read = bytes(found.readBytes + Number(part.current?.read_bytes ?? 0));
        report(`Reading on broker ${broker}. So far: ${plural(found.replicas, "replica")}, ${read}.`);
      }
      const missing = replicas - (found.replicas - before);
      if (missing > 0) found.failures.push(`Broker ${broker} has no result for ${plural(missing, "replica")}.`);
    } catch (error) {
      if (signal.aborted) throw error;
      found.noted.push(...unfinished);
      found.failures.push(`Broker ${broker} didn't finish: ${ApiError.of(error).message}`);
    }
  }
  return found;
}

function Verdict({ found: { replicas, readBytes, noted, failures } }: { found: Found }) {
  const open = noted.filter(({ verdict }) => verdict !== "REPLICA_VERDICT_REPAIRED");
  const isDamaged = open.some(({ verdict }) => verdict === "REPLICA_VERDICT_DAMAGED");
  const rows = [...open, ...noted.filter(({ verdict }) => verdict === "REPLICA_VERDICT_REPAIRED")].slice(0, ROWS_MAX);
  return (
    <>
      {open.length === 0 && failures.length === 0 ? (
        <Notice tone="good" title={`All replicas are intact now (${count(replicas)}, ${bytes(readBytes)})`} />
      ) : (
        <Notice
          tone={isDamaged ? "bad" : "warning"}
          title={isDamaged ? "Some records are damaged" : "Not all replicas were checked"}
        >
          {failures.map((failure) => (
            <p key={failure}>{failure}</p>
          ))}
        </Notice>
      )}
      {rows.length > 0 && (
        <Table
          label="Replicas that weren't intact"
          rows={rows}
          id={(row) => rows.indexOf(row)}
          columns={[
            { title: "Partition", cell: ({ topic, partition }) => `${topic || "(hidden)"}-${partition}` },
            { title: "Broker", cell: ({ broker }) => broker },
            { title: "Verdict", cell: ({ verdict }) => VERDICTS[verdict] ?? "unchecked" },
            {
              title: "Damaged offsets",
              cell: ({ damaged }) => damaged.map((each) => `${each.first_offset} to ${each.last_offset}`).join(", "),
            },
            { title: "Problem", cell: ({ problem }) => <small>{problem}</small> },
          ]}
        />
      )}
      {noted.length > ROWS_MAX && (
        <p>
          The table has {ROWS_MAX} of {plural(noted.length, "replica")}.
        </p>
      )}
    </>
  );
}

const Cost = () => (
  <p>
    Each replica reads all its records from the disk, at 64 MiB/s. Damage is repaired from other replicas. Closing this
    dialog ends the verification.
  </p>
);

export function VerifyTopic({ topic: { name, partitions } }: { topic: Topic }) {
  const expected = new Map<number, number>();
  for (const broker of partitions.flatMap(({ replicas }) => replicas)) {
    expected.set(broker, (expected.get(broker) ?? 0) + 1);
  }
  return (
    <Job
      title={`Verify the replicas of ${name}`}
      verb="Verify"
      words={["topic", "verify", name]}
      work={(signal, report) => verify(name, expected, signal, report)}
      result={(found) => <Verdict found={found} />}
    >
      <Cost />
    </Job>
  );
}

export const VerifyBroker = ({ id }: { id: number }) => (
  <Job
    title={`Verify the replicas of broker ${id}`}
    verb="Verify"
    words={["broker", "verify", id]}
    work={(signal, report) => verify("", new Map([[id, 0]]), signal, report)}
    result={(found) => <Verdict found={found} />}
  >
    <Cost />
  </Job>
);

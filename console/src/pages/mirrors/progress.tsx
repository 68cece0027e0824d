// How far a mirror's copy is, as its own pages and a topic's page show it.
import type { MirrorProgress, MirrorState } from "catamaran/v1";
import { SELDOM, useCall } from "../../api/poll";
import { useClusterRights } from "../../api/rights";
import { count, enumWords } from "../../lib/format";
import { link } from "../../lib/route";
import { Badge, type Tone } from "../../ui/layout";
import { Age } from "../../ui/marks";
import { Notice } from "../../ui/states";
import type { Column } from "../../ui/table";

const TONES: Partial<Record<MirrorState, Tone>> = {
  MIRROR_STATE_PROMOTING: "info",
  MIRROR_STATE_FOLLOWING: "good",
  MIRROR_STATE_PAUSED: "warning",
  MIRROR_STATE_RETRYING: "warning",
  MIRROR_STATE_STOPPED: "bad",
};

/** Undefined after the promotion, when a topic has no lag and accepts writes. */
const whileMirrored = (progress?: MirrorProgress) =>
  progress?.state === "MIRROR_STATE_PROMOTED" || progress?.state === "MIRROR_STATE_FORCED" ? undefined : progress;

/** A copy that follows has a problem only while its keys aren't compared yet. Any other problem changes its state. */
const isDoubtful = ({ state, problem }: MirrorProgress) => state === "MIRROR_STATE_FOLLOWING" && problem !== "";

/** The browser's clock might be behind the broker's. */
const ageOf = (ms?: string) => ms && Math.max(0, Date.now() - Number(ms));

/** For the rows of topics and of their partitions. */
export const PROGRESS_COLUMNS: Column<{ progress?: MirrorProgress }>[] = [
  {
    title: "State",
    cell: ({ progress }) =>
      progress && (
        <>
          <Badge tone={TONES[progress.state]}>{enumWords(progress.state, "MIRROR_STATE_")}</Badge>{" "}
          {isDoubtful(progress) && <Badge tone="warning">doubtful</Badge>}
          <small>{progress.problem}</small>
        </>
      ),
  },
  { title: "Lag", style: "number", cell: ({ progress }) => count(whileMirrored(progress)?.lag) },
  {
    title: "Lag time",
    style: "number",
    cell: ({ progress }) => <Age ms={ageOf(whileMirrored(progress)?.complete_as_of_ms)} />,
  },
];

interface Mirrored {
  source: string;
  progress: MirrorProgress;
}

/** Undefined unless the topic is mirrored and the user can describe mirrors. */
export function useMirrored(name: string): Mirrored | undefined {
  const { data } = useCall("MirrorService/DescribeMirrors", useClusterRights().canChange("ALTER") && {}, SELDOM);
  for (const { source, topics } of data?.mirrors ?? []) {
    const progress = whileMirrored(topics.find(({ topic }) => topic === name)?.progress);
    if (progress) return { source, progress };
  }
  return undefined;
}

/** A problem can mean that the records on the topic's page aren't the source's. */
export const MirroredNotice = ({ source, progress, topic }: Mirrored & { topic: string }) => (
  <Notice tone={progress.problem ? "warning" : "info"}>
    <p>
      This topic is mirrored from {source}, and is read-only until it is promoted.{" "}
      <a href={link(["mirrors", source, topic])}>Show mirror</a>
    </p>
    {progress.problem && <p>{progress.problem}</p>}
  </Notice>
);

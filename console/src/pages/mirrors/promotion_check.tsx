// A dry run of a clean promotion. Only the command line promotes.
import type { PromoteMirrorResponse } from "catamaran/v1";
import { call } from "../../api/client";
import { Job, untilFinished } from "../../ui/job";
import type { Tone } from "../../ui/layout";
import { Notice } from "../../ui/states";

const Sentences = ({ tone, title, of }: { tone: Tone; title: string; of: string[] }) =>
  of.length > 0 ? (
    <Notice tone={tone} title={title}>
      {of.map((sentence) => (
        <p key={sentence}>{sentence}</p>
      ))}
    </Notice>
  ) : null;

const Findings = ({ obstacles, notes }: PromoteMirrorResponse) => (
  <>
    {obstacles.length === 0 && <Notice tone="good" title="Nothing blocks a clean promotion now" />}
    <Sentences tone="warning" title="This is left to do" of={obstacles} />
    <Sentences tone="info" title="The promotion leaves this out" of={notes} />
  </>
);

export function PromotionCheck({ source }: { source: string }) {
  const request = { source, validate_only: true };
  return (
    <Job
      title={`Check the promotion of ${source}`}
      verb="Check"
      words={["mirror", "promote", source, "--dry-run"]}
      work={(signal) => untilFinished(() => call("MirrorService/PromoteMirror", request, signal))}
      result={Findings}
    >
      <p>
        This looks at the source once, and names what blocks a clean promotion and what it would leave out. It changes
        nothing. It reads no records: <code>catamaran mirror verify</code> compares those.
      </p>
    </Job>
  );
}

import type { BrokerDescription, RestartMoment } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { Command } from "../../ui/command";
import { Card } from "../../ui/layout";
import { Notice } from "../../ui/states";
import { Verdict } from "../../ui/verdict";
import { Affected } from "../overview/health";
import { isFenced } from "./broker_table";

const QUESTIONS = [
  {
    moment: "RESTART_MOMENT_BEFORE",
    title: "Can I restart this broker?",
    yes: "Yes. The cluster stays available without it.",
    no: "Not now.",
  },
  {
    moment: "RESTART_MOMENT_AFTER",
    title: "Is it back in sync?",
    yes: "Yes. Before you restart the next broker, check its page.",
    no: "Not yet.",
  },
] satisfies { moment: RestartMoment; [text: string]: string }[];

interface Props {
  id: number;
  brokers: BrokerDescription[];
}

/** The check after a restart looks only at the restarted broker. Its "yes" must not hide that another one is down. */
function OthersDown({ ids }: { ids: number[] }) {
  return (
    <Notice tone="warning" title="Yes, but don't restart another broker yet.">
      <Affected brokers={ids} partitions={[]} />
      <p>{ids.length === 1 ? "This broker isn't" : "These brokers aren't"} running.</p>
    </Notice>
  );
}

function Answer({
  id,
  brokers,
  question: { moment, title, yes, no },
}: Props & { question: (typeof QUESTIONS)[number] }) {
  const check = useCall("BrokerService/CheckRestart", { broker_id: id, moment });
  const down = brokers
    .filter(isFenced)
    .flatMap(({ broker }) => (broker && broker.broker_id !== id ? broker.broker_id : []));
  return (
    <Card title={title}>
      <div class="stack">
        <Verdict from={check}>
          {({ may_go_on, obstacles }) =>
            may_go_on && moment === "RESTART_MOMENT_AFTER" && down.length > 0 ? (
              <OthersDown ids={down} />
            ) : (
              <Notice tone={may_go_on ? "good" : "warning"} title={may_go_on ? yes : no}>
                {obstacles.map(({ kind, message, partitions }) => (
                  <div key={kind}>
                    <p>{message}</p>
                    <Affected partitions={partitions} />
                  </div>
                ))}
              </Notice>
            )
          }
        </Verdict>
        <Command words={["broker", "check-restart", id, moment === "RESTART_MOMENT_AFTER" && "--after"]} />
      </div>
    </Card>
  );
}

/** The two questions of a rolling restart. */
export const RestartCheck = (props: Props) => (
  <div class="columns wide">
    {QUESTIONS.map((question) => (
      <Answer key={question.moment} {...props} question={question} />
    ))}
  </div>
);

import type { RestartMoment } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { Command } from "../../ui/command";
import { Card } from "../../ui/layout";
import { Loaded, Notice } from "../../ui/states";
import { Affected } from "../overview/health";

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
    yes: "Yes. You can restart the next broker.",
    no: "Not yet.",
  },
] satisfies { moment: RestartMoment; [text: string]: string }[];

function Answer({ id, question: { moment, title, yes, no } }: { id: number; question: (typeof QUESTIONS)[number] }) {
  const check = useCall("BrokerService/CheckRestart", { broker_id: id, moment });
  return (
    <Card title={title}>
      <div class="stack">
        <Loaded from={check}>
          {({ may_go_on, obstacles }) => (
            <Notice tone={may_go_on ? "good" : "warning"} title={may_go_on ? yes : no}>
              {obstacles.map(({ kind, message, partitions }) => (
                <div key={kind}>
                  <p>{message}</p>
                  <Affected partitions={partitions} />
                </div>
              ))}
            </Notice>
          )}
        </Loaded>
        <Command words={["broker", "check-restart", id, moment === "RESTART_MOMENT_AFTER" && "--after"]} />
      </div>
    </Card>
  );
}

/** The two questions of a rolling restart. */
export const RestartCheck = ({ id }: { id: number }) => (
  <div class="columns wide">
    {QUESTIONS.map((question) => (
      <Answer key={question.moment} id={id} question={question} />
    ))}
  </div>
);

// A record that a queue has written as a dead letter. Any producer can write such headers, so they are only claims.
import { rpc } from "../../api/client";
import { ONCE, useCall } from "../../api/poll";
import type { StoredRecord } from "../../api/records";
import { useRights } from "../../api/rights";
import { plural } from "../../lib/format";
import { link } from "../../lib/route";
import { Action } from "../../ui/action";
import { DialogButton } from "../../ui/dialog";
import { Loaded, Notice } from "../../ui/states";
import { QueueLink } from "../links";
import { DISCARD, outcome, REDRIVE, type Remedy } from "./dead_records";

/** Undefined for another record. */
export function letterIn({ headers }: StoredRecord) {
  // A letter also has the headers of its record, which can be a letter itself.
  const text = (name: string) => headers.findLast(({ key }) => key === `__dlq.errors.${name}`)?.value ?? "";
  const [queue, topic, partition, offset] = [text("group"), text("topic"), text("partition"), text("offset")];
  if (!queue || !topic || !/^\d{1,9}$/.test(partition) || !/^\d{1,18}$/.test(offset)) return undefined;
  const reason = text("message") || "No reason was given";
  return { queue, topic, partition: Number(partition), offset, reason, attempts: text("delivery.count") || undefined };
}

type Letter = NonNullable<ReturnType<typeof letterIn>>;

function DeadRecord({ letter: { queue, topic, partition, offset }, remedy }: { letter: Letter; remedy: Remedy }) {
  const fields = { queue, topic, partition, offset };
  const preview = useCall(remedy.method, { ...fields, validate_only: true }, ONCE);
  const isDead = Number(preview.data?.records) > 0;
  return (
    <Action
      title={`${remedy.verb} ${topic}-${partition}, offset ${offset}`}
      verb={`${remedy.verb} record`}
      request={rpc(remedy.method, fields)}
      words={["queue", remedy.command, queue, "--topic", topic, "--partition", partition, "--offset", offset]}
      isDangerous={remedy === DISCARD}
      isBlocked={!isDead}
      done={(answer) => outcome(remedy, answer)}
    >
      <Loaded from={preview}>
        {({ failed: [failed] }) =>
          isDead ? (
            <p>
              In the queue {queue}, the record {remedy.effect}. Its dead letter stays.
            </p>
          ) : (
            <Notice tone="warning">
              {failed?.error?.message ??
                "The record was redriven already, or discarded, or the queue no longer has it."}
            </Notice>
          )
        }
      </Loaded>
    </Action>
  );
}

export function DeadLetter(letter: Letter) {
  const { queue, topic, partition, offset, reason, attempts } = letter;
  const rights = useRights("GROUP", queue).data;
  return (
    <Notice tone="bad" title={reason}>
      <p>
        <a href={link(["topics", topic, "records"], { partition, from: offset, record: `${partition}-${offset}` })}>
          {topic}-{partition}, offset {offset}
        </a>{" "}
        died in the queue <QueueLink name={queue} />{" "}
        {attempts === "0" ? "without an attempt" : `after ${plural(attempts, "attempt")}`}.
      </p>
      {rights?.canChange("READ") && (
        <div class="row">
          {[REDRIVE, DISCARD].map((remedy) => (
            <DialogButton key={remedy.verb} text={remedy.verb}>
              <DeadRecord letter={letter} remedy={remedy} />
            </DialogButton>
          ))}
        </div>
      )}
    </Notice>
  );
}

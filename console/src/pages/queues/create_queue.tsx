import { rpc } from "../../api/client";
import { useCall } from "../../api/poll";
import { useRights } from "../../api/rights";
import { link } from "../../lib/route";
import { flag } from "../../lib/shell";
import { unitProblem, withoutUnit } from "../../lib/units";
import { Action } from "../../ui/action";
import { Checkbox, Input, Select, useForm } from "../../ui/form";
import { Notice } from "../../ui/states";
import { retentionIn, useDescribed } from "../topics/retention";

const STARTS = { "": "Oldest record", latest: "New records" };

/** It needs a unit: an expiry of "30" would end each job after 30 ms. */
const timeProblem = (text: string) =>
  /^[\d.]+$/.test(text.trim()) ? "Add a unit, such as s, min, h or d." : unitProblem("share.delay.ms", text);

/** A limit that somebody has set wins over unfinished jobs. */
function RetentionWarning({ name }: { name: string }) {
  const topic = useCall("ClusterService/GetMetadata", { topics: [name] }).data?.topics.find(
    (each) => each.name === name,
  );
  const kept = retentionIn(useDescribed(topic));
  if (!kept || (Number(kept.age_ms) < 0 && Number(kept.partition_bytes) < 0 && !kept.is_compacted)) return null;
  return (
    <Notice tone="warning">
      Topic {name} has a retention or is compacted, so it can delete jobs that no worker has finished.
    </Notice>
  );
}

export function CreateQueue() {
  const [form, bind] = useForm({
    name: "",
    topics: "",
    attempts: "",
    lock: "",
    from: "" as keyof typeof STARTS,
    isOrdered: false,
    delay: "",
    expiry: "",
    filter: "",
    ignoresTimes: false,
  });
  const { name, attempts, from, isOrdered } = form;
  const topics = form.topics.split(/[\s,]+/).filter(Boolean);
  const lock = withoutUnit("share.record.lock.duration.ms", form.lock);
  const rights = useRights("GROUP", name);
  const isAllowed = rights.isCurrent && rights.data?.canChange("ALTER_CONFIGS");
  const jobSettings = Object.entries({
    "share.delay.ms": withoutUnit("share.delay.ms", form.delay),
    "share.expiry.ms": withoutUnit("share.expiry.ms", form.expiry),
    "share.filter": form.filter.trim(),
    "share.times": form.ignoresTimes ? "off" : "",
  }).filter(([, value]) => value);
  const settings = Object.entries({
    "share.delivery.count.limit": attempts,
    "share.record.lock.duration.ms": lock,
    "share.auto.offset.reset": from,
    "share.ordering": isOrdered ? "key" : "",
  }).filter(([, value]) => value);

  return (
    <Action
      title="Create a queue"
      verb="Create"
      request={rpc("QueueService/CreateQueue", {
        queue: name,
        topics,
        configs: Object.fromEntries([...settings, ...jobSettings]),
      })}
      words={[
        ["queue", "create", name || "NAME"],
        (topics.length > 0 ? topics : ["TOPIC"]).map((topic) => ["--topic", topic]),
        flag("--attempts", attempts),
        flag("--lock", /^\d+$/.test(lock) ? `${lock}ms` : lock),
        flag("--from", from),
        isOrdered && "--order-by-key",
        jobSettings.map((setting) => ["--config", setting.join("=")]),
      ]}
      isBlocked={!isAllowed}
      done={() => `Created queue ${name}.`}
      next={link(["queues", name])}
    >
      <Input label="Name" required hint={`Dead letters go to the topic dlq.${name || "NAME"}.`} {...bind("name")} />
      {!isAllowed && rights.isCurrent && (
        <Notice tone="warning">No ACL allows you to create a queue with this name.</Notice>
      )}
      <Input label="Topics" required hint="Topics that exist, separated by commas." {...bind("topics")} />
      {[...new Set(topics)].map((topic) => (
        <RetentionWarning key={topic} name={topic} />
      ))}
      <div class="fields">
        <Input label="Attempts" type="number" min={1} placeholder="Default" {...bind("attempts")} />
        <Input
          label="Lock duration"
          placeholder="Default"
          hint="Such as 30s or 5m."
          problem={unitProblem("share.record.lock.duration.ms", form.lock)}
          {...bind("lock")}
        />
        <Select label="Start at" options={STARTS} {...bind("from")} />
      </div>
      <div class="fields">
        <Input
          label="Delay"
          problem={timeProblem(form.delay)}
          placeholder="None"
          hint="Of each record, such as 30m."
          {...bind("delay")}
        />
        <Input
          label="Expiry"
          problem={timeProblem(form.expiry)}
          placeholder="Never"
          hint="After a record is due, such as 1d."
          {...bind("expiry")}
        />
        <Input
          label="Filter"
          placeholder="All records"
          hint="By a header, such as type=mail,sms."
          {...bind("filter")}
        />
      </div>
      <Checkbox label="Deliver the records of each key in order" {...bind("isOrdered")} />
      <Checkbox label="Ignore the headers catamaran.deliver-at and catamaran.expire-at" {...bind("ignoresTimes")} />
    </Action>
  );
}

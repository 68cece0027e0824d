import type { Topic } from "catamaran/v1";
import { rpc } from "../../api/client";
import { useClusterRights, useRights } from "../../api/rights";
import { duration, plural } from "../../lib/format";
import { link } from "../../lib/route";
import { flag } from "../../lib/shell";
import { unitProblem, withoutUnit } from "../../lib/units";
import { Action } from "../../ui/action";
import { Input, Select, useForm } from "../../ui/form";
import { Notice } from "../../ui/states";

const PARTITIONS_MAX = 10_000;
/** A shorter retention without a unit was probably meant in another one. */
const PLAIN_RETENTION_MS_MIN = 3_600_000;
const CLEANUP_POLICIES = {
  "": "The cluster's default",
  delete: "Delete old records",
  compact: "Keep the last record of each key",
  "compact,delete": "Both",
};

/** The cluster fills in the other settings that a table needs. */
const TABLES = { "": "No table", read: "read: producers fill it", write: "write: with conditions and leases" };

export function CreateTopic({ suggestion = "" }: { suggestion?: string }) {
  const [form, bind] = useForm({
    name: suggestion,
    partitions: "",
    replicas: "",
    retention: "",
    cleanup: "" as keyof typeof CLEANUP_POLICIES,
    table: "" as keyof typeof TABLES,
  });
  const { name, partitions, replicas } = form;
  const canCreateAny = useClusterRights().canChange("CREATE");
  const rights = useRights("TOPIC", canCreateAny ? "" : name);
  const isAllowed = canCreateAny || (rights.isCurrent && rights.data?.canChange("CREATE"));
  const settings = Object.entries({
    "retention.ms": withoutUnit("retention.ms", form.retention),
    "cleanup.policy": form.cleanup,
    table: form.table,
  }).filter(([, value]) => value);
  const lacksUnit = /^\s*\d+\s*$/.test(form.retention) && Number(form.retention) < PLAIN_RETENTION_MS_MIN;

  return (
    <Action
      title="Create a topic"
      verb="Create"
      request={rpc("TopicService/CreateTopic", {
        name,
        partition_count: Number(partitions) || undefined,
        replication_factor: Number(replicas) || undefined,
        configs: settings.length > 0 ? Object.fromEntries(settings) : undefined,
      })}
      words={[
        ["topic", "create", name || "NAME"],
        flag("--partitions", partitions),
        flag("--replication-factor", replicas),
        settings.map((setting) => ["--config", setting.join("=")]),
      ]}
      isBlocked={!isAllowed || lacksUnit}
      done={() => `Created topic ${name}.`}
      next={link(["topics", name])}
    >
      <Input label="Name" required hint="Letters, digits, dots, underscores and hyphens." {...bind("name")} />
      {!isAllowed && rights.isCurrent && (
        <Notice tone="warning">No ACL allows you to create a topic with this name.</Notice>
      )}
      <div class="fields">
        <Input
          label="Partitions"
          type="number"
          min={1}
          max={PARTITIONS_MAX}
          placeholder="Default"
          {...bind("partitions")}
        />
        <Input label="Replicas" type="number" min={1} placeholder="Default" {...bind("replicas")} />
      </div>
      <div class="fields">
        <Input
          label="Retention"
          placeholder="Default"
          hint="Such as 12h or 30d. Or: no limit."
          problem={unitProblem("retention.ms", form.retention)}
          {...bind("retention")}
        />
        <Select label="Cleanup" options={CLEANUP_POLICIES} {...bind("cleanup")} />
      </div>
      <Select
        label="Table"
        options={TABLES}
        hint="A table is a compacted topic whose keys can be looked up."
        {...bind("table")}
      />
      {lacksUnit && (
        <Notice tone="warning">
          Add a unit to the retention: ms, s, m, h or d. Without one, records would be deleted after{" "}
          {duration(Number(form.retention))}.
        </Notice>
      )}
    </Action>
  );
}

export function AddPartitions({ topic: { name, partitions } }: { topic: Topic }) {
  const min = partitions.length + 1;
  const [{ total }, bind] = useForm({ total: String(min) });
  return (
    <Action
      title={`Add partitions to ${name}`}
      verb="Add partitions"
      request={rpc("TopicService/CreatePartitions", { name, partition_count: Number(total) })}
      words={["topic", "add-partitions", name, "--partitions", total]}
      done={() => `Topic ${name} now has ${plural(total, "partition")}.`}
    >
      <Input
        label="New number of partitions"
        type="number"
        required
        min={min}
        max={PARTITIONS_MAX}
        {...bind("total")}
      />
      <Notice tone="warning">
        New records with an existing key might go to a different partition. Partitions can't be removed.
      </Notice>
    </Action>
  );
}

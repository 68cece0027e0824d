import type {
  ClusterHealthStatus,
  GetClusterHealthResponse,
  HealthFinding,
  HealthFindingKind,
  HealthSeverity,
  PartitionHealth,
} from "catamaran/v1";
import type { Polled } from "../../api/poll";
import { count, plural, sum } from "../../lib/format";
import { link } from "../../lib/route";
import { Badge, type Tone } from "../../ui/layout";
import { Notice } from "../../ui/states";
import { Verdict } from "../../ui/verdict";
import { BrokerLink } from "../links";

const STATUSES: Record<ClusterHealthStatus, [Tone, string]> = {
  CLUSTER_HEALTH_STATUS_UNSPECIFIED: ["neutral", "The cluster's health isn't known"],
  CLUSTER_HEALTH_STATUS_HEALTHY: ["good", "The cluster is healthy"],
  CLUSTER_HEALTH_STATUS_DEGRADED: ["warning", "The cluster is degraded"],
  CLUSTER_HEALTH_STATUS_UNAVAILABLE: ["bad", "Parts of the cluster are unavailable"],
};

const SEVERITIES: Record<HealthSeverity, [Tone, string]> = {
  HEALTH_SEVERITY_UNSPECIFIED: ["neutral", "unknown"],
  HEALTH_SEVERITY_INFO: ["info", "info"],
  HEALTH_SEVERITY_WARNING: ["warning", "warning"],
  HEALTH_SEVERITY_CRITICAL: ["bad", "critical"],
};

const NEEDS_ATTENTION: [Tone, string] = ["warning", "The brokers are healthy, but work needs attention"];
const SETTINGS_DIFFER: [Tone, string] = ["warning", "The cluster is healthy, but its brokers' settings differ"];

/** The section that shows more about a finding. */
const SECTIONS: Partial<Record<HealthFindingKind, string>> = {
  HEALTH_FINDING_KIND_QUEUE_HELD_UP: "queues",
  HEALTH_FINDING_KIND_QUEUE_HAS_DEAD_RECORDS: "queues",
  HEALTH_FINDING_KIND_JOBS_AT_RISK: "queues",
  HEALTH_FINDING_KIND_RECORDS_MISSED: "groups",
  HEALTH_FINDING_KIND_DISK_FILLING: "brokers",
  HEALTH_FINDING_KIND_TRANSACTION_OPEN_LONG: "transactions",
  HEALTH_FINDING_KIND_TIER_STALLED: "topics",
  HEALTH_FINDING_KIND_TIER_DAMAGED: "topics",
  HEALTH_FINDING_KIND_TABLE_FULL: "topics",
  HEALTH_FINDING_KIND_TABLE_KEYS_MISPLACED: "topics",
  HEALTH_FINDING_KIND_MIRROR_STOPPED: "mirrors",
  HEALTH_FINDING_KIND_MIRROR_BEHIND: "mirrors",
  HEALTH_FINDING_KIND_MIRROR_DIFFERS: "mirrors",
  HEALTH_FINDING_KIND_SETTINGS_DIFFER: "settings",
};

/** The broker's texts have commands in backticks. */
const WithCode = ({ text }: { text: string }) => (
  <>{text.split("`").map((part, index) => (index % 2 ? <code key={index}>{part}</code> : part))}</>
);

export const Affected = ({ brokers = [], partitions }: { brokers?: number[]; partitions: PartitionHealth[] }) => (
  <p class="row">
    {brokers.map((id) => (
      <BrokerLink key={id} id={id} />
    ))}
    {partitions.map(({ topic, partition }) => (
      <a key={`${topic}-${partition}`} href={link(["topics", topic, "partitions"])}>
        {topic}-{partition}
      </a>
    ))}
  </p>
);

function Finding({ finding }: { finding: HealthFinding }) {
  const [tone, severity] = SEVERITIES[finding.severity];
  const section = SECTIONS[finding.kind];
  return (
    <li>
      <Badge tone={tone}>{severity}</Badge>
      <div>
        <p>
          {finding.message} {section && <a href={link([section])}>Show {section}</a>}
        </p>
        {finding.action && (
          <p class="muted">
            Next step: <WithCode text={finding.action} />
          </p>
        )}
        <Affected brokers={finding.broker_ids} partitions={finding.partitions} />
      </div>
    </li>
  );
}

/** Findings about queues come some seconds late, so the page also says what it sees itself. */
export const Health = ({
  from,
  hasTroubledQueue,
}: {
  from: Polled<GetClusterHealthResponse>;
  hasTroubledQueue: boolean;
}) => (
  <Verdict from={from} unknown={STATUSES.CLUSTER_HEALTH_STATUS_UNSPECIFIED[1]}>
    {({ status, findings, counts, controller_id }) => {
      const warnings = findings.filter(({ severity }) => severity !== "HEALTH_SEVERITY_INFO");
      const isAboutWork =
        hasTroubledQueue || warnings.some(({ kind }) => kind !== "HEALTH_FINDING_KIND_SETTINGS_DIFFER");
      const caveat = isAboutWork ? NEEDS_ATTENTION : warnings.length > 0 && SETTINGS_DIFFER;
      const [tone, title] = (status === "CLUSTER_HEALTH_STATUS_HEALTHY" && caveat) || STATUSES[status];
      const running = sum([counts?.brokers_running, counts?.brokers_draining]);
      const brokers = plural(sum([running, counts?.brokers_fenced]), "broker");
      return (
        <section class="card health">
          <Notice tone={tone} title={title}>
            <p>
              {controller_id < 0
                ? "There is no controller, so it isn't known which brokers are running."
                : `Running: ${count(running)} of ${brokers}. Broker ${controller_id} is the controller.`}
            </p>
          </Notice>
          <ul class="findings">
            {findings.map((finding) => (
              <Finding key={finding.kind} finding={finding} />
            ))}
          </ul>
        </section>
      );
    }}
  </Verdict>
);

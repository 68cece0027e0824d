// What a change would delete. Only the broker decides that (TopicService.PreviewDeletion): this file shows its answer.
import type { PreviewDeletionResponse, TopicDeletionPreview } from "catamaran/v1";
import type { ApiError } from "../../api/client";
import type { Polled } from "../../api/poll";
import { atLeast, bytes, count, plural, sum } from "../../lib/format";
import { Badge } from "../../ui/layout";
import { Failures } from "../../ui/marks";
import { Loading, Notice } from "../../ui/states";
import { Table } from "../../ui/table";
import { GroupLink, QueueLink } from "../links";
import { Protected } from "./retention";

const ROWS_MAX = 50;
const NAMES_MAX = 5;

type Preview = PreviewDeletionResponse;

const jobsAtRiskOf = (topics: TopicDeletionPreview[] = []) => topics.flatMap((each) => each.jobs_at_risk);

/**
 * Whether `now` has a topic that `shown` lacks, one that loses more than twice as many records, or more queues that lose
 * scheduled jobs.
 */
export function isWorse(now: Preview, shown?: Preview): boolean {
  const records = new Map(shown?.topics.map((each) => [each.topic, Number(each.records)]));
  return (
    now.unlisted_topic_count > (shown?.unlisted_topic_count ?? 0) ||
    jobsAtRiskOf(now.topics).length > jobsAtRiskOf(shown?.topics).length ||
    now.topics.some((each) => Number(each.records) > 2 * (records.get(each.topic) ?? -1))
  );
}

export const isRefused = (preview?: Preview) => !!preview?.topics.some(({ is_protected }) => is_protected);

const some = (names: string[]) =>
  names.slice(0, NAMES_MAX).join(", ") +
  (names.length > NAMES_MAX ? ` and ${count(names.length - NAMES_MAX)} more` : "");

/** Those with the most unread records first, after those of which that isn't known. */
const readersOf = ({ readers }: TopicDeletionPreview) =>
  readers.toSorted(
    (a, b) => Number(b.unread_records ?? Number.MAX_VALUE) - Number(a.unread_records ?? Number.MAX_VALUE),
  );

function Amount({ topics }: { topics: TopicDeletionPreview[] }) {
  const total = (name: "records" | "bytes" | "bucket_records" | "bucket_bytes" | "total_records") =>
    sum(topics.map((topic) => topic[name]));
  const omissions = [...new Set(topics.flatMap(({ incomplete }) => incomplete || []))];
  const isUpperLimit = topics.some(({ is_upper_limit }) => is_upper_limit);
  const none = omissions.length > 0 ? "This might delete records" : "This deletes no records now";
  const amount = `${count(total("records"))} of ${plural(total("total_records"), "record")}`;
  const limited = isUpperLimit ? `up to ${amount}` : atLeast(omissions.length > 0, amount);
  const title = `This deletes ${limited}, about ${bytes(total("bytes"))}`;
  return (
    <Notice tone={total("records") > 0 ? "bad" : "warning"} title={total("records") > 0 ? title : none}>
      {total("bucket_records") > 0 && (
        <p>
          In the bucket: {plural(total("bucket_records"), "record")} of these, about {bytes(total("bucket_bytes"))}.
        </p>
      )}
      {isUpperLimit && <p>Compaction keeps the last record of each key.</p>}
      {omissions.length > 0 && <p>The numbers might be too low. {omissions.slice(0, NAMES_MAX).join(" ")}</p>}
    </Notice>
  );
}

/** A lower retention can delete a job while it waits, even if it deletes no records now. */
function LostJobs({ topics }: { topics: TopicDeletionPreview[] }) {
  const reasons = jobsAtRiskOf(topics);
  if (reasons.length === 0) return null;
  return (
    <Notice tone="bad" title="This can delete scheduled jobs">
      {reasons.slice(0, NAMES_MAX).map((reason) => (
        <p key={reason}>{reason}</p>
      ))}
      {reasons.length > NAMES_MAX && <p>More queues or topics are affected.</p>}
    </Notice>
  );
}

const OneTopic = ({ topic }: { topic: TopicDeletionPreview }) => (
  <>
    {topic.dead_letters_of.length > 0 && (
      <Notice tone="info">
        This topic has the dead letters of {plural(topic.dead_letters_of.length, "queue")}:{" "}
        {some(topic.dead_letters_of)}.
      </Notice>
    )}
    {topic.readers.length > ROWS_MAX && (
      <p>
        These are {ROWS_MAX} of {plural(topic.readers.length, "reader")}:
      </p>
    )}
    <Table
      label="Readers"
      rows={readersOf(topic).slice(0, ROWS_MAX)}
      id={({ name }) => name}
      empty={topic.incomplete ? <span /> : <p class="muted">No group or queue that you can see reads this topic.</p>}
      columns={[
        {
          title: "Reader",
          cell: ({ name, is_queue }) => (is_queue ? <QueueLink name={name} /> : <GroupLink name={name} />),
        },
        { title: "Kind", cell: ({ is_queue }) => (is_queue ? "Queue" : "Group") },
        { title: "Clients", style: "number minor", cell: ({ member_count }) => count(member_count) },
        {
          title: "Loses unread",
          style: "number",
          cell: ({ unread_records }) => (unread_records === undefined ? "not known" : <Failures of={unread_records} />),
        },
      ]}
    />
  </>
);

function TopicCell(topic: TopicDeletionPreview) {
  const behind = readersOf(topic)
    .filter(({ unread_records }) => unread_records !== "0")
    .map(({ name, unread_records }) => `${name} (${unread_records ? count(unread_records) : "not known"})`);
  return (
    <>
      {topic.topic} {topic.is_protected && <Badge tone="good">protected</Badge>}
      <small>{topic.reasons.join("; ")}</small>
      {behind.length > 0 && <small>Unread by {some(behind)}</small>}
      {topic.dead_letters_of.length > 0 && <small>Has the dead letters of {some(topic.dead_letters_of)}</small>}
    </>
  );
}

/** For a change of one topic. */
export function TopicLoss({ preview: { topics }, hasReasons }: { preview: Preview; hasReasons?: boolean }) {
  const [topic] = topics;
  if (!topic) return <p>There are no records to delete.</p>;
  if (topic.is_protected) return <Protected name={topic.topic} />;
  return (
    <>
      <Amount topics={topics} />
      <LostJobs topics={topics} />
      {hasReasons && <p>From now on, the topic keeps fewer records: {topic.reasons.join("; ")}.</p>}
      <OneTopic topic={topic} />
    </>
  );
}

export const UnknownLoss = ({ title, error }: { title: string; error: ApiError }) => (
  <Notice tone="warning" title={title}>
    <p>
      The check failed with <code>{error.reason}</code>.
    </p>
  </Notice>
);

/** Never shows the numbers of an earlier question, or of before a failure. */
export function PolledLoss({ from: { data, error, isCurrent } }: { from: Polled<Preview> }) {
  if (isCurrent && error) return <UnknownLoss title="It isn't known how many records this deletes" error={error} />;
  return isCurrent && data ? <TopicLoss preview={data} /> : <Loading />;
}

/** For a change of the cluster's settings. */
export function ClusterLoss({ preview: { topics, unlisted_topic_count } }: { preview: Preview }) {
  const refusing = topics.filter(({ is_protected }) => is_protected).map(({ topic }) => topic);
  return (
    <>
      {refusing.length > 0 && (
        <Notice tone="bad" title="The cluster refuses this change">
          <p>
            These topics are protected, and would keep fewer records: {some(refusing)}. First give each of them its own
            value of this setting, or end its protection.
          </p>
        </Notice>
      )}
      {topics.length > 0 && (
        <>
          <Amount topics={topics} />
          <LostJobs topics={topics} />
          <p>
            From now on, {plural(topics.length, "topic")} will keep fewer records.
            {topics.length > ROWS_MAX && ` These ${ROWS_MAX} lose the most:`}
          </p>
          <Table
            label="Topics that lose records"
            rows={topics.toSorted((a, b) => Number(b.records) - Number(a.records)).slice(0, ROWS_MAX)}
            id={({ topic }) => topic}
            columns={[
              { title: "Topic", cell: TopicCell },
              { title: "Loses", style: "number", cell: ({ records }) => count(records) },
              { title: "Size", style: "number minor", cell: (topic) => bytes(topic.bytes) },
            ]}
          />
        </>
      )}
      {unlisted_topic_count > 0 && (
        <Notice tone="warning">
          Not counted here: {plural(unlisted_topic_count, "topic")} that you can't see, or in the trash, will keep fewer
          records.
        </Notice>
      )}
    </>
  );
}

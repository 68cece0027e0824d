import type { SubjectSummary } from "catamaran/v1";
import { SELDOM, useCall } from "../../api/poll";

/** The subjects TOPIC-key and TOPIC-value, if they exist. */
export type TopicSubjects = Partial<Record<"key" | "value", SubjectSummary>>;

/** Asks for a list, since that isn't an error if the subject is missing. Its own name is the first with its prefix. */
function useSummary(subject: string): SubjectSummary | undefined {
  const list = useCall("SchemaService/ListSubjects", { prefix: subject, page_size: 1 }, SELDOM);
  return list.data?.subjects.find(({ latest }) => latest?.subject === subject);
}

export const useTopicSubjects = (topic: string): TopicSubjects => ({
  key: useSummary(`${topic}-key`),
  value: useSummary(`${topic}-value`),
});

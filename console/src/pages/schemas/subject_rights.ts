import { useClusterRights, useRights } from "../../api/rights";

/** Undefined unless the subject is TOPIC-key or TOPIC-value. */
export const topicOf = (subject: string) => /^([\w.-]+)-(?:key|value)$/.exec(subject)?.[1];

/** A subject has the rights of its topic. One without a topic has those of a topic of its name, and of the cluster. */
export function useSubjectRights(subject: string) {
  const topic = topicOf(subject);
  const cluster = useClusterRights();
  const rights = useRights("TOPIC", topic ?? subject);
  const own = rights.isCurrent ? rights.data : undefined;
  const canChange = (operation: "WRITE" | "ALTER") =>
    own?.canChange(operation) || (!topic && cluster.canChange("ALTER"));
  return {
    isKnown: rights.isCurrent,
    canRead: own?.canSee("DESCRIBE") || (!topic && cluster.canSee("DESCRIBE")),
    canRegister: canChange("WRITE"),
    canAlter: canChange("ALTER"),
    /** What an ACL must be for. */
    resource: topic ? `the topic ${topic}` : "a topic with this subject's name",
  };
}

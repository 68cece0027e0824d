// The parts of an ACL in the words of the command line.
import type { Acl, AclOperation, AclResource } from "catamaran/v1";
import { enumWords } from "../../lib/format";
import type { Words } from "../../lib/shell";

export const RESOURCES: Partial<Record<AclResource, string>> = {
  ACL_RESOURCE_TOPIC: "Topic",
  ACL_RESOURCE_GROUP: "Group",
  ACL_RESOURCE_TRANSACTIONAL_ID: "Transactional id",
  ACL_RESOURCE_CLUSTER: "Cluster",
};

export const operationWord = (operation: AclOperation) => enumWords(operation, "ACL_OPERATION_").replace(" ", "-");

/** Those that a call can need. */
export const OPERATIONS: Partial<Record<AclOperation, string>> = Object.fromEntries(
  (["READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"] as const).map(
    (name) => [`ACL_OPERATION_${name}`, operationWord(`ACL_OPERATION_${name}`)],
  ),
);

/** A plain name is a user's. */
export const principalOf = (text: string) => (/^(User|Group):/.test(text) ? text : `User:${text}`);

/** A prefix ends with "*". */
export const nameOf = ({ name, pattern }: Partial<Acl>) => (pattern === "ACL_PATTERN_PREFIXED" ? `${name}*` : name);

/** Such a name looks like a prefix and isn't one. Kafka's clients and the API can store it. */
export const looksLikePrefix = ({ name, pattern }: Acl) =>
  pattern !== "ACL_PATTERN_PREFIXED" && name.length > 1 && name.endsWith("*");

/** Whether `acl` covers a name that no other one of `all` covers. The cluster and internal topics are never open. */
export function isLastOnItsName(acl: Acl, all: Acl[]): boolean {
  const isInternal = /^(__consumer_offsets$|__transaction_state$|__catamaran)/.test(nameOf(acl) ?? "");
  if (acl.resource === "ACL_RESOURCE_CLUSTER" || (acl.resource === "ACL_RESOURCE_TOPIC" && isInternal)) return false;
  const prefixOf = ({ name, pattern }: Acl) =>
    pattern === "ACL_PATTERN_PREFIXED" ? name : name === "*" ? "" : undefined;
  const covers = (other: Acl) => {
    const prefix = prefixOf(other);
    if (prefix === undefined) return prefixOf(acl) === undefined && other.name === acl.name;
    return (prefixOf(acl) ?? acl.name).startsWith(prefix);
  };
  // `all` has `acl` itself.
  return all.filter((other) => other.resource === acl.resource && covers(other)).length <= 1;
}

export function aclFlags(acl: Pick<Acl, "operation" | "resource"> & Partial<Acl>): Words {
  const resource = `--${enumWords(acl.resource, "ACL_RESOURCE_").replace(" ", "-")}`;
  return [
    ["--operation", operationWord(acl.operation)],
    [resource, acl.resource !== "ACL_RESOURCE_CLUSTER" && (nameOf(acl) || "NAME")],
    !!acl.host && acl.host !== "*" && ["--host", acl.host],
  ];
}

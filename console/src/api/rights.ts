// What the user can do. The broker enforces it. The console asks so that it offers only what will work.
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { call } from "./client";
import { type Polled, SELDOM, usePoll } from "./poll";
import { useSession } from "./session";

/** The operations that the pages need for each kind of resource. */
const OPERATIONS = {
  CLUSTER: ["DESCRIBE", "CREATE", "ALTER", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"],
  TOPIC: ["DESCRIBE", "READ", "WRITE", "CREATE", "ALTER", "DELETE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"],
  GROUP: ["DESCRIBE", "READ", "DELETE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"],
  TRANSACTIONAL_ID: ["DESCRIBE", "WRITE"],
} as const;

type Resource = keyof typeof OPERATIONS;
type Operation = (typeof OPERATIONS)[Resource][number];

export class Rights {
  constructor(
    /** Undefined: the broker doesn't enforce permissions. */
    private readonly allowed: Operation[] | undefined,
    private readonly isReadOnly: boolean,
  ) {}

  get isEnforced(): boolean {
    return this.allowed !== undefined;
  }

  canSee(operation: Operation): boolean {
    return this.allowed?.includes(operation) ?? true;
  }

  canChange(operation: Operation): boolean {
    return !this.isReadOnly && this.canSee(operation);
  }
}

export const NO_RIGHTS = new Rights([], true);
export const ClusterRights = createContext(NO_RIGHTS);
export const useClusterRights = () => useContext(ClusterRights);

async function allowedOperations(
  resource: Resource,
  name: string,
  operations: readonly Operation[],
  signal: AbortSignal,
) {
  const answers = await Promise.all(
    operations.map((operation) =>
      call(
        "SecurityService/CheckAccess",
        { operation: `ACL_OPERATION_${operation}`, resource: `ACL_RESOURCE_${resource}`, name },
        signal,
      ),
    ),
  );
  return answers[0]?.enforced ? operations.filter((_, index) => answers[index]?.allowed) : undefined;
}

/** The rights for one resource. A resource other than the cluster needs a name. Each operation takes a call. */
export function useRights(
  resource: Resource,
  name = "",
  operations: readonly Operation[] = OPERATIONS[resource],
): Polled<Rights> {
  const { read_only } = useSession();
  const cluster = useClusterRights();
  const load = async (signal: AbortSignal) =>
    new Rights(await allowedOperations(resource, name, operations, signal), read_only);
  const needsAnswer = cluster.isEnforced && (resource === "CLUSTER" || name !== "");
  const asked = usePoll(needsAnswer && load, [resource, name], SELDOM);
  return cluster.isEnforced ? asked : { data: cluster, isCurrent: true };
}

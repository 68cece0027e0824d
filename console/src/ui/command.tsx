// Shows how to do the same in a terminal.
import { type Session, userOf, useSession } from "../api/session";
import { flag, shell, type Words } from "../lib/shell";
import { Snippet } from "./code";

const DEFAULT_ADDRESS = /^(localhost|127\.0\.0\.1):7400$/;

/** The command for this cluster and user. Without the address, it could change another cluster. */
export function catamaran(session: Session, words: Words): string {
  const listener = session.listeners.find(({ protocol }) => protocol === "grpc");
  const address = listener && !DEFAULT_ADDRESS.test(listener.address) ? listener.address : "";
  const user = userOf(session);
  return shell([
    "catamaran",
    words,
    flag("-b", address),
    user ? ["--user", user] : listener?.tls === "required" && "--tls",
  ]);
}

/** A GET, or a POST if there is a body. */
export function curl(session: Session, { path, body }: { path: string; body?: object }): string {
  const data = body && ["-H", "Content-Type: application/json", "-d", JSON.stringify(body)];
  return shell(["curl", flag("-u", userOf(session)), new URL(path, location.href).href, data]);
}

interface CommandProps {
  /** The words after "catamaran". Absent: the command line can't do this. */
  words?: Words;
  /** What the command reads from standard input. */
  input?: string;
  request?: { path: string; body?: object };
}

export function Command({ words, input, request }: CommandProps) {
  const session = useSession();
  const pipe = input === undefined ? "" : `${shell(["printf", "%s", input])} | `;
  return (
    <Snippet
      variants={{ catamaran: words && pipe + catamaran(session, words), curl: request && curl(session, request) }}
    />
  );
}

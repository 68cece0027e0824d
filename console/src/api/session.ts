// Who the user is. The login itself is a cookie that scripts can't read.
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { ApiError, request, send } from "./client";

type Requirement = "off" | "optional" | "required";

export interface Listener {
  /** Empty for the default listener of its protocol. */
  name: string;
  protocol: "grpc" | "kafka";
  address: string;
  tls: Requirement;
  login: Requirement;
  mechanisms: string[];
}

export interface Session {
  /** Empty if the user must log in. */
  principal: string;
  groups: string[];
  login: Requirement;
  /** The ways to log in on this connection. */
  password: boolean;
  oidc: boolean;
  /** The login ends soon, and the provider can give a later one. */
  refresh: boolean;
  read_only: boolean;
  broker_id: number;
  version: string;
  listeners: Listener[];
  /** Empty or absent if the broker has no `listen.schemas`. */
  schema_registry_url?: string;
}

const PLACE_BEFORE_LOGIN = "catamaran.place";

export const SessionContext = createContext<Session | undefined>(undefined);

export function useSession(): Session {
  const session = useContext(SessionContext);
  if (!session) throw new Error("useSession needs a SessionContext");
  return session;
}

/** Empty without a login. */
export const userOf = ({ principal }: Session) =>
  principal === "User:ANONYMOUS" ? "" : principal.slice("User:".length);

export async function getSession(signal: AbortSignal): Promise<Session> {
  return (await request("api/session", { signal })).json();
}

/** If that fails, the next call tries again, until the login ends. */
export async function refreshLoginIfDue(): Promise<void> {
  try {
    const { refresh } = await getSession(AbortSignal.timeout(10_000));
    if (refresh) await send({ path: "api/session/oidc", body: { grant: "refresh" } });
  } catch {}
}

export async function logIn(user: string, password: string): Promise<void> {
  await send({ path: "api/session/login", body: { user, password } });
}

/** Loads the page again, so that nothing of this user stays in its memory. */
export async function logOut(): Promise<void> {
  await send({ path: "api/session/logout", body: {} });
  location.reload();
}

export async function startOidcLogin(): Promise<void> {
  const body = { redirect_uri: location.origin + location.pathname };
  const { url } = await send<{ url: string }>({ path: "api/session/oidc", body });
  sessionStorage.setItem(PLACE_BEFORE_LOGIN, location.hash);
  location.assign(url);
}

/** If the provider has sent the browser back, completes the login and returns to the page where it began. */
export async function finishOidcLogin(): Promise<ApiError | undefined> {
  const { code, state, error, error_description } = Object.fromEntries(new URLSearchParams(location.search));
  const place = sessionStorage.getItem(PLACE_BEFORE_LOGIN);
  if (place === null || !(code || error)) return undefined;
  sessionStorage.removeItem(PLACE_BEFORE_LOGIN);
  location.hash = place;
  history.replaceState(null, "", location.pathname + place);
  if (error) return new ApiError("UNAUTHENTICATED", `The provider refused the login: ${error_description ?? error}`);
  return send({ path: "api/session/oidc", body: { code, state } }).then(() => undefined, ApiError.of);
}

// Requests to the broker that served this page. All paths are relative, so a proxy can add a prefix.
import type { Error as ErrorMessage, Methods } from "catamaran/v1";
import { Store } from "../lib/store";

export type Method = keyof Methods;
export type Answer<M extends Method> = Methods[M]["response"];
/** A request can leave out any field. */
export type Fields<M extends Method> = Sparse<Methods[M]["request"]>;
type Sparse<T> = T extends (infer Item)[] ? Sparse<Item>[] : T extends object ? { [K in keyof T]?: Sparse<T[K]> } : T;

/** A POST that is described but not sent yet, so that it can also be shown as a curl command. */
export interface Post<T> {
  path: string;
  body: object;
  /** Never set. It carries the type of the answer. */
  answer?: T;
}

export class ApiError extends Error {
  constructor(
    readonly reason: string,
    message: string,
    /** Whether the same request can succeed later, without a change by the user. */
    readonly isTransient = false,
    /** The values in the message. */
    readonly metadata: Record<string, string> = {},
    /** Whether the topic, group or other subject of the request doesn't exist. */
    readonly isMissing = false,
  ) {
    super(message);
  }

  static from(error: ErrorMessage): ApiError {
    const { reason, message, code, metadata } = error;
    return new ApiError(reason, message, TRANSIENT_CODES.includes(code), metadata, code === NOT_FOUND_CODE);
  }

  /** What isn't an ApiError comes from a connection that failed. */
  static of(thrown: unknown): ApiError {
    return thrown instanceof ApiError ? thrown : new ApiError(UNREACHABLE, NO_ANSWER, true);
  }
}

export const UNREACHABLE = "UNREACHABLE";
const NO_ANSWER = "The broker didn't answer. If this was a change, it might have been made.";
/** gRPC's DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED and UNAVAILABLE. */
const TRANSIENT_CODES = [4, 8, 14];
const NOT_FOUND_CODE = 5;

export const isBrokerReachable = new Store(true);
/** Counts the answers that ask for a login. */
export const loginDemands = new Store(0);

async function errorOf(response: Response): Promise<ApiError> {
  if (response.headers.get("Content-Type")?.includes("json")) return ApiError.from(await response.json());
  const text = (await response.text()).slice(0, 500);
  return new ApiError(`HTTP_${response.status}`, text || response.statusText, response.status >= 500);
}

/** Like fetch, but throws an ApiError unless the status is 2xx. */
export async function request(path: string, init: RequestInit = {}): Promise<Response> {
  let response: Response;
  try {
    response = await fetch(path, init);
  } catch (error) {
    if (init.signal?.reason?.name !== "AbortError") isBrokerReachable.value = false;
    throw ApiError.of(error);
  }
  isBrokerReachable.value = response.status !== 502; // a proxy's answer while its broker is down
  if (response.status === 401) loginDemands.value++;
  if (!response.ok) throw await errorOf(response);
  return response;
}

export async function send<T>({ path, body }: Post<T>, signal?: AbortSignal): Promise<T> {
  const headers = { "Content-Type": "application/json" };
  return (await request(path, { method: "POST", headers, body: JSON.stringify(body), signal })).json();
}

export function rpc<M extends Method>(method: M, fields: Fields<M>): Post<Answer<M>> {
  return { path: `api/catamaran.v1.${method}`, body: fields };
}

export function call<M extends Method>(method: M, fields: Fields<M>, signal?: AbortSignal): Promise<Answer<M>> {
  return send(rpc(method, fields), signal);
}

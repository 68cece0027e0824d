/** Text is stored as UTF-8. Null isn't the same as empty. */
export type Data = string | Uint8Array | null;

export interface NewRecord {
  /** Records with the same key go to the same partition. */
  key?: Data;
  value?: Data;
  headers?: [name: string, value: Data][];
}

export interface StoredRecord {
  topic: string;
  partition: number;
  offset: number;
  timestamp: Date;
  key: Buffer | null;
  value: Buffer | null;
  headers: [name: string, value: Buffer | null][];
}

/** Records that the group can't read any more. Reading resumes behind them. */
export interface Gap {
  topic: string;
  partition: number;
  cause: string;
  /** The highest possible number of affected records. */
  records: number;
  resumes_at: number;
}

/** A partition that can't be read any further. */
export interface Stopped {
  topic: string;
  partition: number;
  offset: number;
  error: { reason: string; message: string };
}

/** Turns TLS on. `{}` trusts Node's authorities and doesn't log in. The files are PEM, and are read for each connection. */
export interface Security {
  /** The authorities of the brokers' certificates. */
  caFile?: string;
  /** The name that the broker's certificate must have. Default: the host of the address. */
  serverName?: string;
  /** The client's own certificate and key, to log in with. Both or neither. */
  certificateFile?: string;
  keyFile?: string;
  /** Both or neither. */
  user?: string;
  password?: string;
  /** Instead of a password: returns a token that is valid now. It's called for each call and each new stream. */
  token?: () => string | Promise<string>;
}

export interface ConnectionOptions {
  /** Default: no TLS and no login. */
  security?: Security;
  /** The name of this client for the broker's quotas. Default: catamaran-node. */
  clientId?: string;
}

/** What both functions throw. */
export interface CatamaranError extends Error {
  /** A stable code, such as PERMISSION_DENIED or TLS_FAILED. Absent if the connection broke. */
  reason?: string;
}

export interface ConsumeOptions extends ConnectionOptions {
  /** Leaves the group after the records that were received together with the current one. */
  signal?: AbortSignal;
  /** Default: console.error. */
  onGap?: (gap: Gap) => void;
  /** Default: console.error. */
  onStopped?: (stopped: Stopped) => void;
}

/**
 * Stores records with one request, and returns where. Doesn't retry: if the connection breaks, the records
 * might have been stored.
 *
 * @param address of any broker, such as 127.0.0.1:7400
 */
export function produce(
  address: string, topic: string, records: NewRecord[], options?: ConnectionOptions,
): Promise<{ partition: number; offset: number }[]>;

/**
 * Reads topics as a member of a consumer group, at least once. A record counts as processed when the next
 * one is requested. Throws if the connection breaks: call it again to continue.
 *
 * @param address of any broker, such as 127.0.0.1:7400
 */
export function consume(
  address: string, group: string, topics: string[], options?: ConsumeOptions,
): AsyncGenerator<StoredRecord, void, void>;

// Reads the records of one query, with at most one stream at a time.
import { ApiError } from "../../api/client";
import { type Progress, type Range, type ReadEvent, readEvents, type StoredRecord } from "../../api/records";
import type { Params } from "../../lib/route";
import { Store } from "../../lib/store";

const ROWS_MAX = 1000;
/** A row shows only the start of a key or value. */
const PREVIEW_BYTES = 240;
const RETRY_MS = 2000;

export interface Reading {
  /** In the order in which the page shows them. */
  records: StoredRecord[];
  /** The number of records that were shown, and have made room for later ones. */
  dropped: number;
  isLoading: boolean;
  /** Whether `more` would read something. */
  hasMore: boolean;
  scannedRecords: number;
  scannedBytes: number;
  /** The part of all offsets that was scanned, from 0 to 1. */
  fraction: number;
  /** Records that arrived too fast to be shown. */
  skipped: number;
  error?: ApiError;
}

export const idOf = ({ partition, offset }: StoredRecord) => `${partition}-${offset}`;

export const byTime = (a: StoredRecord, b: StoredRecord) =>
  a.timestamp_ms - b.timestamp_ms || a.partition - b.partition || a.offset - b.offset;

const NOTHING_YET: Reading = {
  records: [],
  dropped: 0,
  isLoading: true,
  hasMore: false,
  scannedRecords: 0,
  scannedBytes: 0,
  fraction: 0,
  skipped: 0,
};

export abstract class Reader {
  readonly state = new Store(NOTHING_YET);
  /** From the first read. */
  ranges?: Range[];
  /** The shown records, in the order in which they were read. */
  #kept: StoredRecord[] = [];
  #stop = new AbortController();
  #retry?: number;

  constructor(
    private readonly topic: string,
    private readonly selection: Params,
  ) {}

  /** Starts, or resumes after `stop`. */
  abstract resume(isLive: boolean): void;
  /** Reads the next part. */
  abstract more(): void;
  /** The order of the page. */
  protected abstract compare(a: StoredRecord, b: StoredRecord): number;
  /** Gets the records that have made room for later ones. */
  protected onDropped(_: StoredRecord[]): void {}

  stop(): void {
    this.#stop.abort();
    clearTimeout(this.#retry);
  }

  /** Takes deleted records off the page. `starts` has the log start offset for each partition. */
  forgetBefore(starts: Map<number, number>): void {
    for (const range of this.ranges ?? []) range.log_start = starts.get(range.partition) ?? range.log_start;
    const exists = ({ partition, offset }: StoredRecord) => offset >= (starts.get(partition) ?? 0);
    if (this.#kept.every(exists)) return;
    this.#kept = this.#kept.filter(exists);
    this.update({ records: this.state.value.records.filter(exists) });
  }

  protected clear(): void {
    this.#kept = [];
    this.update(NOTHING_YET);
  }

  protected update(changes: Partial<Reading>): void {
    this.state.value = { ...this.state.value, ...changes };
  }

  /** Runs `task` instead of the current one, and again after a transient error. */
  protected run(task: (signal: AbortSignal) => Promise<void>): void {
    this.stop();
    this.#stop = new AbortController();
    const { signal } = this.#stop;
    task(signal).catch((thrown) => {
      if (signal.aborted) return;
      const error = ApiError.of(thrown);
      this.update({ error, isLoading: false });
      if (error.isTransient) this.#retry = setTimeout(() => this.run(task), RETRY_MS);
    });
  }

  protected async read(params: Params, signal: AbortSignal, onProgress?: (progress: Progress) => void): Promise<void> {
    const before = this.state.value;
    const handle = ({ type, data }: ReadEvent) => {
      if (type === "start") {
        this.ranges ??= data.partitions;
        this.update({ error: undefined });
      } else if (type === "progress" || type === "end") {
        this.update({
          scannedRecords: before.scannedRecords + data.scanned_records,
          scannedBytes: before.scannedBytes + data.scanned_bytes,
          skipped: before.skipped + data.skipped,
        });
        onProgress?.(data);
      }
    };
    for await (const events of readEvents(this.topic, { ...this.selection, ...params, cut: PREVIEW_BYTES }, signal)) {
      signal.throwIfAborted();
      events.forEach(handle);
      this.#add(events.flatMap((event) => (event.type === "record" ? [event.data] : [])));
    }
  }

  #add(arrived: StoredRecord[]): void {
    if (arrived.length === 0) return;
    // A read that resumes can repeat records.
    const known = new Set(this.#kept.map(idOf));
    this.#kept.push(...arrived.filter((record) => !known.has(idOf(record))));
    // Those that were read first go. By their times, the ones that have just arrived could go unseen.
    const dropped = this.#kept.splice(0, Math.max(this.#kept.length - ROWS_MAX, 0));
    this.onDropped(dropped);
    this.update({ records: [...this.#kept].sort(this.compare), dropped: this.state.value.dropped + dropped.length });
  }
}

import type { Range, StoredRecord } from "../../api/records";
import type { Params } from "../../lib/route";
import { byTime, Reader } from "./reader";

/** If more records arrive at once, the broker skips the older ones. */
const BURST_RECORDS_MAX = 100;

/** Reads the end of each partition. From there it follows new records, or goes back in steps. */
export class TailReader extends Reader {
  /** Where following continues. Absent until the end was read. */
  #next?: string;
  /** For each partition, the first offset of what the page shows. */
  readonly #firstShown = new Map<number, number>();
  #isGoingBack = false;

  constructor(
    topic: string,
    selection: Params,
    private readonly length: number,
  ) {
    super(topic, selection);
  }

  resume(isLive: boolean): void {
    if (!isLive && this.#isGoingBack) return;
    this.run(async (signal) => {
      // Going back might have pushed the newest records off the page, so following starts over.
      if (this.#next === undefined || this.#isGoingBack) await this.#readEnd(signal);
      if (!isLive) return;
      await this.read({ from: this.#next, follow: "true", newest: BURST_RECORDS_MAX }, signal, ({ next }) => {
        this.#next = next;
      });
    });
  }

  more(): void {
    this.#isGoingBack = true;
    const ranges = this.ranges ?? [];
    const until = ranges.map((range) => Math.max(this.#firstOf(range), range.log_start));
    const from = ranges.map((range) => Math.max(this.#firstOf(range) - this.length, range.log_start));
    this.run(async (signal) => {
      this.update({ isLoading: true });
      await this.read({ from: from.join(), until: until.join() }, signal);
      for (const [index, { partition }] of ranges.entries()) this.#firstShown.set(partition, from[index] ?? 0);
      this.#finishLoading();
    });
  }

  override forgetBefore(starts: Map<number, number>): void {
    super.forgetBefore(starts);
    if (!this.state.value.isLoading) this.#finishLoading();
  }

  protected compare(a: StoredRecord, b: StoredRecord): number {
    return byTime(b, a);
  }

  protected override onDropped(records: StoredRecord[]): void {
    if (this.#isGoingBack || records.length === 0) return;
    for (const { partition, offset } of records) {
      this.#firstShown.set(partition, Math.max(this.#firstShown.get(partition) ?? 0, offset + 1));
    }
    this.update({ hasMore: true });
  }

  async #readEnd(signal: AbortSignal): Promise<void> {
    this.#isGoingBack = false;
    this.#next = this.ranges = undefined;
    this.#firstShown.clear();
    this.clear();
    let end: string | undefined;
    await this.read({ from: -this.length }, signal, ({ next }) => {
      end = next;
    });
    this.#next = end;
    this.#finishLoading();
  }

  #firstOf(range: Range): number {
    return this.#firstShown.get(range.partition) ?? range.from;
  }

  #finishLoading(): void {
    this.update({ isLoading: false, hasMore: this.ranges?.some((range) => this.#firstOf(range) > range.log_start) });
  }
}

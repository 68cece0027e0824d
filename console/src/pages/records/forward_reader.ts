import type { StoredRecord } from "../../api/records";
import { sum } from "../../lib/format";
import type { Params } from "../../lib/route";
import { byTime, Reader } from "./reader";

const STEP_RECORDS = 100;
const STEP_SCAN_BYTES = 1024 ** 3;

/** Reads forward from an offset or time, in steps, up to the end that the topic had at first. */
export class ForwardReader extends Reader {
  #next: string;
  #isStepDone = false;

  constructor(topic: string, selection: Params, from: string) {
    super(topic, selection);
    this.#next = from;
  }

  resume(): void {
    if (!this.#isStepDone) this.more();
  }

  /** Ends the current step early. */
  interrupt(): void {
    this.stop();
    this.#isStepDone = true;
    this.update({ isLoading: false, hasMore: true });
  }

  more(): void {
    this.#isStepDone = false;
    this.run(async (signal) => {
      this.update({ isLoading: true });
      const until = this.ranges?.map((range) => range.until).join();
      const step = { from: this.#next, until, limit: STEP_RECORDS, scan_bytes: STEP_SCAN_BYTES };
      await this.read(step, signal, ({ next, remaining }) => {
        this.#next = next;
        const total = sum(this.ranges?.map((range) => (range.until ?? 0) - range.from) ?? []);
        this.update({ hasMore: remaining > 0, fraction: total > 0 ? 1 - remaining / total : 1 });
      });
      this.#isStepDone = true;
      this.update({ isLoading: false });
    });
  }

  protected compare(a: StoredRecord, b: StoredRecord): number {
    return byTime(a, b);
  }
}

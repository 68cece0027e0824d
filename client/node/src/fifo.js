// A queue whose steps don't take longer when it's long, as those of an array's `shift` do.

/** @template T */
export class Fifo {
  /** @type {(T | undefined)[]} */
  #items = [];
  #head = 0;

  get first() {
    return this.#items[this.#head];
  }

  /** @param {T} item */
  push(item) {
    this.#items.push(item);
  }

  shift() {
    const { first } = this;
    this.#items[this.#head++] = undefined;
    if (2 * this.#head >= this.#items.length) {
      this.#items = this.#items.slice(this.#head);
      this.#head = 0;
    }
    return first;
  }

  /** @param {number} count returns at most so many of the first items */
  peek(count) {
    return /** @type {T[]} */ (this.#items.slice(this.#head, this.#head + count));
  }
}

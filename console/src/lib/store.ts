import { useLayoutEffect, useState } from "preact/hooks";

/** A value outside of the component tree. Components that read it with useStore render again when it changes. */
export class Store<T> {
  readonly #listeners = new Set<() => void>();
  #value: T;

  constructor(value: T) {
    this.#value = value;
  }

  get value(): T {
    return this.#value;
  }

  set value(value: T) {
    if (value === this.#value) return;
    this.#value = value;
    for (const listener of this.#listeners) listener();
  }

  /** Returns the function that ends the subscription. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

export function useStore<T>(store: Store<T>): T {
  const [, setValue] = useState(store.value);
  useLayoutEffect(() => {
    setValue(store.value);
    return store.subscribe(() => setValue(store.value));
  }, [store]);
  return store.value;
}

/** A hidden tab makes no requests: it would load the broker, and use up the browser's six connections to it. */
export const isTabVisible = new Store(!document.hidden);
document.addEventListener("visibilitychange", () => {
  isTabVisible.value = !document.hidden;
});

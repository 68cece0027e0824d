import { Store, useStore } from "../lib/store";
import { Icon } from "./icon";

const SHOWN_MS = 6000;
const message = new Store("");
let timer: number | undefined;

/** Tells the user for a few seconds that an action has succeeded. */
export function announce(text: string): void {
  message.value = text;
  clearTimeout(timer);
  timer = setTimeout(() => {
    message.value = "";
  }, SHOWN_MS);
}

export function Toast() {
  const text = useStore(message);
  return (
    <div role="status">
      {text && (
        <p class="toast">
          <Icon name="check" />
          {text}
        </p>
      )}
    </div>
  );
}

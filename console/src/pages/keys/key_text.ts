// Keys and values as TableService has them: in base64.
import { fromBase64, toBase64 } from "../../lib/hex";
import type { Words } from "../../lib/shell";
import { type Payload, valueIn } from "../records/payload";

export const textToBase64 = (text: string) => toBase64(new TextEncoder().encode(text));

/** Undefined if the bytes aren't UTF-8. If they were cut, their last character can be incomplete. */
function textOf(data: Uint8Array, isCut = false): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(data, { stream: isCut });
  } catch {
    return undefined;
  }
}

/** Has at most `cut` bytes. */
export function payloadOf(base64: string, cut = Number.POSITIVE_INFINITY): Payload {
  const all = fromBase64(base64);
  const [shown, isCut] = [all.subarray(0, cut), all.length > cut];
  const value = textOf(shown, isCut);
  const data = value === undefined ? { value_base64: toBase64(shown) } : { value };
  return valueIn({ ...data, value_bytes: isCut ? all.length : undefined });
}

/** Undefined unless a text field would return the bytes unchanged. It replaces carriage returns. */
export function editableText(base64: string): string | undefined {
  const { data, hasControls } = payloadOf(base64);
  return typeof data === "string" && !hasControls && !data.includes("\r") ? data : undefined;
}

/** `catamaran table VERB TABLE ...`. Undefined if a key or value can't be an argument. */
export function tableWords(verb: string, topic: string, parts: string[], flags: Words): Words | undefined {
  const texts = parts.map(editableText);
  return texts.every((text) => text && !text.startsWith("-")) ? ["table", verb, topic, texts, flags] : undefined;
}

// The choice between text and hex for a key or value that the user types.
import { HEX_PATTERN, hexToBase64, toHex } from "../../lib/hex";
import { type Bound, Select } from "../../ui/form";
import { editableText } from "../keys/key_text";

const IS_HEX = new RegExp(`^${HEX_PATTERN}$`);
/** With these choices, the field has text. */
const TEXTS = ["text", "schema"];

interface EncodingProps<T extends string> extends Bound<T> {
  label: string;
  options: Record<T, string>;
  /** The field that the choice is for. */
  content: Bound<string>;
}

/** A change of the choice converts the field, so that its bytes stay the same. Binary data can't become text. */
export function EncodingSelect<T extends string>({ label, options, value, onChange, content }: EncodingProps<T>) {
  const text =
    value !== "hex" ? content.value : IS_HEX.test(content.value) ? editableText(hexToBase64(content.value)) : undefined;
  const possible = Object.entries(options).filter(([name]) => text !== undefined || !TEXTS.includes(name));
  const choose = (chosen: T) => {
    if (chosen === value) return;
    content.onChange(chosen === "hex" ? toHex(new TextEncoder().encode(text)) : (text ?? ""));
    onChange(chosen);
  };
  return (
    <Select label={label} options={Object.fromEntries(possible) as typeof options} value={value} onChange={choose} />
  );
}

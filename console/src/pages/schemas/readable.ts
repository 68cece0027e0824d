import type { Schema } from "catamaran/v1";
import { indent, type Token, tokenize } from "../../lib/json";
import { tokenizeProtobuf } from "../../lib/protobuf";

/** So most fields take one line, which also fits into one half of a comparison. */
const ONE_LINE_CHARACTERS_MAX = 64;

export function readableJson(text: string): Token[] {
  const tokens = tokenize(text, false);
  return tokens ? indent(tokens, ONE_LINE_CHARACTERS_MAX) : [{ kind: "mark", text }];
}

/** The registry stores Avro and JSON Schema on one line. */
export const readableTokens = ({ format, text }: Schema): Token[] =>
  format === "SCHEMA_FORMAT_PROTOBUF" ? tokenizeProtobuf(text.trimEnd()) : readableJson(text);

export const readableText = (schema: Schema) =>
  readableTokens(schema)
    .map(({ text }) => text)
    .join("");

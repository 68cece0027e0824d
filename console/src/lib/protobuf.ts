// Finds the parts of a .proto file that get a color.
import type { Token } from "./json";

const PART = /("[^"\n]*")|(\d+)|([\w.]+)|\/\/[^\n]*|[^"\w/]+|./gs;
const KEYWORD =
  /^(syntax|package|import|option|message|enum|oneof|map|repeated|optional|required|reserved|service|rpc)$/;

export function tokenizeProtobuf(text: string): Token[] {
  return Array.from(text.matchAll(PART), ([part, string, number, word = ""]) => ({
    kind: string ? "string" : number ? "number" : KEYWORD.test(word) ? "name" : "mark",
    text: part,
  }));
}

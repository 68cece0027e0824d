// The registry's choices, as the pages and the command line name them.
import type { SchemaCompatibility, SchemaFormat, SchemaMode } from "catamaran/v1";
import { enumWords } from "../../lib/format";

export const FORMATS: Partial<Record<SchemaFormat, string>> = {
  SCHEMA_FORMAT_AVRO: "Avro",
  SCHEMA_FORMAT_PROTOBUF: "Protobuf",
  SCHEMA_FORMAT_JSON: "JSON Schema",
};

export const LEVELS: Partial<Record<SchemaCompatibility, string>> = {
  SCHEMA_COMPATIBILITY_BACKWARD: "A new version must read the data of the latest version.",
  SCHEMA_COMPATIBILITY_BACKWARD_TRANSITIVE: "A new version must read the data of all versions.",
  SCHEMA_COMPATIBILITY_FORWARD: "The latest version must read the data of a new version.",
  SCHEMA_COMPATIBILITY_FORWARD_TRANSITIVE: "All versions must read the data of a new version.",
  SCHEMA_COMPATIBILITY_FULL: "A new version and the latest version must read each other's data.",
  SCHEMA_COMPATIBILITY_FULL_TRANSITIVE: "A new version and all versions must read each other's data.",
  SCHEMA_COMPATIBILITY_NONE: "Any change is allowed.",
};

export const MODES: Partial<Record<SchemaMode, string>> = {
  SCHEMA_MODE_READWRITE: "Versions can be registered and deleted.",
  SCHEMA_MODE_READONLY: "No version can be registered or deleted.",
  SCHEMA_MODE_READONLY_OVERRIDE: "As readonly. As the registry's mode, it also overrides the modes of subjects.",
  SCHEMA_MODE_IMPORT: "Only an import can register versions. They keep their ids, and aren't checked.",
};

export const levelName = (level: string) => enumWords(level, "SCHEMA_COMPATIBILITY_");

export const modeName = (mode: string) => enumWords(mode, "SCHEMA_MODE_");

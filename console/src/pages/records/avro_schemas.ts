import { useEffect, useState } from "preact/hooks";
import { call } from "../../api/client";
import { type Choice, parseAvro } from "../../lib/avro";

/** When there are more, all are forgotten. */
const SCHEMAS_MAX = 200;
/** By their ids, which never get another schema. All rows of a page share one request. */
const schemas = new Map<number, Promise<Choice>>();

async function load(id: number): Promise<Choice> {
  const { schema, dependencies } = await call("SchemaService/GetSchema", { id, include_deleted: true });
  return schema?.format === "SCHEMA_FORMAT_AVRO" ? parseAvro([...dependencies, schema].map(({ text }) => text)) : [];
}

/** Empty until it's loaded, and for another format. */
export function useAvroSchema(id?: number): Choice {
  const [schema, setSchema] = useState<Choice>([]);
  useEffect(() => {
    if (id === undefined) return;
    if (schemas.size >= SCHEMAS_MAX && !schemas.has(id)) schemas.clear();
    const loading = schemas.get(id) ?? load(id);
    schemas.set(id, loading);
    // Without its schema, a record lacks only the notes. The next one tries again.
    loading.then(setSchema, () => schemas.delete(id));
  }, [id]);
  return schema;
}

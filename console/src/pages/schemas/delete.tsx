import type { SchemaVersion } from "catamaran/v1";
import { call, rpc } from "../../api/client";
import { plural } from "../../lib/format";
import { link } from "../../lib/route";
import { Action, refuseAsChanged } from "../../ui/action";

interface DeleteProps {
  subject: string;
  versions: SchemaVersion[];
  /** Absent: all versions. */
  only?: SchemaVersion;
}

/** The first deletion is soft, and the second one is permanent. */
export function DeleteSchemas({ subject, versions, only }: DeleteProps) {
  const chosen = only ? [only] : versions;
  const permanent = chosen.every(({ deleted }) => deleted);
  const what = only ? `version ${only.version} of ${subject}` : subject;
  // The request can name one version, but no list of them.
  const hasNoOthers = async (signal: AbortSignal) => {
    const now = await call("SchemaService/GetSubject", { subject, include_deleted: true }, signal);
    const added = now.versions.find(
      ({ version, id }) => !versions.some((seen) => seen.version === version && seen.id === id),
    );
    return !added || refuseAsChanged(`Version ${added.version} was registered since this dialog opened.`);
  };
  return (
    <Action
      title={`Delete ${what}`}
      verb={permanent ? "Delete permanently" : "Delete"}
      request={rpc("SchemaService/DeleteSchemas", {
        subject,
        version: only?.version,
        permanent: permanent || undefined,
      })}
      words={["schema", "delete", subject, only && ["--version", only.version], permanent && "--permanent"]}
      check={only ? undefined : hasNoOthers}
      confirm={permanent ? subject : undefined}
      isDangerous
      done={(done) =>
        `Deleted ${plural(done.versions.length, "version")} of ${subject}${permanent ? " permanently" : ""}.`
      }
      next={link(permanent && chosen.length === versions.length ? ["schemas"] : ["schemas", subject])}
    >
      <p>
        {permanent
          ? "Records with a schema that no subject has any more can't be decoded. This can't be undone."
          : "New versions aren't compared with a deleted one, and producers no longer find it. Its records can still be decoded."}
      </p>
    </Action>
  );
}

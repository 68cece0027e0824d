import type { SchemaIncompatibility } from "catamaran/v1";

export const Problems = ({ of }: { of: SchemaIncompatibility[] }) => (
  <ul class="plain problems">
    {of.map(({ path, rule, problem, advice }, index) => (
      <li key={index}>
        <div class="row">
          {path && <code>{path}</code>}
          <small>{rule}</small>
        </div>
        <p>{problem}</p>
        {advice && (
          <p>
            <strong>Next step:</strong> {advice}
          </p>
        )}
      </li>
    ))}
  </ul>
);

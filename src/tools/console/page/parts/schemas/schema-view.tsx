import type { JSX } from "preact";
import type { SchemaOutline } from "../../../shared/schema-api.ts";
import { apiPath, useGet } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { tokensOf } from "../../state/schema-tokens.ts";
import { Card, LoadState } from "../common/page.tsx";
import { Table } from "../common/table.tsx";

/** A longer text has no colours: the page would be slow. */
const COLOURED_LENGTH_MAX = 100_000;

/** The text of a schema with syntax colours. */
export function Coloured({ text }: { text: string }): JSX.Element {
  if (text.length > COLOURED_LENGTH_MAX) return <>{text}</>;
  return (
    <>
      {tokensOf(text).map(({ kind, text: piece }, index) =>
        kind === "plain" ? (
          piece
        ) : (
          <span key={index} class={`syntax-${kind}`}>
            {piece}
          </span>
        ),
      )}
    </>
  );
}

/** The fields of a schema, by the record or message that has them. */
export function SchemaFields({
  subject,
  version,
}: {
  subject: string;
  version: number;
}): JSX.Element | null {
  const { value, problem } = useGet<SchemaOutline>(
    apiPath(["schemas", subject, "versions", String(version), "outline"]),
  );
  if (value === undefined) return <LoadState what="the fields" value={value} problem={problem} />;
  const { types, omittedFields } = value;
  if (types.length === 0) return null;
  const isProtobuf = types[0]?.fields[0]?.number !== undefined;
  const hasDocs = types.some(({ fields }) => fields.some(({ doc }) => doc !== undefined));
  return (
    <Card title="Fields" flush>
      <Table
        label="Fields"
        class="schema-fields"
        sections={types.map(({ name, doc, fields }) => ({
          title: (
            <>
              {name} {doc === undefined ? null : <span class="muted">{doc}</span>}
            </>
          ),
          rows: fields,
        }))}
        columns={[
          { title: "Field", class: "mono cell-name", cell: ({ name }) => name },
          { title: "Type", cell: ({ type }) => <span class="mono syntax-keyword">{type}</span> },
          {
            title: isProtobuf ? "Number" : "Default",
            class: "mono",
            cell: (field) =>
              field.number ??
              field.default ?? (
                <span class="muted">{field.isRequired ? "required" : "optional"}</span>
              ),
          },
          hasDocs && { title: "Description", class: "hide-narrow", cell: ({ doc }) => doc },
        ]}
      />
      {omittedFields === 0 ? null : (
        <p class="empty muted">… and {format.plural(omittedFields, "more field")}</p>
      )}
    </Card>
  );
}

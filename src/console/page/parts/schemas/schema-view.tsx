import type { JSX } from "preact";
import type { SchemaInfo } from "../../../shared/schema-api.ts";
import * as format from "../../state/format.ts";
import type { OutlineType } from "../../state/schema-field.ts";
import { outlineOf } from "../../state/schema-outline.ts";
import { tokensOf } from "../../state/schema-tokens.ts";
import { Card } from "../common/page.tsx";

/** A longer text has no colours, and more fields have no rows: the page would be slow. */
const COLOURED_LENGTH_MAX = 100_000;
const ROWS_MAX = 1000;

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
export function SchemaFields({ of }: { of: SchemaInfo }): JSX.Element | null {
  const types = outlineOf(of).filter(({ fields }) => fields.length > 0);
  if (types.length === 0) return null;
  let left = ROWS_MAX;
  const shown = types.flatMap((type): OutlineType[] => {
    const fields = type.fields.slice(0, Math.max(0, left));
    left -= type.fields.length;
    return fields.length === 0 ? [] : [{ ...type, fields }];
  });
  const isProtobuf = of.type === "PROTOBUF";
  const hasDocs = shown.some(({ fields }) => fields.some(({ doc }) => doc !== undefined));
  return (
    <Card title="Fields" flush>
      <div class="table-wrap" tabIndex={0} role="region" aria-label="Fields">
        <table class="schema-fields">
          <thead>
            <tr>
              <th>Field</th>
              <th>Type</th>
              <th>{isProtobuf ? "Number" : "Default"}</th>
              {hasDocs ? <th class="hide-narrow">Description</th> : null}
            </tr>
          </thead>
          {shown.map(({ name, doc, fields }, index) => (
            <tbody key={index}>
              <tr>
                <th scope="rowgroup" colSpan={hasDocs ? 4 : 3}>
                  {name} {doc === undefined ? null : <span class="muted">{doc}</span>}
                </th>
              </tr>
              {fields.map((field) => (
                <tr key={field.name}>
                  <td class="mono cell-name">{field.name}</td>
                  <td class="mono syntax-keyword">{field.type}</td>
                  <td class="mono">
                    {field.number ?? field.default ?? (
                      <span class="muted">{field.isRequired ? "required" : "optional"}</span>
                    )}
                  </td>
                  {hasDocs ? <td class="hide-narrow">{field.doc}</td> : null}
                </tr>
              ))}
            </tbody>
          ))}
        </table>
        {left >= 0 ? null : <p class="empty muted">… and {format.plural(-left, "more field")}</p>}
      </div>
    </Card>
  );
}

import { shortened, type DeclaredType } from "../../../common/schemas/fields/schema-field.ts";
import type { SchemaOutline } from "../shared/schema-api.ts";

/** More rows would make the page slow. */
const FIELDS_MAX = 1000;

/** The first fields of a schema, for a table. */
export function outlineOf(declared: readonly DeclaredType[]): SchemaOutline {
  let left = FIELDS_MAX;
  const types = declared.flatMap(({ name, doc, fields }) => {
    const shown = fields
      .slice(0, Math.max(0, left))
      .map(({ example: _example, uses: _uses, ...row }) => ({ ...row, type: shortened(row.type) }));
    left -= fields.length;
    return shown.length === 0 ? [] : [{ name, doc, fields: shown }];
  });
  return { types, omittedFields: Math.max(0, -left) };
}

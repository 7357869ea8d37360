import type { DeclaredType } from "../../../common/schemas/fields/schema-field.ts";

/** Fields of an example. Types that use each other several times would otherwise give a huge one. */
const FIELDS_MAX = 500;
/** A longer field counts as several. */
const FIELD_LENGTH = 1000;

/** JSON with the fields of a schema, to fill in. */
export function exampleOf(types: readonly DeclaredType[]): string {
  const byName = new Map(types.map((type) => [type.name, type]));
  let left = FIELDS_MAX;
  const valueOf = ({ fields }: DeclaredType, around: readonly string[]): object => {
    const entries = fields.slice(0, Math.max(0, left)).filter(({ name, example }) => {
      left -= Math.ceil(JSON.stringify([name, example]).length / FIELD_LENGTH);
      return left >= 0;
    });
    return Object.fromEntries(
      entries.map(({ name, example, uses = "" }) => {
        const used = around.includes(uses) ? undefined : byName.get(uses);
        return [name, used === undefined ? example : valueOf(used, [...around, uses])];
      }),
    );
  };
  const [first] = types;
  return first === undefined ? "" : JSON.stringify(valueOf(first, [first.name]), null, 2);
}

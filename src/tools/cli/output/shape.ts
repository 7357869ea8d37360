/**
 * The fields of a command's output, declared once: the types of rows are inferred from them, `--schema` prints them, and
 * a test compares them with the real output.
 */
export interface Field<T> {
  readonly type: FieldType;
  readonly about: string;
  readonly isNullable: boolean;
  /** Can be missing. */
  readonly isOptional: boolean;
  /** Only for type inference; it has no value at run time. */
  readonly value?: T;
}

export type FieldType =
  | { readonly kind: "text" | "number" | "integer" | "boolean" | "any" }
  | { readonly kind: "choice"; readonly choices: readonly string[] }
  | { readonly kind: "list"; readonly of: Field<unknown> }
  /** An object whose names are data. */
  | { readonly kind: "map"; readonly of: Field<unknown> }
  | { readonly kind: "object"; readonly fields: Fields };

export type Fields = Readonly<Record<string, Field<unknown>>>;

/** The shape of one item of a command's output. */
export type Shape = ShapeOf<Fields>;

interface ShapeOf<F extends Fields> {
  /** Such as `Topic`. */
  readonly name: string;
  readonly about: string;
  readonly fields: F;
}

type OptionalNames<F extends Fields> = {
  [N in keyof F]: F[N] extends { readonly isOptional: true } ? N : never;
}[keyof F];

export type ValueOfField<F> = F extends Field<infer T> ? T : never;

/** An object with the values of fields. */
export type ValueOf<F extends Fields> = {
  readonly [N in Exclude<keyof F, OptionalNames<F>>]: ValueOfField<F[N]>;
} & { readonly [N in OptionalNames<F>]?: ValueOfField<F[N]> | undefined };

/** The type of an item with this shape. */
export type ItemOf<S extends { readonly fields: Fields }> = ValueOf<S["fields"]>;

function required<T>(type: FieldType, about: string): Field<T> {
  return { type, about, isNullable: false, isOptional: false };
}

/** The types of fields. */
export const field = {
  text: (about: string): Field<string> => required({ kind: "text" }, about),
  integer: (about: string): Field<number> => required({ kind: "integer" }, about),
  number: (about: string): Field<number> => required({ kind: "number" }, about),
  boolean: (about: string): Field<boolean> => required({ kind: "boolean" }, about),
  any: (about: string): Field<unknown> => required({ kind: "any" }, about),
  choice: <const C extends string>(choices: readonly C[], about: string): Field<C> =>
    required({ kind: "choice", choices }, about),
  list: <T>(of: Field<T>, about: string): Field<readonly T[]> =>
    required({ kind: "list", of }, about),
  map: <T>(of: Field<T>, about: string): Field<Readonly<Record<string, T>>> =>
    required({ kind: "map", of }, about),
  object: <const F extends Fields>(fields: F, about = ""): Field<ValueOf<F>> =>
    required({ kind: "object", fields }, about),
  /** A list of objects. */
  rows: <const F extends Fields>(about: string, fields: F): Field<readonly ValueOf<F>[]> =>
    required({ kind: "list", of: required({ kind: "object", fields }, "") }, about),
};

/** Makes a field nullable. */
export function nullable<T>(of: Field<T>): Field<T | null> {
  return { type: of.type, about: of.about, isNullable: true, isOptional: of.isOptional };
}

/** Makes a field optional. */
export function optional<T>(of: Field<T>): Field<T> & { readonly isOptional: true } {
  return { ...of, isOptional: true };
}

export function shape<const F extends Fields>(name: string, about: string, fields: F): ShapeOf<F> {
  return { name, about, fields };
}

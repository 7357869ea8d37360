/** A record of Avro, a message of Protobuf, or an object of JSON Schema. */
export interface DeclaredType<F = SchemaField> {
  readonly name: string;
  readonly doc: string | undefined;
  readonly fields: readonly F[];
}

export interface SchemaField extends DescribedType {
  readonly name: string;
  /** The number of a field of Protobuf. */
  readonly number?: number;
  /** As JSON. */
  readonly default?: string | undefined;
  readonly isRequired: boolean;
  readonly doc: string | undefined;
}

export interface DescribedType {
  /** In words, such as `list of Item`. */
  readonly type: string;
  /** A value of this type, or the placeholder `{{uuid}}` or `{{now}}`. `undefined` if an example leaves the field out. */
  readonly example: unknown;
  /** The name of the type whose fields the value has. */
  readonly uses?: string;
}

const TEXT_LENGTH_MAX = 2000;

/** Cuts a text that many fields may repeat, such as the symbols of an enum. */
export function shortened(text: string): string {
  return text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}…` : text;
}

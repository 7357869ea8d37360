import { nearestName } from "../../../common/core/nearest-name.ts";
import { clientError, type KafkaError } from "../errors/errors.ts";
import { kind, Kind, type AnyKind, type Presence, type Refusal, type TypeOf } from "./kind.ts";
import { isObject, listed, wrongType } from "./kinds.ts";
import { meaningOf, plainName } from "./other-names.ts";

/** The kinds of options by their names. */
export type Fields = Readonly<Record<string, AnyKind>>;

type NamesWith<F extends Fields, P extends Presence> = {
  readonly [N in keyof F]: F[N]["presence"] extends P ? N : never;
}[keyof F];

// Mapping without renaming keeps the comments of the declaration visible in editors.
type MayHave<F extends Fields, N extends keyof F> = {
  readonly [M in N]?: TypeOf<F[M]> | undefined;
};
type MustHave<F extends Fields, N extends keyof F> = { readonly [M in N]: TypeOf<F[M]> };

/** The type of the options that a caller passes. */
export type OptionsOf<F extends Fields> = MayHave<F, NamesWith<F, "optional" | "default">> &
  MustHave<F, NamesWith<F, "required">>;

/** The type of the options with defaults. */
export type ResolvedOf<F extends Fields> = {
  readonly [N in keyof F]: F[N]["presence"] extends "optional"
    ? TypeOf<F[N]> | undefined
    : TypeOf<F[N]>;
};

/** Shorter names are too similar to many others for a suggestion. */
const SHORT_LENGTH_MAX = 4;
/** The most field names that describe an object in a message. */
const SHOWN_FIELDS_MAX = 3;
/** The most option names that a message lists. */
const LISTED_NAMES_MAX = 12;

/**
 * An object of options, declared once. Its type ({@link TypeOf}), its validation and its table on the reference page
 * follow from the fields. The comment before a field describes it.
 *
 * An option with the value `undefined` counts as left out. Instances of classes and objects without a prototype are
 * accepted.
 */
export class Options<F extends Fields> extends Kind<OptionsOf<F>> {
  readonly fields: F;
  #defaults: ResolvedOf<F> | undefined;

  constructor(fields: F, naming: Naming) {
    super(wordsOf(fields), (value, path) => refusalIn(fields, naming, value, path), "optional");
    this.fields = fields;
  }

  /** Validates the options and applies defaults. Throws `INVALID_ARGUMENT` with the name of the invalid option. */
  read(given: OptionsOf<F> | undefined): ResolvedOf<F> {
    if (given === undefined) return (this.#defaults ??= this.#read({}));
    return this.#read(given);
  }

  #read(given: unknown): ResolvedOf<F> {
    this.check(given);
    const values: Readonly<Record<string, unknown>> = isObject(given) ? given : {};
    const entries = Object.entries(this.fields).map(([name, { fallback }]) => {
      const value = values[name];
      return [name, value === undefined ? fallback : value];
    });
    // All fields were validated above.
    return Object.fromEntries(entries) as ResolvedOf<F>;
  }

  /** Throws `INVALID_ARGUMENT` for an unknown name or an invalid value. */
  check(given: unknown, path = ""): void {
    checkArgument(this, given, path);
  }
}

interface Naming {
  /** The word for a field in messages: `option` or `field`. */
  readonly noun: string;
  /**
   * Whether unknown fields are accepted unless they look like a misspelt one. Data may come from a response or a
   * database and have more fields.
   */
  readonly passesOver: boolean;
}

const OPTIONS: Naming = { noun: "option", passesOver: false };
const DATA: Naming = { noun: "field", passesOver: true };

/** Declares an object of options. Unknown names are invalid. */
export function declareOptions<F extends Fields>(fields: F): Options<F> {
  return new Options(fields, OPTIONS);
}

/** Declares an object of data, which may have more fields. */
export function declareData<F extends Fields>(fields: F): Options<F> {
  return new Options(fields, DATA);
}

type NamesOf<T> = T extends unknown ? keyof T : never;

/**
 * Declares only the names of an object, for unions and for values that another module checks. No name of the type can
 * be left out.
 */
export function unionOf<T>(
  fields: Readonly<Record<NamesOf<T>, AnyKind>>,
  { isData = false }: { readonly isData?: boolean } = {},
): Kind<T> {
  const naming = isData ? DATA : OPTIONS;
  return kind(wordsOf(fields), (value, path) => refusalIn(fields, naming, value, path));
}

/** The fields without some of them. */
export function without<F extends Fields, const N extends keyof F & string>(
  fields: F,
  ...names: readonly N[]
): Pick<F, Exclude<keyof F, N>> {
  const left = Object.entries(fields).filter(([name]) => !names.some((one) => one === name));
  return Object.fromEntries(left) as Pick<F, Exclude<keyof F, N>>;
}

/** An object with one of these fields. */
export function oneField<F extends Fields>(
  fields: F,
): Kind<{ readonly [N in keyof F]: { readonly [M in N]: TypeOf<F[M]> } }[keyof F]> {
  const names = Object.keys(fields);
  const words = listed(names.map((name) => `\`{ ${name} }\``));
  return kind(words, (value, path) => {
    const refusal = refusalIn(fields, OPTIONS, value, path);
    if (refusal !== undefined || !isObject(value)) return refusal;
    const given = names.filter((name) => value[name] !== undefined);
    if (given.length === 1) return undefined;
    const what = given.length === 0 ? "nothing" : given.join(" and ");
    return {
      message: `${path} says ${what}; it takes one of ${names.join(", ")}`,
      remedy: `Give ${path} one of ${names.join(", ")}.`,
      isNear: true,
    };
  });
}

/** Throws `INVALID_ARGUMENT` for an invalid argument. */
export function checkArgument(kindOfIt: AnyKind, value: unknown, name: string): void {
  const refusal = kindOfIt.refusal(value, name);
  if (refusal !== undefined) throw invalidArgument(refusal);
}

/** The error for an invalid argument. */
export function invalidArgument({ message, remedy }: Refusal): KafkaError {
  return clientError("INVALID_ARGUMENT", message, { remedy });
}

function wordsOf(fields: Fields): string {
  const names = Object.keys(fields);
  const more = names.length > SHOWN_FIELDS_MAX ? ", …" : "";
  return `\`{ ${names.slice(0, SHOWN_FIELDS_MAX).join(", ")}${more} }\``;
}

function refusalIn(
  fields: Fields,
  naming: Naming,
  value: unknown,
  path: string,
): Refusal | undefined {
  if (!isObject(value) || Array.isArray(value)) {
    return wrongType(path === "" ? "options" : path, value, wordsOf(fields));
  }
  // Includes inherited ones: options may be an instance, or created with `Object.create`.
  for (const name in value) {
    if (Object.hasOwn(fields, name) || value[name] === undefined) continue;
    const refusal = unknownName(fields, naming, value, { name, path });
    if (refusal !== undefined) return refusal;
  }
  for (const name in fields) {
    const field = fields[name];
    const given = value[name];
    if (field === undefined || (given === undefined && field.presence !== "required")) continue;
    const at = path === "" ? name : `${path}.${name}`;
    if (given === undefined) return { ...missing(at, naming, field), isNear: true };
    const refusal = field.refusal(given, at);
    if (refusal !== undefined) return { ...refusal, isNear: true };
  }
  return undefined;
}

function missing(at: string, { noun }: Naming, { words }: AnyKind): Refusal {
  const remedy = `Give ${at} ${words.replaceAll("`", "")}.`;
  return { message: `the ${noun} ${at} is missing`, remedy };
}

interface Place {
  readonly name: string;
  readonly path: string;
}

function unknownName(
  fields: Fields,
  { noun, passesOver }: Naming,
  value: Readonly<Record<string, unknown>>,
  { name, path }: Place,
): Refusal | undefined {
  const known = Object.keys(fields).filter((one) => !passesOver || value[one] === undefined);
  const meaning = meaningOf(name, known);
  const near = meaning?.option ?? nearest(name, known);
  if (passesOver && near === undefined) return undefined;
  const start = path === "" ? "" : `${path}.`;
  const message = `there is no ${noun} ${start}${name}`;
  if (near === undefined) {
    const names = known.slice(0, LISTED_NAMES_MAX).join(", ");
    const end = known.length > LISTED_NAMES_MAX ? ", …" : ".";
    const remedy = meaning?.remedy ?? `Leave it out, or give one of ${names}${end}`;
    return { message, remedy, isNear: true };
  }
  const remedy = meaning?.remedy ?? `Write ${near} instead of ${name}.`;
  return { message: `${message}; ${start}${near} is meant`, remedy, isNear: true };
}

function nearest(name: string, known: readonly string[]): string | undefined {
  const asked = plainName(name);
  const same = known.find((one) => plainName(one) === asked);
  const found = same ?? nearestName(asked, known);
  const isFarFetched = asked.length <= SHORT_LENGTH_MAX && found?.[0] !== asked[0];
  return isFarFetched ? undefined : found;
}

/** Turns PostgreSQL's text of a value into JSON text. These forms are a stored format. */
import type { Connection } from "./connection.ts";

export type Form = (text: string) => string;

/** The type that remains when domains and arrays are resolved. */
interface BaseType {
  readonly id: string;
  /** How often an array was resolved. A domain over an array can be the element of another array. */
  readonly arrays: number;
  /** The labels of an enum. A rename changes rows without a change in the log. */
  readonly labels: readonly string[] | null;
}

/** An expression for the `BaseType` of a type's id. */
export function baseTypeSql(typeId: string): string {
  return `(
    WITH RECURSIVE chain (id, arrays, depth) AS (
      SELECT ${typeId}, 0, 0
      UNION ALL SELECT CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, arrays + (typtype <> 'd')::int, depth + 1
      FROM chain JOIN pg_type ON pg_type.oid = id WHERE typtype = 'd' OR typinput = 'array_in'::regproc AND typdelim = ','
    )
    SELECT json_build_object('id', id, 'arrays', arrays,
      'labels', (SELECT json_agg(enumlabel ORDER BY pg_enum.oid) FROM pg_enum WHERE enumtypid = id))
    FROM chain ORDER BY depth DESC LIMIT 1)`;
}

const TIME = /^(\d+)(-\d\d-\d\d)(?: ([\d:.]+)(\+00)?)?( BC)?$/;
const ARRAY_PART = /"([^"\\]*(?:\\.[^"\\]*)*)"|[{}]|[^{},]+/gs;

const same: Form = (text) => text;
const string: Form = (text) => JSON.stringify(text);
/** For text that needs no escapes. */
const quoted: Form = (text) => `"${text}"`;
const float: Form = (text) => (Number.isFinite(Number(text)) ? text : quoted(text));

/** ISO 8601 has a year 0, and gives a sign to years outside 0 to 9999. */
const time: Form = (text) => {
  if (text[10] === " " && text.endsWith("+00"))
    return `"${text.slice(0, 10)}T${text.slice(11, -3)}Z"`;
  const [, digits, day, clock, zone, era] = TIME.exec(text) ?? [];
  if (digits === undefined) return quoted(text);
  const year = era === undefined ? Number(digits) : 1 - Number(digits);
  const sign = year < 0 ? "-" : year > 9999 ? "+" : "";
  const date = sign + String(Math.abs(year)).padStart(sign === "" ? 4 : 6, "0") + day;
  return quoted(clock === undefined ? date : `${date}T${clock}${zone === undefined ? "" : "Z"}`);
};

const FORMS = new Map<number, Form>([
  [16, (text) => String(text === "t")], // boolean
  [17, (text) => quoted(Buffer.from(text.slice(2), "hex").toString("base64"))], // bytea
  [20, quoted], // bigint
  [21, same], // smallint
  [23, same], // integer
  [25, string], // text
  [114, (text) => text.replaceAll(/[\n\r]/g, " ")], // json
  [700, float], // real
  [701, float], // double precision
  [1082, time], // date
  [1114, time], // timestamp
  [1184, time], // timestamptz
  [1700, quoted], // numeric
  [3802, same], // jsonb
]);

function arrayOf(element: Form): Form {
  const convert = (part: string, inQuotes: string | undefined): string => {
    if (inQuotes !== undefined) return element(inQuotes.replaceAll(/\\(.)/gs, "$1"));
    return part === "{" ? "[" : part === "}" ? "]" : part === "NULL" ? "null" : element(part);
  };
  // Bounds such as [0:2]= may precede the elements.
  return (text) => text.slice(text.indexOf("{")).replaceAll(ARRAY_PART, convert);
}

/** Finds the forms of the types that the log or a result names. A type that no longer exists has the form of text. */
export class ValueForms {
  readonly #database: Connection;
  readonly #known = new Map(FORMS);

  constructor(database: Connection) {
    this.#database = database;
  }

  async of(typeId: number): Promise<Form> {
    let form = this.#known.get(typeId);
    if (form !== undefined) return form;
    const query = `SELECT ${baseTypeSql("$1::oid")} AS base`;
    const { base } = await this.#database.one<{ base: BaseType }>(query, [typeId]);
    form = FORMS.get(Number(base.id)) ?? string;
    for (let level = 0; level < base.arrays; level++) form = arrayOf(form);
    this.#known.set(typeId, form);
    return form;
  }
}

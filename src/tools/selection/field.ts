import { selectionRefusal } from "./refusal.ts";

const CONTENT_ROOTS = ["key", "value", "headers"] as const;
const PLACE_ROOTS = ["topic", "partition", "offset", "timestamp"] as const;
/** The syntax of other path languages. Such a field would be missing in every record. */
const FOREIGN_SYNTAX = /[[\]*?"']|\.\.|\.$/;

/** A field of records, such as `value.total`, `headers.source` or `partition`. */
export interface Field {
  /** The field as the user wrote it. */
  readonly text: string;
  readonly root: (typeof CONTENT_ROOTS)[number] | (typeof PLACE_ROOTS)[number];
  /** The names below the root, separated by dots. It is empty for the root itself. */
  readonly path: string;
}

/** @throws MoldauError if the text is not a field */
export function parseField(written: string): Field {
  const text = written.trim();
  const [first = "", ...names] = text.replaceAll(/\[(\d+)\]/g, ".$1").split(".");
  const root = [...CONTENT_ROOTS, ...PLACE_ROOTS].find((known) => known === first);
  const path = names.join(".");
  if (root === undefined) {
    throw selectionRefusal(
      `"${text}" is not a field of records`,
      `Begin it with value, key or headers, as in ${likelyField(text)}, or use topic, partition, offset or timestamp.`,
    );
  }
  if (names.length > 0 && FOREIGN_SYNTAX.test(`.${path}`)) {
    throw selectionRefusal(
      `the field "${text}" is not understood`,
      "Separate names with dots, and choose one item of a list by its index, as in value.items[0].price.",
    );
  }
  if (path !== "" && PLACE_ROOTS.some((place) => place === root))
    throw selectionRefusal(`${root} has no field "${path}"`, `Write only ${root}.`);
  if (path === "" && root === "headers")
    throw selectionRefusal("the field lacks the name of a header", "Write it like headers.source.");
  return { text, root, path };
}

/** The field that a text names, for advice. A name without a root, such as `region`, most likely is in the value. */
export function likelyField(text: string): string {
  const name = String.raw`[\p{L}_][\p{L}\p{N}_-]*(?:\.[\p{L}\p{N}_-]+|\[\d+\])*`;
  const [, found = "name"] = new RegExp(`^(?:not\\s+)?\\P{L}*?(${name})`, "iu").exec(text) ?? [];
  const field = found.replace(/^(?:value|key|headers?)(?=$|[.[])/i, (root) => root.toLowerCase());
  if (/^headers?(?:\.|$)/.test(field)) return `headers.${field.replace(/^\w+\.?/, "") || "name"}`;
  return /^(?:value|key)(?:$|[.[])/.test(field) ? field : `value.${field}`;
}

/** The note for a field that may be misspelt. */
export function absenceNote(field: string): string {
  return `None of the records that were checked has the field ${field}.`;
}

/** A string as it is, and anything else as JSON. */
export function valueText(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}

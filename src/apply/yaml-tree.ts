/** Parses YAML to strings, lists and maps that know their lines. No text is converted to a number or a boolean. */
import { isAlias, isScalar, isSeq, LineCounter, parseAllDocuments } from "yaml";
import type { ParsedNode, YAMLError, YAMLMap } from "yaml";
import { nearest } from "../core/nearest-word.ts";
import { splitLines } from "../core/text-encoding.ts";
import { problemAt, quoted } from "./apply-problem.ts";

/** A value. `empty` is a key or a dash without a value; `null` is written as `null` or `~`. */
export type Tree = { readonly where: string } & (
  | { readonly kind: "empty" }
  | { readonly kind: "null" }
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "list"; readonly items: readonly Tree[] }
  | { readonly kind: "map"; readonly entries: ReadonlyMap<string, Entry> }
);

/** A value of a map, with the place of its key. */
export interface Entry {
  readonly where: string;
  readonly value: Tree;
}

const DEPTH_MAX = 20;
/** Limits the content with all aliases written out. Each value counts as its characters and {@link VALUE_SIZE}. */
const EXPANDED_SIZE_MAX = 32 * 1024 * 1024;
const VALUE_SIZE = 8;
const STANDARD_TAG = /^tag:yaml\.org,2002:(?:str|map|seq)$/;

/** Parses one document. `name` is the name of the file, for messages. */
export function parseTree(text: string, name: string): Tree {
  const lineCounter = new LineCounter();
  const lines = splitLines(text);
  const lineAt = (offset: number): number => lineCounter.linePos(offset).line || 1;
  const whereAt = (offset: number): string => `${name}:${lineAt(offset)}`;
  const documents = parseAllDocuments(lines.join("\n"), {
    // The default schema rounds numbers beyond 2^53, and reads a topic named `1.10` as 1.1.
    schema: "failsafe",
    // The library needs quadratic time to find repeated keys.
    uniqueKeys: false,
    prettyErrors: false,
    lineCounter,
  });
  const trees = documents.map(({ errors, contents, range }) => {
    const [error] = errors;
    if (error !== undefined) {
      const [offset] = error.pos;
      throw problemAt(whereAt(offset), ...explanationOf(error, lines[lineAt(offset) - 1] ?? ""));
    }
    return new TreeBuilder(whereAt).build(contents, whereAt(range[0]), 0);
  });
  const [first, second] = trees.filter(({ kind }) => kind !== "empty");
  if (second !== undefined) {
    const remedy = "join the documents, or apply each from a file of its own";
    throw problemAt(second.where, "this is a second YAML document", remedy);
  }
  return first ?? { kind: "empty", where: `${name}:1` };
}

/** Quotes the line, because the cause can be a character that an editor does not show. */
function explanationOf(
  { code, message }: YAMLError,
  line: string,
): [message: string, remedy?: string] {
  if (code === "RESOURCE_EXHAUSTION") return [`values are nested deeper than ${DEPTH_MAX} levels`];
  const invalid = `${quoted(line)} is not valid YAML`;
  if (code === "BAD_ALIAS") return [invalid, 'put a * in quotes: "*"'];
  if (line.startsWith("```")) return [invalid, "remove the lines of the Markdown code block"];
  return [`${invalid}: ${message.slice(0, 200)}`];
}

/** Resolves aliases and merge keys in one pass. The library searches the whole document for each alias. */
class TreeBuilder {
  readonly #whereAt: (offset: number) => string;
  readonly #anchors = new Map<string, { readonly tree: Tree; readonly size: number }>();
  #size = 0;

  constructor(whereAt: (offset: number) => string) {
    this.#whereAt = whereAt;
  }

  /** `whereMissing` is the place of a value that is left out. */
  build(node: ParsedNode | null, whereMissing: string, depth: number): Tree {
    if (node === null) return { kind: "empty", where: whereMissing };
    const where = this.#whereAt(node.range[0]);
    if (depth > DEPTH_MAX)
      throw problemAt(where, `values are nested deeper than ${DEPTH_MAX} levels`);
    if (isAlias(node)) return this.#resolve(node.source, where);
    if (node.tag !== undefined && !STANDARD_TAG.test(node.tag)) {
      throw problemAt(where, `the YAML tag ${quoted(node.tag)} is not supported`, "remove it");
    }
    const sizeBefore = this.#size;
    // An alias inside the value of its own anchor must not find an earlier anchor with that name.
    if (node.anchor !== undefined) this.#anchors.delete(node.anchor);
    this.#grow(VALUE_SIZE + (isScalar(node) ? node.source.length : 0), where);
    let tree: Tree;
    if (isScalar(node)) {
      tree = scalarOf(node.source, node.type === "PLAIN" && node.tag === undefined, where);
    } else if (isSeq(node)) {
      const items = node.items.map((item) => this.build(item, where, depth + 1));
      tree = { kind: "list", where, items };
    } else tree = { kind: "map", where, entries: this.#entriesOf(node, where, depth + 1) };
    if (node.anchor !== undefined) {
      this.#anchors.set(node.anchor, { tree, size: this.#size - sizeBefore });
    }
    return tree;
  }

  #resolve(anchor: string, where: string): Tree {
    const found = this.#anchors.get(anchor);
    if (found === undefined) {
      const message = `the alias ${quoted(`*${anchor}`)} has no anchor before it`;
      throw problemAt(where, message, "put text that begins with * in quotes");
    }
    this.#grow(found.size, where);
    return found.tree;
  }

  #grow(size: number, where: string): void {
    this.#size += size;
    if (this.#size <= EXPANDED_SIZE_MAX) return;
    throw problemAt(where, "with its aliases written out, the file has more than 32 MiB");
  }

  #entriesOf(map: YAMLMap.Parsed, whereMap: string, depth: number): Map<string, Entry> {
    const entries = new Map<string, Entry>();
    for (const pair of map.items) {
      const key = this.build(pair.key, whereMap, depth);
      const { where } = key;
      // As a key, `null` is a name like any other.
      const name = isScalar(pair.key) ? pair.key.source : key.kind === "text" ? key.text : "";
      if (name === "") throw problemAt(where, "a key must be a name");
      const first = entries.get(name);
      if (first !== undefined) {
        throw problemAt(
          where,
          `the key ${quoted(name)} is repeated; the first is at ${first.where}`,
        );
      }
      entries.set(name, { where, value: this.build(pair.value, where, depth) });
    }
    const merged = entries.get("<<")?.value;
    entries.delete("<<");
    for (const source of merged === undefined ? [] : itemsOf(merged)) {
      for (const [name, entry] of entriesOf(source, "the value of <<")) {
        if (!entries.has(name)) entries.set(name, entry);
      }
    }
    return entries;
  }
}

function scalarOf(text: string, isPlain: boolean, where: string): Tree {
  if (isPlain && text === "") return { kind: "empty", where };
  if (isPlain && /^(?:null|Null|NULL|~)$/.test(text)) return { kind: "null", where };
  return { kind: "text", where, text };
}

const KIND_TEXTS: Readonly<Record<Tree["kind"], string>> = {
  empty: "empty",
  null: "null",
  text: "a single value",
  list: "a list",
  map: "a map (name: value)",
};

/** The entries of a map. An empty value has none. `what` names the value in messages. */
export function entriesOf(tree: Tree, what: string): ReadonlyMap<string, Entry> {
  if (tree.kind === "map") return tree.entries;
  if (tree.kind === "empty") return new Map();
  throw problemAt(tree.where, `${what} must be ${KIND_TEXTS.map}, but is ${KIND_TEXTS[tree.kind]}`);
}

/** The values of a map that may have only the `known` keys. */
export function fieldsOf<Name extends string>(
  tree: Tree,
  what: string,
  known: readonly Name[],
): Partial<Record<Name, Tree>> {
  const fields: Partial<Record<Name, Tree>> = {};
  for (const [key, { where, value }] of entriesOf(tree, what)) {
    const name = known.find((one) => one === key);
    if (name === undefined) {
      const near = nearest(key, known);
      const remedy = near === undefined ? `use ${known.join(", ")}` : `did you mean: ${near}`;
      throw problemAt(where, `${what} has no field ${quoted(key)}`, remedy);
    }
    fields[name] = value;
  }
  return fields;
}

/** The items of a list; any other value is the only item. */
export function itemsOf(tree: Tree): readonly Tree[] {
  return tree.kind === "list" ? tree.items : [tree];
}

/** The text of a single value. */
export function scalarText(tree: Tree, what: string, remedy?: string): string {
  if (tree.kind === "text") return tree.text;
  const message = `${what} must be ${KIND_TEXTS.text}, but is ${KIND_TEXTS[tree.kind]}`;
  throw problemAt(tree.where, message, remedy);
}

/** One of a few words, in any letter case. */
export function choiceOf<Word extends string>(
  tree: Tree,
  what: string,
  words: readonly Word[],
): Word {
  const text = scalarText(tree, what);
  const word = words.find((one) => one === text.toUpperCase());
  if (word !== undefined) return word;
  throw problemAt(
    tree.where,
    `${what} cannot be ${quoted(text)}`,
    `use one of ${words.join(", ")}`,
  );
}

import {
  lastPart,
  type AvroEnum,
  type AvroField,
  type AvroNamed,
  type AvroNode,
  type AvroRecord,
  type AvroUnion,
} from "./avro-node.ts";

// The rules of "Schema Resolution" in Avro's specification. The reader and the check of compatibility both use them, so that
// they cannot disagree.

/** Types that a reader may have for a writer's type, besides the same one. */
const PROMOTIONS: Readonly<Record<string, readonly string[]>> = {
  int: ["long", "float", "double"],
  long: ["float", "double"],
  float: ["double"],
  string: ["bytes"],
  bytes: ["string"],
};

export function isPromoted(reader: AvroNode, writer: AvroNode): boolean {
  return PROMOTIONS[writer.kind]?.includes(reader.kind) === true;
}

/** Only the last part of a name counts, so that a type can move to another namespace. */
export function namesMatch(reader: AvroNamed, writer: AvroNamed): boolean {
  return (
    reader.name === writer.name ||
    lastPart(reader.name) === lastPart(writer.name) ||
    reader.aliases.includes(writer.name)
  );
}

/** The symbol that a reader gets for a writer's symbol. */
export function symbolFor(reader: AvroEnum, symbol: string): string | undefined {
  if (reader.indexes.has(symbol)) return symbol;
  return reader.default !== undefined && reader.indexes.has(reader.default)
    ? reader.default
    : undefined;
}

const branchIndexes = new WeakMap<AvroUnion, ReadonlyMap<string, AvroNode>>();

/** The branch of the reader's union for a writer's type: the same type, else the first that it can be promoted to. */
export function branchFor(reader: AvroUnion, writer: AvroNode): AvroNode | undefined {
  const index = branchIndexes.get(reader) ?? indexOf(reader);
  if ("name" in writer) {
    const { kind, name } = writer;
    return index.get(`${kind} ${name}`) ?? index.get(`${kind} *.${lastPart(name)}`);
  }
  return index.get(writer.kind);
}

function indexOf(union: AvroUnion): ReadonlyMap<string, AvroNode> {
  const index = new Map<string, AvroNode>();
  const add = (key: string, branch: AvroNode): void => {
    if (!index.has(key)) index.set(key, branch);
  };
  for (const branch of union.branches) {
    add("name" in branch ? `${branch.kind} ${branch.name}` : branch.kind, branch);
  }
  for (const branch of union.branches) {
    if ("name" in branch) {
      for (const alias of branch.aliases) add(`${branch.kind} ${alias}`, branch);
      add(`${branch.kind} *.${lastPart(branch.name)}`, branch);
    }
    for (const [kind, wider] of Object.entries(PROMOTIONS)) {
      if (wider.includes(branch.kind)) add(kind, branch);
    }
  }
  branchIndexes.set(union, index);
  return index;
}

/** Which fields of a writer's record become which of the reader's. */
export interface FieldMatches {
  /** For each field of the writer the position of the reader's field, if it has one. */
  readonly targets: readonly (number | undefined)[];
  /** For each field of the reader the writer's field; without one it needs a default. */
  readonly sources: readonly (AvroField | undefined)[];
}

/** As in Java, an alias renames the writer's field, so no other field of the reader gets its value. */
export function matchFields(reader: AvroRecord, writer: AvroRecord): FieldMatches {
  const written = new Map(writer.fields.map(({ name }, index) => [name, index]));
  const targets: (number | undefined)[] = writer.fields.map(() => undefined);
  const sources: (AvroField | undefined)[] = reader.fields.map(() => undefined);
  const take = (target: number, name: string): void => {
    const source = written.get(name);
    if (source === undefined || targets[source] !== undefined || sources[target] !== undefined) {
      return;
    }
    targets[source] = target;
    sources[target] = writer.fields[source];
  };
  for (const [target, { name, aliases }] of reader.fields.entries()) {
    if (!written.has(name)) for (const alias of aliases) take(target, alias);
  }
  for (const [target, { name }] of reader.fields.entries()) take(target, name);
  return { targets, sources };
}

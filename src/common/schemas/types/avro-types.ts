import { hasUsableDefault } from "../avro/avro-defaults.ts";
import { logicalOf } from "../avro/avro-logical.ts";
import {
  branchName,
  lastPart,
  type AvroNode,
  type AvroRecord,
  type AvroUnion,
} from "../avro/avro-node.ts";
import { avroDeclarations, avroNode } from "../avro/avro-parser.ts";
import {
  aliasText,
  arrayOf,
  BUFFER,
  BYTES,
  DATE,
  interfaceText,
  recordOf,
  unionOf,
  type Declarations,
  type NamedSchema,
  type Side,
  type TypeOptions,
} from "./declarations.ts";

/** Declares the types of values that `avro(…)` reads and writes. */
export function declareAvro(
  { schema, references, name }: NamedSchema,
  declarations: Declarations,
  options: TypeOptions,
): void {
  const { node } = avroNode(schema, references);
  const texts = [schema, ...references.map((reference) => reference.schema)];
  const sources = new Map(
    texts.flatMap((text) =>
      avroDeclarations(text).declared.map((type) => [type.name, text] as const),
    ),
  );
  for (const side of ["read", "input"] as const) {
    const type = new AvroTypes(declarations, side, sources, options).of(node);
    if (node.kind === "record" || node.kind === "enum") continue;
    declarations.nameOf(node, name, side, (own) => aliasText(own, type));
  }
}

class AvroTypes {
  readonly #declarations: Declarations;
  readonly #side: Side;
  /** The text that declares each named type. */
  readonly #sources: ReadonlyMap<string, string>;
  readonly #dates: boolean;

  constructor(
    declarations: Declarations,
    side: Side,
    sources: ReadonlyMap<string, string>,
    { dates }: TypeOptions,
  ) {
    this.#sources = sources;
    this.#declarations = declarations;
    this.#side = side;
    this.#dates = dates;
  }

  of(node: AvroNode): string {
    const isInput = this.#side === "input";
    switch (node.kind) {
      case "null":
      case "boolean":
      case "string":
        return node.kind;
      case "int":
      case "float":
      case "double":
        return "number";
      case "long":
        return this.#long(node);
      case "bytes":
      case "fixed": {
        const logical = logicalOf(node)?.name;
        if (logical === "decimal") return isInput ? "string | number | bigint" : "string";
        return !isInput ? BUFFER : logical === "uuid" ? `${BYTES} | string` : BYTES;
      }
      case "array":
        return arrayOf(this.of(node.items), this.#side);
      case "map":
        return recordOf(this.of(node.values));
      case "enum": {
        const symbols = unionOf(node.symbols.map((symbol) => JSON.stringify(symbol)));
        const declare = (name: string): string => aliasText(name, symbols, node.doc);
        return this.#declarations.nameOf(
          `${node.name} ${symbols}`,
          lastPart(node.name),
          "read",
          declare,
        );
      }
      case "record":
        return this.#record(node);
      case "union":
        return this.#union(node);
    }
  }

  #long(node: AvroNode): string {
    const logical = logicalOf(node);
    const isTimestamp = logical?.name === "timestamp";
    if (this.#side === "input")
      return isTimestamp ? `${DATE} | number | bigint` : "number | bigint";
    if (isTimestamp && this.#dates) return DATE;
    // 2^53 milliseconds are 285,000 years.
    const isSmall =
      logical !== undefined &&
      "perMs" in logical &&
      (logical.perMs === 1 || logical.name === "time");
    return isSmall ? "number" : "number | bigint";
  }

  #record(node: AvroRecord): string {
    const key = `${this.#declarations.keyOf(this.#sources.get(node.name) ?? "")} ${node.name}`;
    return this.#declarations.nameOf(key, lastPart(node.name), this.#side, (name) => {
      const fields = node.fields.map((field) => ({
        name: field.name,
        doc: field.doc,
        type: this.of(field.type),
        isOptional: this.#side === "input" && hasUsableDefault(field),
      }));
      return interfaceText(name, this.#side, fields, node.doc);
    });
  }

  /** Values of branches that look the same in JSON have the name of their branch. */
  #union({ branches, isAmbiguous }: AvroUnion): string {
    return unionOf(
      branches.map((branch) => {
        const type = this.of(branch);
        return isAmbiguous && branch.kind !== "null"
          ? `{ ${JSON.stringify(branchName(branch))}: ${type} }`
          : type;
      }),
    );
  }
}

import { FieldPositions } from "../object-fields.ts";
import { logicalOf, type Logical } from "./avro-logical.ts";
import type { AvroNode } from "./avro-node.ts";
import { defaultBytes } from "./default-bytes.ts";
import { shortcutOf, type Shortcut } from "./write-shortcuts.ts";

const NO_FIELDS = new FieldPositions([]);

const plans = new WeakMap<AvroNode, WritePlan>();

export function planOf(type: AvroNode): WritePlan {
  let plan = plans.get(type);
  if (plan === undefined) plans.set(type, (plan = new WritePlan(type)));
  return plan;
}

/** What the writer needs to know of a type, found once. All types have the same class, so that V8 reads it quickly. */
export class WritePlan<Type extends AvroNode = AvroNode> {
  readonly type: Type;
  readonly kind: Type["kind"];
  readonly logical: Logical | undefined;
  readonly shortcut: Shortcut | undefined;
  readonly positions: FieldPositions;
  /** Of a union, or -1. */
  readonly nullBranch: number;
  #parts: readonly WritePlan[] | undefined;
  readonly #defaults: (Buffer | undefined)[] = [];

  constructor(type: Type) {
    this.type = type;
    this.kind = type.kind;
    this.logical = logicalOf(type);
    this.shortcut = shortcutOf(type);
    this.positions =
      type.kind === "record" ? new FieldPositions(type.fields.map(({ name }) => name)) : NO_FIELDS;
    this.nullBranch =
      type.kind === "union" ? type.branches.findIndex(({ kind }) => kind === "null") : -1;
  }

  /** The plans of the fields, branches, items or values. They are made at their first use, because a type may contain itself. */
  get parts(): readonly WritePlan[] {
    return (this.#parts ??= partsOf(this.type).map(planOf));
  }

  defaultAt(position: number): Buffer | undefined {
    const { type } = this;
    return (this.#defaults[position] ??=
      type.kind === "record" ? defaultBytes(type.fields[position]!) : undefined);
  }
}

function partsOf(type: AvroNode): readonly AvroNode[] {
  if (type.kind === "record") return type.fields.map((field) => field.type);
  if (type.kind === "union") return type.branches;
  return type.kind === "array" ? [type.items] : type.kind === "map" ? [type.values] : [];
}

import type { DescField, DescMessage } from "@bufbuild/protobuf";
import {
  FeatureSet_FieldPresence as Presence,
  hasCustomJsonRepresentation,
} from "@bufbuild/protobuf/wkt";
import { FieldPositions, objectMaker, type ObjectMaker } from "../object-fields.ts";
import { enumForm, SCALAR_FORMS, SIZED, type ScalarForm } from "./scalar-forms.ts";

/** The library fails for an `Any` of an unknown type. Under this name it treats `Any` as a plain message. */
export const PLAIN_ANY = "Any (google.protobuf)";

/** Deeper messages go to the library, which has a limit of its own. */
export const DIRECT_DEPTH_MAX = 50;

const plans = new WeakMap<DescMessage, MessagePlan>();

export function planOf(type: DescMessage): MessagePlan {
  let plan = plans.get(type);
  if (plan === undefined) plans.set(type, (plan = new MessagePlan(type)));
  return plan;
}

/** What the reader and the writer need to know of a message type, found once. */
export class MessagePlan {
  readonly type: DescMessage;
  /** Whether the library handles all messages of this type: it has a JSON form of its own, groups or `NullValue`. */
  readonly isSpecial: boolean;
  readonly isExtensible: boolean;
  /** In the order of their numbers, which is that of the bytes and of the JSON. */
  readonly fields: readonly FieldPlan[];
  /** A sparse array. */
  readonly byNumber: (FieldPlan | undefined)[] = [];
  readonly positions: FieldPositions;
  readonly make: ObjectMaker;

  constructor(type: DescMessage) {
    const sorted = type.fields.toSorted((a, b) => a.number - b.number);
    const names = sorted.map(({ name }) => name);
    const jsonNames = sorted.map(({ jsonName }) => jsonName);
    this.type = type;
    this.isExtensible = type.proto.extensionRange.length > 0;
    this.fields = sorted.map((field, position) => new FieldPlan(field, position));
    for (const field of this.fields) this.byNumber[field.number] = field;
    this.positions = new FieldPositions(names, jsonNames);
    const firstOptional = this.fields.findIndex(({ isOptional }) => isOptional);
    this.make = objectMaker(names, firstOptional < 0 ? names.length : firstOptional);
    const keys = sorted.flatMap(({ name, jsonName }) => [...new Set([name, jsonName])]);
    this.isSpecial =
      hasCustomJsonRepresentation(type) ||
      type.typeName === PLAIN_ANY ||
      new Set(keys).size < keys.length ||
      sorted.some(
        (field) =>
          ("delimitedEncoding" in field && field.delimitedEncoding) ||
          field.enum?.typeName === "google.protobuf.NullValue",
      );
  }
}

/** All fields have the same class, so that V8 reads them quickly. */
export class FieldPlan {
  readonly field: DescField;
  readonly position: number;
  readonly number: number;
  readonly kind: DescField["fieldKind"];
  /** Of the value, the items or the values of the map; `undefined` for messages. */
  readonly form: ScalarForm | undefined;
  readonly keyForm: ScalarForm | undefined;
  readonly wireType: number;
  readonly oneof: DescField["oneof"];
  readonly isPacked: boolean;
  readonly isRequired: boolean;
  /** Whether a message can lack it. The other fields have a default. */
  readonly isOptional: boolean;
  /** Whether `null` leaves it unset. For a `Value` it is a value, and in a `oneof` it may count as the choice. */
  readonly isNullUnset: boolean;
  #message: MessagePlan | undefined;

  constructor(field: DescField, position: number) {
    this.field = field;
    this.position = position;
    this.number = field.number;
    this.kind = field.fieldKind;
    this.form = field.enum ? enumForm(field.enum) : field.scalar && SCALAR_FORMS[field.scalar];
    this.keyForm = field.fieldKind === "map" ? SCALAR_FORMS[field.mapKey] : undefined;
    this.wireType = this.form?.wireType ?? SIZED;
    this.oneof = field.oneof;
    this.isNullUnset =
      field.message?.typeName !== "google.protobuf.Value" &&
      (field.oneof === undefined || field.fieldKind === "scalar");
    this.isPacked = field.fieldKind === "list" && field.packed;
    this.isRequired = field.presence === Presence.LEGACY_REQUIRED;
    this.isOptional =
      this.kind !== "list" &&
      this.kind !== "map" &&
      (field.presence !== Presence.IMPLICIT ||
        this.kind === "message" ||
        field.oneof !== undefined);
  }

  /** It is made at its first use, because a type may contain itself. */
  get message(): MessagePlan {
    return (this.#message ??= planOf(this.field.message!));
  }
}

/** Takes objects apart into the values of a record's fields, and makes objects from such values. */
import { define, type JsonObject } from "./json-text.ts";
import { withoutInheritedData } from "./plain-value.ts";

/** V8 gains nothing from generated code for an object with more properties. */
const GENERATED_FIELDS_MAX = 1000;

/** The positions of a record's fields by their names. */
export class FieldPositions {
  readonly #names: readonly string[];
  readonly #positions: ReadonlyMap<string, number>;

  /** `otherNames` has a second name for each field. */
  constructor(names: readonly string[], otherNames: readonly string[] = []) {
    const entries = [otherNames, names].flatMap((list) =>
      list.map((name, at) => [name, at] as const),
    );
    // As the keys of an object, equal strings are compared by their address.
    this.#names = names.map((name) => Object.keys({ [name]: 0 })[0]!);
    this.#positions = new Map(entries);
  }

  /**
   * The own enumerable properties that are not `undefined`, in the order of the fields. One more item has the first key that
   * names no field, or names a field for the second time.
   *
   * @throws UnfitValue as `asObject` does for a plain object, so that callers can skip that function for one
   */
  valuesOf(object: JsonObject): unknown[] {
    const names = this.#names;
    const values = new Array<unknown>(names.length + 1);
    let next = 0;
    for (const key in object) {
      // V8 removes this form of the check for an ordinary object.
      if (!Object.prototype.hasOwnProperty.call(object, key)) {
        // The own keys come first.
        if (object.constructor === Object) withoutInheritedData(object);
        break;
      }
      const value = object[key];
      if (value === undefined) continue;
      const at = next < names.length && key === names[next] ? next : this.#positions.get(key);
      if (at === undefined || values[at] !== undefined) values[names.length] ??= key;
      else {
        values[at] = value;
        next = at + 1;
      }
    }
    return values;
  }
}

export type ObjectMaker = (values: readonly unknown[]) => JsonObject;

/**
 * Returns a function that makes an object with these names, and leaves out `undefined`. The first `requiredCount` values are
 * never `undefined`. The function is generated if the runtime allows it, because V8 adds properties by variable names slowly.
 */
export function objectMaker(names: readonly string[], requiredCount = names.length): ObjectMaker {
  const made = generated<ObjectMaker>(names, [], (keys) => {
    const literal = keys.slice(0, requiredCount).map((key, at) => `${key}: v[${at}]`);
    const rest = keys.map((key, at) =>
      at < requiredCount ? "" : `if (v[${at}] !== undefined) o[${key}] = v[${at}];`,
    );
    return `return (v) => { const o = {${literal.join()}}; ${rest.join("")} return o; };`;
  });
  if (made !== undefined) return made;
  return (values) => {
    const object: Record<string, unknown> = {};
    for (let at = 0; at < names.length; at++) {
      if (values[at] !== undefined) define(object, names[at]!, values[at]);
    }
    return object;
  };
}

/** Does something with a value, or returns false. */
export type Step<Target> = (target: Target, value: unknown) => boolean;

/**
 * Returns a function that gives each field of an object to its step, if the object has exactly these enumerable keys in this order.
 * That function returns whether all steps have succeeded. It exists only for speed, and only if the runtime allows generated code.
 */
export function fieldStepper<Target>(
  names: readonly string[],
  steps: readonly Step<Target>[],
): Step<Target> | undefined {
  return generated(
    names,
    steps,
    (keys) => `
    const keys = [${keys.join()}], [${keys.map((_, at) => `step${at}`).join()}] = constants;
    return (target, o) => {
      let count = 0;
      for (const key in o) if (key !== keys[count++] || !Object.prototype.hasOwnProperty.call(o, key)) return false;
      return count === ${keys.length} ${keys.map((key, at) => `&& step${at}(target, o[${key}])`).join(" ")};
    };`,
  );
}

/** Runs code that has the names only as string literals. Returns `undefined` if the names or the runtime do not allow that. */
function generated<Result>(
  names: readonly string[],
  constants: readonly unknown[],
  code: (literals: readonly string[]) => string,
): Result | undefined {
  // In a literal or an assignment, `__proto__` would set the prototype.
  if (names.length > GENERATED_FIELDS_MAX || names.includes("__proto__")) return undefined;
  try {
    // oxlint-disable-next-line no-new-func, typescript/no-implied-eval -- see above
    return new Function("constants", code(names.map((name) => JSON.stringify(name))))(constants);
  } catch (thrown) {
    if (thrown instanceof EvalError) return undefined;
    throw thrown;
  }
}

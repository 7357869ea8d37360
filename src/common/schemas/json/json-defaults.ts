import { define, isObject, orderedText } from "../json-text.ts";
import { SchemaProblem } from "../schema-problem.ts";
import { schemaPattern } from "./schema-pattern.ts";
import { defaultOf, typeOfValue, type JsonNode } from "./json-node.ts";
import { Terms, type Term } from "./json-terms.ts";

const DEPTH_MAX = 1000;
/** Terms that are kept. Messages choose among options, so they could bring ever new combinations. */
const STEPS_KEPT_MAX = 1_000_000;

type Parse = (json: string) => unknown;

/** Gives the properties that a value lacks the defaults of a reader's schema. */
export class JsonDefaults {
  readonly #root: JsonNode;
  readonly #patterns = new Map<string, RegExp | undefined>();
  /** The JSON of each default, by the name of its property. */
  readonly #defaults = new WeakMap<Term, ReadonlyMap<string, string>>();
  #steps = 0;
  #terms = this.#newTerms();

  constructor(root: JsonNode) {
    this.#root = root;
  }

  /** Changes the value in place. `parse` gives a default the form that it would have in a message. */
  fill(value: unknown, parse: Parse): void {
    if (this.#steps > STEPS_KEPT_MAX) this.#terms = this.#newTerms();
    this.#fill(value, this.#terms.of(this.#root), 0, parse);
  }

  #newTerms(): Terms {
    this.#steps = 0;
    const matches = (pattern: string, text: string): boolean | undefined => {
      if (!this.#patterns.has(pattern)) this.#patterns.set(pattern, schemaPattern(pattern));
      return this.#patterns.get(pattern)?.test(text);
    };
    return new Terms(matches, (steps) => (this.#steps += steps));
  }

  #fill(value: unknown, given: Term, depth: number, parse: Parse): void {
    if (given.members.length === 0) return;
    if (depth > DEPTH_MAX) {
      throw new SchemaProblem("SCHEMA_MISMATCH", `it is nested deeper than ${DEPTH_MAX} levels`);
    }
    if (Array.isArray(value)) {
      const term = this.#chosen(given, value);
      for (const [index, item] of value.entries()) {
        if (typeof item === "object") this.#fill(item, term.item(index), depth + 1, parse);
      }
    } else if (isObject(value)) {
      const term = this.#chosen(given, value);
      for (const [name, inner] of Object.entries(value)) {
        if (typeof inner === "object") this.#fill(inner, term.property(name), depth + 1, parse);
      }
      for (const [name, json] of this.#defaultsOf(term)) {
        if (!Object.hasOwn(value, name)) define(value, name, parse(json));
      }
    }
  }

  /** Adds the option of each `anyOf` and `oneOf` that the value is meant for, if only one comes into question. */
  #chosen(term: Term, value: unknown): Term {
    if (term.members.every(({ choice }) => choice === undefined)) return term;
    const members = new Set(term.members);
    for (const { choice } of members) {
      const options = choice?.options.map((option) => this.#terms.of(option)) ?? [];
      const [only, second] = options.filter((option) => this.#mayFit(option, value));
      if (second === undefined) for (const member of only?.members ?? []) members.add(member);
    }
    return this.#terms.withMembers([...members]);
  }

  #mayFit(term: Term, value: unknown): boolean {
    if (!term.has(typeOfValue(value))) return false;
    if (!isObject(value)) return true;
    for (const name of term.required) {
      if (!Object.hasOwn(value, name) && !this.#defaultsOf(term).has(name)) return false;
    }
    return Object.entries(value).every(([name, inner]) => {
      const { types, values } = term.property(name);
      return (
        (types & typeOfValue(inner)) !== 0 &&
        (typeof inner === "object" || values?.has(orderedText(inner)) !== false)
      );
    });
  }

  #defaultsOf(term: Term): ReadonlyMap<string, string> {
    let defaults = this.#defaults.get(term);
    if (defaults === undefined) {
      const found = [...term.declared].flatMap(([name, schemas]) => {
        const [first] = schemas.flatMap((schema) => defaultOf(schema) ?? []);
        return first === undefined ? [] : [[name, JSON.stringify(first.value)] as const];
      });
      this.#defaults.set(term, (defaults = new Map(found)));
    }
    return defaults;
  }
}

import type { ValidateFunction } from "ajv";
import { Ajv2020 } from "ajv/dist/2020.js";
import { messageOf } from "../../core/errors.ts";
import { javaPattern } from "./java-pattern.ts";
import { ANYTHING, keywordsOf, type JsonNode } from "./json-node.ts";
import { checkResolved, invalidJson, type JsonDocument } from "./json-parser.ts";

/** To stop at the first error, the library nests the code for each property in that of the one before. */
const NESTED_PROPERTIES_MAX = 500;

/** The library's form for an engine of regular expressions. */
const regExp = Object.assign(
  (pattern: string): RegExp => {
    const compiled = javaPattern(pattern);
    if (compiled === undefined) throw new Error(`"${pattern}" is not a regular expression`);
    return compiled;
  },
  { code: "javaPattern" },
);

/**
 * Compiles the check of values. The library gets the parsed schema written out anew, so that it meets one draft, no
 * annotations, and each target of a `$ref` once. Formats are annotations.
 */
export function compileValidator(document: JsonDocument): ValidateFunction {
  checkResolved(document);
  const { root, nodes } = document;
  const inner = (node: JsonNode): unknown => {
    if (node === ANYTHING) return true;
    return node.name === undefined ? keywordsOf(node, inner) : { $ref: `#/$defs/n${node.id}` };
  };
  const targets = nodes.filter(({ name }) => name !== undefined);
  const ajv = new Ajv2020({
    strict: false,
    meta: false,
    validateSchema: false,
    logger: false,
    inlineRefs: false,
    ownProperties: true,
    allErrors: nodes.some(({ properties }) => (properties?.size ?? 0) > NESTED_PROPERTIES_MAX),
    code: { regExp },
  });
  try {
    const $defs = Object.fromEntries(
      targets.map((node) => [`n${node.id}`, keywordsOf(node, inner)]),
    );
    return ajv.compile({ allOf: [inner(root)], $defs });
  } catch (thrown) {
    throw invalidJson(messageOf(thrown));
  }
}

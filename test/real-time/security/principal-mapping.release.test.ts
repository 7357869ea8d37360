import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import * as fc from "fast-check";
import { principalMapping } from "../../../src/server/config/security/principal-mapping.ts";
import { here, javaToolsClassPath } from "../../interop/cache.ts";
import { run } from "../../interop/processes.ts";

const RULES = 20_000;

const oneOf = (words: string): fc.Arbitrary<string> => fc.constantFrom(...words.split(/\s+/));
const joined = (...parts: (fc.Arbitrary<string> | string)[]): fc.Arbitrary<string> =>
  fc
    .tuple(...parts.map((part) => (typeof part === "string" ? fc.constant(part) : part)))
    .map((texts) => texts.join(""));
const some = (
  part: fc.Arbitrary<string>,
  maxLength: number,
  separator = "",
): fc.Arbitrary<string> =>
  fc.array(part, { minLength: 1, maxLength }).map((texts) => texts.join(separator));
const maybe = (part: fc.Arbitrary<string>): fc.Arbitrary<string> => fc.oneof(fc.constant(""), part);

const member =
  oneOf(String.raw`a b A k é É 1 , = - ] ^ $ & . \- \_ \\ \/ \w \W \d \D \s \S a-z A-a --1 \x41 \u00e9 \n \Qa.\E \Q\E
  \p{Alnum} \p{Lower} \P{Upper} \p{Alpha} \p{Punct} \p{Graph} \p{Print} \p{L} \p{Lu} \A \Z \z (?i) (?-i) (?s) && \b \1`);
const single = fc.oneof(
  oneOf(String.raw`a b . . \w [^,]`),
  oneOf("a ."),
  member,
  joined(oneOf("[ [^"), some(member, 3), "]"),
);

function patternOf(depth: number): fc.Arbitrary<string> {
  const opening = oneOf("( ( ( ( (?: (?: (?i: (?<n> (?= (?! (?<= (?<!");
  const atom = depth === 0 ? single : fc.oneof(single, joined(opening, patternOf(depth - 1), ")"));
  return some(
    some(joined(atom, maybe(oneOf("* + + ? ? *? +? ?? {2} {0,1} {1,} {1,2}?"))), 2),
    2,
    "|",
  );
}

const rule = joined(
  "RULE:",
  maybe(oneOf("^ (?i) ^(.*?) ^CN=")),
  fc.oneof(patternOf(1), patternOf(2)),
  maybe(oneOf("$ .* (.*)$")),
  "/",
  fc.oneof(
    oneOf("<$0> $1 $1@$2 $1@$2@$3"),
    some(oneOf("$1 $2 $0 $12 $01 ${n} \\$ \\/ \\\\ x 1 & ,"), 3),
  ),
  "/",
  maybe(oneOf("L U")),
);
const rules = joined(rule, fc.constantFrom("", "", "", ",", " , DEFAULT", ",,RULE:(a).*/$1/"));
const odd = fc.constantFrom("CN=", ...Array.from("aAbBkKéÉßİ1,=-_]\\/ \n\r\u0085\u00a0\u212a"));
const names = fc.array(maybe(some(fc.oneof(oneOf("a b"), odd), 5)), {
  minLength: 30,
  maxLength: 30,
});

function usersOf(text: string, subjects: readonly string[]): string[] | undefined {
  try {
    return subjects
      .map(principalMapping(text))
      .map((user) => (user === undefined ? "none" : `User:${user}`));
  } catch {
    return undefined;
  }
}

test("generated rules are refused, or give the users that Kafka's SslPrincipalMapper gives", async (t) => {
  const accepted = (await fc.sample(fc.tuple(rules, names), { numRuns: RULES })).flatMap(
    ([text, all]) => {
      const subjects = [...new Set(all)];
      const users = usersOf(text, subjects);
      return users === undefined ? [] : [{ text, subjects, users }];
    },
  );
  const input = accepted
    .map(({ text, subjects }) => `${[text, ...subjects].map(encodeURIComponent).join(" ")}\n`)
    .join("");
  const { stdout } = await run(
    "java",
    ["-cp", await javaToolsClassPath(), join(here, "java", "PrincipalNames.java")],
    { input },
  );
  const answers = stdout.split("\n").map((line) => line.split(" ").map(decodeURIComponent));
  const pairs = accepted.flatMap(({ text, subjects, users }, row) =>
    subjects.map((name, at) => ({ text, name, moldau: users[at], kafka: answers[row]?.[at] })),
  );
  const different = pairs.filter(({ moldau, kafka }) => moldau !== kafka);
  assert.deepEqual(different.toSorted((a, b) => a.text.length - b.text.length).slice(0, 10), []);
  const mapped = pairs.filter(
    ({ name, kafka }) => kafka !== "none" && kafka !== `User:${name}`,
  ).length;
  t.diagnostic(
    `${accepted.length} of ${RULES} rules accepted, ${pairs.length} names compared, ${mapped} changed`,
  );
  assert.ok(accepted.length > RULES / 4 && mapped > RULES / 2);
});

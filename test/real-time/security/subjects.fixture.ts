import * as fc from "fast-check";
import { der } from "../../../src/common/platform/node/certificates.fixture.ts";

/** Subjects in hexadecimal DER, each with the name that Java gives it in JSON. */
export const NAMES_FILE = new URL("../../fixtures/key-stores/java-names.txt", import.meta.url);

const attributeTypes = [
  ...[3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 17, 42, 46, 97].map((last) => Buffer.from([0x55, 4, last])),
  // UID, DC, an e-mail address, 2.999.1, and a UUID below 2.25.
  ...[
    "0992268993f22c640101",
    "0992268993f22c640119",
    "2a864886f70d010901",
    "883701",
    `69${"83".repeat(18)}01`,
  ].map((hex) => Buffer.from(hex, "hex")),
];
const ASCII = "ab1 ,=+<>#;\"\\/*'@$\r\n\t\0".split("");
const textOf = (units: readonly string[]): fc.Arbitrary<Buffer> =>
  fc
    .string({ unit: fc.constantFrom(" ", " ", ...units), maxLength: 6 })
    .map((text) => Buffer.from(text));

/** Leaves out BMPString and the upper half of TeletexString, on which the versions of Java disagree. */
const value = fc.oneof(
  {
    weight: 4,
    arbitrary: textOf([...ASCII, "ü", "u\u0308", "日", "😀", "\ufeff", "\u00a0"]).map((text) =>
      der(0x0c, text),
    ),
  },
  {
    weight: 4,
    arbitrary: fc
      .tuple(fc.constantFrom(0x13, 0x14, 0x16), textOf(ASCII))
      .map(([tag, text]) => der(tag, text)),
  },
  fc.constantFrom(
    der(0x12, Buffer.from("42")),
    der(0x1c, Buffer.from("\0\0\0a")),
    der(0x03, Buffer.from([0, 7])),
  ),
);
const attribute = fc
  .tuple(fc.constantFrom(...attributeTypes), value)
  .map(([type, bytes]) => der(0x30, der(0x06, type), bytes));
const part = fc
  .array(attribute, { minLength: 1, maxLength: 2 })
  .map((items) => der(0x31, ...items));

/** Always the same subjects, in DER. */
export function generatedSubjects(count: number): Promise<Buffer[]> {
  const subject = fc.array(part, { maxLength: 4 }).map((parts) => der(0x30, ...parts));
  return fc.sample(subject, { seed: 1, numRuns: count });
}

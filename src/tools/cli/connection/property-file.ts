import { nearestName } from "../../../common/core/nearest-name.ts";
import { isQuoted, propertiesIn } from "../../../server/config/properties.ts";
import { readPropertiesText } from "../files/read-file.ts";
import { usageProblem } from "../terminal/problem.ts";
import { otherPropertyNames } from "./other-property-names.ts";
import { canonicalName, flagFor, isSecret, knownNames } from "./properties.ts";
import { withPresentPaths } from "../secure/moved-folder.ts";

/** A name with more edits is not a misspelt one: files can contain properties of other programs. */
const EDITS_MAX = 2;

/**
 * Reads the client properties of a file, under their current names in Java's clients. Unknown names are ignored unless
 * they look misspelt: with a wrong `security.protocol` the connection would not be encrypted.
 */
export function readClientProperties(file: string): Map<string, string> {
  const known = new Set([...knownNames(), ...otherPropertyNames]);
  const properties = new Map<string, string>();
  let hasKnown = false;
  let unknown: string | undefined;
  const text = withPresentPaths(file, readPropertiesText(file));
  for (const { key: name, value, startingLineNumber: line } of propertiesIn(text, file)) {
    properties.set(canonicalName(name), valueOf(name, value, `line ${line} of ${file}`));
    if (known.has(name) || flagFor(name) !== undefined) {
      hasKnown = true;
      continue;
    }
    const near = nearestProperty(name, known);
    if (near !== undefined) {
      throw usageProblem(
        `line ${line} of ${file}: there is no property "${name}"`,
        `did you mean: ${near}`,
      );
    }
    unknown ??= name;
  }
  if (hasKnown || unknown === undefined) return properties;
  throw usageProblem(
    `${file} has no properties of a Kafka client; it begins with "${unknown}"`,
    "write lines such as bootstrap.servers=host:9092",
  );
}

/** A secret keeps every character. Other values lose blanks at the end, and must not be quoted. */
function valueOf(name: string, text: string, where: string): string {
  if (isSecret(name)) return text;
  const value = text.trim();
  if (!isQuoted(value)) return value;
  throw usageProblem(`${where}: the quotes are part of ${name}=${value}`, "remove the quotes");
}

/** The known name that differs only in case, in the separators, or by up to two letters. */
export function nearestProperty(name: string, known: ReadonlySet<string>): string | undefined {
  const plain = (text: string): string => text.toLowerCase().replace(/[^a-z]/g, "");
  const byPlain = new Map(Array.from(known, (one) => [plain(one), one] as const));
  const near = nearestName(plain(name), byPlain.keys(), EDITS_MAX);
  return near === undefined ? undefined : byPlain.get(near);
}

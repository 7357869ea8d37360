import { listNames } from "../../../common/core/quantity-text.ts";

/** Formats distinct names in sorted order, so that a warning does not depend on the order of a change. */
export function nameList(names: Iterable<string>): string {
  return listNames([...new Set(names)].sort());
}

/** One sentence about the names, or none if there is no name. */
export function sentenceAbout(
  names: readonly string[],
  sentence: (list: string) => string,
): string[] {
  return names.length === 0 ? [] : [sentence(nameList(names))];
}

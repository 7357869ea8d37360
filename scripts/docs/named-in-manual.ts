/** Finds the options, commands, flags and settings that a page of the manual names. */

const FENCED_BLOCK = /^ *```(\w*)\n([^]*?)^ *```/gm;
const INDENTED_BLOCK = /(?<=\n\n)(?: {4}.*\n)+/g;

/** The code spans of a page, in sentences and in table cells. */
export function codeSpans(page: string): string[] {
  const prose = page.replaceAll(FENCED_BLOCK, "").replaceAll(INDENTED_BLOCK, "");
  return Array.from(prose.matchAll(/`([^`]+)`/g), ([, code = ""]) => code.replaceAll(/\s+/g, " "));
}

/** The lines of a page's shell and properties blocks, without their comments. */
export function scriptLines(page: string): string[] {
  const fenced = [...page.matchAll(FENCED_BLOCK)]
    .filter(([, language = ""]) => ["", "sh", "properties"].includes(language))
    .map(([, , code = ""]) => code);
  const indented = page.replaceAll(FENCED_BLOCK, "").match(INDENTED_BLOCK) ?? [];
  return [...fenced, ...indented]
    .flatMap((block) => block.replaceAll("\\\n", " ").split("\n"))
    .map((line) => line.replace(/(?:^|\s)#.*/, "").trim());
}

/** Names of options, methods and fields, which are told from other words by their camel case. */
export function camelCaseNames(code: string): string[] {
  return code.match(/(?<![\w$-])[a-z][a-z\d]*(?:[A-Z][a-z\d]+)+\b/g) ?? [];
}

/** Dotted names such as `retention.ms`. File names, host names and member accesses have this form too. */
export function dottedNames(code: string): string[] {
  return (
    code.match(/(?<![\w./@$:*-])[a-z][a-z\d]*(?:\.[a-z][a-z\d]*)+(?![\w(/:*-]|\.[\w*<]|\.$)/g) ?? []
  );
}

/** Long flags such as `--dry-run`, and short ones such as `-p`. */
export function flagNames(code: string): string[] {
  const unquoted = code.replaceAll(/'[^']*'|"[^"]*"/g, "");
  return (
    unquoted.match(/(?<=^|[\s[])(?:--[a-z][\w.-]*\w(?![\w.*…-])|-[A-Za-z](?=$|[\s\]]))/g) ?? []
  );
}

/** The arguments of each call of `moldau` in a line of a shell, up to the next command. */
export function moldauCalls(line: string): string[] {
  const program = /(?:^|[$|;(&] ?|npx |\w=\S+ )moldau |npm run -s moldau -- |npm (?=start )/;
  return line
    .replaceAll(/'[^']*'|"(?!\$\()[^"]*"/g, "TEXT")
    .split(program)
    .slice(1)
    .map((rest) => rest.replace(/[|;&)].*/, "").trim());
}

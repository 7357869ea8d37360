/** Finds assertion messages that could be read either as the failure or as the expectation. */
import { parseSync, Visitor } from "rolldown/utils";
import type { SourceFile } from "./check-layers.ts";

/** Other files have no assertions, or use `node:assert`. */
const IMPORT = /\/assert\.ts"/;
const ASSERTIONS: ReadonlySet<string> = new Set(["assert", "unreachable"]);

/** Returns one line for each assertion in `src/` whose message does not say "must". */
export function checkAssertions(files: readonly SourceFile[]): string[] {
  const complaints: string[] = [];
  for (const { path, text } of files) {
    if (!path.startsWith("src/") || path.endsWith(".test.ts") || !IMPORT.test(text)) continue;
    new Visitor({
      CallExpression({ callee, arguments: [, message] }) {
        if (callee.type !== "Identifier" || !ASSERTIONS.has(callee.name)) return;
        if (message !== undefined && /\bmust\b/.test(text.slice(message.start, message.end)))
          return;
        const line = text.slice(0, callee.start).split("\n").length;
        complaints.push(
          `${path}:${line} has an assertion message that does not say what must hold`,
        );
      },
    }).visit(parseSync(path, text).program);
  }
  return complaints;
}

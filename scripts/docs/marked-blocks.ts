/** The blocks of code in the documents that tests run: each follows a mark `<!-- run: NAME -->`. */
import * as fs from "node:fs";
import { join } from "node:path";
import { filesBelow, root } from "../lib.ts";

/** The code after the mark with this name, in the README or a page below `docs`. */
export function markedBlock(name: string): string {
  const pattern = new RegExp(`<!-- run: ${name} -->\\n\`\`\`\\w+\\n([^]*?)\\n\`\`\``);
  for (const page of ["README.md", ...filesBelow("docs", ".md")]) {
    const code = pattern.exec(fs.readFileSync(join(root, page), "utf8"))?.[1];
    if (code !== undefined) return code;
  }
  throw new Error(`no document has a block marked "run: ${name}"`);
}

/** Collects the files of the site by following the links of the manual's index. */
import * as fs from "node:fs";
import { join, posix } from "node:path";

/** The content of files, by their paths in the site. */
export type SiteFiles = ReadonlyMap<string, string | Buffer>;

const PICTURE = /\.(?:png|svg|jpg|gif|webp)$/;

/** Code is matched too, so that links and comments inside it stay as they are. */
const CODE_COMMENT_OR_LINK = /(`+)[^]*?\1|<!--[^]*?-->|\]\((?![a-z]+:)([^)#\s]+)/g;

/** The index of the manual and every file that can be reached from it, also outside `docs/`. */
export function manualPages(clone: string): SiteFiles {
  const files = new Map<string, string | Buffer>();
  const reached = new Set(["docs/README.md"]);
  for (const path of reached) {
    const followLink = (link: string): string => {
      const target = posix.join(posix.dirname(path), link);
      const isFile = fs.statSync(join(clone, target), { throwIfNoEntry: false })?.isFile() ?? false;
      if (!isFile || target.startsWith("../")) {
        throw new Error(`${path} links to ${link}, which is not a file of the repository`);
      }
      reached.add(target);
      return `./${posix.relative(posix.dirname(sitePath(path)), sitePath(target))}`;
    };
    const bytes = fs.readFileSync(join(clone, path));
    if (PICTURE.test(path)) files.set(sitePath(path), bytes);
    else if (path.endsWith(".md")) files.set(sitePath(path), rewrite(String(bytes), followLink));
    else files.set(sitePath(path), sourcePage(path, String(bytes)));
  }
  return files;
}

/** `docs/` is the root of the site, and the rest of the repository is in `project/`. */
function sitePath(path: string): string {
  const moved = path.startsWith("docs/") ? path.slice("docs/".length) : `project/${path}`;
  if (PICTURE.test(path)) return moved;
  return path.endsWith(".md") ? moved.replace(/README\.md$/, "index.md") : `${moved}.md`;
}

/** Replaces the target of each link, and removes the comments. */
function rewrite(markdown: string, newTarget: (link: string) => string): string {
  return markdown.replaceAll(CODE_COMMENT_OR_LINK, (match, backticks?: string, link?: string) => {
    if (backticks !== undefined) return match;
    return link === undefined ? "" : `](${newTarget(link)}`;
  });
}

/** A page that shows a file such as the alert rules. */
function sourcePage(path: string, text: string): string {
  return `# ${path}\n\n~~~~${posix.extname(path).slice(1)}\n${text.trimEnd()}\n~~~~\n`;
}

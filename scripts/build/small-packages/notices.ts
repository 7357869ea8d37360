/** Collects the licences of the libraries in a bundle. */
import * as fs from "node:fs";
import { join } from "node:path";
import { root } from "../../lib.ts";

const read = (path: string): string => fs.readFileSync(join(root, path), "utf8").trim();

/** The comments with a copyright at the top of source files, which the bundler removes. */
function headersOf(sources: readonly string[]): string[] {
  const headers = sources.map((path) => /^(?:\/\/.*\n)+/.exec(read(path))?.[0] ?? "");
  return [...new Set(headers)].filter((header) => /copyright/i.test(header));
}

function noticeOf(folder: string, sources: readonly string[]): string {
  const { name, version, license } = JSON.parse(read(`${folder}/package.json`)) as Record<
    string,
    string
  >;
  const texts = fs
    .readdirSync(join(root, folder))
    .filter((file) => /^(?:licen[cs]e|notice)/i.test(file))
    .map((file) => read(`${folder}/${file}`))
    .concat(headersOf(sources));
  if (texts.length === 0) throw new Error(`${name} is bundled, but has no licence text`);
  return `== ${name} ${version}: ${license}\n\n${texts.join("\n\n")}\n`;
}

/** The text of `THIRD-PARTY-NOTICES`. `sources` are relative to the clone. */
export function noticesFor(sources: readonly string[]): string {
  const byFolder = Map.groupBy(
    sources.toSorted(),
    (path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0],
  );
  const notices = [...byFolder].flatMap(([folder, paths]) =>
    folder === undefined ? [] : noticeOf(folder, paths),
  );
  return [
    "This package contains these libraries. LICENSE has the text of Apache-2.0.\n",
    ...notices,
  ].join("\n");
}

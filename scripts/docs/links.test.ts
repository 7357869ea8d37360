import assert from "node:assert/strict";
import * as fs from "node:fs";
import { dirname, join, normalize } from "node:path";
import { test } from "node:test";
import { filesBelow, root } from "../lib.ts";

interface Link {
  /** The document that has the link, relative to the clone. */
  readonly from: string;
  /** Where it leads, relative to the clone. */
  readonly path: string;
  readonly anchor: string;
}

const read = (path: string): string => fs.readFileSync(join(root, path), "utf8");

function linksOf(from: string): Link[] {
  const prose = read(from).replaceAll(/```[^]*?```|`[^`\n]*`/g, "");
  return Array.from(
    prose.matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)\s]*))?\)/g),
    ([, target = "", anchor = ""]) => {
      const path = target === "" ? from : normalize(join(dirname(from), target));
      return { from, path, anchor };
    },
  );
}

/** The anchors of a document's headings, by GitHub's rule. */
function anchorsOf(path: string): ReadonlySet<string> {
  const anchors = new Set<string>();
  const headings = read(path)
    .replaceAll(/```[^]*?```/g, "")
    .matchAll(/^#+ +(.+)$/gm);
  for (const [, heading = ""] of headings) {
    const anchor = heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-");
    let unique = anchor;
    for (let count = 1; anchors.has(unique); count++) unique = `${anchor}-${count}`;
    anchors.add(unique);
  }
  return anchors;
}

test("every link between documents leads to a file and a heading that exist", () => {
  const dead = filesBelow(".", ".md")
    .flatMap(linksOf)
    .filter(({ path, anchor }) => {
      if (!fs.existsSync(join(root, path))) return true;
      return anchor !== "" && !anchorsOf(path).has(anchor);
    })
    .map(({ from, path, anchor }) => `${from}: ${path}${anchor === "" ? "" : `#${anchor}`}`);
  assert.deepEqual(dead, []);
});

test("the documents in the package link only to files in the package", () => {
  const { files } = JSON.parse(read("package.json")) as { files: string[] };
  const patterns = files.filter((name) => name !== "dist").flatMap((name) => [name, `${name}/**`]);
  const shipped = new Set(["README.md", ...fs.globSync(patterns, { cwd: root })]);
  const missing = [...shipped]
    .filter((file) => file.endsWith(".md"))
    .flatMap(linksOf)
    .filter(({ path }) => !shipped.has(path))
    .map(({ from, path }) => `${from}: ${path}`);
  assert.deepEqual(missing, []);
});

test("every document that a comment names exists", () => {
  const missing: string[] = [];
  const folders = ["src", "scripts", "test", "bench", "docker", "examples"];
  for (const file of folders.flatMap((folder) => filesBelow(folder, "ts"))) {
    const comments = read(file).match(/\/\*[^]*?\*\/|\/\/.*$/gm) ?? [];
    for (const [name] of comments.join("\n").matchAll(/[\w./-]+\.md\b/g)) {
      const places = [join(root, name), join(root, dirname(file), name)];
      if (!places.some((place) => fs.existsSync(place))) missing.push(`${file} names ${name}`);
    }
  }
  assert.deepEqual(missing, []);
});

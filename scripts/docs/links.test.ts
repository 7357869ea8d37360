import assert from "node:assert/strict";
import * as fs from "node:fs";
import { dirname, join, posix } from "node:path";
import { test } from "node:test";
import { filesBelow, pathInClone, root } from "../lib.ts";
import { headingAnchor } from "./heading-anchor.ts";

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
      const path = target === "" ? from : posix.join(posix.dirname(from), target);
      return { from, path, anchor };
    },
  );
}

/** The anchors of a document's headings. A repeated heading gets a number. */
function anchorsOf(path: string): ReadonlySet<string> {
  const anchors = new Set<string>();
  const headings = read(path)
    .replaceAll(/```[^]*?```/g, "")
    .matchAll(/^#+ +(.+)$/gm);
  for (const [, heading = ""] of headings) {
    const anchor = headingAnchor(heading);
    let unique = anchor;
    for (let count = 1; anchors.has(unique); count++) unique = `${anchor}-${count}`;
    anchors.add(unique);
  }
  return anchors;
}

/** References to the manual in messages and other plain text: a path with an anchor, or a quoted heading before a path. */
function referencesIn(from: string, text: string): Link[] {
  if (!text.includes("docs/")) return [];
  const reference = /(?:"([^"\n]+)" in )?(?<![\w/])(docs\/[\w/-]+(?:\.md)?)(?:#([\w-]+))?/g;
  return Array.from(text.matchAll(reference), ([, heading = "", path = "", anchor]) => ({
    from,
    path,
    anchor: anchor ?? headingAnchor(heading),
  }));
}

/** Everything that users get: messages, help texts, the chart, alerts and the image. */
const productFiles = ["src", "deploy", "docker", "examples"]
  .flatMap((folder) => filesBelow(folder, ""))
  .filter((file) => !/\.(?:md|test\.ts|fixture\.ts)$/.test(file));
const productReferences = productFiles.flatMap((file) => referencesIn(file, read(file)));

const addressOf = ({ path, anchor }: Link): string => (anchor === "" ? path : `${path}#${anchor}`);

function deadLinks(links: readonly Link[]): string[] {
  return links
    .filter(({ path, anchor }) => {
      if (!fs.existsSync(join(root, path))) return true;
      return anchor !== "" && !anchorsOf(path).has(anchor);
    })
    .map((link) => `${link.from}: ${addressOf(link)}`);
}

test("every link between documents leads to a file and a heading that exist", () => {
  assert.deepEqual(deadLinks(filesBelow(".", ".md").flatMap(linksOf)), []);
});

test("every message, help text and deployment file names pages and headings that exist", () => {
  assert.ok(productReferences.some(({ anchor }) => anchor !== ""));
  assert.deepEqual(deadLinks(productReferences), []);
});

test("the index lists every page of the manual, and the README links to the index", () => {
  const indexes = ["README.md", "docs/README.md", "docs/reference/api/README.md"];
  const [inReadme = [], inIndex = [], inApiIndex = []] = indexes.map((index) =>
    linksOf(index).map(({ path }) => path),
  );
  assert.ok(inReadme.includes("docs/README.md"));
  const unlisted = filesBelow("docs", ".md").filter((page) => {
    const listed = page.startsWith("docs/reference/api/") ? inApiIndex : inIndex;
    return !listed.includes(page) && !indexes.includes(page);
  });
  assert.deepEqual(unlisted, []);
});

test("the documents and messages in the package link only to files in the package", () => {
  const { files } = JSON.parse(read("package.json")) as { files: string[] };
  const patterns = files.filter((name) => name !== "dist").flatMap((name) => [name, `${name}/**`]);
  const matches = fs.globSync(patterns, { cwd: root }).map((file) => pathInClone(join(root, file)));
  const shipped = new Set(["README.md", ...matches]);
  const missing = [...shipped]
    .filter((file) => file.endsWith(".md"))
    .flatMap(linksOf)
    .concat(productReferences.filter(({ path }) => path.endsWith(".md")))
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

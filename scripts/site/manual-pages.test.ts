import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { temporaryFolder } from "../../src/server/storage/storage.fixture.ts";
import { filesBelow, root } from "../lib.ts";
import { manualPages, type SiteFiles } from "./manual-pages.ts";
import { sidebarOf, type SidebarItem } from "./sidebar.ts";

function pagesOf(t: TestContext, files: Record<string, string>): SiteFiles {
  const clone = join(temporaryFolder(t), "clone");
  fs.mkdirSync(join(clone, "docs"), { recursive: true });
  for (const [path, text] of Object.entries(files)) fs.writeFileSync(join(clone, path), text);
  return manualPages(clone);
}

test("the navigation has every page of the manual once", () => {
  const linksOf = ({ link, items = [] }: SidebarItem): string[] =>
    items.flatMap(linksOf).concat(link ?? []);
  const listed = sidebarOf(manualPages(root), "index.md")
    .flatMap(linksOf)
    .filter((link) => !link.startsWith("/project/"))
    .map((link) => `docs${link.replace(/\/$/, "/README.md")}`);
  assert.deepEqual(["docs/README.md", ...listed].sort(), filesBelow("docs", ".md"));
});

test("linked files outside docs become pages, and code stays as it is", (t) => {
  const code = "`[a](b)`\n```js\nhandlers[0](`x`); // <!-- kept -->\n```";
  const pages = pagesOf(t, {
    "docs/README.md": `[Install](../README.md#install)<!-- run: \`x\` --> ${code}`,
    "README.md": "[Manual](docs/README.md) [Alerts](alerts.yaml) [Web](https://example.com)",
    "alerts.yaml": "groups: []\n",
  });
  assert.deepEqual(Object.fromEntries(pages), {
    "index.md": `[Install](./project/index.md#install) ${code}`,
    "project/index.md":
      "[Manual](./../index.md) [Alerts](./alerts.yaml.md) [Web](https://example.com)",
    "project/alerts.yaml.md": "# alerts.yaml\n\n~~~~yaml\ngroups: []\n~~~~\n",
  });
});

test("a link to a missing file, a folder or a file outside the repository is refused", (t) => {
  for (const link of ["missing.md", "../docs", "../../outside.md"]) {
    assert.throws(() => pagesOf(t, { "docs/README.md": `[a](${link})`, "../outside.md": "" }), {
      message: `docs/README.md links to ${link}, which is not a file of the repository`,
    });
  }
});

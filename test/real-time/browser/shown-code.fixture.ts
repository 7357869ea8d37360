/** Runs the code behind "As code", "As CLI" and "As TypeScript". */
import * as fs from "node:fs";
import { join } from "node:path";
import { after, before } from "node:test";
import type { Locator, Page } from "playwright-core";
import { rolldown } from "rolldown";
import { transformSync } from "rolldown/utils";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { bin, root } from "../cli/process.fixture.ts";
import { runIn } from "./programs.fixture.ts";
import { page } from "./windows.fixture.ts";

/** The folder in which the code runs. */
export let scratch: ReturnType<typeof scratchFolder>;
/** Programs must be below the repository, so that Node finds the dependencies of the package. */
export const programs = join(root, ".cache", `snippets-${process.pid}`);

export interface Shown {
  readonly cli: string;
  readonly typescript: string;
}

export function useShownCode(): void {
  before(async () => {
    scratch = scratchFolder();
    const shim = `#!/bin/sh\nexec "${process.execPath}" "${bin}" "$@"\n`;
    fs.writeFileSync(join(scratch.path, "moldau"), shim, { mode: 0o755 });
    // A program starts several times as fast with a bundle of the package as with its sources.
    await using bundle = await rolldown({
      input: join(root, "src", "index.ts"),
      platform: "node",
      external: /^[^./]/,
      logLevel: "silent",
    });
    await bundle.write({ dir: join(programs, "moldau"), format: "esm" });
    const manifest = { name: "moldau", type: "module", exports: "./moldau/index.js" };
    fs.writeFileSync(join(programs, "package.json"), JSON.stringify(manifest));
  });

  after(() => {
    scratch.remove();
    fs.rmSync(programs, { recursive: true, force: true });
  });
}

/** The commands and the program of a page or a dialog. */
export async function shown(within: Page | Locator = page): Promise<Shown> {
  await within
    .getByRole("button", { name: /^As (CLI|code)$/ })
    .first()
    .click();
  const dialog = page.getByRole("dialog", { name: "Show as code" });
  const cli = await dialog.getByLabel("commands", { exact: true }).innerText();
  const typescript = await dialog.getByLabel("program", { exact: true }).innerText();
  await page.keyboard.press("Escape");
  await dialog.waitFor({ state: "detached" });
  return { cli, typescript };
}

/** Runs commands in a shell, with --yes for those that need confirmation. */
export function runCommands(cli: string, until?: RegExp): Promise<string> {
  const needsYes =
    /^(moldau (?:(?:topic|group|acl|user|schema) delete|group (?:reset|seek|rerun|discard)(?!.*--dry-run)|replay).*)$/gm;
  return runIn(scratch.path, ["sh", "-ec", cli.replaceAll(needsYes, "$1 --yes")], until);
}

export let programCount = 0;

export function runProgram(typescript: string, until?: RegExp): Promise<string> {
  const file = join(programs, `program-${++programCount}`);
  fs.writeFileSync(`${file}.ts`, typescript);
  // Each process would have to load Node's parser of TypeScript.
  fs.writeFileSync(`${file}.js`, transformSync(`${file}.ts`, typescript).code);
  return runIn(scratch.path, [process.execPath, `${file}.js`], until);
}

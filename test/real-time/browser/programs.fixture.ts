import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { delimiter } from "node:path";
import { page } from "./windows.fixture.ts";

/** The limit only ends a program that hangs. */
const RUN_MAX_MS = 120_000;

/**
 * Runs a program in a folder, which is also on its PATH, and returns its output. The program must end with code 0, or
 * is stopped when its output matches `until`.
 */
export async function runIn(
  folder: string,
  [file = "", ...args]: readonly string[],
  until?: RegExp,
): Promise<string> {
  const path = [folder, process.env["PATH"] ?? ""].join(delimiter);
  const child = spawn(file, args, {
    cwd: folder,
    env: { ...process.env, NODE_TEST_CONTEXT: undefined, PATH: path },
    stdio: ["ignore", "pipe", "pipe"],
    // A group of its own, so that a shell is stopped with its commands.
    detached: true,
  });
  const stop = (): void => {
    // Output may arrive after the processes have ended.
    if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid!);
  };
  let output = "";
  const take = (bytes: Buffer): void => {
    output += bytes.toString();
    if (until?.test(output) === true) stop();
  };
  child.stdout.on("data", take);
  child.stderr.on("data", take);
  const timer = setTimeout(stop, RUN_MAX_MS);
  const code = await new Promise((resolve, reject) =>
    child.on("error", reject).on("close", resolve),
  ).finally(() => clearTimeout(timer));
  if (until === undefined) assert.equal(code, 0, `${file} ${args.join(" ")}\n${output}`);
  else assert.match(output, until);
  return output;
}

/** The example that the page of an empty cluster shows for a language. */
export async function exampleFor(language: string): Promise<string> {
  await page.getByLabel("Language").selectOption(language);
  return page.getByLabel(`example for ${language}`, { exact: true }).innerText();
}

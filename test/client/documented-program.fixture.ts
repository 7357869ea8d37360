import { format } from "node:util";
import { json, topic } from "../../src/index.ts";
import type { Target } from "./target.fixture.ts";

type Program = (...given: unknown[]) => Promise<unknown>;
const AsyncFunction = (async () => undefined).constructor as new (...code: string[]) => Program;

/** Runs a program that has these names. Resolves with the value that it returns. */
export function runWith(names: Readonly<Record<string, unknown>>, code: string): Promise<unknown> {
  const program = new AsyncFunction(...Object.keys(names), `"use strict";\n${code}`);
  return program(...Object.values(names));
}

/** Runs a program that has `kafka`, a client of the target, as well as `json` and `topic`. Returns its output. */
export async function runProgram(target: Target, code: string): Promise<string> {
  let output = "";
  const log = (...values: unknown[]): void => void (output += `${format(...values)}\n`);
  await using kafka = await target.connect();
  await runWith({ kafka, json, topic, console: { log } }, code);
  return output;
}

import { format } from "node:util";
import { json, topic } from "../../src/index.ts";
import type { Target } from "./target.ts";

type Program = (...given: unknown[]) => Promise<void>;
const AsyncFunction = (async () => undefined).constructor as new (...code: string[]) => Program;

/** Runs a program that has `kafka`, a client of the target, as well as `json` and `topic`. Returns its output. */
export async function runProgram(target: Target, code: string): Promise<string> {
  let output = "";
  const log = (...values: unknown[]): void => void (output += `${format(...values)}\n`);
  const program = new AsyncFunction("kafka", "json", "topic", "console", `"use strict";\n${code}`);
  await using kafka = await target.connect();
  await program(kafka, json, topic, { log });
  return output;
}

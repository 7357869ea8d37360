/** Runs the programs in the documents as a reader does: copied into a project that has the package installed. */
import * as fs from "node:fs";
import { join } from "node:path";
import { run } from "../lib.ts";
import { markedBlock } from "../docs/marked-blocks.ts";

/** What the programs import besides the package, and the runners of their tests. */
export const programPackages = ["zod@4.7.4", "vitest@5.1.2", "jest@30.5.2"];

interface Program {
  /** Of the mark `<!-- run: NAME -->`. */
  readonly name: string;
  readonly file: string;
  /** What runs it, with the file as last argument. */
  readonly command: readonly string[];
  readonly expected: RegExp;
}

const bin = (name: string): string => join("node_modules", ".bin", name);
const programs: readonly Program[] = [
  { name: "node", file: "hello.mjs", command: ["node"], expected: /^written at 0@0\nada hello\n$/ },
  { name: "client", file: "shop.mjs", command: ["node"], expected: /^billed 500511\.5$/m },
  {
    name: "streams-fraud",
    file: "fraud.mjs",
    command: ["node"],
    expected: /^order b is unusually large$/m,
  },
  { name: "drop-in", file: "parcels.mjs", command: ["node"], expected: /^ada: sent\n$/ },
  {
    name: "testing",
    file: "orders.test.mjs",
    command: ["node", "--test"],
    expected: /pass 1\b/,
  },
  {
    name: "testing-worker",
    file: "worker.test.mjs",
    command: ["node", "--test"],
    expected: /pass 1\b/,
  },
  {
    name: "own-connect",
    file: "news.test.mjs",
    command: ["node", "--test"],
    expected: /pass 1\b/,
  },
  {
    name: "schemas-and-logins",
    file: "schemas.test.mjs",
    command: ["node", "--test"],
    expected: /pass 1\b/,
  },
  {
    name: "vitest",
    file: "vitest.spec.mjs",
    command: [bin("vitest"), "run"],
    expected: /1 passed/,
  },
  { name: "jest", file: "jest.test.cjs", command: [bin("jest")], expected: /1 passed/ },
  { name: "drop-in jest", file: "parcels.test.cjs", command: [bin("jest")], expected: /1 passed/ },
];

/** Runs all of them in `folder` against a broker. Returns the complaint about the first that fails, or nothing. */
export async function runDocumentedPrograms(
  folder: string,
  env: NodeJS.ProcessEnv,
  bootstrap: string,
): Promise<string> {
  for (const { name, file, command, expected } of programs) {
    const program = markedBlock(name);
    fs.writeFileSync(join(folder, file), program.replaceAll("localhost:9092", bootstrap));
    const [first = "", ...rest] = command;
    const own = { ...env, NO_COLOR: "1", FORCE_COLOR: undefined };
    const outcome = await run(first, [...rest, file], { cwd: folder, env: own });
    if (outcome.code !== 0 || !expected.test(outcome.output)) {
      return `the program ${name} ended with ${outcome.code}:\n${outcome.output}`;
    }
  }
  return "";
}

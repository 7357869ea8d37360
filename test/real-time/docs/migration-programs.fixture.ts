import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";
import { connect } from "../../../src/index.ts";
import { printed, programs, type Program } from "../../docs/migrating-from-kafkajs.fixture.ts";
import type { Blocks } from "./blocks.fixture.ts";

const PROGRAM_TIMEOUT_MS = 120_000;

/** Declares a test for each program of the page with this client. They build on each other. `entry` is its module. */
export function testPrograms(blocks: Blocks, client: string, entry: string): void {
  for (const program of programs.filter((one) => one.client === client)) {
    test(`the program "${program.section}" with ${client} does what it says`, async () => {
      if (program.section === "transactions") {
        await using kafka = await connect(blocks.bootstrap);
        await kafka.admin.createTopic({ name: "shipments" });
      }
      assert.equal(await run(blocks, program, entry), printed[program.section]);
    });
  }
}

async function run(blocks: Blocks, program: Program, entry: string): Promise<string> {
  const code = program.code
    .replaceAll("localhost:9092", blocks.bootstrap)
    .replace(`from "${program.client}"`, `from ${JSON.stringify(entry)}`);
  const file = blocks.write(`${program.section}.mjs`, code);
  const running = promisify(execFile)(process.execPath, [file], { timeout: PROGRAM_TIMEOUT_MS });
  return (await running).stdout;
}

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const root = new URL("../../../", import.meta.url);
const PROGRAM = `
  const { InstanceLock } = await import("${root.href}src/libraries/client/group/epoch/instance-lock.ts");
  const { nodeMachineLocks } = await import("${root.href}src/common/platform/node/locks/machine-locks.ts");
  const remedies = [];
  const logger = { info: (_, { remedy }) => remedies.push(remedy) };
  const locks = [1, 2].map(() => new InstanceLock(nodeMachineLocks, logger));
  for (const lock of locks) lock.memberIdFrom(crypto.randomUUID().slice(0, 22));
  console.log(JSON.stringify({ remedies, isHeld: locks.every((lock) => lock.isHeld) }));`;

function runWith(flags: readonly string[]): { remedies: string[]; isHeld: boolean } {
  const all = ["--permission", "--allow-net", `--allow-fs-read=${fileURLToPath(root)}`, ...flags];
  const output = execFileSync(process.execPath, [...all, "--input-type=module", "-e", PROGRAM]);
  return JSON.parse(String(output)) as { remedies: string[]; isHeld: boolean };
}

test("under Node's permission model, one log line names the flags that bring the lock back", () => {
  const { remedies, isHeld } = runWith([]);
  assert.deepEqual([remedies.length, isHeld], [1, false]);
  const flags = remedies[0]!.split(" ").filter((word) => word.startsWith("--"));
  assert.deepEqual(runWith(flags), { remedies: [], isHeld: true });
  const reference = readFileSync(new URL("docs/reference/failure-rules.md", root), "utf8");
  for (const flag of flags) assert.ok(reference.includes(flag), flag);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { reservePort } from "../ports.fixture.ts";
import { run } from "../../interop/processes.ts";

test("a port on which nothing listens yet is given neither to this process again nor to another", async () => {
  const first = await reservePort(3);
  const own = [first, first + 1, first + 2, ...(await Promise.all([reservePort(), reservePort()]))];
  const module = JSON.stringify(new URL("../ports.fixture.ts", import.meta.url));
  const program = `import { reservePort } from ${module}; console.log(String(await reservePort()));`;
  const { stdout } = await run(process.execPath, ["--input-type=module", "--eval", program]);
  assert.match(stdout, /^\d+\n$/);
  assert.equal(new Set([...own, Number(stdout)]).size, 6);
});

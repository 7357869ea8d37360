import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { playScenario } from "./scenario.fixture.ts";

test("pages behind nginx equal kcat's output after deployments, pauses and kills of instances and brokers", async () => {
  using scratch = mkdtempDisposableSync(join(tmpdir(), "moldau-live-"));
  const folder = join(scratch.path, "cluster");
  await playScenario({ product: "moldau", folder, print: (line) => console.log(`# ${line}`) });
});

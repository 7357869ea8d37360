/** A killed node leaves blocks behind the end of a busy segment, which must not disturb Apache Kafka. */
import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { join } from "node:path";
import type { Broker } from "../broker.ts";
import { kcat } from "../cache.ts";
import type { PartWithOwnBrokers } from "../part.ts";
import { run } from "../processes.ts";
import { withKafka } from "./swap-groups.ts";
import { Directory } from "./swap.ts";

const NAME = "swap-blocks";
const RECORDS = 8000;
const MIB = 1024 * 1024;

async function runKcat(broker: Broker, flags: readonly string[], input = ""): Promise<string> {
  const outcome = await run(kcat(), ["-b", broker.bootstrap, "-t", NAME, ...flags], { input });
  assert.equal(outcome.code, 0, outcome.stderr);
  return outcome.stdout;
}

export const swapBlocksPart: PartWithOwnBrokers = {
  name: NAME,
  about: "Apache Kafka continues a log of Moldau that has blocks allocated ahead",
  ownBrokers: true,
  async run(context) {
    const directory = new Directory(context, NAME);
    let written = "";
    await context.report.test(NAME, "each product serves all records after kill -9", async () => {
      for (const product of ["moldau", "kafka", "moldau"] as const) {
        const broker = await directory.open(product);
        const isFirst = written === "";
        try {
          const config = { "flush.messages": String(Number.MAX_SAFE_INTEGER) };
          if (isFirst)
            await withKafka(broker, async ({ admin }) => {
              await admin.createTopic({ name: NAME, partitions: 1, config });
            });
          const line = (_: unknown, index: number): string => `${product} ${index}`.padEnd(999);
          const lines = `${Array.from({ length: RECORDS }, line).join("\n")}\n`;
          await runKcat(broker, ["-P", "-X", "enable.idempotence=true"], lines);
          written += lines;
          assert.ok(
            (await runKcat(broker, ["-C", "-e"])) === written,
            `${product} has other records`,
          );
        } finally {
          await broker.kill();
        }
        if (!isFirst) continue;
        const segment = join(context.scratch, NAME, `${NAME}-0`, `${"0".repeat(20)}.log`);
        const { blocks, size } = statSync(segment);
        assert.ok(blocks * 512 > size + MIB, "the segment has no blocks ahead");
      }
    });
  },
};

/**
 * The process that measures what it costs to keep compacted values, and prints JSON. Between two points a tenth
 * of a table is overwritten. With the argument `kept`, compacted values stay for the whole run.
 */
import { UNTIERED, withBackup } from "../../test/backup/points/backed-up-cluster.fixture.ts";
import type { Figures } from "./figures.ts";

const KEYS = 50;
const VALUE_BYTES = 20_000;
const POINTS = 200;

const set = [
  "rsm.config.backup.interval.ms=1000",
  "rsm.config.backup.retention.ms=604800000",
  `rsm.config.backup.compacted.retention.ms=${process.argv[2] === "kept" ? 86_400_000 : 0}`,
  "log.cleaner.backoff.ms=100",
  "log.cleaner.dedupe.buffer.size=1048576",
  "log.index.size.max.bytes=12000",
];

await withBackup(
  { set, configs: { ...UNTIERED, "cleanup.policy": "compact" } },
  async (tiered, backup) => {
    let written = 0;
    for (let point = 0; point < POINTS; point++) {
      for (let count = 0; count < KEYS / 10; count++)
        await backup.write("x".repeat(VALUE_BYTES), { key: `${written++ % KEYS}` });
      tiered.roll();
      await backup.next();
    }
    const megabytes = (suffix: string): number =>
      [...tiered.bucket.objects].reduce(
        (sum, [key, { bytes }]) => sum + (key.endsWith(suffix) ? bytes.length : 0),
        0,
      ) / 1e6;
    const figures: Figures = {
      "table, MB": (KEYS * VALUE_BYTES) / 1e6,
      "written, MB": (written * VALUE_BYTES) / 1e6,
      "recovery points": backup.keys(".point").length,
      "bucket, MB": megabytes(""),
      "timeline, MB": megabytes(".times"),
    };
    console.log(JSON.stringify(figures));
  },
);

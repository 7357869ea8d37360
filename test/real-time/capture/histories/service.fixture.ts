/** The program that captures. It prints each new state, and repeats each line of its input once it has caught up. */
import { createInterface } from "node:readline";
import { connect, createLogger } from "../../../../src/libraries/client/index.ts";
import { capture, table } from "../../../../src/libraries/postgres/index.ts";

export interface ServiceOptions {
  readonly name: string;
  readonly bootstrap: string;
  readonly database: string;
  readonly partitions: number;
  /** The listed columns of each table. */
  readonly columns: Readonly<Record<string, readonly string[]>>;
}

const STATE_EVERY_MS = 10;
/** Only readers validate. */
const ANY_VALUE = {
  "~standard": { version: 1, vendor: "test", validate: (value: unknown) => ({ value }) },
} as const;
/** The judge needs every record. */
const NO_COMPACTION = { "min.compaction.lag.ms": "86400000" };

const { name, bootstrap, database, partitions, columns } = JSON.parse(
  process.argv[2]!,
) as ServiceOptions;
const logger = createLogger({ level: "info", sink: (line) => void process.stderr.write(line) });
const kafka = await connect(bootstrap, { lazy: true, logger });
const tables = Object.entries(columns).map(([tableName, listed]) =>
  table(tableName, Object.fromEntries(listed.map((column) => [column, ANY_VALUE])), {
    partitions,
    config: NO_COMPACTION,
  }),
);
const running = capture(kafka, { name, database, tables });

let printed = "";
setInterval(() => {
  const { state, copy } = running.status();
  const line = `${state} ${copy?.topic ?? ""}`.trim();
  if (line !== printed) console.log((printed = line));
}, STATE_EVERY_MS);
createInterface({ input: process.stdin }).on("line", (line) => {
  // `done` reports a failure, and a stop needs no answer.
  running.caughtUp().then(
    () => console.log(line),
    () => undefined,
  );
});
process.on("SIGTERM", () => void running.stop());
await running.done;
process.exit(0);

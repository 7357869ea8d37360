/** Crosses the front ends with the questions, and runs the rows. */
import assert from "node:assert/strict";
import { after, describe, test } from "node:test";
import { AwkwardCluster } from "./awkward-cluster.fixture.ts";
import { COMMANDS } from "./commands.fixture.ts";
import { DEAD_LETTERS } from "./dead-letters.fixture.ts";
import { HISTOGRAM } from "./histogram.fixture.ts";
import { judge } from "./judge.fixture.ts";
import { LIBRARY } from "./library.fixture.ts";
import { NUMBERS } from "./numbers.fixture.ts";
import { OTHER_ROWS } from "./other-rows.fixture.ts";
import { partsOf, type FrontEnd, type Question, type Row, type Rows } from "./question.fixture.ts";
import { ROUTES } from "./routes.fixture.ts";

/** Virtual time after which a front end hangs. It is twice the longest timeout of the product. */
const HANGS_AFTER_MS = 120_000;
const SHOWN_CHARACTERS_MAX = 500;

export const FRONT_ENDS: readonly FrontEnd[] = [...COMMANDS, ...ROUTES, ...LIBRARY];

/** The rows that are no question about a range. */
export const SINGLE_ROWS: readonly Rows[] = [...NUMBERS, ...DEAD_LETTERS, ...OTHER_ROWS, HISTOGRAM];

function canAsk({ takes, accepts }: FrontEnd, question: Question): boolean {
  const parts = takes.split(" ");
  return partsOf(question).every((part) => parts.includes(part)) && (accepts?.(question) ?? true);
}

function nameOf({ topic, sql: _sql, orSays: _orSays, ...parts }: Question): string {
  return `${topic} ${JSON.stringify(parts).replaceAll(/\\?"/g, "")}`;
}

export function rowsOf(questions: readonly Question[], frontEnds = FRONT_ENDS): Rows[] {
  return frontEnds.map((frontEnd) => ({
    ...frontEnd,
    rows: questions
      .filter((question) => canAsk(frontEnd, question))
      .map((question) => ({
        name: nameOf(question),
        async check(cluster) {
          cluster.usesRegistry = question.registry ?? question.topic === "avro";
          return judge(frontEnd, question, await frontEnd.ask(cluster, question));
        },
      })),
  }));
}

/** A row that hangs or throws fails alone. A command that hangs is stopped as Ctrl-C would stop it. */
async function run(cluster: AwkwardCluster, { check }: Row): Promise<string | undefined> {
  const listeners = process.listeners("SIGINT");
  const stop = new AbortController();
  cluster.signal = stop.signal;
  cluster.usesRegistry = false;
  const hang = Promise.withResolvers<string>();
  const timer = cluster.kit.clock.setTimer(HANGS_AFTER_MS, () => hang.resolve("hangs"));
  const checked = check(cluster).catch((thrown: unknown) => `throws ${String(thrown)}`);
  const fault = await Promise.race([checked, hang.promise]);
  timer.cancel();
  stop.abort();
  for (const added of process.listeners("SIGINT")) if (!listeners.includes(added)) added("SIGINT");
  return fault;
}

/** One test for each front end, which lists all its wrong rows. The tests share a cluster. */
export function testTable(
  title: string,
  table: readonly Rows[],
  options = { hasBackup: false },
): void {
  describe(title, () => {
    let starting: Promise<AwkwardCluster> | undefined;
    after(async () => (await starting)?.[Symbol.asyncDispose]());
    for (const { name, rows } of table.filter((one) => one.rows.length > 0)) {
      test(`${name} gives the true answer, or says what it lacks`, async () => {
        const cluster = await (starting ??= AwkwardCluster.start(options));
        const faults: string[] = [];
        for (const row of rows) {
          const fault = (await run(cluster, row))?.replaceAll("\n", " ");
          if (fault !== undefined)
            faults.push(`${name} | ${row.name} | ${fault.slice(0, SHOWN_CHARACTERS_MAX)}`);
        }
        const message = `${faults.length} of ${rows.length} rows are wrong:\n${faults.join("\n")}`;
        assert.ok(faults.length === 0, message);
      });
    }
  });
}

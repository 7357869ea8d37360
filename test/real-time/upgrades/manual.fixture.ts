/** The marked blocks in the README and the manual of a release, and how each is run. */
import * as fs from "node:fs";
import { join } from "node:path";

export interface Block {
  readonly name: string;
  readonly language: string;
  readonly code: string;
}

/** The blocks that follow a mark `<!-- run: NAME -->`, in the order of each page. */
export function blocksOf(release: string): Block[] {
  const manual = fs.readdirSync(join(release, "docs"), { recursive: true, encoding: "utf8" });
  const pages = manual.filter((page) => page.endsWith(".md")).map((page) => join("docs", page));
  return ["README.md", ...pages.sort()].flatMap((page) =>
    Array.from(
      fs
        .readFileSync(join(release, page), "utf8")
        .matchAll(/<!-- run: (.*) -->\n```(\w+)\n([^]*?)\n```/g),
      ([, name = "", language = "", code = ""]) => ({ name, language, code }),
    ),
  );
}

/** Whole programs, which run in this order against one node. Later ones read what earlier ones have written. */
export const PROGRAMS: readonly string[] = [
  "node",
  "client",
  "produce moldau",
  "consume moldau",
  "transactions moldau",
  "drop-in",
  "streams-fraud",
];

/** Test files, which start their own brokers. */
export const TESTS: readonly string[] = [
  "testing",
  "testing-worker",
  "testing-outbox",
  "own-connect",
  "schemas-and-logins",
  "vitest",
  "jest",
  "drop-in jest",
];

/** Shell scripts, which run in this order against one node. */
export const SCRIPTS: readonly string[] = ["cli", "first-schema", "retention", "compaction"];

/** Blocks of JavaScript that are not run, with the reason. A block that no table names fails the test. */
export const LEFT_OUT: readonly (readonly [names: RegExp, reason: string])[] = [
  [/ kafkajs$|^tutorial-(gateway|.*-http)$|^outbox-exporter$/, "It does not use Moldau."],
  [
    /^(login|frozen function.*|live-file)$/,
    "It needs certificates or an installed package, and prints nothing.",
  ],
  [/^(outbox-nestjs|parquet-export)$/, "It needs a package that the clone lacks."],
  [
    /^(tutorial-payments|streams-probe)$/,
    "It runs until a signal. The blocks worker-service and streams-service make the same calls.",
  ],
  [
    /^outbox-(send|socket|own-transaction|with-(?!pglite)\w+)$/,
    "It needs a PostgreSQL server. The block outbox-with-pglite makes the same calls.",
  ],
  [/^capture-program$/, "It needs a PostgreSQL server. The block capture-test runs its steps."],
  [/^(outbox-(drivers|once|schedule|cancel)|read-model-switch)$/, "It runs with another block."],
  [
    /^(tutorial-orders|capture-(worker|windows)|worker-rate-limit|live-(logout|windows)|streams-(today|history-import|paid-query))$/,
    "It is a few lines of another program.",
  ],
];

export interface Break {
  /** The last release whose examples need the step. */
  readonly after: string;
  /** The names of the blocks that give another result today. */
  readonly blocks: RegExp;
  /** The words of the upgrade step in the changelog. */
  readonly step: string;
  /** Follows that step. The program must then give the result of its release. */
  readonly upgrade: (program: string) => string;
}

/** An example may fail only if the changelog has its upgrade step. */
export const BREAKS: readonly Break[] = [
  {
    after: "c2466fa54",
    blocks: /^jobs$/,
    step: 'Use a worker with `order: "none"` and the same `group` and `deadLetter`.',
    upgrade: (program) =>
      program
        .replace("kafka.share(orders, {", 'kafka.worker(orders, { order: "none", concurrency: 10,')
        .replace(/\}\);\nawait mail\.forEach\((.*), \{ concurrency.*/, "}, $1);\nawait mail.done;"),
  },
  {
    after: "c2466fa54",
    blocks: /^retention$/,
    step: "Pass `--yes` in scripts.",
    upgrade: (script) => `${script} --yes`,
  },
  {
    after: "c2466fa54",
    blocks: /^(retries|rerun)$/,
    step: "Use `kafka.worker` with the same `group` and `deadLetter`.",
    upgrade: (program) =>
      program
        .replace("kafka.consume(orders, {", 'kafka.worker(orders, { order: "key",')
        .replace(
          /\}\);\nawait billing\.forEach\((.*), \{ concurrency.*/,
          "}, $1);\nawait billing.done;",
        ),
  },
  {
    after: "c2466fa54",
    blocks: /^retried-transaction$/,
    step: "Use `kafka.worker` with the same `group` and `deadLetter`.",
    upgrade: (program) =>
      program.replace(
        /const billing = kafka\.consume[^]*\n\);/,
        `const options = { group: "billing", deadLetter: "billing-dead", transactional: true, batch: true };
const billing = kafka.worker(orders, options, async (batch, { send }) => {
  for (const order of batch) await send("invoices", { value: await invoice(order.value) });
});
await billing.done;`,
      ),
  },
];

import { importsOf, readSources } from "../checks/check-layers.ts";
import { suiteOf, testFiles } from "../test-runner/suites.ts";

export interface Generator {
  readonly about: string;
  /** Its share of the time of a search, in relation to the others. */
  readonly weight: number;
  /** A command of `run.mjs` with its arguments, to which the search adds `--seed N`. It takes a minute or two. */
  readonly command: () => readonly string[];
  /** It runs real nodes with limits of time, so it begins only while nothing else keeps the machine busy. */
  readonly needsMachine?: true;
}

/** The test files of `.ci/run` that use fast-check, also through a fixture. No other file depends on the seed. */
function propertyTests(): string[] {
  const sources = readSources();
  const imports = sources.flatMap((file) =>
    importsOf(file).map(({ target }) => ({ user: file.path, target })),
  );
  const users = Map.groupBy(imports, ({ target }) => target);
  const reached = new Set(
    sources.filter(({ text }) => /from "fast-check";$/m.test(text)).map(({ path }) => path),
  );
  for (const used of reached) for (const { user } of users.get(used) ?? []) reached.add(user);
  return testFiles().filter((file) => reached.has(file) && ["quick", "ci"].includes(suiteOf(file)));
}

const UPGRADE_TESTS = ["streams", "copies"]
  .map((name) => `test/real-time/upgrades/${name}.release.test.ts`)
  .join(" ");

const CAPTURE_TEST = "test/real-time/capture/histories/histories.release.test.ts";

const row = (weight: number, about: string, command: string): Generator => ({
  weight,
  about,
  command: () => command.split(" "),
});

const onRealNodes = (generator: Generator): Generator => ({ ...generator, needsMachine: true });

export const generators: ReadonlyMap<string, Generator> = new Map(
  Object.entries<Generator>({
    node: row(3, "one simulated node", "sim --seeds 15"),
    sql: row(
      3,
      "stream programs, compared with SQL",
      "streams-sql --kinds programs,clocks --seeds 20",
    ),
    "sql-starts": row(
      3,
      "changed stream programs and missing history",
      "streams-sql --kinds changes,retention,tables --seeds 30",
    ),
    cluster: row(4, "three simulated nodes", "sim --nodes 3 --steps 150 --seeds 8"),
    week: row(2, "an operator's mistakes and restores", "week --seeds 4"),
    bucket: row(3, "three simulated nodes with a bucket", "sim --tiering --seeds 8"),
    streams: row(2, "a stream program in the simulator", "sim --streams --steps 150 --seeds 4"),
    moves: row(1, "interrupted commands that change nodes", "moves --seeds 10"),
    liveness: row(2, "a service under a fault that stays", "liveness --seeds 10"),
    unclean: row(1, "unclean elections in the simulator", "sim --unclean --seeds 6"),
    "node-bucket": row(1, "one simulated node with a bucket", "sim --tiering --nodes 1 --seeds 10"),
    "cluster-week": row(2, "an operator's week on three nodes", "week --nodes 3 --seeds 2"),
    "five-nodes": row(1, "five simulated nodes", "sim --nodes 5 --steps 150 --seeds 3"),
    "long-moves": row(1, "longer sequences of such commands", "moves --jobs 10 --seeds 4"),
    properties: {
      weight: 2,
      about: "the property tests of .ci/run",
      command: () => ["test", "--jobs", "1", ...propertyTests()],
    },
    upgrades: onRealNodes(
      row(2, "upgrades of stream programs and copied nodes", `test --jobs 1 ${UPGRADE_TESTS}`),
    ),
    capture: onRealNodes({
      weight: 2,
      about: "change capture under faults of PostgreSQL, the broker and itself",
      command: () => ["test", CAPTURE_TEST, "-t", "PostgreSQL 18 and Moldau"],
    }),
    chaos: onRealNodes(
      row(
        2,
        "kills and crashes of three real nodes",
        "chaos --nodes 3 --cycles 20 --crashes 2 --transactions --rate 25",
      ),
    ),
    repairs: onRealNodes(
      row(2, "damaged files of three real nodes", "chaos --nodes 3 --damage 10"),
    ),
  }),
);

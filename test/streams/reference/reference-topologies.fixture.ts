/**
 * Topologies whose results are compared with those of Kafka Streams. They read "a" and "b", and write "out". The value
 * `a7>k2` refers to the key `k2`. Aggregates join their values with "+" and joins with "|", so that the order shows.
 */
import { topic } from "../../../src/index.ts";
import {
  hopping,
  session,
  sliding,
  streams,
  testStreams,
  tumbling,
  type App,
  type Stream,
  type Table,
  type Windows,
} from "../../../src/libraries/streams/index.ts";

const text = { key: "string", value: "string", tombstones: true } as const;
const [a, b, out, dead] = [
  topic("a", text),
  topic("b", text),
  topic("out", text),
  topic("dead", text),
];

/** The errors of the records for which only Moldau writes dead letters. */
const DROPPED_BY_KAFKA_STREAMS =
  /^its (key is null|(join )?window has closed)|^it is older than the history/;

const size = { sizeMs: 10, graceMs: 5 };
const near = { beforeMs: 10, afterMs: 10, graceMs: 5 };
const versioned = { historyMs: 20 };

type Pair = [string | undefined, string | undefined];

const reference = (value: string | null) => value?.split(">")[1] ?? null;
const by = { by: reference };
const plus = (all: string, value: string) => (all === "" ? value : `${all}+${value}`);
const append = { start: () => "", add: plus, merge: plus };
const pair = ([left, right]: Pair) => `${left ?? null}|${right ?? null}`;
const isMatch = ([, right]: Pair) => right !== undefined;

const pairs = <K extends string | null, P extends Pair>(stream: Stream<K, P>) =>
  stream.map(pair).to(out);
const rows = <P extends Pair>(table: Table<string, P>) => table.map(pair).updates().to(out);

const windowed = (windows: Windows, results: "updates" | "final") => (app: App) => {
  const table = app.stream(a).window(windows).aggregate("s", append);
  const stream: ReturnType<typeof table.updates> = table[results]();
  stream
    .keyBy("named", ({ start, end }, { key }) => `${key}@${start}/${end}`)
    .map(({ value }) => value)
    .to(out);
};

export const topologies: Readonly<Record<string, (app: App) => void>> = {
  stateless: (app) =>
    app
      .stream(a)
      .flatMap((value) => [value, value.toUpperCase()])
      .merge(app.stream(b, { tombstones: true }).keyBy("r", reference))
      .to(out),
  table: (app) => app.table(a).to(out),
  "table-filter": (app) =>
    app
      .table(a)
      .filter((value) => reference(value) !== "k0")
      .to(out),
  count: (app) => app.stream(a).count("s").map(String).to(out),
  rekey: (app) => app.stream(a).keyBy("r", reference).aggregate("s", append).to(out),
  regroup: (app) =>
    app
      .table(a)
      .regroup("s", reference, {
        start: () => "",
        add: (all, value) => `${all}+${value}`,
        remove: (all, value) => `${all}-${value}`,
      })
      .updates()
      .to(out),
  tumbling: windowed(tumbling(size), "updates"),
  "tumbling-close": windowed(tumbling(size), "final"),
  "tumbling-suppress": windowed(tumbling(size), "final"),
  hopping: windowed(hopping({ ...size, everyMs: 4 }), "updates"),
  "hopping-close": windowed(hopping({ ...size, everyMs: 4 }), "final"),
  sliding: windowed(sliding(size), "updates"),
  "sliding-close": windowed(sliding(size), "final"),
  session: windowed(session({ gapMs: 10, graceMs: 5 }), "updates"),
  "session-close": windowed(session({ gapMs: 10, graceMs: 5 }), "final"),
  "table-suppress": (app) => app.table(a).updates({ name: "held", holdMs: 10 }).to(out),
  "streams-inner": (app) => pairs(app.stream(a).join("j", app.stream(b), near)),
  "streams-left": (app) => pairs(app.stream(a).leftJoin("j", app.stream(b), near)),
  "streams-outer": (app) => pairs(app.stream(a).outerJoin("j", app.stream(b), near)),
  "streams-outer-after": (app) =>
    pairs(app.stream(a).outerJoin("j", app.stream(b), { ...near, beforeMs: 0 })),
  "lookup-inner": (app) => pairs(app.stream(a).lookup(app.table(b)).filter(isMatch)),
  "lookup-left": (app) => pairs(app.stream(a).lookup(app.table(b))),
  "lookup-versioned": (app) =>
    pairs(app.stream(a).lookup(app.table(b, versioned), { orFirstRow: false })),
  "lookup-versioned-grace": (app) =>
    pairs(
      app.stream(a).lookup(app.table(b, versioned), { name: "j", graceMs: 5, orFirstRow: false }),
    ),
  "global-inner": (app) => pairs(app.stream(a).lookup(app.globalTable(b), by).filter(isMatch)),
  "global-left": (app) => pairs(app.stream(a).lookup(app.globalTable(b), by)),
  "tables-inner": (app) => rows(app.table(a).join("j", app.table(b))),
  "tables-left": (app) => rows(app.table(a).leftJoin("j", app.table(b))),
  "tables-outer": (app) => rows(app.table(a).outerJoin("j", app.table(b))),
  "tables-versioned": (app) => rows(app.table(a, versioned).join("j", app.table(b, versioned))),
  "foreign-inner": (app) => rows(app.table(a).join("j", app.table(b), by)),
  "foreign-left": (app) => rows(app.table(a).leftJoin("j", app.table(b), by)),
  "dead-letters": (app) =>
    app
      .stream(a, { tombstones: true })
      .map((value) => {
        if (reference(value) === "k0") throw new Error("k0 is refused");
        return value;
      })
      .to(out),
};

export interface Line {
  readonly topic: string;
  readonly key: string | null;
  readonly value: string | null;
  readonly time: number;
}

/** `after` is the index of the input that caused it. */
export type Result = Line & { readonly after: number };

/** Runs a topology with empty state. It restarts before every `restartEvery`th input. */
export async function resultsOf(
  topology: string,
  inputs: readonly Line[],
  restartEvery = Infinity,
): Promise<Result[]> {
  const app = streams("reference", { onError: { deadLetter: dead.name } });
  topologies[topology]?.(app);
  const read = app.describe().steps.map((step) => step.topic);
  const test = testStreams(app);
  const results: Result[] = [];
  for (const [after, { topic, key, value, time }] of inputs.entries()) {
    if ((after + 1) % restartEvery === 0) await test.restart();
    if (!read.includes(topic)) continue;
    await test.send(topic, { key, value, timestamp: time });
    for (const one of [...(await test.read(out)), ...(await test.read(dead))]) {
      if (DROPPED_BY_KAFKA_STREAMS.test(one.headers.text("moldau.deadletter.error") ?? ""))
        continue;
      // A dead letter has the time of its failure, so that retention does not delete it at once.
      const time = Number(one.headers.text("moldau.deadletter.timestamp") ?? one.timestamp);
      results.push({ after, topic: one.topic, key: one.key, value: one.value, time });
    }
  }
  return results;
}

/** If producers delay records or their clocks are ahead, a live run and a backlog must agree, or one of them must count a late record. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { SimRandom } from "../../../../common/platform/simulated/random.ts";
import { streams, testStreams, tumbling, type App, type Stream } from "../../index.ts";
import { a, aEvents, bEvents, append, b, out, written } from "../../task/task.fixture.ts";

const START_MS = 1_800_000_000_000;
const time = (value: string | null): number => START_MS + 1_000 * Number(value);
const first = (app: App) => app.stream(aEvents, { time });
const merged = (app: App) => first(app).merge(app.stream(bEvents, { time }));

type Program = (app: App) => Stream<string | null, unknown>;

const moved = (app: App) => first(app).repartition("r");
const deadline = (stream: ReturnType<Program>) =>
  stream.process<never, string>("p", {
    onRecord: (_value, cell) => cell.wakeAt(cell.time + 10_000, "wall"),
    onTimer: (cell) => cell.emit("fired"),
  });
const windowed = (stream: ReturnType<typeof first>) =>
  stream
    .window(tumbling({ sizeMs: 3_600_000, graceMs: 30_000 }))
    .aggregate("w", append)
    .updates()
    .map(({ value }) => value);

/** `a:3@5` has the time 3, and is written to the topic `a` at second 5. */
const programs: [name: string, program: Program, ...inputs: string[]][] = [
  ["distinct", (app) => first(app).distinct("d", { withinMs: 10_000 }), "a:0@1 a:8@17"],
  [
    "a lookup",
    (app) => first(app).lookup(app.table(b, { time }), { orFirstRow: false }),
    "a:2@2 b:1@3",
    "b:1@1 a:228@2 a:3@3",
    "b:1201@1 a:3@3",
  ],
  [
    "a versioned lookup",
    (app) => first(app).lookup(app.table(b, { time, historyMs: 99_000 }), { orFirstRow: false }),
    "a:2@2 b:1@3",
    "b:1@1 a:78@3 b:5@5",
  ],
  ["a global lookup", (app) => first(app).lookup(app.globalTable(b)), "b:1@1 a:8@3 b:5@5"],
  [
    "a global lookup after a repartition",
    (app) => moved(app).lookup(app.globalTable(b)),
    "b:1@1 a:8@3 b:5@5",
  ],
  [
    "a process after a merge",
    (app) => merged(app).process("p", { onRecord: (value, cell) => cell.emit(value) }),
    "a:76@1 b:3@3",
  ],
  ["a table after a merge", (app) => merged(app).toTable("t").updates(), "a:2@2 b:1@3"],
  ["a fold after a merge", (app) => merged(app).aggregate("t", append).updates(), "a:2@2 b:1@3"],
  ["distinct after a merge", (app) => merged(app).distinct("d"), "a:2@2 b:1@3"],
  ["a wall-clock timer", (app) => deadline(first(app)), "a:0@0 a:3@11", "a:0@0 a:13@8"],
  ["a wall-clock timer after a repartition", (app) => deadline(moved(app)), "a:0@0 a:3@11"],
  ["a windowed fold after a merge", (app) => windowed(merged(app)), "a:2@2 b:1@3"],
  ["a windowed fold after a repartition", (app) => windowed(moved(app)), "a:2@2 a:1@3"],
  [
    "a process without timers in a program with a grace period",
    (app) => {
      windowed(first(app));
      return moved(app).process("p", { onRecord: (value, cell) => cell.emit(value) });
    },
    "a:2@2 a:1@3",
  ],
];

function drawInput(random: SimRandom, topics: readonly string[]): string {
  let second = 10;
  return [1, 2, 3]
    .map((tenth) => {
      second += random.between(1, 9);
      const error = random.chance(0.3) ? random.pick([5, 75, 1_200]) : -random.between(1, 8);
      return `${random.pick(topics)}:${second + error}.${tenth}@${second}`;
    })
    .join(" ");
}

async function outcomeOf(
  program: Program,
  input: string,
  idleMs: number | undefined,
  isLive: boolean,
  hasWriteTimes = true,
) {
  const app = streams("app", { idleMs });
  program(app).map(String).to(out);
  const run = testStreams(app, { partitions: 2, startMs: START_MS + (isLive ? 0 : 86_400_000) });
  const write = async (): Promise<void> => {
    let second = 0;
    for (const [topic, value = "", at = ""] of input.split(" ").map((word) => word.split(/[:@]/))) {
      if (isLive) await run.advance(1_000 * (Number(at) - second));
      second = Number(at);
      await run.send(topic === "a" ? a : b, {
        key: "k",
        value,
        timestamp: time(hasWriteTimes ? at : value),
      });
      if (isLive && second % 2 === 0) await run.restart();
    }
  };
  await (isLive ? write() : run.backlog(write));
  await run.advance(1_500_000);
  return { values: await written(run), late: run.dropped.length };
}

const MODES = [
  [undefined, true],
  [2_000, true],
  [undefined, false],
] as const;

for (const [name, program, ...inputs] of programs) {
  test(`${name} never differs silently between live input and a backlog`, async () => {
    const random = new SimRandom(1, name);
    const drawn = Array.from({ length: 4 }, () =>
      drawInput(random, inputs[0]!.includes("b") ? ["a", "b"] : ["a"]),
    );
    for (const input of [...inputs, ...drawn]) {
      for (const [idleMs, hasWriteTimes] of MODES) {
        // Without the times of writing, nothing tells a backlog what a live program has seen by then.
        if (!hasWriteTimes && /global|wall-clock/.test(name)) continue;
        const live = await outcomeOf(program, input, idleMs, true, hasWriteTimes);
        const backlog = await outcomeOf(program, input, idleMs, false, hasWriteTimes);
        if (live.late + backlog.late === 0)
          assert.deepEqual(
            live.values,
            backlog.values,
            `${input}, idleMs ${idleMs}, ${hasWriteTimes}`,
          );
      }
    }
  });
}

for (const source of [first, moved]) {
  test(`imported records cancel a timer that a waiting record has set (${source.name})`, async () => {
    const input = "a:0@900 a:20@900 a:23@900";
    const { values } = await outcomeOf((app) => deadline(source(app)), input, undefined, false);
    assert.deepEqual(values, ["fired", "fired"]);
  });
}

const alarm: Program = (app) =>
  first(app).process<never, string>("p", {
    onRecord: (_value, cell) => cell.wakeAt(cell.time + 900_000),
    onTimer: (cell) => cell.emit(`fired at ${cell.time}`),
  });
const tariff: Program = (app) => first(app).lookup(app.table(b, { time, historyMs: 86_400_000 }));

for (const [name, program, input] of [
  ["a timer", alarm, "a:1@1 a:2000@2001 a:1700@2101"],
  ["a timer between the two times", alarm, "a:1@1 a:1000@1001 a:700@1101"],
  ["a lookup", tariff, "b:1@1 a:3@3 b:990@991 a:1000@1001 a:700@1101 a:800@1201 a:1500@1501"],
] as const) {
  for (const hasWriteTimes of [true, false]) {
    test(`delayed records after a gap change nothing for ${name}${hasWriteTimes ? "" : ", or are counted if timestamps do not show the delay"}`, async () => {
      const live = await outcomeOf(program, input, undefined, true, hasWriteTimes);
      const backlog = await outcomeOf(program, input, undefined, false, hasWriteTimes);
      if (hasWriteTimes || backlog.late === 0) assert.deepEqual(backlog.values, live.values);
    });
  }
}

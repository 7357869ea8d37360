import assert from "node:assert/strict";
import { test } from "node:test";
import {
  calendar,
  hopping,
  session,
  sliding,
  streams,
  tumbling,
  type Windows,
} from "../../../src/libraries/streams/index.ts";
import { Scene } from "../runtime/scene.fixture.ts";
import {
  labelled,
  MINUTE,
  perTen,
  span,
  tens,
  unpaid,
  Versions,
  type Addition,
} from "./versions.fixture.ts";

const NOW = { startFrom: { new: "now" } } as const;
const HISTORY = { startFrom: { new: "history" } } as const;
const CHOOSE = {
  code: "TOPOLOGY_CHANGED",
  remedy: /`startFrom: \{ "new": "history" \}`.*`startFrom: \{ "new": "now" \}`/,
};
const paidIn = (from: number, to: number): number[] => span(from, to).filter((n) => n % 5 > 0);

const unpaidByTimer: Addition = (payments, trips) =>
  trips()
    .merge(payments)
    .process<number, number>("new", {
      onRecord(minute, cell) {
        if (cell.get() !== undefined) return cell.cancelTimer();
        cell.set(minute);
        cell.wakeAt(cell.time + 3 * MINUTE);
      },
      onTimer: (cell) => cell.emit(cell.get()!),
    });

test("a new join, timer or window is refused until it has a choice, and then gives only complete results", async () => {
  await using scene = await Scene.open(1);
  const cases = [
    [unpaid, HISTORY, [0, 5, 10, 15, 20, 25]],
    [unpaid, NOW, [20, 25]],
    [unpaidByTimer, NOW, [15, 20, 25]],
    [perTen(), HISTORY, ["0:8", "10:8", "20:8"]],
    [perTen(), NOW, ["20:8"]],
  ] as const;
  for (const [index, [add, choice, results]] of cases.entries()) {
    const program = await Versions.create(scene, `p${index}`);
    await program.send("payments", paidIn(0, 15));
    await program.run();
    // The program has lag when it is changed.
    await program.send("trips", span(0, 17));
    await program.send("payments", paidIn(15, 17));
    await assert.rejects(program.run(add), CHOOSE);
    await program.run(add, choice);
    await program.send("trips", span(17, 32));
    await program.send("payments", paidIn(17, 32));
    // The step has started, so the other choice has no effect.
    await program.run(add, choice === NOW ? HISTORY : NOW);
    await program.expect(results);
    assert.deepEqual(scene.warnings, []);
  }
});

test("each kind of window withholds its incomplete results from final(), updates() and queries", async () => {
  await using scene = await Scene.open(1);
  const sizes = { sizeMs: 10 * MINUTE, graceMs: 0 };
  const kinds: [Windows, string[]][] = [
    [tens, ["30:1"]],
    [hopping({ ...sizes, everyMs: 5 * MINUTE }), ["15:1", "25:1", "30:1"]],
    [sliding(sizes), [`${13 + 1 / MINUTE}:1`, "20:1"]],
    [session({ gapMs: 4 * MINUTE, graceMs: 0 }), ["30:1"]],
    [calendar({ unit: "day", timeZone: "UTC", graceMs: 0 }), []],
  ];
  const program = await Versions.create(scene, "kinds");
  await program.send("payments", [11, 12], "k");
  await program.run();
  await program.send("payments", [13, 17, 30, 1_500], "k");
  const app = program.app(undefined, {
    startFrom: Object.fromEntries(kinds.map(([{ kind }]) => [kind, "now"])),
  });
  const seen = kinds.map(([windows]) => {
    const table = app
      .stream(program.topic("payments"))
      .window(windows, { keepMs: 2 ** 40 })
      .count(windows.kind);
    const [final, updates] = [table.final(), table.updates()].map((results) => {
      const labels: unknown[] = [];
      labelled(results.filter(({ start }) => start < program.dayMs + 100 * MINUTE)).map((label) =>
        labels.push(label),
      );
      return labels;
    });
    return { table, final, updates };
  });
  await using running = await scene.start("kinds", app);
  await program.settle(running);
  for (const [index, { table, final, updates }] of seen.entries()) {
    const [{ kind }, wanted] = kinds[index]!;
    const rows = await running.windows(table, "k", { from: 0, to: program.dayMs + 100 * MINUTE });
    const queried = rows.map(({ start, value }) => `${(start - program.dayMs) / MINUTE}:${value}`);
    assert.deepEqual(
      { kind, final, updates, queried },
      { kind, final: wanted, updates: wanted, queried: wanted },
    );
  }
});

test("a window downstream of a withheld one is withheld too, and a renamed step keeps its start", async () => {
  await using scene = await Scene.open(1);
  const program = await Versions.create(scene, "chain");
  const fives = tumbling({ sizeMs: 5 * MINUTE, graceMs: 0 });
  const chain =
    (name: string): Addition =>
    (payments) =>
      labelled(
        payments
          .window(tens)
          .count(name)
          .updates()
          .merge(payments.map((value) => ({ start: 0, end: 0, value })))
          .window(fives)
          .count("later")
          .final(),
      );
  await program.send("payments", span(0, 12), "k");
  await program.run();
  await program.run(chain("new"), NOW);
  await program.send("payments", span(12, 26), "k");
  await program.run(chain("other"), { ...NOW, renamed: { new: "other" } });
  await program.expect(["20:10"]);
});

test("each later change needs its own choice, and a reset is not limited by the choice in the code", async () => {
  await using scene = await Scene.open(1);
  const program = await Versions.create(scene, "later");
  await program.send("payments", span(0, 15));
  await program.run(perTen(), NOW);
  await program.expect(["0:10"]);
  await assert.rejects(program.run(perTen("b"), NOW), {
    remedy: /dropped: \["new"\].*"b": "history"/,
  });
  await assert.rejects(program.run(perTen("b"), { ...NOW, dropped: ["new"] }), {
    remedy: /"new": "now", "b": "now"/,
  });
  await program.run(perTen("b"), { dropped: ["new"], startFrom: { b: "history" } });
  await program.run(perTen("c"), { dropped: ["b"], startFrom: { c: "history" } });
  await program.send("payments", span(15, 31));
  const last = { dropped: ["c"], startFrom: { d: "now" } } as const;
  await program.run(perTen("d"), last);
  const published = ["0:10", "0:10", "0:10", "20:10"];
  await program.expect(published);
  await program.reset("d");
  await program.run(perTen("d"), last);
  await program.expect([...published, "0:10", "10:10", "20:10"]);
});

test("a start warns of deleted input, and withholds the results that need it", async () => {
  await using scene = await Scene.open(1);
  for (const start of ["first", "chosen", "added", "reset"]) {
    const program = await Versions.create(scene, start);
    await program.send("trips", span(0, 15));
    await program.send("payments", paidIn(0, 15));
    if (start === "added") await program.run();
    if (start === "reset") await program.run((...inputs) => unpaid(...inputs).filter(() => false));
    await program.deleteBefore(2);
    if (start === "reset") await program.reset("new", 2);
    await program.run(unpaid, start === "first" || start === "reset" ? {} : HISTORY);
    assert.deepEqual(await program.read("out"), ["10", "5"]);
    assert.match(
      scene.warnings.join(),
      /"new" starts without .*payments no longer has the records of 2 offsets/,
    );
  }
});

test("a new total warns unless it has a choice, and so does a kept step with a new source", async () => {
  await using scene = await Scene.open(1);
  const total: Addition = (payments, trips) => payments.merge(trips()).count("new").updates();
  for (const [choice, count] of [
    [{}, 2],
    [NOW, 1],
    [HISTORY, 3],
  ] as const) {
    const program = await Versions.create(scene, `total${count}`);
    await program.send("trips", [0], "k");
    await program.send("payments", [1], "k");
    await program.run();
    await program.send("payments", [2], "k");
    await program.run(total, choice);
    await program.expect(span(1, count + 1));
    assert.match(
      scene.warnings.join(),
      count === 2 ? /"new" starts without .* already read/ : /^$/,
    );
  }
  const program = await Versions.create(scene, "merged");
  await program.run((payments) => payments.count("new").updates());
  await program.run(total);
  assert.match(
    scene.warnings.join(),
    /"new" keeps its state, but gets the new input "merged.trips"/,
  );
});

test("history fills a new table and a new regroup, as their refusals advise", async () => {
  await using scene = await Scene.open(1);
  const program = await Versions.create(scene, "tables");
  await program.send("payments", [1, 2]);
  await program.run();
  const table: Addition = (_payments, _trips, app) =>
    app.table(program.topic("payments")).updates();
  await assert.rejects(program.run(table), { remedy: /"tables.payments": "history"/ });
  await program.run(table, { startFrom: { "tables.payments": "history" } });
  const sizes = { start: () => 10, add: (n: number) => n + 1, remove: (n: number) => n - 1 };
  const regroup: Addition = (_payments, _trips, app) =>
    app
      .table(program.topic("payments"))
      .regroup("new", () => "all", sizes)
      .updates();
  await assert.rejects(program.run(regroup), { remedy: /"new": "history"/ });
  await program.run(regroup, HISTORY);
  await program.expect([1, 2, 11, 12]);
});

test("history is refused if it would repeat records, lose state or rely on a changed offset", async () => {
  await using scene = await Scene.open(1);
  const seen: Addition = (payments) =>
    payments.process<number, number>("seen", { onRecord: (n, cell) => cell.emit(n) });
  const cases: [Addition, Addition, RegExp][] = [
    [
      (payments) => payments.count("n").updates(),
      (...inputs) =>
        unpaid(...inputs)
          .count("n")
          .updates(),
      /existing step "n"/,
    ],
    [
      (payments) => payments,
      (...inputs) => unpaid(...inputs).merge(inputs[0]),
      /the topic ".*out" would get/,
    ],
    [
      seen,
      (...inputs) =>
        seen(...inputs)
          .window(tens)
          .count("new")
          .final(),
      /the state of "seen"/,
    ],
    [(payments) => payments, unpaid, /was set to 1 from outside/],
  ];
  for (const [index, [before, after, message]] of cases.entries()) {
    const program = await Versions.create(scene, `p${index}`);
    await program.send("payments", [1, 2, 3]);
    await program.run(before);
    if (before === seen) await program.deleteBefore(1);
    const changed = { topic: program.topic("payments").name, partition: 0, offset: 1 };
    if (after === unpaid) await scene.kafka.admin.alterGroupOffsets(program.name, [changed]);
    await assert.rejects(program.run(after, HISTORY), { message });
    if (after !== unpaid) await program.run(after, NOW);
  }
});

test("now is the event time of the last record, also if the time function or the source is new", async () => {
  await using scene = await Scene.open(1);
  const program = await Versions.create(scene, "times");
  const send = async (minutes: number[]): Promise<void> => {
    for (const source of ["payments", "trips"] as const)
      await scene.kafka.producer().sendAll(
        program.topic(source),
        minutes.map((value) => ({ key: "k", value })),
      );
  };
  await send(span(0, 12));
  await program.run();
  const app = streams("times", { dropped: ["kept"], startFrom: { payments: "now", trips: "now" } });
  const labels: unknown[] = [];
  for (const source of ["payments", "trips"] as const) {
    const minutes = app.stream(program.topic(source), { time: (n) => program.dayMs + n * MINUTE });
    labelled(minutes.window(tens).count(source).final()).map((label) => labels.push(label));
  }
  await using running = await scene.start("times", app);
  await send(span(12, 31));
  await program.settle(running);
  assert.deepEqual(labels, ["20:10", "20:10"]);
});

test("both choices work for a join whose sources need an automatic repartition", async () => {
  await using scene = await Scene.open(1);
  for (const choice of [HISTORY, NOW]) {
    const program = await Versions.create(scene, choice.startFrom.new, 2);
    await scene.kafka.admin.deleteTopics([program.topic("trips").name]);
    await scene.kafka.admin.createTopic({ name: program.topic("trips").name, partitions: 3 });
    await program.send("payments", paidIn(0, 15));
    await program.run(undefined, { idleMs: 500 });
    await program.send("trips", span(0, 30));
    await program.send("payments", paidIn(15, 30));
    await using running = await scene.start("new", program.app(unpaid, { ...choice, idleMs: 500 }));
    await scene.until("the last join closes", async () =>
      (await program.read("out")).includes("25"),
    );
    await program.settle(running);
    await program.expect(choice === NOW ? [20, 25] : [0, 5, 10, 15, 20, 25]);
  }
});

test("a window downstream of withheld sessions or timers warns", async () => {
  await using scene = await Scene.open(1);
  const sessions: Addition = (payments) =>
    payments
      .window(session({ gapMs: MINUTE, graceMs: 0 }))
      .count("new")
      .final();
  for (const [name, add] of Object.entries({ sessions, timers: unpaidByTimer })) {
    const program = await Versions.create(scene, name);
    await program.send("payments", [1]);
    await program.run();
    await program.run(
      (...inputs) =>
        add(...inputs)
          .window(tens)
          .count("later")
          .final(),
      NOW,
    );
    assert.match(scene.warnings.join(), new RegExp(`"later" starts without .* the ${name}`));
  }
});

test("a new lookup in a kept total needs no choice", async () => {
  await using scene = await Scene.open(1);
  const program = await Versions.create(scene, "lookup");
  await program.send("payments", [1, 2], "k");
  await program.run((payments) =>
    payments
      .count("n")
      .updates()
      .filter(() => false),
  );
  await program.send("trips", [3], "k");
  await program.run((payments, trips) => trips().lookup(payments.count("n")));
  await program.expect(["3,2"]);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { Scene } from "../runtime/scene.fixture.ts";
import { perTen, span, Versions, type Addition } from "./versions.fixture.ts";

const SUPERSEDED = { code: "TOPOLOGY_SUPERSEDED" };

for (const from of ["history", "now"] as const) {
  test(`two instances start from ${from} at once, while old ones process records and are restarted`, async () => {
    await using scene = await Scene.open(1);
    const program = await Versions.create(scene, "app", 2);
    const old = [await scene.start("a", program.app()), await scene.start("b", program.app())];
    await program.send("payments", span(0, 5));
    await assert.rejects(program.run(perTen()), { code: "TOPOLOGY_CHANGED" });
    for (const running of old) await program.settle(running);
    const starts = ["c", "d"].map((client) => {
      scene.faults.delay({ client, ms: 10 });
      return scene.start(client, program.app(perTen(), { startFrom: { new: from } }));
    });
    const restarts = old.map(async (running) => {
      await assert.rejects(running.ended, SUPERSEDED);
      await assert.rejects(program.run(), SUPERSEDED);
    });
    for (const minute of span(5, 61)) {
      await program.send("payments", [minute]);
      await scene.kit.pause(100);
    }
    await Promise.all(restarts);
    const started = await Promise.all(starts);
    await program.send("payments", span(61, 81));
    await scene.until("the last window closes", async () =>
      (await program.read("out")).includes("70:10"),
    );
    for (const running of started) await running.close();
    const first = from === "history" ? 0 : 8 - (await program.read("out")).length;
    await program.expect(span(first, 8).map((ten) => `${ten * 10}:10`));
  });
}

test("a start from history can be rolled back", async () => {
  await using scene = await Scene.open(1);
  const program = await Versions.create(scene, "app");
  await program.send("payments", span(0, 15));
  await program.run();
  await program.run(perTen(), { startFrom: { new: "history" } });
  await program.send("payments", span(15, 25));
  await program.run();
  await program.expect(["0:10"]);
});

test("a start reports a misspelt choice, but not that of a dropped step", async () => {
  await using scene = await Scene.open(1);
  const program = await Versions.create(scene, "app");
  await program.run(perTen(), { startFrom: { nwe: "history", gone: "now" }, dropped: ["gone"] });
  assert.match(JSON.stringify(scene.warnings), /startFrom names \W+nwe\W+ but/);
});

const tripsWithPayment: Addition = (payments, trips) =>
  trips().count("new").updates().lookup(payments.toTable("paid"));

test("after a start from history with a new source, a lookup downstream gets the rows of its time", async () => {
  await using scene = await Scene.open(1);
  const program = await Versions.create(scene, "app");
  await program.send("payments", [1, 3, 5], "k");
  await program.run((payments) =>
    payments
      .toTable("paid")
      .updates()
      .filter(() => false),
  );
  await program.send("trips", [2, 4, 6], "k");
  await using _running = await scene.start(
    "app",
    program.app(tripsWithPayment, { startFrom: { new: "history" } }),
  );
  await scene.until("each trip has a result", async () => (await program.read("out")).length >= 3);
  await program.expect(["1,1", "2,3", "3,5"]);
});

test("a start from history is refused if rewinding that table would repeat old results", async () => {
  await using scene = await Scene.open(1);
  const program = await Versions.create(scene, "app");
  await program.send("payments", [1, 3, 5], "k");
  await program.run((payments) => payments.toTable("paid").updates().merge(payments));
  const merged: Addition = (...inputs) => tripsWithPayment(...inputs).merge(inputs[0]);
  await assert.rejects(program.run(merged, { startFrom: { new: "history" } }), {
    code: "TOPOLOGY_CHANGED",
    message: /the topic "app.out" would get the old results/,
  });
  await program.run(merged, { startFrom: { new: "now" } });
});

import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { root, run } from "../../../scripts/lib.ts";
import { json, topic } from "../../../src/index.ts";
import { testBroker } from "../../../src/testing/index.ts";
import { GROUPS, NestInstance } from "./nestjs-instance.fixture.ts";
import { FROM_SOURCE, projectWith, type Library } from "./project.fixture.ts";

const requests = topic("echo", { value: json<{ id: string }>() });

test("three NestJS instances are replaced one by one under load, and back, and each request is answered", async (t) => {
  const everStarted: NestInstance[] = [];
  t.after(() => Promise.all(everStarted.map((instance) => instance.kill())));
  const projects = {
    kafkajs: await projectWith(t, "kafkajs"),
    "moldau-kafkajs": await projectWith(t, "moldau-kafkajs"),
  };
  await using broker = await testBroker({ network: "tcp" });
  await broker.topic("echo").create({ partitions: 6 });
  await broker.topic("echo.reply").create({ partitions: 6 });
  const running = new Set<NestInstance>();
  const leadersOfMixedGroups = new Set<string>();
  const rebalance = () => Promise.all(Array.from(running, (instance) => instance.nextJoins()));

  async function start(library: Library): Promise<void> {
    const started = new NestInstance(projects[library], [
      broker.bootstrap,
      `${everStarted.length}`,
    ]);
    everStarted.push(started);
    running.add(started);
    await rebalance();
    assert.equal(started.library, library);
    if ([...running].every((instance) => instance.library === library)) return;
    for (const instance of running) {
      for (const group of instance.ledGroups)
        leadersOfMixedGroups.add(`${instance.library} ${group}`);
    }
  }

  for (let count = 0; count < 3; count++) await start("kafkajs");
  for (const library of ["moldau-kafkajs", "kafkajs"] as const) {
    // The leaders go last, so that they assign partitions to members of the other library.
    for (const old of [...running].sort((a, b) => a.ledGroups.size - b.ledGroups.size)) {
      running.delete(old);
      await Promise.all([rebalance(), old.stop()]);
      await start(library);
    }
  }
  await Promise.all(Array.from(running, (instance) => instance.stop()));

  assert.deepEqual(
    leadersOfMixedGroups,
    new Set(
      Object.keys(projects).flatMap((library) => GROUPS.map((group) => `${library} ${group}`)),
    ),
  );
  const sent = new Set((await broker.topic(requests).records()).map(({ value }) => value?.id));
  assert.deepEqual(new Set(everStarted.flatMap(({ answered }) => answered)), sent);
  t.diagnostic(`${sent.size} requests were answered`);
});

test("the test of examples/nestjs passes", async (t) => {
  const cwd = await projectWith(t, "moldau-kafkajs", join(root, "examples", "nestjs"));
  // The types of `moldau` exist only in the packed file, so `npm run package` checks them.
  const compiled = await run(join(cwd, "node_modules", ".bin", "tsc"), ["--noCheck"], { cwd });
  assert.equal(compiled.code, 0, compiled.output);
  const args = [...FROM_SOURCE, "--test-reporter=tap", "dist/orders.test.js"];
  const { code, output } = await run(process.execPath, args, { cwd });
  assert.equal(code, 0, output);
  assert.match(output, /^# pass 2$/m);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Kafka, LogMethods, ShareOptions } from "../../src/libraries/client/index.ts";
import { KitScene } from "./kit-scene.fixture.ts";

function collecting(warnings: string[]): LogMethods {
  const ignore = (): void => undefined;
  return { debug: ignore, info: ignore, error: ignore, warn: (line) => void warnings.push(line) };
}

/** The jobs that a worker runs within a few seconds. */
async function jobsOf(scene: KitScene, kafka: Kafka, options: ShareOptions): Promise<string[]> {
  const done: string[] = [];
  const worker = kafka.share("jobs", options);
  await Promise.all([
    worker.forEach(({ value }) => done.push(String(value))),
    scene.pause(8_000).then(() => worker.close()),
  ]);
  return done;
}

test("from says where a new group begins, and a group without a choice runs the jobs that wait", async () => {
  await using scene = await KitScene.open();
  const warnings: string[] = [];
  const kafka = await scene.connect({ logger: collecting(warnings) });
  await kafka.admin.createTopic({ name: "jobs", partitions: 1 });
  assert.deepEqual(await jobsOf(scene, kafka, { group: "early" }), []);
  const timestamp = kafka.cluster.platform.clock.nowMs() - 7_200_000;
  await kafka.producer().sendAll("jobs", [{ value: "old", timestamp }, { value: "new" }]);
  for (const name of ["chosen", "changed"])
    await kafka.admin.alterConfigs(
      { type: "group", name },
      { "share.auto.offset.reset": "latest" },
    );
  const cases: [ShareOptions, string[]][] = [
    [{ group: "a", from: "earliest" }, ["old", "new"]],
    [{ group: "b", from: "latest" }, []],
    [{ group: "b" }, []],
    [{ group: "b", from: "earliest" }, []],
    [{ group: "c", from: { durationMs: 3_600_000 } }, ["new"]],
    [{ group: "chosen" }, []],
    [{ group: "changed", from: "earliest" }, ["old", "new"]],
    [{ group: "early" }, ["old", "new"]],
    [{ group: "d" }, ["old", "new"]],
    [{ group: "d" }, []],
  ];
  for (const [options, jobs] of cases)
    assert.deepEqual(await jobsOf(scene, kafka, options), jobs, JSON.stringify(options));
  assert.deepEqual(warnings, []);
  await kafka.admin.alterShareGroupOffsets("d", [{ topic: "jobs", partition: 0, startOffset: 0 }]);
  assert.deepEqual(await jobsOf(scene, kafka, { group: "d" }), ["old", "new"]);
});

test("a worker that may not set from fails instead of skipping jobs", async () => {
  const acls = [
    { resourceType: "topic", resourceName: "jobs", operation: "read" },
    { resourceType: "group", resourceName: "*", operation: "read" },
    { resourceType: "group", resourceName: "*", operation: "describeConfigs" },
  ] as const;
  const users = { root: "secret", worker: { password: "secret", acls } };
  await using scene = await KitScene.open({ users });
  const [root, worker] = [await scene.logIn("root"), await scene.logIn("worker")];
  await scene.queue(root, "jobs", {
    jobs: 1,
    configs: { "share.isolation.level": "read_committed" },
  });
  for (const options of [{ group: "mail" }, { group: "jobs", from: "latest" }] as const) {
    await assert.rejects(worker.share("jobs", { ...options, deadLetter: false }).ready(), {
      code: "GROUP_AUTHORIZATION_FAILED",
      remedy: new RegExp(`read,alter-configs group:${options.group}$`),
    });
  }
  assert.deepEqual(
    await jobsOf(scene, worker, { group: "jobs", from: "earliest", deadLetter: false }),
    ["0"],
  );
});

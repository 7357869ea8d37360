import assert from "node:assert/strict";
import { test } from "node:test";
import { describeRestored } from "../../../src/libraries/client/calls/restored-topics.ts";
import { streams } from "../../../src/libraries/streams/index.ts";
import { jobs, withApplication } from "./application.fixture.ts";

for (const isRepartitioned of [false, true]) {
  test(`a stream program ${isRepartitioned ? "with" : "without"} a repartition continues with its state`, () =>
    withApplication(async (app, operator) => {
      await app.count(isRepartitioned);
      for (const mistake of [
        "topic delete jobs",
        "topic delete app-total-changelog",
        "streams reset app --to latest",
        "streams delete app",
      ]) {
        await app.undo(await operator.ok(`${mistake} -y`));
        await app.count(isRepartitioned);
      }
      await app.count(isRepartitioned, async (ended) => {
        const failed = assert.rejects(ended);
        const printed = await operator.ok("topic delete jobs -y");
        await failed;
        await app.undo(printed);
      });
      await app.count(isRepartitioned);
    }));
}

for (const [name, code] of [
  ["jobs", "INPUT_LOST"],
  ["app-total-changelog", "STATE_LOST"],
]) {
  test(`a stream program refuses ${name} from a point that it had passed`, () =>
    withApplication(async (app, operator) => {
      await app.count(false);
      const [, point] = /"(\d+\.\d+)"/.exec(await operator.ok("backup now"))!;
      await app.count(false);
      await operator.ok(`topic delete ${name} -y`);
      assert.match(
        await operator.ok(`topic restore ${name} --point ${point} --groups -y`),
        /stream program app has .* will refuse/,
      );
      await assert.rejects(app.count(false), { code });
    }));
}

test("a stream program refuses a repartition topic that was restored by itself", () =>
  withApplication(async (app, operator) => {
    await app.count(true);
    assert.match(
      await app.undo(await operator.ok("topic delete app-moved-repartition -y")),
      /will refuse to start/,
    );
    await assert.rejects(app.count(true), { code: "STATE_LOST", remedy: /acceptOffsets/ });
  }));

test("the start of a stream program leaves the cleanup of its restored topics suspended", () =>
  withApplication(async (app, operator) => {
    await app.count(true);
    await app.undo(await operator.ok("streams delete app -y"));
    const topics = ["app-total-changelog", "app-moved-repartition", "app-manifest"];
    const restored = await describeRestored(app.kafka.cluster, topics);
    assert.deepEqual(
      restored.map(({ value }) => value?.suspended.length),
      [2, 2, 2],
    );
    await app.count(true);
    assert.deepEqual(await describeRestored(app.kafka.cluster, topics), restored);
  }));

test("restored records keep their ids, and new records at the offsets of lost ones get other ids", () =>
  withApplication(async (app, operator) => {
    const idsUpTo = async (last: number): Promise<string> => {
      await using kafka = await operator.connect();
      const ids: string[] = [];
      const done = Promise.withResolvers<void>();
      const program = streams("app");
      program.stream(jobs).forEach((value, { id }) => {
        ids.push(id);
        if (value === last) done.resolve();
      });
      await using running = await program.start(kafka);
      await Promise.race([done.promise, running.ended]);
      return ids.join();
    };
    await app.send(1);
    const [, point] = /"(\d+\.\d+)"/.exec(await operator.ok("backup now"))!;
    await app.send(1);
    assert.equal(await idsUpTo(1), "jobs-0@0,jobs-0@1");
    await operator.ok("topic delete jobs -y");
    await operator.ok(`topic restore jobs --point ${point} -y`);
    await operator.ok("streams reset app --to earliest -y");
    await app.send(1);
    assert.match(await idsUpTo(2), /^jobs-0@0,jobs-0@1~.{8}$/);
  }));

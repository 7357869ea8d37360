import assert from "node:assert/strict";
import { test } from "node:test";
import { streams } from "../app.ts";
import { a, out, Task } from "../task/task.fixture.ts";

function start() {
  const calls = new Map<string, PromiseWithResolvers<string>>();
  const app = streams("app");
  app
    .stream(a)
    .mapAsync((value) => calls.set(value, Promise.withResolvers()).get(value)!.promise, {
      concurrency: 2,
      timeoutMs: 100,
    })
    .to(out);
  const host = {
    wakes: 0,
    wake: () => {
      host.wakes++;
    },
  };
  return { calls, host, task: new Task(app, host) };
}

test("calls wait for a free place, and only the oldest result wakes the task", async () => {
  const { calls, host, task } = start();
  for (const key of "xyz") task.send("a", key, key);
  assert.equal(calls.size, 2);
  for (const [key, wakes] of [
    ["y", 0],
    ["z", 0],
    ["x", 1],
  ] as const) {
    calls.get(key)!.resolve(key);
    await task.turn();
    assert.equal(host.wakes, wakes);
  }
  assert.deepEqual(task.values(), ["x", "y", "z"]);
});

test("a key whose backlog shrinks wakes the task, although an older call still runs", async () => {
  const { calls, host, task } = start();
  task.send("a", "slow", "slow");
  for (const value of "1234") task.send("a", "hot", value);
  assert.equal(task.processor.isReady, false);
  calls.get("1")!.resolve("");
  await task.turn();
  assert.deepEqual([task.processor.isReady, host.wakes], [true, 1]);
});

test("a call fails with its rejection, or with its timeout even if it answers later", async () => {
  for (const [ms, error] of [
    [99, { message: /refused/ }],
    [100, { message: /within 100 ms/, remedy: /timeoutMs/ }],
  ] as const) {
    const { calls, task } = start();
    task.send("a", "k", "v");
    task.clock.moveTo(ms);
    calls.get("v")!.reject(new Error("refused"));
    await assert.rejects(task.turn(), error);
  }
});

/** Tests that open pages reconnect after a restart of the broker. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { cluster, console_, hurry, open, useConsole } from "./cluster.fixture.ts";
import { newContext, useBrowser } from "./windows.fixture.ts";

/** The tests are compiled without the DOM library. */
declare const document: object;

/** A hidden page closes its stream of events after so long. */
const HIDDEN_MS = 5000;
/** A browser opens at most so many connections to one host. */
const CONNECTIONS_MAX = 6;

useBrowser();
useConsole({
  prepare: async () => {
    await cluster.kafka.admin.createTopic({ name: "orders", partitions: 2 });
  },
  // Like in `moldau console`: the console keeps running without the broker.
  start: () => cluster.startConsole({ insight: undefined }),
});

test("pages report that the broker does not answer, keep their data, and reconnect", async () => {
  const context = await newContext();
  const pages: Page[] = [];
  for (const hash of ["#/", "#/topics/orders/partitions", "#/topics/orders/messages?tail=1"]) {
    const view = await context.newPage();
    await open(hash, view);
    await view.locator(".link-state", { hasText: "Live" }).waitFor();
    pages.push(view);
  }
  const [overview, partitions, tail] = pages as [Page, Page, Page];
  // A page is connected before it has its data. The live list follows the topic only from then on.
  await overview.locator("main").getByText("orders").first().waitFor();
  await partitions.locator("tbody tr").nth(1).waitFor();
  await tail.getByText("Live: 0 new records").waitFor();
  const colorOf = (view: Page): Promise<unknown> =>
    view.evaluate(`getComputedStyle(document.querySelector(".tile dd, .facts strong")).color`);
  const freshColor = await colorOf(overview);
  await cluster.broker.faults.stop();
  for (const view of pages) {
    await hurry(view.getByText("The broker does not answer.").waitFor());
    await view.getByText("Waiting for the broker", { exact: true }).waitFor();
    const notice = await view.locator(".notice.warning").first().innerText();
    assert.match(notice, /The figures below are from .*\d, \d+ \w+ ago\./);
    assert.doesNotMatch(notice, /not done within/);
    assert.notEqual(await colorOf(view), freshColor);
  }
  assert.match(await overview.locator("main").innerText(), /orders/);
  assert.equal(await partitions.locator("tbody tr").count(), 2);

  const metrics = await hurry(console_.text("/metrics"));
  assert.match(metrics, /^moldau_cluster_up 0$/m);
  assert.match(metrics, /^moldau_topic_partition_end_offset\{topic="orders",partition="0"\} 0$/m);
  assert.equal((await hurry(console_.fetch("/health"))).status, 503);

  await cluster.broker.faults.start();
  for (const view of pages) {
    await hurry(view.getByText("The broker does not answer.").waitFor({ state: "detached" }));
    await view.locator(".link-state", { hasText: "Live" }).waitFor();
  }
  assert.match(await hurry(console_.text("/metrics")), /^moldau_cluster_up 1$/m);
  await cluster.kafka.producer().send("orders", { key: "after", value: "the restart" });
  await hurry(tail.getByText("the restart").waitFor());
});

test("a page in the background holds no connection", async () => {
  const context = await newContext();
  await context.clock.install();
  for (let count = 0; count < CONNECTIONS_MAX; count++) {
    const hidden = await context.newPage();
    await hidden.addInitScript(() => {
      Object.defineProperty(document, "hidden", { get: () => true });
    });
    await open("#/topics/orders/messages?tail=1", hidden);
    await hidden.getByText("Live: 0 new records").waitFor();
    await context.clock.fastForward(HIDDEN_MS);
  }
  const shown = await context.newPage();
  await open("#/topics/orders/messages", shown);
  await shown.getByText("the restart").waitFor();
});

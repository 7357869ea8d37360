/** Changes in the cluster between a page's request and its answer. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { cluster, console_, load, useConsole } from "./cluster.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

useBrowser();
useConsole();

/** Opens a topic from the list. Resolves when the server has answered a request, and the page does not get the answer. */
async function openWithoutAnswer(topic: string, url: string): Promise<void> {
  const answered = Promise.withResolvers<unknown>();
  await load("#/topics");
  await page.route(url, (route) => answered.resolve(route.fetch()), { times: 1 });
  await page.getByRole("link", { name: topic }).click();
  await answered.promise;
}

test("a topic that is deleted while its page loads is gone from it", async () => {
  const { admin } = cluster.kafka;
  await admin.createTopic({ name: "short-lived", partitions: 1 });
  await openWithoutAnswer("short-lived", `${console_.address}/api/topics/short-lived`);
  await admin.deleteTopic("short-lived");
  await page.getByText(/short-lived: the topic or partition does not exist/).waitFor();
  assert.equal(await page.getByRole("button", { name: "Download or replay" }).count(), 0);
});

test("a description that is changed while its page loads is shown", async () => {
  await cluster.kafka.admin.createTopic({ name: "orders", partitions: 1 });
  const url = `${console_.address}/api/topics/orders/note`;
  await openWithoutAnswer("orders", url);
  const note = { description: "The newest text", labels: [], noteOffset: -1 };
  await page.request.put(url, { data: note });
  await page.getByRole("region", { name: "Description" }).getByText(note.description).waitFor();
});
